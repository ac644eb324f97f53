#include "compute/dynamodb/api/backups/restore.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "compute/dynamodb/tables/items.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

constexpr uint64_t kLeftoverAgeMs = uint64_t{10} * 60 * 1000;

absl::StatusOr<Load> LoadOf(Store& store, const std::string& name) {
  const auto table = store.FindAnyTable(name);
  if (table.ok()) return (*table)->load;
  if (ErrorType(table.status()) == kNotFoundError) return Load();
  return table.status();
}

absl::Status StoreRestored(Store& store, Table table, const std::vector<Tree::Entry>& entries) {
  INVARIANT(table.load.kind == Load::Kind::kRestore);
  for (const auto& [key, value] : entries) {
    ASSIGN_OR_RETURN(Item item, DecodeItem(value));
    RETURN_IF_ERROR(ApplyChange(store, table, {key, {}, std::move(item)}).status());
    table.load.cursor = key + '\0';
    if (store.is_step_full()) break;
  }
  if (entries.empty()) table.load = {};
  return store.SaveTable(table);
}

}  // namespace

absl::StatusOr<bool> ContinueRestore(Site& site, const std::string& table, size_t limit) {
  Load load;
  const auto find = [&](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(load, LoadOf(store, table));
    return "";
  };
  RETURN_IF_ERROR(site.Read(find).status());
  if (load.kind != Load::Kind::kRestore) return false;

  std::vector<Tree::Entry> entries;
  const auto read = [&](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Table* source, store.FindTable(load.source_table));
    ASSIGN_OR_RETURN(
        entries, store.tree(source->root)
                     .List({.from = load.cursor, .read_ahead = KeyRange::kMaxReadAhead}, limit));
    return "";
  };
  const absl::Status fetched = site.ReadClone(load.source, read).status();
  if (!absl::IsNotFound(fetched)) RETURN_IF_ERROR(fetched);

  const auto write = [&](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Load now, LoadOf(store, table));
    if (now != load) return "";
    ASSIGN_OR_RETURN(const Table* stored, store.FindAnyTable(table));
    Table target = *stored;
    RETURN_IF_ERROR(fetched.ok() ? StoreRestored(store, target, entries)
                                 : DropTable(store, target));
    return "";
  };
  RETURN_IF_ERROR(site.Write(write).status());
  if (!fetched.ok())
    return absl::NotFoundError(
        Concat("the unfinished table ", table, " was deleted, because its backup is gone"));
  if (entries.empty()) RETURN_IF_ERROR(RemoveLeftovers(site, load.source));
  return true;
}

absl::StatusOr<std::set<std::string>> ClonesInUse(Site& site) {
  std::set<std::string> clones;
  const auto list = [&clones](Store& store) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const std::vector<Table> tables, store.AllTables());
    for (const Table& table : tables) {
      if (table.load.kind == Load::Kind::kRestore) clones.insert(table.load.source);
    }
    return "";
  };
  RETURN_IF_ERROR(site.Read(list).status());
  return clones;
}

absl::Status RemoveLeftovers(Site& site, const std::string& finished) {
  ASSIGN_OR_RETURN(const std::vector<Backup> backups, site.ListBackups());
  if (backups.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::set<std::string> in_use, ClonesInUse(site));
  ASSIGN_OR_RETURN(const std::set<std::string> clones, site.ListClones());
  for (const Backup& backup : backups) {
    const bool is_old = backup.created_ms + kLeftoverAgeMs <= site.NowMs();
    if (in_use.contains(backup.clone) || (!is_old && backup.clone != finished)) continue;
    // A listing is only a hint, and this is a user's data.
    const auto is_gone = [&] {
      return absl::IsNotFound(site.ReadClone(backup.clone, [](Store&) { return ""; }).status());
    };
    if (backup.is_temporary || (!clones.contains(backup.clone) && is_gone()))
      RETURN_IF_ERROR(site.RemoveBackup(backup.clone));
  }
  return absl::OkStatus();
}

}  // namespace hexad::dynamodb
