// A request's expressions, or the legacy parameters that stand for them.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/expressions/update.h"
#include "compute/dynamodb/values/json_reader.h"

namespace hexad::dynamodb {

struct Clauses {
  Expression condition;  // or filter
  Expression key_condition;
  Update update;
  std::vector<Path> projection;  // empty: the whole item
  bool flattens =
      false;  // as in PartiQL, each path's value is an attribute with the path's last name

  Item Projected(Item item) const;
};

// Such as "b[1]" for a.b[1].
std::string FlatNameOf(const Path& path);

enum class ClauseSet : uint8_t { kGet, kWrite, kUpdate, kQuery, kScan };

// What becomes of a placeholder that no expression uses.
enum class Unused : uint8_t { kRefused, kIgnored };

absl::StatusOr<Clauses> ParseClauses(Json request, ClauseSet set, Unused unused = Unused::kRefused);

}  // namespace hexad::dynamodb
