#include "storage-node/core/segment_scrub.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/log/boxcar.h"
#include "storage-node/core/scrub.h"
#include "storage-node/log/foreign_version.h"
#include "storage-node/log/kept_forks.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/log/page_hole.h"

namespace hexad::storage_node {
namespace {

absl::Status CheckVersions(const quorum::ScrubFill& fill, PageNo page, uint32_t page_size) {
  Lsn last;
  for (const quorum::StoredVersion& version : fill.versions) {
    if (version.lsn <= last) return absl::InvalidArgumentError("versions out of order");
    last = version.lsn;
    // Only a rebuild checks that no other peer has what was lost.
    if (HoleIn(KindOf(version), version.bytes.view())) return absl::DataLossError("a hole");
    if (auto status = CheckVersion(version, page, page_size); !status.ok()) return status;
  }
  return absl::OkStatus();
}

// A clone is complete up to its fork, even if this PG's last record is older.
Lsn NewestReadable(const TimelineLog& log) {
  return std::max(std::min(log.scl(), log.vdl_heard()), log.InheritedUpTo());
}

TimelineId CloneOfRound(const SegmentTimelines& timelines, uint64_t round) {
  std::vector<TimelineId> clones;
  for (const auto& [id, timeline] : timelines) {
    if (!timeline.dropped && !timeline.log.InheritedUpTo().IsNone()) clones.push_back(id);
  }
  return clones.empty() ? TimelineId() : clones[round % clones.size()];
}

}  // namespace

std::optional<ScrubRange> SegmentScrub::After(const std::optional<ScrubRange>& after,
                                              uint64_t round) const {
  if (!timelines_.serves()) return std::nullopt;
  const TimelineId clone = CloneOfRound(timelines_, round);
  const uint64_t end =
      uint64_t{timelines_.config().first_page.value()} + timelines_.config().page_count;
  for (const auto& [id, timeline] : timelines_) {
    if (after.has_value() && id < after->timeline) continue;
    if (timeline.dropping || timeline.dropped) continue;
    uint64_t first = timelines_.config().first_page.value();
    if (after.has_value() && after->timeline == id) {
      first = uint64_t{after->first.value()} + after->count;
    }
    const uint64_t last =
        std::min(end, id == clone ? timelines_.PagesSeen(timeline.log) : timeline.log.pages_seen());
    if (first >= last) continue;
    return ScrubRange{timelines_.pg(), id, PageNo(static_cast<uint32_t>(first)),
                      static_cast<uint32_t>(last - first)};
  }
  return std::nullopt;
}

std::optional<quorum::ScrubAsk> SegmentScrub::Question(const ScrubRange& range) const {
  const SegmentTimeline* timeline = timelines_.Find(range.timeline);
  if (timeline == nullptr || timeline->log.is_damaged() || !timelines_.serves())
    return std::nullopt;
  const TimelineLog& log = timeline->log;
  quorum::ScrubAsk ask;
  ask.to = {range.timeline, timelines_.pg(), log.begun().path.epoch(),
            timelines_.config().membership.epoch};
  ask.first_page = range.first;
  ask.page_count = range.count;
  ask.at = NewestReadable(log);
  ask.forks = ForksOf(log);
  if (range.stored_only) {
    // A peer's GC floor may have risen up to the PGMRPL.
    const Lsn stored = std::max({log.coalesced(), log.InheritedUpTo(), log.pgmrpl()});
    const Lsn at = log.begun().path.NewestAtOrBelow(stored);
    if (at >= log.gc_floor()) ask.at = std::min(ask.at, at);
  }
  ask.coalesced = log.coalesced();
  if (ask.at < log.gc_floor() || !log.begun().path.CanForkAt(ask.at)) return std::nullopt;
  return ask;
}

absl::StatusOr<ScrubPlan> SegmentScrub::Plan(const quorum::ScrubAsk& ask) const {
  const SegmentTimeline* timeline = timelines_.Alive(ask.to.timeline);
  if (timeline == nullptr) return absl::NotFoundError("no such timeline");
  const TimelineLog& log = timeline->log;
  const quorum::PgPath& begun = log.begun();
  if (ask.to.epoch != begun.path.epoch() || timelines_.RefuseMembership(ask.to)) {
    return absl::OutOfRangeError("another epoch");
  }
  const uint64_t first = ask.first_page.value();
  const uint64_t own_first = timelines_.config().first_page.value();
  if (ask.page_count == 0 || ask.page_count > quorum::kMaxScrubPages || first < own_first ||
      first + ask.page_count > own_first + timelines_.config().page_count) {
    return absl::InvalidArgumentError("not this PG's pages");
  }
  if (log.is_damaged() || ask.at > NewestReadable(log) || ask.at < log.gc_floor() ||
      !begun.path.CanForkAt(ask.at)) {
    return absl::OutOfRangeError(absl::StrCat("LSN ", ask.at.value(), " cannot be read here"));
  }
  if (auto status = timelines_.CheckAncestors(begun); !status.ok()) return status;
  if (ask.with_versions &&
      (log.coalesced() < ask.coalesced || log.BranchesWholeTo() < Lsn::Max())) {
    return absl::OutOfRangeError("the page store here does not hold all of it");
  }
  ScrubPlan plan;
  if (ask.with_versions) {
    if (timeline->sweep.running())
      return absl::UnavailableError("its versions are being rewritten");
    if (auto status = CheckForksKept(log, ask.forks); !status.ok()) return status;
    plan.forks = ask.forks;
    plan.generation = timeline->generation;
  }
  plan.envelope = ask.to;
  plan.with_versions = ask.with_versions;
  plan.coalesced = log.coalesced();
  plan.gc_floor = log.gc_floor();
  for (uint32_t i = 0; i < ask.page_count; ++i) {
    ReadPlan& page = plan.pages.emplace_back();
    page.envelope = ask.to;
    page.page = PageNo(static_cast<uint32_t>(first + i));
    page.page_size = timelines_.config().page_size;
    page.read_point = ask.at;
    page.scl = log.scl();
    log.PlanRead(begun.path, ask.at, page, timelines_.AncestorsOf(begun.path));
  }
  return plan;
}

bool SegmentScrub::MayServe(const ScrubPlan& plan) const {
  const SegmentTimeline* timeline = timelines_.Alive(plan.envelope.timeline);
  if (timeline == nullptr || !timelines_.serves()) return false;
  const Lsn floor = timeline->log.gc_floor();
  if (!plan.with_versions) return floor <= plan.pages.front().read_point;
  // What was merged meanwhile below a floor that rose would be told under the old one.
  return floor == plan.gc_floor && timeline->generation == plan.generation &&
         CheckForksKept(timeline->log, plan.forks).ok();
}

std::optional<StoreBatch> SegmentScrub::PlanRepair(const quorum::ScrubAsk& ask,
                                                   const quorum::ScrubFill& fill) {
  SegmentTimeline* const timeline = timelines_.Alive(ask.to.timeline);
  if (timeline == nullptr || timeline->coalescing || timeline->adopting > 0) return std::nullopt;
  if (timeline->held || timelines_.RefuseMembership(ask.to)) return std::nullopt;
  TimelineLog& log = timeline->log;
  // On the same history, a store that holds more is as right; one that holds less is not.
  if (log.begun().path.epoch() != ask.to.epoch || fill.coalesced < log.coalesced()) {
    return std::nullopt;
  }
  if (!CheckVersions(fill, ask.first_page, timelines_.config().page_size).ok()) return std::nullopt;
  if (ask.forks != ForksOf(log)) return std::nullopt;  // the peer vouched only for those
  const auto mark = log.RaiseFloor(fill.gc_floor);
  if (!mark.has_value()) return std::nullopt;
  timeline->generation = 0;
  timeline->sweep.VersionsReplaced();
  const PgId pg = timelines_.pg();
  StoreBatch batch;
  batch.ops.push_back(PutMeta{CoalescedKey(pg, ask.to.timeline), Encode(*mark)});
  batch.ops.push_back(DropPage{pg, ask.first_page, ask.to.timeline});
  for (const quorum::StoredVersion& version : fill.versions) {
    batch.ops.push_back(PutVersion{pg, ask.first_page, ask.to.timeline, version.lsn,
                                   KindOf(version), std::string(version.bytes.view())});
  }
  return batch;
}

void SegmentScrub::Record(TimelineId timeline, PageNo page, PageVerdict verdict) {
  SegmentTimeline* const found = timelines_.Here(timeline);
  if (found == nullptr || !timelines_.serves()) return;
  CopyCondition& condition = found->condition;
  if (verdict == PageVerdict::kIntact) return condition.MarkIntact(page);
  if (verdict == PageVerdict::kUnwritable) condition.unwritable_pages.insert(page);
  if (verdict == PageVerdict::kDamaged) condition.damaged_pages.insert(page);
  if (verdict != PageVerdict::kAncestorDamaged) return;
  for (const quorum::Inherited& from : quorum::InheritedBy(found->log.begun())) {
    Record(from.timeline(), page, PageVerdict::kDamaged);
  }
}

}  // namespace hexad::storage_node
