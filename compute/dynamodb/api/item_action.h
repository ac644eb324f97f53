// What a request does to one item: alone, in a batch or in a transaction.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/clauses.h"
#include "compute/dynamodb/api/usage.h"

namespace hexad::dynamodb {

struct ItemAction {
  enum class Kind : uint8_t { kGet, kPut, kUpdate, kDelete, kCheck };

  Kind kind = Kind::kGet;
  std::string table = {};
  Item item = {};  // only its key, except for kPut
  Clauses clauses = {};
  bool replaces = true;  // a put, if there is an item
  bool returns_item_on_failure = false;

  static absl::StatusOr<ItemAction> Parse(Kind kind, Json request,
                                          Unused unused = Unused::kRefused);
};

// An action that is valid for its table.
struct BoundAction {
  const ItemAction* action = nullptr;
  const Table* table = nullptr;
  std::string key;

  static absl::StatusOr<BoundAction> Bind(Store& store, const ItemAction& action);
  // Also refuses two actions on one item.
  static absl::StatusOr<std::vector<BoundAction>> BindAll(Store& store,
                                                          std::span<const ItemAction> actions);

  // With --throttle: whether capacity is left for it.
  absl::Status Admit(Store& store) const;
  // An item that fails the condition counts as missing.
  absl::StatusOr<Item> Read(Store& store, Usage& usage, bool is_consistent) const;
  // Checks the condition, and writes. For `written`, see Update::Apply.
  absl::StatusOr<ItemChange> Write(Store& store, Usage& usage, Item* written = nullptr) const;
  // Returns what that value of ReturnValues asks for.
  absl::StatusOr<Item> WriteReturning(Store& store, Usage& usage, std::string_view returns) const;
};

// How a transaction or a batch of statements names an action's error. Empty if it concerns them all.
std::string_view ReasonCodeOf(const absl::Status& error);

}  // namespace hexad::dynamodb
