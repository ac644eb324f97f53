#include "compute/dynamodb/api/table_change.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "compute/dynamodb/api/table_description.h"
#include "compute/dynamodb/tables/stream_log.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/phrases.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxTables = 2500;
constexpr size_t kMaxGlobalIndexes = 20;
constexpr size_t kMaxIncludedAttributes = 100;

Throughput ThroughputIn(Json parent, std::string_view member = "ProvisionedThroughput") {
  const Json json = parent[member];
  return {static_cast<uint64_t>(json["ReadCapacityUnits"].integer()),
          static_cast<uint64_t>(json["WriteCapacityUnits"].integer())};
}

absl::Status RefuseUnsupported(Json request) {
  for (const char* member :
       {"ReplicaUpdates", "GlobalTableWitnessUpdates", "GlobalTableSourceArn"}) {
    if (request[member])
      return Invalid("Hexad does not support ", member, "; use hexad dynamodb replicate");
  }
  if (request["MultiRegionConsistency"].text("EVENTUAL") != "EVENTUAL")
    return Invalid("Hexad's global tables are eventually consistent; use hexad dynamodb replicate");
  if (request["GlobalTableSettingsReplicationMode"].text("DISABLED") != "DISABLED")
    return Invalid("Hexad's global tables do not replicate settings; change them in each region");
  if (request["ResourcePolicy"])
    return Invalid("Hexad does not support ResourcePolicy; leave it out");
  return absl::OkStatus();
}

bool NamesAChange(Json request) {
  constexpr std::array kMembers = {
      "BillingMode", "ProvisionedThroughput", "OnDemandThroughput", "WarmThroughput",
      "TableClass",  "StreamSpecification",   "SSESpecification",   "DeletionProtectionEnabled"};
  return request["GlobalSecondaryIndexUpdates"].size() > 0 ||
         std::ranges::any_of(kMembers, [request](const char* member) {
           return static_cast<bool>(request[member]);
         });
}

absl::Status NoSuchIndex(const Table& table, std::string_view name) {
  return ApiError(kNotFoundError, Concat("Table ", table.name, " has no global index ", name));
}

absl::Status CheckThroughput(std::string_view owner, Throughput throughput, bool is_on_demand) {
  if ((throughput.reads == 0) == is_on_demand) return absl::OkStatus();
  return Invalid(owner, is_on_demand
                            ? " takes no ProvisionedThroughput with BillingMode PAY_PER_REQUEST"
                            : " needs ProvisionedThroughput, or BillingMode PAY_PER_REQUEST");
}

}  // namespace

absl::Status AddIndex(Store& store, Table& table, Index index) {
  if (table.FindIndex(index.name) != nullptr)
    return Invalid("Index ", index.name, " already exists; choose another name");
  ASSIGN_OR_RETURN(const Tree::Counts counts, store.tree(table.root).ReadCounts());
  ASSIGN_OR_RETURN(index.root, Tree::Create(store.pager()));
  index.is_filling = counts.items > 0;
  table.indexes.push_back(std::move(index));
  return absl::OkStatus();
}

absl::Status DropIndex(Store& store, Table& table, const std::string& name) {
  const auto index = std::ranges::find(table.indexes, name, &Index::name);
  if (index == table.indexes.end() || index->kind == Index::Kind::kLocal)
    return NoSuchIndex(table, name);
  RETURN_IF_ERROR(store.DropTree(index->root));
  table.indexes.erase(index);
  return absl::OkStatus();
}

absl::Status TableChange::ParseSettings(Json request) {
  RETURN_IF_ERROR(RefuseUnsupported(request));
  RETURN_IF_ERROR(settings_.ParseEncryption(request["SSESpecification"]));
  RETURN_IF_ERROR(
      settings_.ParseCapacity("", request["OnDemandThroughput"], request["WarmThroughput"]));
  for (const Json definition : request["AttributeDefinitions"].elements()) {
    const std::string_view name = definition["AttributeName"].text();
    const Type type = ParseType(definition["AttributeType"].text()).value_or(Type::kString);
    if (!definitions_.emplace(name, type).second)
      return Invalid("AttributeDefinitions has ", Quote(name), " twice");
  }
  if (const Json stream = request["StreamSpecification"]) {
    const bool is_enabled = stream["StreamEnabled"].boolean();
    if (is_enabled == !stream["StreamViewType"])
      return Invalid("Give StreamViewType if and only if StreamEnabled is true");
    stream_view_ = stream["StreamViewType"].text();
  }
  if (const Json flag = request["DeletionProtectionEnabled"]) is_protected_ = flag.boolean();
  billing_mode_ = request["BillingMode"].text();
  throughput_ = ThroughputIn(request);
  table_class_ = request["TableClass"].text();
  return absl::OkStatus();
}

absl::StatusOr<KeySchema> TableChange::ParseKeySchema(Json json, size_t max_attributes) const {
  KeySchema schema;
  for (const Json element : json["KeySchema"].elements()) {
    const std::string name = element["AttributeName"].string();
    const auto defined = definitions_.find(name);
    if (defined == definitions_.end())
      return Invalid("The key ", Quote(name), " is missing from AttributeDefinitions");
    if (FindAttribute(schema, name) != nullptr)
      return Invalid("KeySchema has ", Quote(name), " twice");
    schema.push_back({name, defined->second, element["KeyType"].text() == "RANGE"});
  }
  const auto sort_keys =
      static_cast<size_t>(std::ranges::count_if(schema, &KeyAttribute::is_sort_key));
  if (schema.front().is_sort_key ||
      !std::ranges::is_sorted(schema, {}, &KeyAttribute::is_sort_key) ||
      std::max(sort_keys, schema.size() - sort_keys) > max_attributes) {
    return Invalid("KeySchema has HASH first and then RANGE, with at most ", max_attributes,
                   " of each");
  }
  return schema;
}

absl::Status TableChange::ParseIndex(Index::Kind kind, Json json) {
  Index index{kind, json["IndexName"].string()};
  const bool is_local = kind == Index::Kind::kLocal;
  ASSIGN_OR_RETURN(index.key, ParseKeySchema(json, is_local ? 1 : 4));
  if (is_local && (key_.size() != 2 || index.key.size() != 2 || index.key[0] != key_[0])) {
    return Invalid("The local index ", index.name,
                   " needs the table's hash key, and both need a range key");
  }
  const std::string_view type = json["Projection"]["ProjectionType"].text();
  for (const Json name : json["Projection"]["NonKeyAttributes"].elements())
    index.included.push_back(name.string());
  if (type.empty() || (type == "INCLUDE") == index.included.empty()) {
    return Invalid("Index ", index.name,
                   " needs the ProjectionType ALL, KEYS_ONLY, or INCLUDE with NonKeyAttributes");
  }
  index.projects_all = type == "ALL";
  if (!is_local) index.throughput = ThroughputIn(json);
  created_.push_back(std::move(index));
  return is_local ? absl::OkStatus() : ParseIndexCapacity(json);
}

absl::Status TableChange::ParseIndexCapacity(Json index) {
  return settings_.ParseCapacity(index["IndexName"].string(), index["OnDemandThroughput"],
                                 index["WarmThroughput"]);
}

absl::StatusOr<TableChange> TableChange::OfCreate(Json request) {
  TableChange change;
  RETURN_IF_ERROR(change.ParseSettings(request));
  if (change.billing_mode_.empty()) change.billing_mode_ = "PROVISIONED";
  if (change.stream_view_ == "") change.stream_view_.reset();
  ASSIGN_OR_RETURN(change.key_, change.ParseKeySchema(request, 1));
  for (const Json index : request["LocalSecondaryIndexes"].elements())
    RETURN_IF_ERROR(change.ParseIndex(Index::Kind::kLocal, index));
  for (const Json index : request["GlobalSecondaryIndexes"].elements())
    RETURN_IF_ERROR(change.ParseIndex(Index::Kind::kGlobal, index));
  return change;
}

absl::StatusOr<TableChange> TableChange::OfUpdate(Json request) {
  TableChange change;
  RETURN_IF_ERROR(change.ParseSettings(request));
  for (const Json update : request["GlobalSecondaryIndexUpdates"].elements()) {
    if (update.size() != 1)
      return Invalid("Each of GlobalSecondaryIndexUpdates has one of Create, Update and Delete");
    if (const Json index = update["Create"])
      RETURN_IF_ERROR(change.ParseIndex(Index::Kind::kGlobal, index));
    if (const Json index = update["Delete"]) change.deleted_.push_back(index["IndexName"].string());
    if (const Json index = update["Update"]) {
      if (!NamesAChange(index))
        return Invalid("The Update of an index needs a throughput to change");
      change.index_throughputs_[index["IndexName"].string()] = ThroughputIn(index);
      RETURN_IF_ERROR(change.ParseIndexCapacity(index));
    }
  }
  if (change.created_.size() + change.deleted_.size() > 1)
    return ApiError(kLimitError, "One UpdateTable creates or deletes at most one index");
  if (!NamesAChange(request)) return Invalid("UpdateTable needs something to change");
  return change;
}

absl::StatusOr<TableChange> TableChange::OfRestore(Json request, const Table& source,
                                                   const TableSettings& settings) {
  TableChange change;
  change.settings_.Inherit(settings);
  RETURN_IF_ERROR(change.settings_.ParseEncryption(request["SSESpecificationOverride"]));
  RETURN_IF_ERROR(change.settings_.ParseCapacity("", request["OnDemandThroughputOverride"], {}));
  change.definitions_ = KeyAttributesOf(source);
  change.key_ = source.key;
  change.billing_mode_ = request["BillingModeOverride"].text(BillingModeOf(source));
  change.throughput_ = ThroughputIn(request, "ProvisionedThroughputOverride");
  const bool is_on_demand = change.billing_mode_ == "PAY_PER_REQUEST";
  if (!is_on_demand && change.throughput_.reads == 0) change.throughput_ = source.throughput;
  for (const auto& [kind, member] :
       {std::pair(Index::Kind::kLocal, "LocalSecondaryIndexOverride"),
        std::pair(Index::Kind::kGlobal, "GlobalSecondaryIndexOverride")}) {
    for (const Json index : request[member].elements())
      RETURN_IF_ERROR(change.ParseIndex(kind, index));
    for (Index index : source.indexes) {
      if (is_on_demand) index.throughput = {};
      if (index.kind == kind && !request[member]) change.created_.push_back(std::move(index));
    }
  }
  Table restored = source;
  restored.indexes = change.created_;
  change.definitions_ = KeyAttributesOf(restored);
  return change;
}

absl::StatusOr<Table> TableChange::Create(Store& store, const std::string& name,
                                          const Load& load) const {
  Table table;
  table.name = name;
  table.load = load;
  RETURN_IF_ERROR(Apply(store, table));
  ASSIGN_OR_RETURN(const auto existing, store.tree(Store::kTables).Get(name));
  if (existing.has_value()) return ApiError(kInUseError, Concat(phrase::kTableExists, ": ", name));
  ASSIGN_OR_RETURN(const Tree::Counts tables, store.tree(Store::kTables).ReadCounts());
  if (tables.items >= kMaxTables)
    return ApiError(kLimitError, "A volume has at most 2500 tables; use another volume");
  RETURN_IF_ERROR(store.SaveTable(table));
  return table;
}

absl::Status TableChange::ApplyBilling(Table& table) const {
  const bool is_on_demand =
      billing_mode_.empty() ? table.throughput.reads == 0 : billing_mode_ == "PAY_PER_REQUEST";
  if (!billing_mode_.empty() || throughput_.reads != 0) {
    RETURN_IF_ERROR(CheckThroughput("The table", throughput_, is_on_demand));
    if (!is_on_demand && throughput_ == table.throughput && created_.empty() && deleted_.empty() &&
        index_throughputs_.empty()) {
      return Invalid("The table has this ProvisionedThroughput already, so it will not change");
    }
    table.throughput = throughput_;
  }
  for (Index& index : table.indexes) {
    if (is_on_demand) index.throughput = {};
  }
  return absl::OkStatus();
}

absl::Status TableChange::ApplyIndexes(Store& store, Table& table) const {
  for (const std::string& name : deleted_) RETURN_IF_ERROR(DropIndex(store, table, name));
  for (const auto& [name, type] : KeyAttributesOf(table)) {
    const auto defined = definitions_.find(name);
    if (defined != definitions_.end() && defined->second != type)
      return Invalid("The key ", Quote(name), " already has type ", NameOf(type));
  }
  for (const Index& index : created_) RETURN_IF_ERROR(AddIndex(store, table, index));
  for (const auto& [name, throughput] : index_throughputs_) {
    const auto index = std::ranges::find(table.indexes, name, &Index::name);
    if (index == table.indexes.end() || index->kind != Index::Kind::kGlobal)
      return NoSuchIndex(table, name);
    if (throughput.reads != 0) index->throughput = throughput;
  }
  size_t included = 0;
  for (const Index& index : table.indexes) {
    included += index.included.size();
    if (index.kind == Index::Kind::kGlobal)
      RETURN_IF_ERROR(
          CheckThroughput("Index " + index.name, index.throughput, table.throughput.reads == 0));
  }
  if (included > kMaxIncludedAttributes)
    return Invalid("A table's indexes have at most 100 NonKeyAttributes");
  if (table.CountIndexes(Index::Kind::kGlobal) > kMaxGlobalIndexes)
    return ApiError(kLimitError, "A table has at most 20 global indexes");
  return absl::OkStatus();
}

absl::Status TableChange::ApplyStream(Store& store, Table& table) const {
  if (!stream_view_.has_value()) return absl::OkStatus();
  const std::string& view = *stream_view_;
  if (view.empty() != table.stream.is_open())
    return Invalid("The stream of table ", table.name, " is already ",
                   view.empty() ? "disabled" : "enabled");
  if (view.empty()) return CloseStream(store, table);
  table.stream.has_new_images = view.starts_with("NEW");
  table.stream.has_old_images = view.find("OLD") != std::string::npos;
  return OpenStream(store, table);
}

absl::Status TableChange::ApplySettings(Store& store, const Table& table,
                                        bool was_provisioned) const {
  ASSIGN_OR_RETURN(TableSettings settings, ReadSettings(store, table));
  RETURN_IF_ERROR(settings_.Apply(table, settings));
  if (was_provisioned && table.throughput.reads == 0) settings.on_demand_since_ms = store.now_ms();
  return SaveSettings(store, table, settings);
}

absl::Status TableChange::Apply(Store& store, Table& table) const {
  if (!key_.empty()) {
    table.key = key_;
    table.created_ms = store.now_ms();
    ASSIGN_OR_RETURN(table.root, Tree::Create(store.pager()));
  }
  table.is_protected = is_protected_.value_or(table.is_protected);
  if (!table_class_.empty()) table.table_class = table_class_;
  const bool was_provisioned = table.throughput.reads != 0;
  RETURN_IF_ERROR(ApplyBilling(table));
  RETURN_IF_ERROR(ApplyIndexes(store, table));
  RETURN_IF_ERROR(ApplySettings(store, table, was_provisioned));
  if (!key_.empty() && KeyAttributesOf(table) != definitions_) {
    return Invalid(
        "AttributeDefinitions must have only the attributes of a KeySchema; remove the others");
  }
  return ApplyStream(store, table);
}

}  // namespace hexad::dynamodb
