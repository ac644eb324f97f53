#include "replication/backup/restore.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"

namespace hexad::backup {
namespace {

using follow::PageScanner;
using quorum::VolumeRole;

absl::StatusOr<quorum::Manifest> CreateOrContinue(follow::Site& site, const std::string& name,
                                                  const ImageIndex& index) {
  absl::Status created = site.cluster().Create(
      name, {.page_size = index.page_size,
             .pages_per_pg = index.pages_per_pg,
             .retention = index.retention,
             .replication = quorum::ReplicationState::Empty(VolumeRole::kRestoring)});
  if (!created.ok() && !absl::IsAlreadyExists(created)) return created;
  auto manifest = follow::Inspect(site, name);
  if (!manifest.ok()) return manifest;
  if (manifest->replication.role != VolumeRole::kRestoring) {
    return absl::AlreadyExistsError(absl::StrCat("volume ", name, " exists already"));
  }
  if (manifest->page_size == index.page_size) return manifest;
  return absl::AlreadyExistsError(absl::StrCat(
      "volume ", name, " is an unfinished restore of a volume with another page size; drop it"));
}

// One attempt, with one plan.
class RestoreRun {
 public:
  RestoreRun(const SeriesReader& series, const Plan& plan, const ImageIndex& index,
             mirror::Replayer& replayer, const RestoreOptions& options)
      : series_(series), plan_(plan), index_(index), replayer_(replayer), options_(options) {
    progress_.chunks = index.chunks.size();
    progress_.chunk_bytes = uint64_t{index.chunk_pages} * index.page_size;
    progress_.log_objects = plan.log.size();
  }

  absl::Status Run() {
    ASSIGN_OR_RETURN(const auto done, ObjectsDone());
    if (!done.has_value()) {
      RETURN_IF_ERROR(CopyImage());
    }
    progress_.done_chunks = progress_.chunks;
    progress_.done_log_objects = done.value_or(0);
    uint64_t unpublished = 0;
    return series_.Replay(std::span(plan_.log).subspan(done.value_or(0)), *replayer_.position(),
                          plan_.state, [&](const Commits& commits) {
                            absl::Status status = replayer_.Apply(commits);
                            unpublished += commits.bytes;
                            if (status.ok() && unpublished >= options_.publish_bytes) {
                              unpublished = 0;
                              status = replayer_.Publish();
                            }
                            ++progress_.done_log_objects;
                            options_.report(progress_);
                            return status;
                          });
  }

 private:
  // If an earlier run has left the volume at a state of this plan: the log objects before that state.
  absl::StatusOr<std::optional<size_t>> ObjectsDone() const {
    const std::optional<LogPosition>& at = replayer_.position();
    if (!at.has_value()) return std::nullopt;
    if (at->HasStateOf(index_.position)) return 0;
    const auto object = std::ranges::find_if(plan_.log, [&](const LogName& name) {
      return name.prev < at->lsn && at->lsn <= name.last;
    });
    if (object == plan_.log.end()) return std::nullopt;
    const Lsn up_to = object + 1 == plan_.log.end() ? plan_.state : (object + 1)->after;
    bool is_on_plan = false;
    absl::Status status =
        series_.ReadLog({&*object, 1}, [&](const LogName&, const Commits& commits) {
          is_on_plan = at->lsn <= up_to && LastStateAt(commits, at->lsn).HasStateOf(*at);
          return absl::OkStatus();
        });
    if (!status.ok()) return status;
    if (!is_on_plan) return std::nullopt;
    SOMETIMES(restore_continues_in_the_log);
    return static_cast<size_t>(object - plan_.log.begin());
  }

  absl::Status CopyImage() {
    ASSIGN_OR_RETURN(const auto own, replayer_.BeginCopy());
    uint64_t next_page = 0;
    for (std::span<const Chunk> rest = index_.chunks; !rest.empty();) {
      std::vector<Chunk> differing;
      for (const Chunk& chunk : rest.first(std::min(rest.size(), options_.chunks_per_step))) {
        const uint64_t first = chunk.name.first_page.value();
        RETURN_IF_ERROR(ClearPages(own, next_page, first));
        next_page = first + index_.chunk_pages;
        ASSIGN_OR_RETURN(const auto digests, own.Digests(first, index_.chunk_pages));
        if (ChunkDigest(digests) != chunk.digest) differing.push_back(chunk);
        rest = rest.subspan(1);
      }
      absl::Status status = series_.ReadChunks(
          index_, differing,
          [&](const Chunk& chunk, const ChunkPages& pages) { return PutChunk(own, chunk, pages); });
      if (!status.ok()) return status;
      progress_.done_chunks = index_.chunks.size() - rest.size();
      options_.report(progress_);
    }
    absl::Status status = ClearPages(own, next_page, UINT64_MAX);
    const uint64_t pages = uint64_t{index_.pg_count} * index_.pages_per_pg;
    if (status.ok()) status = replayer_.EndCopy(index_.position, pages);
    return status.ok() ? replayer_.Publish() : status;
  }

  absl::Status PutChunk(const PageScanner& own, const Chunk& chunk, const ChunkPages& pages) {
    for (uint32_t i = 0; i < pages.size(); ++i) {
      const uint64_t page = uint64_t{chunk.name.first_page.value()} + i;
      if (pages[i].empty() && own.NextWritten(page) != page) continue;
      RETURN_IF_ERROR(replayer_.Put(PageNo(static_cast<uint32_t>(page)), pages[i]));
    }
    return absl::OkStatus();
  }

  // Those of [first, end) that an earlier run, perhaps of another image, has written.
  absl::Status ClearPages(const PageScanner& own, uint64_t first, uint64_t end) {
    for (auto page = own.NextWritten(first); page.has_value() && *page < end;) {
      const uint64_t count = std::min<uint64_t>(end - *page, index_.chunk_pages);
      ASSIGN_OR_RETURN(const auto digests, own.Digests(*page, count));
      for (uint64_t i = 0; i < count; ++i) {
        if (digests[i].checksum == 0) continue;
        RETURN_IF_ERROR(replayer_.Put(PageNo(static_cast<uint32_t>(*page + i)), {}));
      }
      page = own.NextWritten(*page + count);
    }
    return absl::OkStatus();
  }

  const SeriesReader& series_;
  const Plan& plan_;
  const ImageIndex& index_;
  mirror::Replayer& replayer_;
  const RestoreOptions& options_;
  RestoreProgress progress_;
};

absl::StatusOr<Restored> RestoreWith(follow::Site& site, const SeriesReader& series,
                                     const Plan& plan, const std::string& name,
                                     const RestoreOptions& options) {
  ASSIGN_OR_RETURN(const auto index, series.ReadIndex(plan.image));
  ASSIGN_OR_RETURN(const auto seen, CreateOrContinue(site, name, index));
  ASSIGN_OR_RETURN(const auto replayer, mirror::Replayer::Open(site, seen, options.replayer));
  absl::Status status = RestoreRun(series, plan, index, *replayer, options).Run();
  if (!status.ok()) return status;
  Restored restored{*replayer->position(), index.settings};
  INVARIANT(restored.position.lsn == plan.state);
  status = replayer->Publish();
  if (status.ok()) status = options.before_open(restored);
  if (status.ok()) status = replayer->BecomePrimary(/*term=*/0);
  if (!status.ok()) return status;
  return restored;
}

}  // namespace

absl::StatusOr<std::optional<Lsn>> FindState(const SeriesReader& series, const Catalog& catalog,
                                             const Target& target) {
  absl::StatusOr<std::optional<Lsn>> state = std::nullopt;
  if (const auto* lsn = std::get_if<Lsn>(&target)) {
    state = series.Resolve(catalog, *lsn);
  } else if (const auto* time = std::get_if<CommitTime>(&target)) {
    state = series.Resolve(catalog, *time);
  } else if (const auto* name = std::get_if<std::string>(&target)) {
    const auto snapshot = std::ranges::find(catalog.snapshots(), *name, &SnapshotName::name);
    if (snapshot != catalog.snapshots().end()) state = snapshot->lsn;
  } else if (const std::vector<Range> ranges = catalog.Ranges(); !ranges.empty()) {
    state = ranges.back().last_state;
  }
  if (state.ok() && state->has_value() && !catalog.CanRestore(**state)) return std::nullopt;
  return state;
}

absl::StatusOr<Restored> Restore(follow::Site& site, const SeriesReader& series, Catalog& catalog,
                                 Lsn state, const std::string& name,
                                 const RestoreOptions& options) {
  std::vector<std::string> avoided;
  for (std::optional<Plan> plan = catalog.PlanFor(state);;) {
    INVARIANT(plan.has_value());
    auto restored = RestoreWith(site, series, *plan, name, options);
    const std::optional<std::string> bad = BadObjectOf(restored.status());
    if (!bad.has_value()) return restored;
    avoided.push_back(ParseLogName(*bad).has_value() ? *bad : PathOf(plan->image));
    // The object may have been merged into a larger one since the catalog was read.
    ASSIGN_OR_RETURN(auto listed, series.ReadCatalog());
    catalog = std::move(listed);
    for (const std::string& path : avoided) catalog = catalog.Without(path);
    plan = catalog.PlanFor(state);
    if (!plan.has_value()) return restored;
    SOMETIMES(restore_avoids_a_bad_object);
    options.skipped(restored.status());
  }
}

}  // namespace hexad::backup
