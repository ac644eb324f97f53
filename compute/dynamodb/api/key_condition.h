// Turns a Query's key condition into a range of a tree.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "compute/dynamodb/expressions/expression.h"
#include "compute/dynamodb/tables/keys.h"
#include "compute/dynamodb/tree/tree.h"

namespace hexad::dynamodb {

class KeyCondition {
 public:
  static absl::StatusOr<KeyCondition> Of(const Expression& condition);
  absl::StatusOr<KeyRange> RangeIn(const KeySchema& schema) const;
  // The first value that each attribute is compared with.
  Item Values() const;

 private:
  absl::Status Add(const Expression& condition);

  std::map<std::string, Expression>
      terms_;  // by attribute, which is the first argument; the others are literals
};

}  // namespace hexad::dynamodb
