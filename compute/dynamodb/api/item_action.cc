#include "compute/dynamodb/api/item_action.h"

#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/tables/change_feed.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/phrases.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {

absl::StatusOr<ItemAction> ItemAction::Parse(Kind kind, Json request, Unused unused) {
  ItemAction action{kind, TableNameIn(request["TableName"].text())};
  ASSIGN_OR_RETURN(action.item, ParseItem(request[kind == Kind::kPut ? "Item" : "Key"]));
  const ClauseSet of_write = kind == Kind::kUpdate ? ClauseSet::kUpdate : ClauseSet::kWrite;
  ASSIGN_OR_RETURN(action.clauses,
                   ParseClauses(request, kind == Kind::kGet ? ClauseSet::kGet : of_write, unused));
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

absl::Status BoundAction::Admit(Store& store) const {
  using Kind = ItemAction::Kind;
  if (!store.is_limited()) return absl::OkStatus();
  const bool is_write = action->kind != Kind::kGet;
  if (is_write && action->kind != Kind::kCheck) {
    // The write itself reports these errors.
    const Item stored =
        action->kind == Kind::kPut ? action->item : ReadItem(store, *table, key).value_or(Item());
    const Item written = action->clauses.update.Apply(stored, nullptr).value_or(stored);
    for (const Index& index : table->indexes) {
      if (index.kind == Index::Kind::kGlobal)
        RETURN_IF_ERROR(store.Admit(*table, index.name, is_write, written));
    }
  }
  return store.Admit(*table, "", is_write, action->item);
}

absl::StatusOr<Item> BoundAction::Read(Store& store, Usage& usage, bool is_consistent) const {
  ASSIGN_OR_RETURN(Item item, ReadItem(store, *table, key));
  usage.AddRead(store, *table, {action->item, ItemSize(item), is_consistent});
  if (!Holds(action->clauses.condition, item)) return Item();
  return item;
}

absl::StatusOr<ItemChange> BoundAction::Write(Store& store, Usage& usage, Item* written) const {
  using Kind = ItemAction::Kind;
  INVARIANT(action->kind != Kind::kGet);
  ItemChange change{key};
  ASSIGN_OR_RETURN(change.before, ReadItem(store, *table, key));
  const bool exists = Exists(change.before);
  if (exists && !action->replaces)
    return ApiError("DuplicateItemException", "An item with this key exists; use UPDATE");
  if (!Holds(action->clauses.condition, change.before)) {
    RETURN_IF_ERROR(
        usage.AddWrite(store, *table, action->item, {{"", UnitsToWrite(ItemSize(change.before))}}));
    JsonWriter fields;
    if (exists && action->returns_item_on_failure) WriteItem(fields, "Item", change.before);
    return ApiError(kConditionError, std::string(phrase::kConditionFailed), fields.Finish());
  }
  if (action->kind == Kind::kPut) change.after = action->item;
  if (action->kind == Kind::kCheck) change.after = change.before;
  const bool is_void = !exists && action->clauses.update.OnlyRemoves();
  if (action->kind == Kind::kUpdate && !is_void) {
    ASSIGN_OR_RETURN(change.after,
                     action->clauses.update.Apply(exists ? change.before : action->item, written));
  }
  RETURN_IF_ERROR(CheckIndexKeys(*table, change));
  RETURN_IF_ERROR(CheckSizeWithLocalIndexes(*table, change));
  ASSIGN_OR_RETURN(const WriteUnits units, ApplyChange(store, *table, change));
  // Also a write that changes nothing here must win over an earlier one in another region. A removal
  // from an absent item must not: it would delete one that has not arrived yet.
  if (table->pairing.exists() && action->kind != Kind::kCheck && !is_void)
    RETURN_IF_ERROR(
        ChangeFeed(store, *table)
            .Record(key, Exists(change.after) ? Item() : KeyOf(table->key, action->item)));
  const Item& known = exists ? change.before : action->item;
  RETURN_IF_ERROR(
      usage.AddWrite(store, *table, Exists(change.after) ? change.after : known, units));
  return change;
}

absl::StatusOr<Item> BoundAction::WriteReturning(Store& store, Usage& usage,
                                                 std::string_view returns) const {
  Item written;
  ASSIGN_OR_RETURN(ItemChange change,
                   Write(store, usage, returns == "UPDATED_NEW" ? &written : nullptr));
  if (returns == "UPDATED_OLD") return Project(change.before, action->clauses.update.paths());
  if (returns == "ALL_OLD") return std::move(change.before);
  if (returns == "ALL_NEW") return std::move(change.after);
  return written;
}

std::string_view ReasonCodeOf(const absl::Status& error) {
  static const std::map<std::string_view, std::string_view> kCodes = {
      {kConditionError, "ConditionalCheckFailed"},
      {kValidationError, "ValidationError"},
      {kNotFoundError, "ResourceNotFound"},
      {kThrottledError, "ProvisionedThroughputExceeded"},
      {"DuplicateItemException", "DuplicateItem"},
      {"RequestLimitExceeded", "RequestLimitExceeded"}};
  const auto found = kCodes.find(ErrorType(error));
  return found == kCodes.end() ? "" : found->second;
}

}  // namespace hexad::dynamodb
