#include "compute/dynamodb/tables/table.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/phrases.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {

const PeerRegion* Pairing::FindPeer(std::string_view name) const {
  const auto found = std::ranges::find(peers, name, &PeerRegion::region);
  return found == peers.end() ? nullptr : &*found;
}

const Index* Table::FindIndex(std::string_view index_name) const {
  const auto found = std::ranges::find(indexes, index_name, &Index::name);
  return found == indexes.end() ? nullptr : &*found;
}

size_t Table::CountIndexes(Index::Kind kind) const {
  return static_cast<size_t>(std::ranges::count(indexes, kind, &Index::kind));
}

bool Table::Projects(const Index& index, std::string_view attribute) const {
  return index.projects_all || FindAttribute(key, attribute) != nullptr ||
         FindAttribute(index.key, attribute) != nullptr ||
         std::ranges::count(index.included, attribute) > 0;
}

absl::StatusOr<std::string> Table::LocateItem(const Item& item) const {
  ASSIGN_OR_RETURN(std::optional<std::string> located, TreeKey(key, item));
  if (located.has_value()) return *std::move(located);
  const KeyAttribute& missing = item.Find(key.front().name) == nullptr ? key.front() : key.back();
  return Invalid(phrase::kInvalidValue, ": the key ", Quote(missing.name),
                 " is missing; the schema of table ", name, " requires it");
}

absl::StatusOr<std::string> Table::LocateKey(const Item& given) const {
  for (const Value& attribute : given.elements) {
    if (FindAttribute(key, attribute.name) == nullptr)
      return Invalid(phrase::kWrongKey, ": ", Quote(attribute.name),
                     " is not in the key schema of table ", name);
  }
  const auto fits = [&given](const KeyAttribute& attribute) {
    const Value* value = given.Find(attribute.name);
    return value != nullptr && value->type == attribute.type;
  };
  const auto unfit = std::ranges::find_if_not(key, fits);
  if (unfit == key.end()) return LocateItem(given);
  return Invalid(phrase::kWrongKey, ": table ", name, " needs the key ", Quote(unfit->name),
                 " with type ", NameOf(unfit->type));
}

}  // namespace hexad::dynamodb
