#include "storage-node/core/rebuild/copy_writes.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/core/fill_timelines.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

struct HistoryChange {
  std::optional<quorum::PgPath> path;
  EpochId promised;  // written with the path
  std::optional<quorum::Manifest> manifest;
};

// A volume recovery that sealed this copy may refer to "the history that you reported". If it could
// have chosen that history, it is outbid, and starts over. It cannot have chosen it if a newer epoch
// has committed.
void PromiseFor(const WantedTimeline& wanted, SegmentTimeline& own) {
  const quorum::Path& path = wanted.path.path;
  const EpochId before = own.promised;
  if (before > path.epoch() && wanted.vdl <= path.fork_lsn()) {
    own.promised = before.claimant == UINT64_MAX ? EpochId{before.number + 1, 0}
                                                 : EpochId{before.number, before.claimant + 1};
  }
  own.promised = std::max({before, own.promised, path.epoch()});
  if (own.promised != before) own.sealed_parent.reset();
}

HistoryChange StartChange(PgId pg, const WantedTimeline& wanted, SegmentTimeline& own,
                          StoreBatch& batch) {
  INVARIANT(own.adopting == 0);
  HistoryChange change;
  if (wanted.path.path.epoch() > own.log.begun().path.epoch()) {
    PromiseFor(wanted, own);
    change.path = wanted.path;
    change.promised = own.promised;
    batch.ops.emplace_back(PutMeta{PromiseKey(pg, wanted.id), Encode(own.promised)});
    batch.ops.emplace_back(PutMeta{PathKey(pg, wanted.id), Encode(wanted.path)});
  }
  if (wanted.manifest.has_value() &&
      (!own.manifest.has_value() || wanted.manifest->IsNewerThan(*own.manifest))) {
    quorum::Manifest& manifest = change.manifest.emplace(*wanted.manifest);
    own.manifest_epoch = manifest.written_in;
    own.manifest_geometry = manifest.geometry_epoch;
    own.retained = std::max(own.retained, std::min(manifest.retained_from, own.RetentionLimit()));
    manifest.retained_from = own.retained;
    batch.ops.emplace_back(PutMeta{ManifestKey(pg, wanted.id), Encode(manifest)});
  }
  if (batch.ops.empty()) return change;
  ++own.adopting;
  own.rebasing = true;
  return change;
}

// The caller updates the log.
void EndChange(const HistoryChange& change, bool stored, SegmentTimeline& own) {
  --own.adopting;
  own.rebasing = false;
  if (!stored) return;
  own.promised_durably = std::max(own.promised_durably, change.promised);
  if (change.path.has_value()) own.peer_scl.clear();
  if (change.manifest.has_value()) own.manifest = change.manifest;
}

}  // namespace

std::optional<FillSite::Task> WriteHistory(FillSite& site, const WantedTimeline& wanted) {
  SegmentTimelines& here = site.timelines();
  StoreBatch batch;
  const HistoryChange change = StartChange(here.pg(), wanted, here.At(wanted.id), batch);
  if (batch.ops.empty()) return std::nullopt;
  return site.Write(std::move(batch), [&here, id = wanted.id, change](bool stored) {
    SegmentTimeline& own = here.At(id);
    EndChange(change, stored, own);
    if (stored && change.path.has_value()) own.log.Adopt(*change.path);
  });
}

FillSite::Task WriteFloor(FillSite& site, SegmentTimeline& own) {
  INVARIANT(own.held && !own.coalescing && own.adopting == 0);
  const PgId pg = site.timelines().pg();
  const TimelineId id = own.log.begun().path.timeline();
  own.log.AdoptFloor(site.staged()->log.gc_floor());
  // While its floor is above its mark, this copy is nobody's first source.
  if (!site.staged()->dropped) own.awaited = std::max(own.awaited, own.log.gc_floor());
  StoreBatch batch;
  batch.ops.emplace_back(PutMeta{CoalescedKey(pg, id), Encode(own.log.Mark())});
  if (own.dropped || !site.staged()->dropped) return site.Write(std::move(batch));
  batch.ops.emplace_back(PutMeta{DroppedKey(pg, id), ""});
  return site.Write(std::move(batch), [&site, id](bool stored) {
    if (!stored) return;
    site.timelines().At(id).dropped = true;
    site.clones().KeepForClones();
    site.timelines().At(id).log.Retire();
    site.timelines().ActivateAll();
  });
}

FillSite::Task WriteSnapshot(FillSite& site, const WantedTimeline& wanted, StoreBatch batch) {
  SegmentTimelines& here = site.timelines();
  batch.ops.emplace_back(
      PutMeta{CoalescedKey(here.pg(), wanted.id), Encode(site.staged()->log.Mark())});
  const HistoryChange change = StartChange(here.pg(), wanted, here.At(wanted.id), batch);
  return site.Write(std::move(batch),
                    [&site, id = wanted.id, clones = wanted.clones, change](bool stored) {
                      SegmentTimeline& own = site.timelines().At(id);
                      EndChange(change, stored, own);
                      if (!stored) return;
                      site.clones().Pin(clones);
                      SOMETIMES(rebuild_installs_a_snapshot);
                      own.log.InstallSnapshot(site.staged()->log);
                    });
}

FillSite::Task WriteNewCopy(FillSite& site, const WantedTimeline& wanted, StoreBatch batch) {
  const PgId pg = site.timelines().pg();
  const TimelineLog& log = site.staged()->log;
  const TimelineState state{wanted.promised, wanted.path, wanted.manifest, log.Mark(),
                            wanted.dropped};
  PutTimeline(pg, wanted.id, state, batch);
  batch.ops.emplace_back(DropMeta{PartialKey(pg, wanted.id)});
  return site.Write(std::move(batch),
                    [&site, id = wanted.id, clones = wanted.clones, state](bool stored) {
                      if (!stored || site.staged()->dropping)
                        return;  // the write that erases it follows
                      SegmentTimelines& here = site.timelines();
                      INVARIANT(here.Find(id) == nullptr);
                      SOMETIMES(rebuild_adds_a_missing_copy);
                      here.partial().erase(id);
                      here.Add(id, TimelineState(state));
                      site.clones().Pin(clones);
                      site.clones().KeepForClones();
                      here.At(id).log.InstallSnapshot(site.staged()->log);
                    });
}

}  // namespace hexad::storage_node
