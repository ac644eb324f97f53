// A PartiQL statement, parsed into what the other operations use.
//
//   SELECT * | path, ... FROM table[.index] [WHERE condition] [ORDER BY key [ASC | DESC], ...]
//   INSERT INTO table VALUE item
//   UPDATE table (SET path = sum, ... | REMOVE path, ...)+ WHERE condition [RETURNING (ALL | MODIFIED) (OLD | NEW) *]
//   DELETE FROM table WHERE condition [RETURNING ALL OLD *]
//   EXISTS(SELECT ...)
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/item_action.h"

namespace hexad::dynamodb {

struct Statement {
  struct Order {
    std::string attribute;
    bool descends = false;
  };

  ItemAction action;  // only an INSERT's has its key
  std::string index = {};
  std::vector<Order> order = {};
  std::string returns = {};  // as ReturnValues spells it
  bool is_consistent = false;

  // From the members Statement, Parameters and their options.
  static absl::StatusOr<Statement> Parse(Json request);

  bool is_read() const { return action.kind == ItemAction::Kind::kGet; }
  // Fails unless it names one item of its table.
  absl::StatusOr<ItemAction> OnOneItem(Store& store) const;
};

}  // namespace hexad::dynamodb
