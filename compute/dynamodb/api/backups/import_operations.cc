#include "compute/dynamodb/api/backups/import_operations.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "compute/dynamodb/api/table_change.h"
#include "compute/dynamodb/tables/items.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

struct ImportBatch {
  std::string table;
  Load load;
  uint64_t offset = 0;
  bool abandons = false;
  std::vector<Item> items = {};
};

absl::StatusOr<std::string> ItemCountOf(Store& store, const Table& table) {
  ASSIGN_OR_RETURN(const Tree::Counts counts, store.tree(table.root).ReadCounts());
  return JsonWriter().Number("ItemCount", counts.items).Finish();
}

absl::StatusOr<ItemChange> InsertionOf(Store& store, const Table& table, const Item& item) {
  ItemChange change{"", {}, item};
  ASSIGN_OR_RETURN(change.key, table.LocateItem(item));
  ASSIGN_OR_RETURN(change.before, ReadItem(store, table, change.key));
  if (Exists(change.before)) return Invalid("An earlier item has the same key");

  return change;
}

absl::Status InsertSome(Store& store, const Table& table, const std::vector<Item>& items) {
  std::vector<std::string> keys;
  keys.reserve(items.size());
  for (const Item& item : items) keys.push_back(table.LocateItem(item).value_or(""));
  RETURN_IF_ERROR(store.tree(table.root).Prefetch(keys));
  for (const Item& item : items) {
    const auto change = InsertionOf(store, table, item);
    if (!change.ok()) return &item == items.data() ? change.status() : absl::OkStatus();
    RETURN_IF_ERROR(ApplyChange(store, table, *change).status());
    if (store.is_step_full()) break;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ImportItems(const ImportBatch& batch, Store& store) {
  ASSIGN_OR_RETURN(const Table* stored, store.FindAnyTable(batch.table));
  Table table = *stored;
  ASSIGN_OR_RETURN(const Tree::Counts counts, store.tree(table.root).ReadCounts());
  if (batch.items.empty() && !table.is_loading()) return ItemCountOf(store, table);
  if (table.load != batch.load)
    return ApiError(kInUseError, Concat("Table ", table.name, " is no longer this import's"));
  if (batch.abandons) RETURN_IF_ERROR(DropTable(store, table));
  if (batch.abandons || counts.items != batch.offset) return ItemCountOf(store, table);
  RETURN_IF_ERROR(InsertSome(store, table, batch.items));
  if (batch.items.empty()) {
    table.load = {};
    RETURN_IF_ERROR(store.SaveTable(table));
  }
  return ItemCountOf(store, table);
}

}  // namespace

absl::StatusOr<Plan> PlanBeginImport(const Request& request) {
  ASSIGN_OR_RETURN(const TableChange change, TableChange::OfCreate(request.json));
  request.needs.precondition = change.precondition();
  const Load load{Load::Kind::kImport, request["Source"].string()};
  return [change, load,
          name = request["TableName"].string()](Store& store) -> absl::StatusOr<std::string> {
    if (const auto known = store.FindAnyTable(name); known.ok() && (*known)->load == load)
      return ItemCountOf(store, **known);
    ASSIGN_OR_RETURN(const Table table, change.Create(store, name, load));
    return ItemCountOf(store, table);
  };
}

absl::StatusOr<Plan> PlanImportItems(const Request& request) {
  ImportBatch batch{request["TableName"].string(),
                    {Load::Kind::kImport, request["Source"].string()},
                    static_cast<uint64_t>(request["Offset"].integer()),
                    request["Abandon"].boolean()};
  for (const Json line : request["Items"].elements()) {
    ASSIGN_OR_RETURN(batch.items.emplace_back(), ParseItem(line["Item"]));
  }
  return std::bind_front(ImportItems, std::move(batch));
}

}  // namespace hexad::dynamodb
