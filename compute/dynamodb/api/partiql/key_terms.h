// Finds the keys that a WHERE clause can match.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/partiql/statement.h"
#include "compute/dynamodb/api/range_read.h"

namespace hexad::dynamodb {

// The attributes of `schema` that it requires to equal a value.
Item EqualKeysIn(const Expression& where, const KeySchema& schema);

// Disjoint, and in the statement's order. They may have items that do not match. Unless every
// alternative names its partition key, it is the whole tree.
absl::StatusOr<std::vector<PartitionRange>> RangesOf(const Statement& select,
                                                     const KeySchema& schema);

}  // namespace hexad::dynamodb
