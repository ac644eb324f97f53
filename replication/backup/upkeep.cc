#include "replication/backup/upkeep.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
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
    if (absl::Status status = series.store().Delete(batch); !status.ok()) return status;
    batch.clear();
  }
  return absl::OkStatus();
}

absl::StatusOr<CommitTime> TimeOfState(const SeriesReader& series, const Catalog& catalog,
                                       Lsn state) {
  const Catalog::Step step = catalog.StepBack(state);
  if (step.object == nullptr) return step.image->time;
  CommitTime time;
  absl::Status status =
      series.ReadLog({step.object, 1}, [&](const LogName&, const Commits& commits) {
        time = LastStateAt(commits, state).time;
        return absl::OkStatus();
      });
  if (!status.ok()) return status;
  return time;
}

// `gone`: the indexes that are deleted by now.
absl::StatusOr<std::vector<ChunkName>> FindExpiredChunks(const SeriesReader& series,
                                                         const Catalog& catalog,
                                                         const Expired& expired,
                                                         const std::vector<ImageName>& gone) {
  ListedChunks listed;
  for (const ImageName& image : catalog.images()) {
    if (std::ranges::binary_search(gone, image)) continue;
    const auto index = series.ReadIndex(image);
    if (!index.ok()) return index.status();
    listed.Add(*index);
  }
  std::vector<ChunkName> chunks;
  absl::Status status = series.ListChunks(kChunkDirectory, [&](const ChunkName& chunk) {
    if (listed.MayDelete(chunk, expired)) chunks.push_back(chunk);
  });
  if (!status.ok()) return status;
  return chunks;
}

}  // namespace

absl::StatusOr<SnapshotName> CreateSnapshot(const SeriesReader& series, const std::string& name,
                                            Lsn lsn) {
  if (!quorum::CheckVolumeName(name).ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("a snapshot's name has 1 to ", quorum::kMaxVolumeNameBytes,
                     " of a-z, 0-9, _ and -, and begins with a letter or a digit"));
  }
  const auto catalog = series.ReadCatalog();
  if (!catalog.ok()) return catalog.status();
  if (std::ranges::count(catalog->snapshots(), name, &SnapshotName::name) > 0) {
    return absl::AlreadyExistsError(absl::StrCat("snapshot ", name, " exists already"));
  }
  const auto state = series.Resolve(*catalog, lsn);
  if (!state.ok()) return state.status();
  if (!state->has_value() || !catalog->CanRestore(**state)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the archive cannot restore LSN ", lsn.value()));
  }
  const auto time = TimeOfState(series, *catalog, **state);
  if (!time.ok()) return time.status();
  SnapshotName snapshot{name, **state, *time};
  absl::Status status = series.store().Put({{series.FullName(PathOf(snapshot)), ""}});
  if (!status.ok()) return status;
  return snapshot;
}

absl::Status ForgetSnapshot(const SeriesReader& series, const std::string& name) {
  const auto catalog = series.ReadCatalog();
  if (!catalog.ok()) return catalog.status();
  std::vector<SnapshotName> named = catalog->snapshots();
  std::erase_if(named, [&](const SnapshotName& snapshot) { return snapshot.name != name; });
  if (named.empty()) return absl::NotFoundError(absl::StrCat("there is no snapshot ", name));
  return DeleteAll(series, named);
}

absl::StatusOr<ExpiryCounts> Expire(const SeriesReader& series, Duration keep, DeletionDelay& delay,
                                    Instant now, bool dry_run) {
  const auto catalog = series.ReadCatalog();
  if (!catalog.ok()) return catalog.status();
  Expired expired = FindExpired(*catalog, keep);
  delay.BeginPass();
  const auto is_delayed = [&](const auto& name) { return !delay.IsDue(PathOf(name), now); };
  std::erase_if(expired.images, is_delayed);
  std::erase_if(expired.log, is_delayed);
  if (!expired.images.empty()) SOMETIMES(image_expires);
  absl::Status status = dry_run ? absl::OkStatus() : DeleteAll(series, expired.images);
  if (status.ok() && !dry_run) status = DeleteAll(series, expired.log);
  if (!status.ok()) return status;
  auto chunks = FindExpiredChunks(series, *catalog, expired, expired.images);
  if (!chunks.ok()) return chunks.status();
  std::erase_if(*chunks, is_delayed);
  if (!dry_run) status = DeleteAll(series, *chunks);
  if (!status.ok()) return status;
  return ExpiryCounts{expired.images.size(), expired.log.size(), chunks->size()};
}

absl::StatusOr<ExpiryCounts> DeleteSeries(const SeriesReader& series) {
  const auto catalog = series.ReadCatalog();
  if (!catalog.ok()) return catalog.status();
  std::vector<ChunkName> chunks;
  absl::Status status = DeleteAll(series, catalog->snapshots());
  if (status.ok()) status = DeleteAll(series, catalog->images());
  if (status.ok()) status = DeleteAll(series, catalog->log());
  if (status.ok()) {
    status =
        series.ListChunks(kChunkDirectory, [&](const ChunkName& name) { chunks.push_back(name); });
  }
  if (status.ok()) status = DeleteAll(series, chunks);
  if (!status.ok()) return status;
  return ExpiryCounts{catalog->images().size(), catalog->log().size(), chunks.size()};
}

}  // namespace hexad::backup
