// Reads one page of a Query, a Scan or a SELECT.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/api/clauses.h"
#include "compute/dynamodb/api/usage.h"

namespace hexad::dynamodb {

struct PartitionRange {
  KeyRange range = {};
  Item key = {};  // has its partition key, unless it spans several
};

struct RangeRead {
  Usage usage;
  std::string table = {};
  std::string index = {};
  std::string select = {};
  Clauses clauses = {};
  // For the key of the table or index. They are disjoint, and there is at least one.
  std::function<absl::StatusOr<std::vector<PartitionRange>>(const KeySchema&)> ranges = {};
  std::optional<Item> start = {};
  int64_t limit = 0;
  bool is_consistent = false;
  std::string token_prefix = {};  // of a SELECT's NextToken
};

absl::StatusOr<std::string> RunRangeRead(const RangeRead& read, Store& store);

}  // namespace hexad::dynamodb
