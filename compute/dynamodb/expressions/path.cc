#include "compute/dynamodb/expressions/path.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "compute/dynamodb/values/error.h"

namespace hexad::dynamodb {
namespace {

// All `paths` lead to `value` in their first `depth` steps.
std::optional<Value> ProjectValue(const Value& value, std::span<const Path> paths, size_t depth) {
  if (paths.front().size() == depth) return value;
  Value part{.type = value.type, .name = value.name};
  while (!paths.empty()) {
    const PathStep& step = paths.front()[depth];
    size_t count = 1;
    while (count < paths.size() && paths[count][depth] == step) ++count;
    const Value* child = Resolve(value, {&step, 1});
    auto projected =
        child == nullptr ? std::nullopt : ProjectValue(*child, paths.first(count), depth + 1);
    if (projected.has_value()) part.elements.push_back(*std::move(projected));
    paths = paths.subspan(count);
  }
  if (part.elements.empty()) return std::nullopt;
  return part;
}

}  // namespace

std::string Describe(const Path& path) {
  std::string text;
  for (const PathStep& step : path) {
    const auto* name = std::get_if<std::string>(&step);
    text += name != nullptr ? Concat(text.empty() ? "" : ".", *name)
                            : Concat("[", std::get<size_t>(step), "]");
  }
  return Quote(text);
}

const Value* Resolve(const Value& root, std::span<const PathStep> path) {
  const Value* value = &root;
  for (const PathStep& step : path) {
    if (const auto* index = std::get_if<size_t>(&step)) {
      const bool exists = value->type == Type::kList && *index < value->elements.size();
      value = exists ? &value->elements[*index] : nullptr;
    } else {
      value = value->Find(std::get<std::string>(step));
    }
    if (value == nullptr) break;
  }
  return value;
}

absl::Status SortPaths(std::vector<Path>& paths) {
  std::sort(paths.begin(), paths.end());
  for (size_t i = 1; i < paths.size(); ++i) {
    const auto [a, b] = std::ranges::mismatch(paths[i - 1], paths[i]);
    const bool overlap = a == paths[i - 1].end();
    if (!overlap && a->index() == b->index()) continue;
    return Invalid("The paths ", Describe(paths[i - 1]), " and ", Describe(paths[i]),
                   overlap ? " overlap" : " conflict", "; keep one of them");
  }
  return absl::OkStatus();
}

Item Project(const Item& item, std::span<const Path> paths) {
  return paths.empty() ? Item() : ProjectValue(item, paths, 0).value_or(Item());
}

}  // namespace hexad::dynamodb
