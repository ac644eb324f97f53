#include "compute/dynamodb/api/table_description.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

void WriteThroughput(JsonWriter& out, Throughput throughput) {
  out.Object("ProvisionedThroughput").Number("NumberOfDecreasesToday", 0);
  out.Number("ReadCapacityUnits", throughput.reads)
      .Number("WriteCapacityUnits", throughput.writes)
      .End();
}

void WriteOnDemandLimit(JsonWriter& out, Throughput limit) {
  if (limit == Throughput()) return;
  const auto text = [](uint64_t units) { return units == 0 ? "-1" : Concat(units); };
  out.Object("OnDemandThroughput").Raw("MaxReadRequestUnits", text(limit.reads));
  out.Raw("MaxWriteRequestUnits", text(limit.writes)).End();
}

// Of a table or a global index.
void WriteCapacity(JsonWriter& out, Throughput provisioned, const Capacity& capacity) {
  WriteThroughput(out, provisioned);
  WriteOnDemandLimit(out, capacity.on_demand_limit);
  const Throughput least = provisioned.reads == 0 ? Throughput{12'000, 4'000} : provisioned;
  const Throughput warm = capacity.warm;
  out.Object("WarmThroughput").Text("Status", "ACTIVE");
  out.Number("ReadUnitsPerSecond", warm.reads == 0 ? least.reads : warm.reads);
  out.Number("WriteUnitsPerSecond", warm.writes == 0 ? least.writes : warm.writes).End();
}

void WriteEncryption(JsonWriter& out, const TableSettings& settings) {
  if (!settings.is_encrypted) return;
  out.Object("SSEDescription").Text("Status", "ENABLED").Text("SSEType", "KMS");
  if (!settings.kms_key.empty()) out.Text("KMSMasterKeyArn", settings.kms_key);
  out.End();
}

void WriteStream(JsonWriter& out, std::string_view name, const Stream& stream) {
  if (stream.is_open())
    out.Object(name).Bool("StreamEnabled", true).Text("StreamViewType", ViewTypeOf(stream)).End();
}

void WriteBilling(JsonWriter& out, const Table& table, const TableSettings& settings) {
  out.Object("BillingModeSummary").Text("BillingMode", BillingModeOf(table));
  if (table.throughput.reads == 0 || settings.on_demand_since_ms != 0)
    out.Time("LastUpdateToPayPerRequestDateTime",
             std::max(settings.on_demand_since_ms, table.created_ms));
  out.End();
}

void WriteProjection(JsonWriter& out, const Index& index) {
  out.Object("Projection");
  if (index.included.empty()) {
    out.Text("ProjectionType", index.projects_all ? "ALL" : "KEYS_ONLY").End();
    return;
  }
  out.Text("ProjectionType", "INCLUDE").Array("NonKeyAttributes");
  for (const std::string& name : index.included) out.Text({}, name);
  out.End().End();
}

absl::Status WriteIndex(JsonWriter& out, Store& store, const Index& index,
                        std::string_view table_arn) {
  ASSIGN_OR_RETURN(const Tree::Counts counts, store.tree(index.root).ReadCounts());
  out.Text("IndexName", index.name).Text("IndexArn", Concat(table_arn, "/index/", index.name));
  out.Number("ItemCount", counts.items).Number("IndexSizeBytes", counts.bytes);
  WriteKeySchema(out, index.key);
  WriteProjection(out, index);
  if (index.kind == Index::Kind::kGlobal)
    out.Text("IndexStatus", index.is_filling ? "CREATING" : "ACTIVE");
  if (index.is_filling) out.Bool("Backfilling", true);
  return absl::OkStatus();
}

std::string TableId(const Table& table) {
  std::string id = absl::BytesToHexString(KeyHash(Concat(table.name, "/", table.created_ms)));
  for (const size_t at : {8U, 13U, 18U, 23U}) id.insert(at, 1, '-');
  return id;
}

}  // namespace

void WriteKeySchema(JsonWriter& out, const KeySchema& schema) {
  out.Array("KeySchema");
  for (const KeyAttribute& attribute : schema) {
    out.Object().Text("AttributeName", attribute.name);
    out.Text("KeyType", attribute.is_sort_key ? "RANGE" : "HASH").End();
  }
  out.End();
}

std::map<std::string, Type> KeyAttributesOf(const Table& table) {
  std::map<std::string, Type> types;
  for (const KeyAttribute& attribute : table.key) types[attribute.name] = attribute.type;
  for (const Index& index : table.indexes) {
    if (index.kind == Index::Kind::kExpiry) continue;
    for (const KeyAttribute& attribute : index.key) types[attribute.name] = attribute.type;
  }
  return types;
}

std::string_view BillingModeOf(const Table& table) {
  return table.throughput.reads == 0 ? "PAY_PER_REQUEST" : "PROVISIONED";
}

void WriteTableNames(JsonWriter& out, const Table& table, std::string_view region) {
  out.Text("TableName", table.name)
      .Text("TableArn", TableArn(region, table.name))
      .Text("TableId", TableId(table));
}

void WriteTimeToLive(JsonWriter& out, const Table& table) {
  out.Object("TimeToLiveDescription");
  if (const Index* index = table.expiry()) {
    out.Text("TimeToLiveStatus", index->is_filling ? "ENABLING" : "ENABLED");
    out.Text("AttributeName", index->key.front().name).End();
  } else {
    out.Text("TimeToLiveStatus", "DISABLED").End();
  }
}

void WriteSourceTable(JsonWriter& out, const Backup& backup, const TableSettings& settings,
                      std::string_view region) {
  const Table& table = backup.table;
  WriteTableNames(out.Object("SourceTableDetails"), table, region);
  WriteKeySchema(out, table.key);
  WriteThroughput(out, table.throughput);
  WriteOnDemandLimit(out, settings.CapacityOf("").on_demand_limit);
  out.Text("BillingMode", BillingModeOf(table)).Time("TableCreationDateTime", table.created_ms);
  out.Number("ItemCount", backup.items).Number("TableSizeBytes", backup.bytes).End();
  WriteStream(out.Object("SourceTableFeatureDetails"), "StreamDescription", table.stream);
  if (table.expiry() != nullptr) WriteTimeToLive(out, table);
  WriteEncryption(out, settings);
  for (const Index::Kind kind : {Index::Kind::kGlobal, Index::Kind::kLocal}) {
    if (table.CountIndexes(kind) == 0) continue;
    out.Array(kind == Index::Kind::kLocal ? "LocalSecondaryIndexes" : "GlobalSecondaryIndexes");
    for (const Index& index : table.indexes) {
      if (index.kind != kind) continue;
      WriteKeySchema(out.Object().Text("IndexName", index.name), index.key);
      WriteProjection(out, index);
      if (kind == Index::Kind::kGlobal) WriteThroughput(out, index.throughput);
      WriteOnDemandLimit(out, settings.CapacityOf(index.name).on_demand_limit);
      out.End();
    }
    out.End();
  }
  out.End();
}

absl::StatusOr<std::string> DescribeTable(Store& store, const Table& table, std::string_view status,
                                          std::string_view region) {
  ASSIGN_OR_RETURN(const Tree::Counts counts, store.tree(table.root).ReadCounts());
  ASSIGN_OR_RETURN(const TableSettings settings, ReadSettings(store, table));
  const std::string arn = TableArn(region, table.name);
  JsonWriter out;
  WriteTableNames(out, table, region);
  out.Text("TableStatus", status).Time("CreationDateTime", table.created_ms);
  out.Number("ItemCount", counts.items).Number("TableSizeBytes", counts.bytes);
  out.Bool("DeletionProtectionEnabled", table.is_protected).Array("AttributeDefinitions");
  for (const auto& [name, type] : KeyAttributesOf(table))
    out.Object().Text("AttributeName", name).Text("AttributeType", NameOf(type)).End();
  WriteKeySchema(out.End(), table.key);
  WriteCapacity(out, table.throughput, settings.CapacityOf(""));
  WriteBilling(out, table, settings);
  WriteEncryption(out, settings);
  if (!table.table_class.empty())
    out.Object("TableClassSummary").Text("TableClass", table.table_class).End();
  for (const Index::Kind kind : {Index::Kind::kGlobal, Index::Kind::kLocal}) {
    if (table.CountIndexes(kind) == 0) continue;
    out.Array(kind == Index::Kind::kLocal ? "LocalSecondaryIndexes" : "GlobalSecondaryIndexes");
    for (const Index& index : table.indexes) {
      if (index.kind != kind) continue;
      RETURN_IF_ERROR(WriteIndex(out.Object(), store, index, arn));
      if (kind == Index::Kind::kGlobal)
        WriteCapacity(out, index.throughput, settings.CapacityOf(index.name));
      out.End();
    }
    out.End();
  }
  const Stream& stream = table.stream;
  if (stream.root != 0)
    out.Text("LatestStreamArn", StreamArn(region, stream))
        .Text("LatestStreamLabel", StreamLabel(stream));
  WriteStream(out, "StreamSpecification", stream);
  return out.Finish();
}

}  // namespace hexad::dynamodb
