#include "storage-node/core/fill.h"

#include <algorithm>

#include "quorum/sets/membership_change.h"
#include "storage-node/core/fill_log.h"
#include "storage-node/core/fill_pages.h"
#include "storage-node/core/fill_timelines.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {

void Fill::Advance(FillTurn& turn) {
  site_.Enter(turn);
  Work(turn.now);
  site_.Leave();
}

void Fill::Work(Instant now) {
  while (step_ != nullptr || StartStep(now)) {
    const absl::StatusOr<bool> done = step_->Advance(site_);
    if (done.ok() && !*done) return;
    step_.reset();
    if (!done.ok()) EndRound(now, done.status());
  }
  if (phase_ == Phase::kResting && resume_at_ > now) site_.WakeAt(resume_at_);
}

bool Fill::StartStep(Instant now) {
  switch (phase_) {
    case Phase::kResting:
      return StartRound(now);
    case Phase::kSurveying: {
      std::set<TimelineId> hopeless;
      // A round may have made progress and then failed for another reason.
      if (stall_.has_value() && StallPoint(stall_->timeline) != stall_->reached) stall_.reset();
      const bool has_ancestors = stall_.has_value() && stall_->suspects.size() > 1;
      if (stall_.has_value() &&
          now - stall_->since >= (has_ancestors ? ancestors_patience_ : kPatience)) {
        if (has_ancestors) ancestors_patience_ = ancestors_patience_ * 2;
        hopeless = std::move(stall_->suspects);
        stall_.reset();
      }
      phase_ = Phase::kMatching;
      step_ = std::make_unique<MatchTimelines>(survey_, rules_, std::move(hopeless), wanted_);
      return true;
    }
    case Phase::kMatching:
    case Phase::kCopying:
      return StartOnTimeline(now);
    case Phase::kCatchingUp:
      if (MakesWhole()) {
        phase_ = Phase::kTails;
        step_ = std::make_unique<CopyTails>(wanted_[at_]);
        return true;
      }
      [[fallthrough]];
    case Phase::kTails:
      ++at_;
      return StartOnTimeline(now);
    case Phase::kEnding:
      if (!site_.is_writing())
        EndRound(now, absl::ResourceExhaustedError("the joining disk is full"));
      return false;
  }
  return false;
}

bool Fill::StartRound(Instant now) {
  if (now < resume_at_ || site_.is_writing()) return false;
  site_.ForgetTasks();
  if (site_.record().stale) {
    step_ = std::make_unique<ForgetStale>();
    return true;
  }
  const SegmentTimelines& timelines = site_.timelines();
  rules_.tellers.reset();
  if (site_.record().fill_from == 0) {
    rules_.tellers =
        quorum::TellersOfTarget(timelines.config().membership, timelines.place().value_or(0));
  }
  round_began_ = now;
  survey_ = Survey();
  wanted_.clear();
  at_ = 0;
  struck_since_ = false;
  phase_ = Phase::kSurveying;
  step_ = std::make_unique<TakeSurvey>(rules_, survey_);
  return true;
}

bool Fill::StartOnTimeline(Instant now) {
  phase_ = Phase::kCopying;
  if (at_ == wanted_.size()) {
    if (!MakesWhole() || struck_since_) {
      EndRound(now, absl::OkStatus());
      return false;
    }
    phase_ = Phase::kEnding;
    Finish();
    return false;
  }
  const WantedTimeline& wanted = wanted_[at_];
  if (wanted.holders.empty()) {
    EndRound(now,
             absl::UnavailableError("no member that answers has all clones of a dropped volume"));
    return false;
  }
  const auto copy = site_.record().unfinished.find(wanted.id);
  if (copy == site_.record().unfinished.end()) {
    phase_ = Phase::kCatchingUp;
    step_ = std::make_unique<CopyLog>(wanted);
    return true;
  }
  caught_up_ = false;
  if (!copying_ && !site_.turn().may_copy) {
    // By the time that it is this segment's turn, the survey would be old.
    EndRound(now, absl::OkStatus());
    return false;
  }
  copying_ = true;
  if (!began_.has_value()) began_ = now;
  switch (copy->second.stage) {
    case TimelineCopy::Stage::kNothing:
      step_ = std::make_unique<TakeMark>(wanted, failed_rounds_);
      break;
    case TimelineCopy::Stage::kPages:
      step_ = std::make_unique<CopyPages>(wanted);
      break;
    case TimelineCopy::Stage::kOldLog:
      step_ = std::make_unique<CopyOldLog>(wanted);
      break;
  }
  trouble_.clear();
  return true;
}

// After a lost quorum, empty copies of a timeline that was left out could form a read quorum.
void Fill::Finish() {
  const PgId pg = site_.timelines().pg();
  std::map<TimelineId, PartialCopy> partial;
  StoreBatch batch{{DropMeta{FillKey(pg)}}};
  std::map<TimelineId, PartialCopy> left_out = rules_.left_out;
  for (const auto& [id, holders] : survey_.holders) {
    const auto dropped = [](const Holder& holder) { return holder.told.dropped; };
    if (site_.timelines().Find(id) != nullptr || std::ranges::any_of(holders, dropped)) continue;
    left_out.emplace(id,
                     PartialCopy{static_cast<uint32_t>(holders.size()),
                                 "no surviving disk keeps its fork and those of the other clones"});
  }
  for (const auto& [id, copy] : left_out) {
    if (site_.record().fill_from == 0 || rules_.struck.contains(id)) continue;
    partial.emplace(id, copy);
    batch.ops.emplace_back(PutMeta{PartialKey(pg, id), Encode(copy)});
  }
  site_.Write(std::move(batch), [this, partial](bool stored) {
    whole_ = stored;
    if (stored) site_.timelines().partial() = partial;
  });
}

bool Fill::MakesWhole() const {
  const SegmentTimelines& timelines = site_.timelines();
  return timelines.config().membership.Counts(timelines.place().value_or(0));
}

void Fill::EndRound(Instant now, const absl::Status& how) {
  orphan_ = phase_ == Phase::kSurveying && absl::IsNotFound(how);
  NoteStall(now, how);
  MaybeLeaveOut(now, how);
  caught_up_ = how.ok() && at_ == wanted_.size() && now - round_began_ < kShortRound;
  failed_rounds_ = how.ok() ? 0 : failed_rounds_ + 1;
  trouble_ = std::string(how.message());
  // A long round is followed at once: the log that came meanwhile only grows.
  resume_at_ =
      how.ok() && now - round_began_ >= kShortRound ? now + Duration::Millis(1) : now + kPause;
  if (absl::IsResourceExhausted(how)) {
    resume_at_ = now + full_disk_pause_;
    if (full_disk_pause_ < kSourceLease) full_disk_pause_ = full_disk_pause_ * 2;
  } else if (how.ok() && at_ == wanted_.size()) {
    full_disk_pause_ = kPause;
  }
  copying_ = false;
  phase_ = Phase::kResting;
}

void Fill::NoteStall(Instant now, const absl::Status& why) {
  if (!(absl::IsOutOfRange(why) || absl::IsAborted(why)) || at_ >= wanted_.size()) {
    // Members that do not answer prove nothing either way.
    if (why.ok()) stall_.reset();
    return;
  }
  const TimelineId timeline = wanted_[at_].id;
  const uint64_t reached = StallPoint(timeline);
  if (!stall_.has_value() || stall_->timeline != timeline || stall_->reached != reached) {
    stall_ = Stall{timeline, now, reached, {timeline}};
  }
  if (!absl::IsAborted(why)) return;
  for (const quorum::Inherited& from : quorum::InheritedBy(wanted_[at_].path)) {
    stall_->suspects.insert(from.timeline());
  }
}

uint64_t Fill::StallPoint(TimelineId timeline) const {
  if (site_.record().unfinished.contains(timeline)) return Reached(timeline);
  const auto* state = site_.timelines().Find(timeline);
  // A writer keeps the mark of a damaged log moving, which does not repair it.
  return state == nullptr || state->log.is_damaged() ? 0 : Reached(timeline);
}

uint64_t Fill::Reached(TimelineId timeline) const {
  const auto copy = site_.record().unfinished.find(timeline);
  if (copy != site_.record().unfinished.end()) return copy->second.next;
  return site_.timelines().Find(timeline)->log.coalesced().value();
}

void Fill::MaybeLeaveOut(Instant now, const absl::Status& why) {
  // A full disk or an unreachable source says nothing about the timeline.
  const bool unrelated =
      phase_ < Phase::kCopying || absl::IsResourceExhausted(why) || absl::IsDeadlineExceeded(why);
  if (unrelated || at_ >= wanted_.size()) failing_.reset();
  if (why.ok() || unrelated || at_ >= wanted_.size()) return;
  const TimelineId failed = wanted_[at_].id;
  if (!failing_.has_value() || failing_->timeline != failed ||
      Reached(failed) > failing_->reached) {
    failing_ = Stall{failed, now, Reached(failed)};
  }
  const bool lost_quorum = site_.record().fill_from != 0;
  const bool may_pass = lost_quorum && !absl::IsDataLoss(why);
  if (now - failing_->since < (may_pass ? kPatience * 2 : kLeaveOutAfter)) return;
  for (const WantedTimeline& wanted : wanted_) {
    if (!wanted.path.path.Crosses(failed) || !(lost_quorum || wanted.minority)) continue;
    const auto sources = static_cast<uint32_t>(survey_.holders.at(wanted.id).size());
    rules_.left_out[wanted.id] = {sources, std::string(why.message())};
  }
}

void Fill::MembershipChanged() {
  step_.reset();
  copying_ = false;
  phase_ = Phase::kResting;
  resume_at_ = Instant();
}

void Fill::Strike(TimelineId timeline) {
  rules_.struck.insert(timeline);
  struck_since_ = true;
}

quorum::FillProgress Fill::Progress(Instant now) const {
  const SegmentTimelines& timelines = site_.timelines();
  const uint64_t first = timelines.config().first_page.value();
  quorum::FillProgress progress;
  for (const auto& [id, timeline] : timelines) {
    uint64_t end = EndOfPages(timelines, timeline.log);
    const auto wanted = std::ranges::find(wanted_, id, &WantedTimeline::id);
    if (wanted != wanted_.end() && !wanted->holders.empty()) {
      end = std::max(end, wanted->holders.front().mark.pages_seen);
    }
    progress.pages += end - first;
    const auto copy = site_.record().unfinished.find(id);
    if (copy == site_.record().unfinished.end()) continue;
    if (copy->second.stage == TimelineCopy::Stage::kOldLog) continue;
    progress.pages_left += end - std::clamp(copy->second.next, first, end);
  }
  if (site_.record().stale) progress.pages_left = progress.pages;
  progress.bytes = site_.bytes();
  progress.running = now - began_.value_or(now);
  progress.caught_up = caught_up_;
  progress.trouble = trouble_;
  return progress;
}

}  // namespace hexad::storage_node
