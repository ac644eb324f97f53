#include "compute/dynamodb/api/usage.h"

#include <algorithm>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {

Usage::Usage(Json request, Scope scope)
    : scope_(scope),
      detail_(request["ReturnConsumedCapacity"].text("NONE")),
      wants_collections_(request["ReturnItemCollectionMetrics"].text() == "SIZE") {}

void Usage::Add(Store& store, const Table& table, Consumption consumed, uint64_t half_units) {
  if (scope_ == Scope::kTransaction && consumed.index.empty()) half_units *= 2;
  consumed.half_units = half_units;
  const std::string& index = store.consumed().emplace_back(std::move(consumed)).index;
  if (detail_ == "NONE") return;
  OfTable& used = tables_[table.name];
  used.table = &table;
  used.half_units[index] += half_units;
}

void Usage::AddRead(Store& store, const Table& table, const ReadCost& cost) {
  Add(store, table, Consumption::Of(table, cost.index, /*is_write=*/false, cost.key),
      std::max<size_t>((cost.bytes + 4095) / 4096, 1) * (cost.is_consistent ? 2 : 1));
}

absl::Status Usage::AddWrite(Store& store, const Table& table, const Item& item,
                             const WriteUnits& units) {
  has_writes_ = true;
  for (const auto& [index, count] : units)
    Add(store, table, Consumption::Of(table, index, /*is_write=*/true, item), 2 * count);
  if (!wants_collections_ || table.CountIndexes(Index::Kind::kLocal) == 0) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Tree::Counts counts, store.tree(table.root).ReadCounts());
  OfTable& used = tables_[table.name];
  used.stored_bytes = counts.bytes * (1 + table.CountIndexes(Index::Kind::kLocal));
  Item collection = KeyOf({table.key.front()}, item);
  if (std::ranges::count(used.collections, collection) == 0)
    used.collections.push_back(std::move(collection));
  return absl::OkStatus();
}

void Usage::WriteUnitsOf(JsonWriter& out, uint64_t half_units) const {
  const std::string units = Concat(half_units / 2, half_units % 2 == 0 ? ".0" : ".5");
  out.Raw("CapacityUnits", units);
  if (scope_ == Scope::kTransaction)
    out.Raw(has_writes_ ? "WriteCapacityUnits" : "ReadCapacityUnits", units);
}

void Usage::WriteCapacity(JsonWriter& out, const OfTable& used) const {
  uint64_t own = 0;
  uint64_t of_indexes = 0;
  std::map<Index::Kind, JsonWriter> indexes;
  for (const auto& [name, half_units] : used.half_units) {
    (name.empty() ? own : of_indexes) += half_units;
    if (name.empty()) continue;
    JsonWriter& list = indexes[used.table->FindIndex(name)->kind];
    WriteUnitsOf(list.Object(name), half_units);
    list.End();
  }
  WriteUnitsOf(out.Object("ConsumedCapacity").Text("TableName", used.table->name),
               own + of_indexes);
  if (detail_ == "INDEXES") {
    WriteUnitsOf(out.Object("Table"), own);
    out.End();
    for (auto& [kind, list] : indexes)
      out.Raw(kind == Index::Kind::kLocal ? "LocalSecondaryIndexes" : "GlobalSecondaryIndexes",
              list.Finish());
  }
  out.End();
}

// A collection has no limit here, and its size is not kept. The range only bounds it by the table's.
void Usage::WriteCollections(JsonWriter& out) const {
  if (scope_ != Scope::kSingle) out.Object("ItemCollectionMetrics");
  for (const auto& [name, used] : tables_) {
    if (used.collections.empty()) continue;
    if (scope_ != Scope::kSingle) out.Array(name);
    for (const Item& key : used.collections) {
      WriteItem(out.Object("ItemCollectionMetrics"), "ItemCollectionKey", key);
      out.Array("SizeEstimateRangeGB")
          .Number({}, 0)
          .Number({}, (used.stored_bytes >> 30) + 1)
          .End()
          .End();
    }
    if (scope_ != Scope::kSingle) out.End();
  }
}

std::string Usage::Finish(JsonWriter& out) const {
  if (detail_ != "NONE") {
    if (scope_ != Scope::kSingle) out.Array("ConsumedCapacity");
    for (const auto& [name, used] : tables_) WriteCapacity(out, used);
    if (scope_ != Scope::kSingle) out.End();
  }
  if (wants_collections_) WriteCollections(out);
  return out.Finish();
}

}  // namespace hexad::dynamodb
