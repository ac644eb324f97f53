#include "replication/backup/upkeep.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "quorum/base/bytes.h"
#include "quorum/base/marks.h"

namespace hexad::backup {
namespace {

constexpr size_t kObjectsPerDelete = 256;

template <class Name>
absl::Status DeleteAll(const SeriesReader& series, const std::vector<Name>& names) {
  std::vector<std::string> batch;
  for (const Name& name : names) {
    batch.push_back(series.FullName(PathOf(name)));
    if (batch.size() < kObjectsPerDelete && &name != &names.back()) continue;
    RETURN_IF_ERROR(series.store().Delete(batch));
    batch.clear();
  }
  return absl::OkStatus();
}

// A store whose puts are not atomic may list a merged object of which it has only the start.
absl::Status KeepPartsOfUnreadable(const SeriesReader& series, const Catalog& listed,
                                   std::vector<LogName>& due) {
  absl::Status first_error;
  for (const LogName& merged : FindReplacements(listed, due)) {
    const absl::Status read = series.ReadLog(
        {&merged, 1}, [](const LogName&, const Commits&) { return absl::OkStatus(); });
    if (read.ok()) continue;
    std::erase_if(due, [&](const LogName& part) { return Covers(merged, part); });
    first_error.Update(
        {read.code(), absl::StrCat(read.message(), "; the log objects that it merges are kept")});
  }
  return first_error;
}

// With the parts of its merged objects, which nobody has read if they were due themselves.
void KeepPlan(Plan plan, Deletions& due) {
  std::ranges::sort(plan.log);
  std::erase_if(due.log, [&](const LogName& object) {
    const auto next = std::ranges::lower_bound(plan.log, object.last, {}, &LogName::last);
    return next != plan.log.end() && (*next == object || Covers(*next, object));
  });
  if (std::erase(due.images, plan.image) > 0) due.chunks.clear();
}

// The volume may have been backtracked to an expired state since the listing. If that happens
// during the deletion, or the store does not support ListAfter, the fork must wait for its image.
absl::Status KeepPlansOfNewForks(const SeriesReader& series, const Inventory& inventory,
                                 Deletions& due) {
  if (due.log.empty() && due.images.empty()) return absl::OkStatus();
  const std::vector<LogName>& known = inventory.listed.log();
  std::vector<LogName> jumps;
  absl::Status status = series.ListLogFrom(known.back().last, jumps);
  if (!status.ok() && !absl::IsUnimplemented(status)) return status;
  std::erase_if(jumps, [&](const LogName& object) {
    return object.has_commits() || std::ranges::binary_search(known, object);
  });
  if (jumps.empty()) return absl::OkStatus();
  const Catalog intact = inventory.Intact();
  for (const Catalog* catalog : {&inventory.listed, &intact}) {  // as in Inventory::FindExpired
    for (const LogName& jump : jumps) {
      if (auto plan = catalog->PlanFor(jump.after)) KeepPlan(*std::move(plan), due);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<SnapshotName> CreateSnapshot(const SeriesReader& series, const std::string& name,
                                            Lsn lsn, CommitTime now) {
  if (!quorum::CheckVolumeName(name).ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("a snapshot's name has 1 to ", quorum::kMaxVolumeNameBytes,
                     " of a-z, 0-9, _ and -, and begins with a letter or a digit"));
  }
  const auto inventory = series.TakeInventory();
  absl::StatusOr<Catalog> catalog =
      inventory.ok() ? inventory->Intact() : absl::StatusOr<Catalog>(inventory.status());
  // An index in cold storage cannot be read, but is not lost.
  if (absl::IsFailedPrecondition(catalog.status())) catalog = series.ReadCatalog();
  if (!catalog.ok()) return catalog.status();
  if (std::ranges::count(catalog->snapshots(), name, &SnapshotName::name) > 0) {
    return absl::AlreadyExistsError(absl::StrCat("snapshot ", name, " exists already"));
  }
  ASSIGN_OR_RETURN(const auto state, series.Resolve(*catalog, lsn));
  if (!state.has_value() || !catalog->CanRestore(*state)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the archive cannot restore LSN ", lsn.value(), ": an object is missing"));
  }
  ASSIGN_OR_RETURN(const auto time, series.TimeOf(*catalog, *state));
  SnapshotName snapshot{name, *state, time};
  std::string made_at;
  AppendLe(made_at, now.value());
  RETURN_IF_ERROR(series.store().Put({{series.FullName(PathOf(snapshot)), made_at}}));
  return snapshot;
}

absl::StatusOr<CommitTime> CreationTimeOf(const SeriesReader& series,
                                          const SnapshotName& snapshot) {
  const std::string name = series.FullName(PathOf(snapshot));
  ASSIGN_OR_RETURN(const std::string bytes, std::move(series.store().Get({&name, 1}).front()));
  return std::max(snapshot.time, CommitTime(ByteReader(bytes).Int<int64_t>()));
}

absl::Status ForgetSnapshot(const SeriesReader& series, const std::string& name) {
  ASSIGN_OR_RETURN(const auto catalog, series.ReadCatalogQuickly());
  std::vector<SnapshotName> named = catalog.snapshots();
  std::erase_if(named, [&](const SnapshotName& snapshot) { return snapshot.name != name; });
  if (named.empty()) return absl::NotFoundError(absl::StrCat("there is no snapshot ", name));
  return DeleteAll(series, named);
}

absl::StatusOr<ExpiryCounts> Expire(const SeriesReader& series, Duration keep, DeletionDelay& delay,
                                    Instant now, bool dry_run) {
  ASSIGN_OR_RETURN(const auto inventory, series.TakeInventory());
  const Deletions due = FindDue(inventory, inventory.FindExpired(keep), delay, now);
  return dry_run ? due.counts() : Delete(series, inventory, due);
}

Deletions FindDue(const Inventory& inventory, Expired expired, DeletionDelay& delay, Instant now) {
  delay.BeginPass();
  const auto is_delayed = [&](const auto& name) { return !delay.IsDue(PathOf(name), now); };
  std::erase_if(expired.images, is_delayed);
  std::erase_if(expired.log, is_delayed);
  std::vector<ChunkName> chunks = inventory.chunks.Unused(expired, expired.images);
  std::erase_if(chunks, is_delayed);
  return {std::move(expired.images), std::move(expired.log), std::move(chunks)};
}

absl::StatusOr<ExpiryCounts> Delete(const SeriesReader& series, const Inventory& inventory,
                                    Deletions due) {
  const absl::Status merged = KeepPartsOfUnreadable(series, inventory.listed, due.log);
  RETURN_IF_ERROR(KeepPlansOfNewForks(series, inventory, due));
  if (!due.images.empty()) SOMETIMES(image_expires);
  absl::Status status = DeleteAll(series, due.images);
  if (status.ok()) status = DeleteAll(series, due.log);
  if (status.ok()) status = DeleteAll(series, due.chunks);
  status.Update(merged);
  if (!status.ok()) return status;
  return due.counts();
}

absl::StatusOr<ExpiryCounts> DeleteSeries(const SeriesReader& series, bool dry_run) {
  ASSIGN_OR_RETURN(const auto catalog, series.ReadCatalog());
  std::vector<ChunkName> chunks;
  absl::Status status =
      series.ListChunks(kChunkDirectory, [&](const ChunkName& name) { chunks.push_back(name); });
  if (!status.ok()) return status;
  const ExpiryCounts counts{catalog.images().size(),
                            catalog.log().size() + catalog.covered().size(), chunks.size()};
  if (dry_run) return counts;
  status =
      series.store().Delete(std::array{series.FullName(kCatalogPath), series.FullName(kInfoPath)});
  if (status.ok()) status = DeleteAll(series, catalog.snapshots());
  if (status.ok()) status = DeleteAll(series, catalog.images());
  if (status.ok()) status = DeleteAll(series, chunks);
  // Last, so that an interrupted deletion leaves a series that is listed.
  if (status.ok()) status = DeleteAll(series, catalog.covered());
  if (status.ok()) status = DeleteAll(series, catalog.log());
  if (!status.ok()) return status;
  return counts;
}

}  // namespace hexad::backup
