#include "storage-node/core/retention/segment_expiry.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

bool HasWriterStream(const SegmentTimeline& timeline) {
  return timeline.writer_conn.has_value() || timeline.begin_conn.has_value();
}

// Writes complete in order, so every later promise carries this R.
void StoreRetentionFloor(TimelineId id, Lsn wanted, SegmentTimelines& timelines,
                         SegmentOutlet& out) {
  SegmentTimeline& timeline = timelines.At(id);
  INVARIANT(timeline.adopting == 0);
  if (!timeline.manifest.has_value() || wanted > timeline.log.vdl_heard()) return;
  const Lsn limit =
      std::min(timeline.RetentionLimit(), timeline.manifest->replication.RetentionLimit());
  const Lsn floor = std::max(timeline.retained, std::min(wanted, limit));
  if (floor <= timeline.manifest->retained_from) return;
  timeline.retained = floor;
  quorum::Manifest manifest = *timeline.manifest;
  manifest.retained_from = floor;
  StoreBatch batch;
  batch.ops.emplace_back(PutMeta{ManifestKey(timelines.pg(), id), Encode(manifest)});
  ++timeline.adopting;
  const auto done = [&timelines, id, floor](bool stored) {
    SegmentTimeline& written = timelines.At(id);
    --written.adopting;
    if (stored) written.manifest->retained_from = floor;
  };
  out.Persist(timelines.pg(), std::move(batch), {AfterRepair{done}});
}

}  // namespace

std::optional<quorum::RetentionReport> ReportRetention(const SegmentTimeline& timeline) {
  const quorum::Path& path = timeline.log.begun().path;
  if (!timeline.manifest.has_value() || timeline.promised != path.epoch() ||
      path.epoch() == EpochId::Root()) {
    return std::nullopt;
  }
  const Lsn vdl = timeline.log.vdl_heard();
  return quorum::RetentionReport{
      .vdl = vdl,
      .retained_from = timeline.manifest->retained_from,
      .window_ms = timeline.manifest->retention.window_ms,
      .writer_connected = HasWriterStream(timeline),
      .epoch_opened = timeline.in_use == path.epoch() || vdl > path.fork_lsn(),
      .needs_commit = timeline.manifest->replication.is_primary() &&
                      quorum::HasBranchAbove(timeline.log.begun(), vdl)};
}

void ExpireVolumes(const ExpiringVolumes& volumes, SegmentTimelines& timelines,
                   SegmentOutlet& out) {
  for (const auto& [id, copy] : timelines) {
    const auto found = volumes.find(id);
    if (found == volumes.end()) continue;
    const auto& [to, retain_from, pgmrpl] = found->second;
    // The command is repeated for as long as the volume is idle.
    const bool raises_floor =
        copy.manifest.has_value() && copy.manifest->retained_from < retain_from;
    const bool is_news = raises_floor || std::min(copy.log.pgmrpl(), copy.log.vdl_heard()) < pgmrpl;
    if (!is_news || timelines.Alive(id) == nullptr) continue;
    SegmentTimeline& timeline = timelines.At(id);
    if (timeline.log.begun().path.epoch() != to.epoch || timeline.promised != to.epoch) continue;
    if (HasWriterStream(timeline) || timeline.held || timeline.adopting > 0) continue;
    // A clone of a branch can cap R at an LSN that is not on this history.
    if (timeline.log.begun().path.CanForkAt(pgmrpl)) timeline.log.HearVdl(to.epoch, pgmrpl);
    timeline.log.HearPgmrpl(pgmrpl);
    if (to.pg == timelines.pg() && !timelines.RefuseMembership(to).has_value()) {
      StoreRetentionFloor(id, retain_from, timelines, out);
    }
  }
}

bool HasVdlToStore(const SegmentTimelines& timelines, const SegmentTimeline& timeline) {
  const TimelineLog& log = timeline.log;
  const Lsn vdl = log.vdl_heard();
  const bool is_due = timelines.config().first_page == PageNo(0)
                          ? !HasWriterStream(timeline)
                          : std::min(log.pgmrpl(), vdl) > std::max(log.scl(), timeline.stored_vdl);
  return is_due && vdl > timeline.stored_vdl && !timeline.dropped;
}

void StoreVdlOfIdleCopies(SegmentTimelines& timelines, SegmentOutlet& out) {
  for (const auto& [id, active] : timelines.active()) {
    SegmentTimeline& timeline = *active;
    const TimelineLog& log = timeline.log;
    const Lsn vdl = log.vdl_heard();
    if (!HasVdlToStore(timelines, timeline)) continue;
    if (timeline.coalescing || timeline.held || timeline.adopting > 0) continue;
    if (timelines.Alive(id) == nullptr || log.has_gap() || log.is_damaged()) continue;
    StoreBatch batch;
    batch.ops.emplace_back(PutMeta{CoalescedKey(timelines.pg(), id), Encode(log.Mark())});
    ++timeline.adopting;  // keeps the mark's other writers out
    const auto done = [&timelines, id, vdl](bool stored) {
      SegmentTimeline& written = timelines.At(id);
      --written.adopting;
      if (stored) written.stored_vdl = vdl;
    };
    out.Persist(timelines.pg(), std::move(batch), {AfterRepair{done}});
  }
}

}  // namespace hexad::storage_node
