#include "storage-node/core/rebuild/copy_reports.h"

#include <algorithm>
#include <string>
#include <utility>

#include "quorum/base/bytes.h"
#include "quorum/base/checksum.h"
#include "quorum/sets/placed_pg_id.h"
#include "storage-node/core/retention/segment_expiry.h"

namespace hexad::storage_node {
namespace {

quorum::CopyDamage DamageOf(const SegmentTimeline& timeline) {
  using quorum::CopyDamage;
  const CopyCondition& condition = timeline.condition;
  if (!condition.unwritable_pages.empty()) return CopyDamage::kPermanent;
  if (timeline.log.is_damaged()) {
    // None(): the store cannot even list the log, as with a corrupt block.
    const Lsn lost = timeline.log.whole_below();
    return lost.IsNone() || lost == condition.lost_boxcar ? CopyDamage::kPermanent
                                                          : CopyDamage::kLog;
  }
  return condition.damaged_pages.empty() ? CopyDamage::kNone : CopyDamage::kPages;
}

bool IsIncomplete(const SegmentTimelines& timelines, const SegmentTimeline& timeline) {
  const TimelineLog& log = timeline.log;
  if (log.is_damaged()) return true;
  if (timeline.dropped) return false;
  const Lsn branches = log.BranchesWholeTo();
  const bool needs_manifest =
      timelines.config().first_page == PageNo(0) && log.begun().path.epoch() != EpochId::Root();
  return log.scl() < log.begun().fork_tail() ||
         (branches != Lsn::Max() && branches != timeline.condition.lost_branch) ||
         (needs_manifest && !timeline.manifest.has_value()) ||
         !timelines.CheckAncestors(log.begun()).ok();
}

bool LimitsRetention(const SegmentTimelines& timelines, const SegmentTimeline& clone) {
  if (clone.released || timelines.config().first_page != PageNo(0)) return false;
  return std::ranges::any_of(quorum::InheritedBy(clone.log.begun()), [&](const auto& from) {
    const SegmentTimeline* ancestor = timelines.Alive(from.timeline());
    return ancestor != nullptr && ancestor->retained <= from.end.at;
  });
}

quorum::CopyReport ReportCopy(const SegmentTimelines& timelines, const SegmentTimeline& timeline,
                              Instant now) {
  const TimelineLog& log = timeline.log;
  quorum::CopyReport copy;
  copy.timeline = log.begun().path.timeline();
  if (const SegmentTimeline* parent = ParentOf(timelines, log.begun().path))
    copy.parent = parent->log.begun().path.timeline();
  if (timeline.manifest.has_value()) {
    copy.name = timeline.manifest->name;
    for (const quorum::Membership& pg : timeline.manifest->pgs) {
      if (quorum::IsOwnPg(pg.pg, copy.timeline, copy.pg_count++)) copy.own_pgs.push_back(pg.pg);
    }
  }
  copy.begun = log.begun().path.epoch();
  copy.log_end = log.scl();
  copy.committed = std::min(log.scl(), log.vdl_heard());
  copy.damage = DamageOf(timeline);
  copy.dropped = timeline.dropped;
  copy.incomplete = IsIncomplete(timelines, timeline);
  if (timeline.dropped) return copy;
  copy.unreleased = LimitsRetention(timelines, timeline);
  copy.retention = ReportRetention(timeline);
  copy.hears_writer =
      timeline.writer_conn.has_value() && now - timeline.writer_heard < AppendPace::kRecent;
  copy.keeps_up = copy.hears_writer && !log.has_gap() && !timeline.condition.pace.Lags(now);
  // A member that begins after its peers waits up to a second for its first heartbeat.
  if (timeline.begin_conn.has_value() && now - timeline.begin_heard < AppendPace::kRecent) {
    copy.hears_writer = true;
  }
  copy.active = timeline.condition.pace.IsActive(now);
  return copy;
}

// Only what healthy members agree on. They keep different parts of a dropped timeline.
void AppendToDigest(const quorum::CopyReport& copy, std::string& bytes) {
  AppendLe(bytes, copy.timeline.value());
  if (copy.dropped) return;
  AppendLe(bytes, copy.begun.number);
  AppendLe(bytes, copy.begun.claimant);
  AppendLe(bytes, copy.log_end.value());
  AppendLe(bytes, static_cast<uint8_t>(copy.hears_writer));
}

void Add(quorum::CopyReport copy, quorum::SegmentReport& report, std::string& unlisted) {
  if (report.timelines <= quorum::kCopiesListedInFull || copy.active || copy.incomplete ||
      copy.damage != quorum::CopyDamage::kNone) {
    report.copies.push_back(std::move(copy));
  } else {
    AppendToDigest(copy, unlisted);
  }
}

}  // namespace

void CopyReporter::Report(const SegmentTimelines& timelines, Instant now,
                          quorum::SegmentReport& report) {
  std::string active;
  bool is_damaged = false;  // then a dormant clone may be incomplete
  for (const auto& [id, timeline] : timelines.active()) {
    Add(ReportCopy(timelines, *timeline, now), report, active);
    is_damaged = is_damaged || timeline->log.is_damaged();
  }
  if (timelines.active().size() == timelines.size()) {
    if (!active.empty()) report.unlisted_digest = Checksum(active) | 1;
    return;
  }
  if (!is_damaged && last_.has_value() && last_->dormant_version == timelines.dormant_version() &&
      last_->active == active) {
    report.unlisted_digest = last_->digest;
    return;
  }
  const size_t listed_active = std::exchange(report.copies, {}).size();
  std::string unlisted;
  for (const auto& [id, timeline] : timelines)
    Add(ReportCopy(timelines, timeline, now), report, unlisted);
  if (!unlisted.empty()) report.unlisted_digest = Checksum(unlisted) | 1;
  last_.reset();
  if (report.copies.size() == listed_active)
    last_ = Digested{timelines.dormant_version(), std::move(active), report.unlisted_digest};
}

quorum::CopiesPage ListCopies(const SegmentTimelines& timelines, TimelineId after, Instant now) {
  quorum::CopiesPage page;
  for (const auto& [id, timeline] : timelines) {
    if (id <= after) continue;
    page.more = page.copies.size() == quorum::kCopiesPerPage;
    if (page.more) break;
    page.copies.push_back(ReportCopy(timelines, timeline, now));
  }
  return page;
}

}  // namespace hexad::storage_node
