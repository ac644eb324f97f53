#include "compute/dynamodb/tables/settings.h"

#include <algorithm>
#include <optional>

#include "compute/dynamodb/tables/record.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {

Capacity TableSettings::CapacityOf(const std::string& index) const {
  const auto found = std::ranges::find(capacities, index, &Capacity::index);
  return found == capacities.end() ? Capacity{index} : *found;
}

void TableSettings::SetCapacity(const Capacity& capacity) {
  std::erase_if(capacities, [&](const Capacity& other) { return other.index == capacity.index; });
  if (capacity != Capacity{capacity.index}) capacities.push_back(capacity);
}

absl::StatusOr<TableSettings> ReadSettings(Store& store, const Table& table) {
  ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                   store.tree(Store::kTags).Get(SettingsKey(table.name)));
  if (!stored.has_value()) return TableSettings();
  ASSIGN_OR_RETURN(const TableSettings settings, DecodeRecord<TableSettings>(*stored));
  return settings.created_ms == table.created_ms ? settings : TableSettings();
}

absl::Status SaveSettings(Store& store, const Table& table, TableSettings settings) {
  Tree tree = store.tree(Store::kTags);
  settings.created_ms = table.created_ms;
  if (settings == TableSettings{table.created_ms})
    return tree.Erase(SettingsKey(table.name)).status();
  return tree.Put(SettingsKey(table.name), EncodeRecord(settings)).status();
}

}  // namespace hexad::dynamodb
