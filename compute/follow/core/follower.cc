#include "compute/follow/core/follower.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/core.h"
#include "quorum/base/marks.h"

namespace hexad::follow {

static_assert(Core<Follower>);

namespace {

constexpr size_t kEventBytes = size_t{1} << 20;
constexpr Duration kLocateTimeout = Duration::Seconds(2);
// Each pass looks at every PG, so with many PGs one pass serves many answers.
constexpr Duration kReadPausePerEightPgs = Duration::Micros(100);
constexpr Duration kHoleGrace = Duration::Millis(500);  // a member may be just behind the quorum
constexpr Duration kReplicaHoleGrace = Duration::Millis(50);
// Surveys that bring nothing new back off, for example after an interrupted recovery.
constexpr Duration kShortestSurveyPause = Duration::Millis(50);
constexpr Duration kLongestSurveyPause = Duration::Seconds(2);

}  // namespace

Follower::Follower(quorum::Manifest named, const FollowerOptions& options, uint64_t seed)
    : named_(std::move(named)),
      options_(options),
      prng_(seed),
      position_(options.from),
      position_checked_(options.head_only),
      survey_pause_(kShortestSurveyPause),
      fetcher_({named_.timeline, options.pace, options.keep_log, seed, options.request_bytes,
                options.zone, /*always_waiting=*/options.head_only}) {
  if (position_.has_value() && position_->timeline != named_.timeline) {
    position_.reset();
    start_cause_ = JumpCause::kOtherHistory;
  }
}

void Follower::Step(const Input& in, Instant now, Effects& out) {
  std::visit([&](const auto& input) { On(input, now, out); }, in);
  if (phase_ != Phase::kReading) return;
  read_is_due_ = now < next_read_ && std::holds_alternative<quorum::NodeAnswered>(in);
  if (!read_is_due_) Read(now, out);
}

Event Follower::TakeEvent(Instant now, Effects& out) {
  INVARIANT(has_event());
  Event event = std::move(events_.front());
  events_.pop_front();
  if (const auto* commits = std::get_if<Commits>(&event)) event_bytes_ -= commits->bytes;
  if (phase_ == Phase::kReading) Read(now, out);
  return event;
}

void Follower::SkipBacklog(Instant now, Effects& out) {
  INVARIANT(options_.head_only);
  suspicion_ = Suspicion::kBacklog;
  if (is_reading()) Survey(now, out);
}

// --- inputs --------------------------------------------------------------------------------------

void Follower::On(const FollowerTick&, Instant now, Effects& out) {
  if (survey_ != nullptr) return FeedSurvey(backtrack::OpeningTick{}, now, out);
  if (phase_ != Phase::kReading && now >= NextDeadline()) Survey(now, out);
}

void Follower::On(const quorum::NodeUp& up, Instant now, Effects& out) {
  connected_[up.node] = up.incarnation;
  fetcher_.OnNodeUp(up);
  if (locating_.has_value()) locating_->lookup.Ask(up.node, out);
  if (survey_ != nullptr) FeedSurvey(up, now, out);
}

void Follower::On(const quorum::NodeDown& down, Instant now, Effects& out) {
  connected_.erase(down.node);
  fetcher_.OnNodeDown(down.node);
  if (survey_ != nullptr) FeedSurvey(down, now, out);
}

void Follower::On(const quorum::NodeAnswered& answered, Instant now, Effects& out) {
  const auto* part = std::get_if<quorum::LogPart>(&answered.answer);
  const auto* found = std::get_if<quorum::CommitFound>(&answered.answer);
  if (survey_ != nullptr && part == nullptr && found == nullptr) {
    FeedSurvey(answered, now, out);
  } else if (phase_ == Phase::kLocating && found != nullptr) {
    locating_->lookup.Take(*found);
    if (const auto around = locating_->lookup.Result()) Located(around->before, now, out);
  } else if (phase_ == Phase::kReading) {
    if (part != nullptr && part->news.has_value()) Hear(*part, now);
    const bool watches_tail =
        !options_.only_announced && snapshot_->manifest.replication.is_primary();
    const EpochId head = snapshot_->histories.front().path.epoch();
    for (const quorum::Boxcar& boxcar : fetcher_.Take(answered, now)) {
      merger_->Add(boxcar);
      if (watches_tail && boxcar.header.epoch == head) tail_.OnLog(boxcar.header.last_lsn, now);
    }
  }
}

// --- surveying -----------------------------------------------------------------------------------

void Follower::Survey(Instant now, Effects& out) {
  phase_ = Phase::kSurveying;
  locating_.reset();
  wants_survey_ = false;
  backtrack::OpeningOptions options;
  options.mode = backtrack::OpenMode::kSnapshot;
  options.freshness = options_.only_announced ? backtrack::Freshness::kAnnounced
                                              : backtrack::Freshness::kBestEffort;
  if (tail_.is_in_doubt()) options.answer_grace = options.retry_after;  // for a slow fourth node
  options.named = named_;
  options.known = fetcher_.Memberships();
  options.seed = prng_.Next();
  if (position_.has_value()) options.at_least = position_->lsn;
  survey_ = std::make_unique<backtrack::Opening>(std::move(options));
  FeedSurvey(backtrack::OpeningStart{}, now, out);
  for (const auto& [node, disk] : connected_) FeedSurvey(quorum::NodeUp{node, disk}, now, out);
}

void Follower::FeedSurvey(const backtrack::OpeningInput& in, Instant now, Effects& out) {
  backtrack::Opening::Effects effects;
  survey_->Step(in, now, effects);
  for (auto& effect : effects) {
    if (auto* send = std::get_if<quorum::Send>(&effect)) {
      out.push_back(std::move(*send));
      continue;
    }
    survey_.reset();
    next_survey_ = now + survey_pause_;
    survey_pause_ = std::min(survey_pause_ * 2, kLongestSurveyPause);
    const auto* failed = std::get_if<backtrack::OpeningFailed>(&effect);
    survey_failure_ = failed == nullptr ? "" : std::string(failed->status.message());
    auto* snapshot = std::get_if<backtrack::OpenedReadOnly>(&effect);
    if (snapshot != nullptr) Surveyed(std::move(*snapshot), now, out);
    return;
  }
}

void Follower::Surveyed(backtrack::OpenedReadOnly snapshot, Instant now, Effects& out) {
  const quorum::Manifest& manifest = snapshot.manifest;
  const auto* before = snapshot_.has_value() ? &snapshot_->manifest : nullptr;
  if (before == nullptr || before->retention != manifest.retention ||
      before->replication != manifest.replication) {
    // A mirror's state changes all the time, and a stalled consumer needs only the last one.
    if (has_event() && std::holds_alternative<SourceChanged>(events_.back())) events_.pop_back();
    events_.emplace_back(SourceChanged{manifest});
  }
  const bool is_same = before != nullptr && before->pgs.size() == manifest.pgs.size() &&
                       snapshot_->histories.front().path == snapshot.histories.front().path;
  if (!is_same) {
    merger_.reset();
    survey_pause_ = kShortestSurveyPause;
  }
  tail_.OnSurvey(snapshot, /*epoch_is_new=*/!is_same, now);
  const bool is_retained = position_.has_value() && position_->lsn >= manifest.retained_from;
  snapshot_ = std::move(snapshot);
  heard_at_ = now;
  const Suspicion suspicion = std::exchange(suspicion_, Suspicion::kNone);
  if (!snapshot_->manifest.replication.is_readable()) return;  // it surveys again

  if (suspicion == Suspicion::kPositionUnknown && is_retained) {
    SOMETIMES(follower_has_a_position_of_another_history);
    position_.reset();
    start_cause_ = JumpCause::kOtherHistory;
    return Survey(now, out);  // this snapshot has taken the position for durable
  }
  if (suspicion == Suspicion::kPositionUnknown || (suspicion == Suspicion::kLogGone && is_same)) {
    SOMETIMES(follower_finds_its_log_gone);
    return JumpToNewest(JumpCause::kLogGone, now, out);
  }
  if (suspicion == Suspicion::kLargeCommit) return JumpToNewest(JumpCause::kLargeCommit, now, out);
  if (suspicion == Suspicion::kBacklog) return JumpToNewest(JumpCause::kBacklog, now, out);
  Route(now, out);
}

void Follower::Route(Instant now, Effects& out) {
  if (!position_.has_value()) return JumpToNewest(start_cause_, now, out);
  const auto suspect = [&] {
    suspicion_ = Suspicion::kPositionUnknown;
    Survey(now, out);
  };
  if (!position_checked_) {
    const std::optional<History> history = HistoryWith(*snapshot_, position_->lsn);
    return history.has_value() ? Locate(*history, *position_, std::nullopt, now, out) : suspect();
  }
  if (position_->lsn < snapshot_->manifest.replication.complete_from) {
    phase_ = Phase::kSurveying;
    if (snapshot_->read_point > position_->lsn) JumpToNewest(JumpCause::kResync, now, out);
    return;
  }
  if (options_.head_only) {
    const History head{&*snapshot_};
    if (position_->lsn > head.end() || ContinuationOn(head, *position_) != position_) {
      return JumpToNewest(JumpCause::kBacktrack, now, out);
    }
    untaken_ = snapshot_;
    untaken_->read_point = position_->lsn;
    return StartReading(head, now);
  }
  const History history = NextHistory(*snapshot_, *position_);
  const std::optional<LogPosition> next = ContinuationOn(history, *position_);
  if (!next.has_value()) return suspect();
  if (*next == *position_) return StartReading(history, now);
  // An expired branch is forgotten, and may have had commits after the position.
  if (snapshot_->manifest.retained_from > position_->read_to) {
    return JumpToNewest(JumpCause::kLogGone, now, out);
  }
  SOMETIMES(follower_jumps_to_a_fork);
  Locate(history, *next, JumpCause::kBacktrack, now, out);
}

// --- locating ------------------------------------------------------------------------------------

void Follower::JumpToNewest(JumpCause cause, Instant now, Effects& out) {
  const Lsn read_to = position_.has_value() ? position_->read_to : Lsn::None();
  Locate(History{&*snapshot_}, NewestPosition(*snapshot_, read_to), cause, now, out);
}

void Follower::Locate(const History& history, const LogPosition& position,
                      std::optional<JumpCause> jump, Instant now, Effects& out) {
  phase_ = Phase::kLocating;
  merger_.reset();
  locating_.emplace(Locating{history.LookUp(position.lsn), position, jump, now + kLocateTimeout});
  if (jump == JumpCause::kBacktrack) locating_->epoch_number = history.EpochAfter(position.read_to);
  if (position.lsn.IsNone() || options_.head_only) {
    return Located(quorum::CommitPoint{position.lsn, CommitTime()}, now, out);
  }
  for (const auto& [node, disk] : connected_) locating_->lookup.Ask(node, out);
}

void Follower::Located(std::optional<quorum::CommitPoint> commit, Instant now, Effects& out) {
  LogPosition position = locating_->position;
  const std::optional<JumpCause> jump = locating_->jump;
  const uint32_t epoch_number = locating_->epoch_number;
  locating_.reset();
  const bool is_found = commit.has_value() && commit->lsn == position.lsn;
  if (!is_found || (!jump.has_value() && commit->time != position.time)) {
    // The GC floor has passed it, or it never was there. A later R tells which.
    if (!jump.has_value()) suspicion_ = Suspicion::kPositionUnknown;
    if (jump == JumpCause::kBacktrack) suspicion_ = Suspicion::kLogGone;
    phase_ = Phase::kSurveying;
    return;
  }
  position.time = commit->time;
  if (jump.has_value()) events_.emplace_back(Jump{position, *jump, epoch_number});
  position_ = position;
  position_checked_ = true;
  Route(now, out);
}

// --- reading -------------------------------------------------------------------------------------

void Follower::StartReading(const History& history, Instant now) {
  phase_ = Phase::kReading;
  progress_at_ = now;
  if (merger_.has_value() && merger_->history() == history.path()) {
    vdl_ = std::max(vdl_, history.end());
    return fetcher_.Resume(snapshot_->manifest);
  }
  on_branch_ = history.branch.has_value();
  if (on_branch_) SOMETIMES(follower_reads_a_branch);
  vdl_ = history.end();
  merger_.emplace(history.path(), *position_);
  fetcher_.Start(snapshot_->manifest, {snapshot_->histories.front().path.epoch(),
                                       position_->read_to, on_branch_ ? vdl_ : Lsn::Max()});
}

// A VDL counts only on the history on which it was reported.
void Follower::Hear(const quorum::LogPart& part, Instant now) {
  const EpochId epoch = snapshot_->histories.front().path.epoch();
  if (part.from.timeline != named_.timeline) return;
  if (part.from.epoch > epoch || part.news->pg_count > fetcher_.pg_count()) wants_survey_ = true;
  if (part.from.epoch != epoch || on_branch_) return;
  vdl_ = std::max(vdl_, part.news->vdl_heard);
  tail_.OnVdl(vdl_, now);
  heard_at_ = now;
}

// Of a mirror, only a survey tells which commits are complete states. During a volume recovery, reads
// may claim another epoch than the history's, which is valid only up to the snapshot's read point.
Lsn Follower::limit() const {
  const bool is_settled =
      !snapshot_->sealed && snapshot_->epoch == snapshot_->histories.front().path.epoch();
  const bool is_open_ended =
      snapshot_->manifest.replication.is_primary() && (is_settled || !options_.head_only);
  return is_open_ended ? vdl_ : std::min(vdl_, snapshot_->read_point);
}

Instant Follower::SearchAt() const {
  return progress_at_ + (options_.head_only ? kReplicaHoleGrace : kHoleGrace);
}

// A follower that is behind reads on first.
Instant Follower::TailSurveyAt() const {
  if (on_branch_ || merger_->merged_to() < limit()) return Instant::Never();
  return std::max(tail_.survey_at(), next_survey_);
}

// None() if no record is missing, or the consumer has enough to do.
Lsn Follower::MissingBelow() const {
  if (merger_->merged_to() >= limit() || event_bytes_ >= options_.buffer_bytes / 2) return Lsn();
  return std::min(merger_->first_pending(), limit().Next());
}

void Follower::Read(Instant now, Effects& out) {
  read_is_due_ = false;
  next_read_ = now + kReadPausePerEightPgs * static_cast<int64_t>(fetcher_.pg_count() / 8);
  Deliver(now);
  if (on_branch_ && position_->read_to >= vdl_) {
    merger_.reset();
    Route(now, out);
    if (phase_ == Phase::kReading) Read(now, out);
    return;
  }
  if (merger_->open_bytes() > options_.max_commit_bytes) {
    SOMETIMES(follower_skips_a_large_commit);
    suspicion_ = Suspicion::kLargeCommit;
    return Survey(now, out);
  }
  if (!LookForHole(now)) return Survey(now, out);
  const bool at_limit = merger_->merged_to() >= limit();
  if (fetcher_.IsLost() || (at_limit && vdl_ > limit())) wants_survey_ = true;
  if (wants_survey_ && now >= next_survey_) return Survey(now, out);
  if (now >= TailSurveyAt()) {
    SOMETIMES(follower_surveys_log_above_the_vdl);
    return Survey(now, out);
  }
  fetcher_.Ask({.vdl = vdl_,
                .missing_below = MissingBelow(),
                .has_room = buffered_bytes() < options_.buffer_bytes,
                .needs_vdl = at_limit && !on_branch_},
               now, out);
}

void Follower::Deliver(Instant now) {
  const Lsn before = merger_->merged_to();
  while (event_bytes_ < options_.buffer_bytes / 2) {
    std::optional<Commits> commits = merger_->Take(limit(), kEventBytes);
    if (!commits.has_value()) break;
    INVARIANT(commits->after == *position_);
    position_ = commits->last;
    event_bytes_ += commits->bytes;
    auto* last = has_event() ? std::get_if<Commits>(&events_.back()) : nullptr;
    if (last != nullptr && last->bytes + commits->bytes <= kEventBytes) {
      last->Append(*std::move(commits));
    } else {
      events_.emplace_back(*std::move(commits));
    }
  }
  if (merger_->merged_to() > before) survey_pause_ = kShortestSurveyPause;
  if (merger_->merged_to() > before || MissingBelow().IsNone()) {
    progress_at_ = now;
    if (fetcher_.is_searching()) fetcher_.EndSearch();
  }
}

// False: all members were tried. The record may be in a new PG, or under a new membership.
bool Follower::LookForHole(Instant now) {
  if (!fetcher_.is_searching()) {
    if (fetcher_.IsFetching(MissingBelow())) progress_at_ = now;
    if (now < SearchAt()) return true;
    SOMETIMES(follower_searches_a_hole);
  }
  const LogFetcher::Search search = fetcher_.SearchAfter(merger_->merged_to(), MissingBelow());
  if (search == LogFetcher::Search::kNextRound) merger_->DropPending();
  if (search == LogFetcher::Search::kNotFound) suspicion_ = Suspicion::kLogGone;
  return search == LogFetcher::Search::kRunning || search == LogFetcher::Search::kNextRound;
}

// --- state ---------------------------------------------------------------------------------------

Instant Follower::NextDeadline() const {
  if (survey_ != nullptr) return survey_->NextDeadline();
  if (phase_ == Phase::kSurveying) return next_survey_;
  if (phase_ == Phase::kLocating) return locating_->until;
  if (read_is_due_) return next_read_;
  Instant next = std::min(fetcher_.NextDeadline(), TailSurveyAt());
  if (wants_survey_) next = std::min(next, next_survey_);
  if (!fetcher_.is_searching() && !MissingBelow().IsNone()) {
    next = std::min(next, SearchAt());
  }
  return next;
}

bool Follower::IsAtEnd() const {
  return phase_ == Phase::kReading && !on_branch_ && !wants_survey_ && !has_event() &&
         merger_->merged_to() >= limit();
}

std::optional<Instant> Follower::CaughtUpAt() const {
  if (!IsAtEnd() || tail_.is_in_doubt()) return std::nullopt;
  return std::min(heard_at_, tail_.complete_until());
}

size_t Follower::buffered_bytes() const {
  return event_bytes_ + (merger_.has_value() ? merger_->pending_bytes() : 0);
}

std::string Follower::Describe() const {
  if (survey_ != nullptr) return survey_->Describe();
  if (phase_ == Phase::kSurveying) {
    return survey_failure_.empty() ? "waiting for a complete state of the volume" : survey_failure_;
  }
  if (phase_ == Phase::kLocating) {
    return absl::StrCat("looking up LSN ", locating_->position.lsn.value());
  }
  if (tail_.is_in_doubt()) {
    return absl::StrCat("waiting for a writer or a write quorum to confirm the commits up to LSN ",
                        tail_.highest().value());
  }
  if (!fetcher_.is_searching()) return "";
  return absl::StrCat("looking for the log after LSN ", merger_->merged_to().value());
}

void Follower::CheckInvariants() const {
  INVARIANT(survey_ == nullptr || phase_ == Phase::kSurveying);
  INVARIANT(locating_.has_value() == (phase_ == Phase::kLocating));
  if (survey_ != nullptr) survey_->CheckInvariants();
  if (phase_ != Phase::kReading) return;
  INVARIANT(position_checked_ && merger_.has_value() && merger_->position() == *position_);
}

}  // namespace hexad::follow
