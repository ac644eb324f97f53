#include "compute/dynamodb/api/backups/copied_ttl.h"

#include <optional>
#include <string>
#include <vector>

#include "compute/dynamodb/api/table_change.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr char kHandledCopyKey[] = "/copied";  // in Store::kTags

absl::StatusOr<bool> IsCopyHandled(Store& store, uint64_t copy_ms) {
  ASSIGN_OR_RETURN(const auto handled, store.tree(Store::kTags).Get(kHandledCopyKey));
  return handled.has_value() && LeadingInteger(*handled) >= copy_ms;
}

absl::StatusOr<std::string> HandleCopy(Store& store, uint64_t copy_ms) {
  ASSIGN_OR_RETURN(const bool is_handled, IsCopyHandled(store, copy_ms));
  if (is_handled) return "";
  ASSIGN_OR_RETURN(std::vector<Table> tables, store.AllTables());
  for (Table& table : tables) {
    if (table.expiry() == nullptr) continue;
    RETURN_IF_ERROR(DropIndex(store, table, ""));
    RETURN_IF_ERROR(store.SaveTable(table));
  }
  RETURN_IF_ERROR(store.tree(Store::kTags).Put(kHandledCopyKey, OrderedInteger(copy_ms)).status());
  return "";
}

}  // namespace

absl::Status DisableCopiedTtl(Site& site) {
  const uint64_t copy_ms = site.PastCopyMs();
  if (copy_ms == 0) return absl::OkStatus();
  bool is_handled = false;
  const auto look = [&](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(is_handled, IsCopyHandled(store, copy_ms));
    return "";
  };
  RETURN_IF_ERROR(site.Read(look).status());
  if (is_handled) return absl::OkStatus();
  return site.WriteToFree([copy_ms](Store& store) { return HandleCopy(store, copy_ms); }).status();
}

}  // namespace hexad::dynamodb
