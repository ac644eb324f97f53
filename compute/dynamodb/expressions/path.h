// Document paths, such as orders[3].total, and projections.
#pragma once

#include <span>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/values/value.h"

namespace hexad::dynamodb {

using PathStep = std::variant<std::string, size_t>;  // a map's member, or a list's element
using Path = std::vector<PathStep>;                  // begins with a name

inline const std::string& AttributeOf(const Path& path) {
  return std::get<std::string>(path.front());
}
// Quoted, for messages.
std::string Describe(const Path& path);
// Null if there is no such value.
const Value* Resolve(const Value& root, std::span<const PathStep> path);

// Refuses paths that overlap, or that take one value for both a map and a list.
absl::Status SortPaths(std::vector<Path>& paths);
// REQUIRES: SortPaths accepted them.
Item Project(const Item& item, std::span<const Path> paths);

}  // namespace hexad::dynamodb
