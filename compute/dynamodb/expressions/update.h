// Updates an item. Every operand and list index refers to the item as it was before.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/expressions/expression.h"

namespace hexad::dynamodb {

struct UpdateAction {
  enum class Kind : uint8_t { kSet, kRemove, kAdd, kDelete };

  Kind kind = Kind::kSet;
  Path path = {};
  Expression value = {};  // a literal for kAdd and kDelete
};

class Update {
 public:
  // Refuses overlapping paths, and values that cannot be added or deleted.
  static absl::StatusOr<Update> Of(std::vector<UpdateAction> actions);

  const std::vector<Path>& paths() const { return paths_; }  // sorted
  // It then creates no item. An update without actions does.
  bool OnlyRemoves() const;
  // If `written` is not null, it gets the values at the paths that were assigned.
  absl::StatusOr<Item> Apply(const Item& before, Item* written) const;

 private:
  std::vector<UpdateAction> actions_;  // sorted by path
  std::vector<Path> paths_;
};

}  // namespace hexad::dynamodb
