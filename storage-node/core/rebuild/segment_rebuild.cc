#include "storage-node/core/rebuild/segment_rebuild.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

constexpr Duration kFirstRebuildDelay = Duration::Millis(250);
constexpr size_t kDelayDoublings = 6;
constexpr size_t kDelayDoublingsAfterDataLoss = 8;            // corruption rarely goes away
constexpr Duration kFailureLifetime = Duration::Seconds(10);  // after its delay
constexpr Duration kRepeatedSurveyGrace = Duration::Seconds(1);
// The sources' GC must get to run between attempts.
static_assert(kFirstRebuildDelay * (1 << kDelayDoublings) > kSourceLease);

bool IsDroppedAtAPeer(const std::vector<Holder>& holders) {
  return std::ranges::any_of(holders, [](const Holder& holder) { return holder.told.dropped; });
}

bool IsCausedByAncestor(const absl::Status& failure) { return absl::IsFailedPrecondition(failure); }

}  // namespace

void SegmentRebuild::LoadPartial(TimelineId timeline, PartialCopy partial) {
  site_.timelines().partial()[timeline] = std::move(partial);
  garbage_.insert(timeline);
}

void SegmentRebuild::Request(const std::vector<TimelineId>& timelines, Instant now) {
  std::erase_if(failures_, [&](const auto& entry) {
    return !is_running() && now > entry.second.retry_at + kFailureLifetime;
  });
  if (failures_.empty()) source_changes_.clear();
  for (const TimelineId id : timelines) {
    const auto failure = failures_.find(id);
    if (failure == failures_.end() || now >= failure->second.retry_at) requested_.insert(id);
  }
}

void SegmentRebuild::RequestLagging(Instant now, SegmentOutlet& out) {
  for (const auto& [id, active] : site_.timelines().active()) {
    SegmentTimeline& timeline = *active;
    // If the running round does not help, the next gossip or refill notices it again.
    if (!std::exchange(timeline.lacks_old_log, false) || timeline.dropped || is_running()) continue;
    if (requested_.contains(id)) continue;
    Request({id}, now);
    if (!requested_.contains(id)) continue;
    SOMETIMES(member_starts_its_own_rebuild);
    out.Emit(LogUnavailable{site_.timelines().pg(), id, timeline.log.scl()});
  }
}

void SegmentRebuild::Drop(TimelineId timeline, SegmentOutlet& out) {
  failures_.erase(timeline);
  source_changes_.erase(timeline);
  if (timeline == current_) {
    if (copy_.has_value() && copy_->wanted().dropped) return;  // it is copied for its clones
    copy_.reset();
    if (site_.staged().has_value()) site_.staged()->dropping = true;
  }
  const auto partial = site_.timelines().partial().find(timeline);
  if (partial == site_.timelines().partial().end()) return;
  partial->second = PartialCopy();
  ErasePartial(timeline, out);
}

void SegmentRebuild::ErasePartial(TimelineId timeline, SegmentOutlet& out) {
  SegmentTimelines& here = site_.timelines();
  INVARIANT(here.Find(timeline) == nullptr);
  const PartialCopy& partial = here.partial().at(timeline);
  StoreBatch batch{{DropTimeline{here.pg(), timeline}}};
  if (partial.sources > 0) {
    batch.ops.emplace_back(PutMeta{PartialKey(here.pg(), timeline), Encode(partial)});
  }
  ++erasures_;
  garbage_.insert(timeline);
  const auto then = [this, timeline, keeps_marker = partial.sources > 0](bool stored) {
    --erasures_;
    if (!stored) return;
    erase_at_ = Instant();
    garbage_.erase(timeline);
    if (!keeps_marker) site_.timelines().partial().erase(timeline);
  };
  out.Persist(here.pg(), std::move(batch), {AfterRepair{then}});
}

// --- rounds --------------------------------------------------------------------------------------

void SegmentRebuild::Advance(FillTurn& turn) {
  const SegmentTimelines& here = site_.timelines();
  if (!here.serves()) requested_.clear();
  if (is_running() && round_->epoch != here.config().membership.epoch) {
    survey_.reset();
    copy_.reset();
    round_->queue.clear();
  }
  site_.Enter(turn);
  while (Step(turn)) {
  }
  site_.Leave();
  wake_at_ = site_.wake_at();
}

bool SegmentRebuild::Step(FillTurn& turn) {
  if (survey_.has_value() || copy_.has_value()) {
    const auto done = survey_.has_value() ? survey_->Advance(site_) : copy_->Advance(site_);
    if (done.ok() && !*done) return false;
    // A failed survey reached less than a read quorum, which may still have a source.
    if (survey_.has_value()) PlanRound(turn);
    if (copy_.has_value()) RecordResult(current_, done.status(), turn.now);
    survey_.reset();
    copy_.reset();
  }
  if (site_.is_writing()) return false;
  if (current_ != TimelineId()) ReleaseCopy();
  if (is_running() && round_->queue.empty()) {
    site_.clones().UnpinAll();
    round_.reset();
    repeats_until_ = turn.now + kFailureLifetime;
  }
  if (erasures_ > 0) return false;
  std::erase_if(garbage_, [&](TimelineId id) { return !site_.timelines().partial().contains(id); });
  if (!garbage_.empty()) {
    if (turn.now < erase_at_) return false;  // the disk was full
    erase_at_ = turn.now + kFirstRebuildDelay;
    ErasePartial(*garbage_.begin(), turn.out);
    return false;
  }
  if (is_running()) {
    StartCopy(turn);
    return true;
  }
  if (requested_.empty() || !turn.may_copy) return false;
  StartRound(turn.now);
  return true;
}

void SegmentRebuild::StartRound(Instant now) {
  const quorum::Membership& membership = site_.timelines().config().membership;
  site_.ForgetTasks();
  round_.emplace(Round{.epoch = membership.epoch,
                       .began = now,
                       .bytes_before = site_.bytes(),
                       .queue = std::deque<TimelineId>(requested_.begin(), requested_.end())});
  requested_.clear();
  round_->rules.tellers = membership.Quorums().read;
  // The last round may have missed the only peer that has the data.
  survey_.emplace(round_->rules, round_->survey,
                  now < repeats_until_ ? kRepeatedSurveyGrace : TakeSurvey::kGrace);
}

void SegmentRebuild::PlanRound(FillTurn& turn) {
  const auto& stored = round_->survey.holders;
  std::set<std::pair<size_t, TimelineId>> by_depth;
  for (const TimelineId id : std::exchange(round_->queue, {})) {
    const bool dropped_here = turn.share.WasDropped(site_.timelines().pg(), id);
    const auto holders = stored.find(id);
    if (holders == stored.end()) {
      const std::string why = absl::StrCat("none of the ", round_->survey.answered.size(),
                                           " reachable peers stores it");
      if (!dropped_here) RecordResult(id, absl::NotFoundError(why), turn.now);
      continue;
    }
    const auto ancestors = quorum::InheritedBy(holders->second.front().told.begun);
    by_depth.emplace(ancestors.size(), id);
    if (dropped_here || IsDroppedAtAPeer(holders->second)) continue;
    for (size_t depth = 0; depth < ancestors.size(); ++depth) {
      const TimelineId ancestor = ancestors[depth].timeline();
      if (!stored.contains(ancestor)) continue;
      by_depth.emplace(depth, ancestor);
      AddOnce(ancestors[depth], round_->clones[ancestor]);
    }
  }
  for (const auto& [depth, id] : by_depth) round_->queue.push_back(id);
}

void SegmentRebuild::StartCopy(FillTurn& turn) {
  const SegmentTimelines& here = site_.timelines();
  const TimelineId id = round_->queue.front();
  round_->queue.pop_front();
  const auto failure = failures_.find(id);
  if (failure != failures_.end() && turn.now < failure->second.retry_at) return;
  WantedTimeline wanted = MergeHolders(id, round_->survey.holders.at(id), here, TargetRules());
  wanted.dropped = wanted.dropped || turn.share.WasDropped(here.pg(), id);
  wanted.clones = std::move(round_->clones[id]);
  if (wanted.dropped && wanted.clones.empty() && InheritedHere(here, id).empty()) return;
  current_ = id;
  copy_.emplace(std::move(wanted), round_->survey, source_changes_[id]);
}

void SegmentRebuild::ReleaseCopy() {
  SegmentTimelines& here = site_.timelines();
  const TimelineId id = std::exchange(current_, TimelineId());
  if (here.Find(id) != nullptr) {
    here.At(id).held = !here.serves();
  } else if (site_.staged().has_value()) {
    garbage_.insert(id);
  }
  site_.staged().reset();
  site_.ForgetTasks();
}

void SegmentRebuild::RecordResult(TimelineId timeline, const absl::Status& result, Instant now) {
  requested_.erase(timeline);
  if (result.ok() || absl::IsCancelled(result)) {
    failures_.erase(timeline);
    return;
  }
  Failure& failure = failures_[timeline];
  const size_t limit = absl::IsDataLoss(result) ? kDelayDoublingsAfterDataLoss : kDelayDoublings;
  failure.retry_at = now + kFirstRebuildDelay * (int64_t{1} << std::min(failure.attempts++, limit));
  failure.why = result;
  if (IsCausedByAncestor(result)) {
    SOMETIMES(rebuild_waits_for_an_ancestor);
  } else {
    ++source_changes_[timeline];
  }
}

void SegmentRebuild::Report(Instant now, quorum::SegmentReport& report) const {
  if (copy_.has_value()) {
    report.rebuilding = current_;
    report.rebuild = copy_->Progress();
    report.rebuild.bytes = site_.bytes() - round_->bytes_before;
    report.rebuild.running = now - round_->began;
  }
  std::string& trouble = report.rebuild.trouble;
  const auto blame = [&](TimelineId id, const auto& why) {
    trouble = absl::StrCat("timeline ", absl::Hex(id.value()), " cannot be copied: ", why);
  };
  for (const auto& [id, partial] : site_.timelines().partial()) {
    if (partial.sources > 0) blame(id, partial.why);
  }
  for (const auto& [id, failure] : failures_) {
    if (now > failure.retry_at + kFailureLifetime) continue;
    blame(id, failure.why.message());
    if (!IsCausedByAncestor(failure.why)) return;
  }
}

}  // namespace hexad::storage_node
