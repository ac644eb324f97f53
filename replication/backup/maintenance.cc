#include "replication/backup/maintenance.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "quorum/base/marks.h"
#include "replication/core/refresh.h"

namespace hexad::backup {
namespace {

constexpr size_t kObjectsPerRefresh = 32;

// Returns the objects to try again, with the errors of the damaged ones. A missing one has none: if
// it is lost and still needed, the next listing says so.
absl::StatusOr<std::map<std::string, absl::Status>> StoreAgain(ObjectStore& store,
                                                               std::span<const std::string> names) {
  std::map<std::string, absl::Status> damaged;
  while (!names.empty()) {
    std::vector<Object> objects;
    for (auto& bytes : store.Get(names.first(std::min(names.size(), kObjectsPerRefresh)))) {
      if (bytes.ok()) {
        objects.push_back({names.front(), *std::move(bytes)});
      } else if (absl::IsDataLoss(bytes.status())) {
        if (damaged.size() < SavedCatalog::kMaxDamaged) damaged[names.front()] = bytes.status();
      } else if (absl::IsNotFound(bytes.status()) && damaged.size() < SavedCatalog::kMaxDamaged) {
        damaged[names.front()] = absl::OkStatus();
      } else {
        return bytes.status();
      }
      names = names.subspan(1);
    }
    if (absl::Status status = store.Put(std::move(objects)); !status.ok()) return status;
  }
  return damaged;
}

}  // namespace

absl::StatusOr<MaintenancePass> MaintenancePass::Begin(const SeriesReader& series, Duration keep,
                                                       CommitTime now) {
  const auto saved = series.ReadSavedCatalog();
  auto inventory = saved.ok() ? series.TakeInventory() : saved.status();
  if (!inventory.ok()) return inventory.status();
  MaintenancePass pass(series, *std::move(inventory), keep, now);
  if (const std::optional<SavedCatalog>& last = *saved; last.has_value() && last->keep == keep) {
    pass.saved_.refreshed_at = last->refreshed_at;
    pass.saved_.ahead_until = last->ahead_until;
    pass.saved_.damaged = last->damaged;
    // Their parts got no refresh while they were covered.
    for (const LogName& lost : FindLostMerges(pass.needed_, last->log)) {
      if (pass.saved_.damaged.size() == SavedCatalog::kMaxDamaged) break;
      pass.saved_.damaged.push_back(PathOf(lost));
    }
  } else if (!last.has_value() && !pass.needed_.images().empty()) {
    const CommitTime oldest = pass.needed_.images().front().id.started();
    pass.saved_.ahead_until = AheadUntilWithoutRecord(keep, oldest, now);
  }
  return pass;
}

MaintenancePass::MaintenancePass(const SeriesReader& series, Inventory inventory, Duration keep,
                                 CommitTime now)
    : series_(&series),
      inventory_(std::move(inventory)),
      expired_(inventory_.FindExpired(keep)),
      needed_(inventory_.listed.Without(expired_.log, expired_.images)),
      saved_{.log = needed_.log(), .keep = keep},
      now_(now) {
  if (saved_.log.size() > SavedCatalog::kMaxLogNames) {
    saved_.log.erase(saved_.log.begin(), saved_.log.end() - SavedCatalog::kMaxLogNames);
  }
  std::ranges::set_difference(inventory_.chunks.stored(),
                              inventory_.chunks.Unused(expired_, expired_.images),
                              std::back_inserter(needed_chunks_));
}

Diagnosis MaintenancePass::Diagnose(Lsn stored_to) const {
  return backup::Diagnose(inventory_, expired_, stored_to);
}

absl::Status MaintenancePass::CheckReadable() const {
  if (needed_chunks_.empty()) return absl::OkStatus();
  const std::string name = series_->FullName(PathOf(needed_chunks_.front()));
  absl::Status status = series_->store().Get({&name, 1}).front().status();
  // Damage is left to the verification, which knows the remedy.
  return absl::IsNotFound(status) || absl::IsDataLoss(status) ? absl::OkStatus() : status;
}

absl::Status MaintenancePass::SaveCatalog() const {
  std::vector<Object> objects;
  objects.push_back({series_->FullName(kCatalogPath), EncodeCatalog(saved_)});
  return series_->store().Put(std::move(objects));
}

absl::StatusOr<ExpiryCounts> MaintenancePass::Expire(DeletionDelay& delay, Instant now) const {
  return Delete(*series_, inventory_, FindDue(inventory_, expired_, delay, now));
}

absl::StatusOr<uint64_t> MaintenancePass::Refresh() {
  const RefreshSchedule schedule(saved_.keep, saved_.refreshed_at, saved_.ahead_until, now_);
  const CommitTime was_ahead_until = saved_.ahead_until;
  std::vector<std::string> due;
  std::vector<LogName> unread_log;
  for (const std::string& path : saved_.damaged) {
    if (const auto name = ParseLogName(path)) unread_log.push_back(*name);
  }
  const auto add = [&](const auto& name, CommitTime named, bool replaces_damage = false) {
    saved_.ahead_until = std::max(saved_.ahead_until, schedule.Ahead(named));
    const bool was_damaged =
        !saved_.damaged.empty() && std::ranges::count(saved_.damaged, PathOf(name)) > 0;
    if (was_damaged || replaces_damage || schedule.IsDue(named)) {
      due.push_back(series_->FullName(PathOf(name)));
    }
  };
  for (const ChunkName& chunk : needed_chunks_) add(chunk, chunk.image.started());
  for (const ImageName& image : needed_.images()) add(image, image.id.started());
  for (const LogName& object : needed_.log()) {
    const auto covers = [&](const LogName& unread) { return Covers(unread, object); };
    add(object, object.to, std::ranges::any_of(unread_log, covers));
  }
  for (const SnapshotName& snapshot : needed_.snapshots()) add(snapshot, snapshot.time);
  const bool keys_are_due = schedule.IsDue(CommitTime());
  if (due.empty() && !keys_are_due && saved_.ahead_until == was_ahead_until &&
      !schedule.IsRecordOld()) {
    return 0;
  }
  if (!due.empty()) SOMETIMES(backup_refreshes_objects);

  absl::Status status =
      keys_are_due ? series_->store().RefreshKeys(/*all=*/true) : absl::OkStatus();
  const auto damaged = status.ok() ? StoreAgain(series_->store(), due) : status;
  if (!damaged.ok()) return damaged.status();
  saved_.refreshed_at = now_;
  saved_.damaged.clear();
  for (const auto& [name, error] : *damaged) {
    saved_.damaged.push_back(name.substr(series_->FullName("").size()));
    status.Update(error);
  }
  status.Update(SaveCatalog());
  if (!status.ok()) return status;
  return due.size();
}

}  // namespace hexad::backup
