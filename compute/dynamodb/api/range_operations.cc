#include "compute/dynamodb/api/range_operations.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "compute/dynamodb/api/key_condition.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/api/range_read.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

absl::StatusOr<RangeRead> ParseRangeRead(const Request& request, ClauseSet set) {
  RangeRead read{Usage(request.json, Usage::Scope::kSingle),
                 TableNameIn(request["TableName"].text()), request["IndexName"].string(),
                 request["Select"].string()};
  read.limit = request["Limit"].integer(INT64_MAX);
  read.is_consistent = request["ConsistentRead"].boolean();
  request.needs.writer = read.is_consistent;
  if (const Json start = request["ExclusiveStartKey"]) {
    ASSIGN_OR_RETURN(read.start, ParseItem(start));
  }
  ASSIGN_OR_RETURN(read.clauses, ParseClauses(request.json, set));
  if (const bool is_specific = read.select == "SPECIFIC_ATTRIBUTES";
      !read.select.empty() && is_specific == read.clauses.projection.empty()) {
    return Invalid("Select ", read.select, is_specific ? " needs" : " excludes",
                   " a ProjectionExpression");
  }
  if (read.select == "ALL_PROJECTED_ATTRIBUTES" && read.index.empty())
    return Invalid("Select ", read.select, " needs an IndexName");
  return read;
}

}  // namespace

absl::StatusOr<Plan> PlanQuery(const Request& request) {
  ASSIGN_OR_RETURN(RangeRead read, ParseRangeRead(request, ClauseSet::kQuery));
  ASSIGN_OR_RETURN(const KeyCondition key, KeyCondition::Of(read.clauses.key_condition));
  std::vector<std::string> filtered;
  read.clauses.condition.ListAttributes(filtered);
  read.ranges = [key, filtered, backward = !request["ScanIndexForward"].boolean(true)](
                    const KeySchema& schema) -> absl::StatusOr<std::vector<PartitionRange>> {
    ASSIGN_OR_RETURN(KeyRange range, key.RangeIn(schema));
    range.backward = backward;
    for (const std::string& name : filtered) {
      if (FindAttribute(schema, name) == nullptr) continue;
      return Invalid("A Query's filter cannot use the key ", Quote(name),
                     "; move that to the key condition");
    }
    return std::vector<PartitionRange>{{std::move(range), key.Values()}};
  };
  return std::bind_front(RunRangeRead, std::move(read));
}

absl::StatusOr<Plan> PlanScan(const Request& request) {
  if (!request["Segment"] != !request["TotalSegments"])
    return Invalid("Give both Segment and TotalSegments, or neither");
  const auto segment = static_cast<uint64_t>(request["Segment"].integer());
  const auto total = static_cast<uint64_t>(request["TotalSegments"].integer(1));
  if (segment >= total)
    return Invalid("Segment counts from 0, and ", segment, " is not below TotalSegments ", total);
  ASSIGN_OR_RETURN(RangeRead read, ParseRangeRead(request, ClauseSet::kScan));
  KeyRange range{OrderedInteger(UINT64_MAX / total * segment)};
  if (segment + 1 < total) range.to = OrderedInteger(UINT64_MAX / total * (segment + 1));
  if (!request["Limit"]) range.read_ahead = KeyRange::kMaxReadAhead;
  read.ranges = [range](const KeySchema& /*schema*/) {
    return std::vector<PartitionRange>{{range}};
  };
  return std::bind_front(RunRangeRead, std::move(read));
}

}  // namespace hexad::dynamodb
