#include "compute/replica/core/replica.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "compute/core/user_error.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/log/boxcar.h"

namespace hexad::replica {
namespace {

using compute::CommitQueue;
using compute::VolumeCore;
using compute::VolumePages;

std::optional<follow::FollowerInput> ForFollower(const compute::VolumeInput& in) {
  if (const auto* answered = std::get_if<quorum::NodeAnswered>(&in)) return *answered;
  if (const auto* up = std::get_if<quorum::NodeUp>(&in)) return *up;
  if (const auto* down = std::get_if<quorum::NodeDown>(&in)) return *down;
  if (std::holds_alternative<compute::VolumeTick>(in)) return follow::FollowerTick{};
  return std::nullopt;
}

void EndWait(CommitQueue::Waiter waiter, const VolumeCore& core, compute::PagedEffects& out) {
  compute::CommitsEnded ended;
  if (!core.IsDurable(waiter.lsn)) {
    ended.status = compute::MakeUserError(
        compute::UserError::kRetry,
        absl::StrCat("LSN ", waiter.lsn.value(), " is not on the history of ", core.Where()));
  }
  ended.waiters.push_back(std::move(waiter));
  out.volume.emplace_back(std::move(ended));
}

}  // namespace

Replica::Replica(ReplicaOptions options) : options_(std::move(options)) {}

void Replica::Step(const compute::VolumeInput& in, Instant now, VolumePages& pages, Effects& out) {
  const std::optional<follow::FollowerInput> input = ForFollower(in);
  if (!input.has_value()) return;
  if (IsCurrent(now)) current_at_ = now;
  Sends sends;
  if (follower_.has_value()) {
    if (pages.TakeStaleEpoch()) follower_->RequestSurvey();
    follower_->Step(*input, now, sends);
  } else {
    if (const auto* up = std::get_if<quorum::NodeUp>(&in)) connected_[up->node] = up->incarnation;
    if (const auto* down = std::get_if<quorum::NodeDown>(&in)) connected_.erase(down->node);
    if (pages.core().phase() != VolumeCore::Phase::kReadOnly) return;
    Start(pages.core(), now, sends);
  }
  // All events are taken in each step, so these commits come after this snapshot.
  if (auto snapshot = follower_->TakeSnapshot()) Adopt(*std::move(snapshot), now, pages, out);
  while (follower_->has_event()) {
    const follow::Event event = follower_->TakeEvent(now, sends);
    const auto* commits = std::get_if<follow::Commits>(&event);
    if (commits != nullptr) Apply(*commits, now, pages, out);
  }
  TrackLag(pages.core().vdl(), now, sends);
  ExpireWaits(now, pages.core(), out);
  for (quorum::Send& send : sends) out.volume.emplace_back(std::move(send));
}

void Replica::Start(const VolumeCore& core, Instant now, Sends& sends) {
  follow::FollowerOptions options;
  options.from = follow::LogPosition{core.manifest().timeline, core.vdl(), {}, core.vdl()};
  options.pace = options_.pace;
  options.keep_log = false;  // a jump costs less than log on six disks
  options.buffer_bytes = options.max_commit_bytes = options_.max_backlog_bytes;
  options.request_bytes = options_.request_bytes;
  options.head_only = true;
  options.only_announced = core.freshness() == backtrack::Freshness::kAnnounced;
  options.zone = options_.zone;
  follower_.emplace(core.named(), options, options_.seed);
  follower_->Step(follow::FollowerTick{}, now, sends);
  for (const auto& [node, disk] : std::exchange(connected_, {})) {
    follower_->Step(quorum::NodeUp{node, disk}, now, sends);
  }
}

// No LSN is used twice, so the same LSN means the same pages.
void Replica::Adopt(backtrack::OpenedReadOnly snapshot, Instant now, VolumePages& pages,
                    Effects& out) {
  const VolumeCore& core = pages.core();
  const quorum::Path& history = snapshot.histories.front().path;
  INVARIANT(history.CanForkAt(snapshot.read_point));
  if (history != core.history()->path) target_.reset();  // it may have been undone
  if (snapshot.read_point != core.vdl()) {
    SOMETIMES(replica_jumps);
    ++jumps_;
    target_.reset();
  } else if (snapshot.epoch != core.epoch()) {
    SOMETIMES(replica_keeps_its_cache_in_a_new_epoch);
  }
  pages.Adopt(std::move(snapshot), now, out);
  std::vector<CommitQueue::Waiter> waiters;
  std::exchange(waiting_, CommitQueue()).TakeAll(waiters);
  for (CommitQueue::Waiter& waiter : waiters) Wait(std::move(waiter), core, out);
}

// No reader runs between two records, so each one sees whole MTRs.
void Replica::Apply(const follow::Commits& commits, Instant now, VolumePages& pages, Effects& out) {
  const VolumeCore& core = pages.core();
  INVARIANT(commits.after.lsn == core.vdl() && commits.last.lsn > core.vdl());
  INVARIANT(core.IsOnHistory(commits.last.lsn));
  for (const BytesRef& run : commits.records) {
    quorum::RecordCursor cursor(run.view());
    for (quorum::RecordView record; cursor.Next(record);) {
      pages.Replay(record);
      applied_commits_ += record.is_cpl() ? 1 : 0;
    }
  }
  pages.Advance(commits.last.lsn, now, out);
  if (target_.has_value()) target_->applied_bytes += commits.bytes;
  std::vector<CommitQueue::Waiter> reached;
  waiting_.VdlMoved(core.vdl(), reached);
  for (CommitQueue::Waiter& waiter : reached) EndWait(std::move(waiter), core, out);
}

// --- lag -----------------------------------------------------------------------------------------

// LSNs count records, not bytes. So the backlog is known only as it is applied.
void Replica::TrackLag(Lsn applied, Instant now, Sends& sends) {
  if (target_.has_value() && applied >= target_->vdl) {
    current_at_ = std::max(current_at_.value_or(Instant()), target_->reported_at);
    target_.reset();
  }
  if (IsCurrent(now)) current_at_ = now;
  if (backlog_bytes() > options_.max_backlog_bytes) {
    SOMETIMES(replica_is_too_far_behind);
    follower_->SkipBacklog(now, sends);
    target_.reset();
  }
  if (!target_.has_value() && follower_->is_reading() && follower_->vdl() > applied) {
    target_ = Target{follower_->vdl(), now};
  }
}

// A request waits at a segment, which responds as soon as it hears of a commit.
bool Replica::IsCurrent(Instant now) const {
  const std::optional<Instant> heard = follower_ ? follower_->CaughtUpAt() : std::nullopt;
  return heard.has_value() && now - *heard < kSilenceLimit;
}

std::optional<Duration> Replica::Lag(Instant now) const {
  if (IsCurrent(now)) return Duration();
  if (!current_at_.has_value()) return std::nullopt;
  const Instant heard = follower_->CaughtUpAt().value_or(*current_at_);
  return std::max(now - std::min(*current_at_, heard), Duration());
}

// --- waiting for an LSN --------------------------------------------------------------------------

void Replica::WaitFor(Lsn lsn, Instant now, CommitQueue::Done done, const VolumeCore& core,
                      Effects& out) {
  Wait({lsn, 0, now, std::move(done)}, core, out);
}

// After a failover, the LSN that follows the applied one is in a gap of the history. Ending that wait
// at once would make its caller spin.
void Replica::Wait(CommitQueue::Waiter waiter, const VolumeCore& core, Effects& out) {
  const Lsn lsn = waiter.lsn;
  if (lsn <= core.vdl() || (!core.IsOnHistory(lsn) && !core.IsOnHistory(lsn.Prev()))) {
    return EndWait(std::move(waiter), core, out);
  }
  waiting_.Wait(lsn, waiter.since, waiter.since + options_.wait_timeout, std::move(waiter.done));
}

void Replica::ExpireWaits(Instant now, const VolumeCore& core, Effects& out) {
  compute::CommitsEnded expired;
  waiting_.Expire(now, expired.waiters);
  if (expired.waiters.empty()) return;
  expired.status =
      compute::MakeUserError(compute::UserError::kCommitUnknown,
                             absl::StrCat("the replica of ", core.Where(), " did not reach that ",
                                          "LSN within ", options_.wait_timeout.millis(), " ms"));
  out.volume.emplace_back(std::move(expired));
}

void Replica::TakeAllWaiting(std::vector<CommitQueue::Waiter>& all) { waiting_.TakeAll(all); }

Instant Replica::NextDeadline(const VolumePages& pages) const {
  if (!follower_.has_value()) return Instant::Never();
  if (pages.has_stale_epoch()) return Instant();
  return std::min(follower_->NextDeadline(), waiting_.NextDeadline());
}

void Replica::CheckInvariants() const {
  waiting_.CheckInvariants();
  if (!follower_.has_value()) return;
  INVARIANT(!follower_->has_event());
  follower_->CheckInvariants();
}

}  // namespace hexad::replica
