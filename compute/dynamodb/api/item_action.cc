#include "compute/dynamodb/api/item_action.h"

#include <set>
#include <string_view>
#include <utility>

#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/expressions/legacy.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {

absl::StatusOr<ItemAction> ItemAction::Parse(Kind kind, Json request) {
  ItemAction action{kind, TableNameIn(request["TableName"].text())};
  ASSIGN_OR_RETURN(action.item, ParseItem(request[kind == Kind::kPut ? "Item" : "Key"]));
  const ClauseSet of_write = kind == Kind::kUpdate ? ClauseSet::kUpdate : ClauseSet::kWrite;
  ASSIGN_OR_RETURN(action.clauses,
                   ParseClauses(request, kind == Kind::kGet ? ClauseSet::kGet : of_write));
  action.creates = !OnlyDeletesAttributes(request);
  action.returns_item_on_failure =
      request["ReturnValuesOnConditionCheckFailure"].text() == "ALL_OLD";
  return action;
}

absl::StatusOr<BoundAction> BoundAction::Bind(Store& store, const ItemAction& action) {
  ASSIGN_OR_RETURN(const Table* table, store.FindTable(action.table));
  const bool is_put = action.kind == ItemAction::Kind::kPut;
  ASSIGN_OR_RETURN(std::string key,
                   is_put ? table->LocateItem(action.item) : table->LocateKey(action.item));
  for (const Path& path : action.clauses.update.paths()) {
    if (FindAttribute(table->key, AttributeOf(path)) == nullptr) continue;
    return Invalid("Cannot update ", Describe(path),
                   ", which is part of the key; put a new item instead");
  }
  for (const Index& index : table->indexes) {
    if (is_put)
      RETURN_IF_ERROR(EntryOf(*table, index, key, KeyOf(index.key, action.item)).status());
  }
  return BoundAction{&action, table, std::move(key)};
}

absl::StatusOr<std::vector<BoundAction>> BoundAction::BindAll(Store& store,
                                                              std::span<const ItemAction> actions) {
  std::vector<BoundAction> all;
  std::set<std::pair<std::string_view, std::string>> seen;
  for (const ItemAction& action : actions) {
    ASSIGN_OR_RETURN(all.emplace_back(), Bind(store, action));
    if (!seen.emplace(action.table, all.back().key).second) {
      return Invalid("The request names an item of table ", action.table,
                     " twice; remove the duplicates");
    }
  }
  return all;
}

absl::StatusOr<Item> BoundAction::Read(Store& store, Usage& usage, bool is_consistent) const {
  ASSIGN_OR_RETURN(Item item, ReadItem(store, *table, key));
  usage.AddRead(store, *table, "", ItemSize(item), is_consistent);
  return item;
}

absl::StatusOr<ItemChange> BoundAction::Write(Store& store, Usage& usage, Item* written) const {
  using Kind = ItemAction::Kind;
  INVARIANT(action->kind != Kind::kGet);
  ItemChange change{key};
  ASSIGN_OR_RETURN(change.before, ReadItem(store, *table, key));
  const bool exists = Exists(change.before);
  if (!Holds(action->clauses.condition, change.before)) {
    JsonWriter fields;
    if (exists && action->returns_item_on_failure) WriteItem(fields, "Item", change.before);
    return ApiError(kConditionError,
                    exists ? "The item does not meet the condition"
                           : "The condition failed, and there is no such item",
                    fields.Finish());
  }
  if (action->kind == Kind::kPut) change.after = action->item;
  if (action->kind == Kind::kCheck) change.after = change.before;
  if (action->kind == Kind::kUpdate && (exists || action->creates)) {
    ASSIGN_OR_RETURN(change.after,
                     action->clauses.update.Apply(exists ? change.before : action->item, written));
  }
  ASSIGN_OR_RETURN(const WriteUnits units, ApplyChange(store, *table, change));
  RETURN_IF_ERROR(usage.AddWrite(store, *table, action->item, units));
  return change;
}

}  // namespace hexad::dynamodb
