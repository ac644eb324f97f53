// A volume's life in this process: opened, gone back, closed.
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/cache/cache_file.h"
#include "compute/host/backtrack_times.h"
#include "compute/host/volume_host.h"
#include "compute/host/volume_turn.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/repair/catalog.h"
#include "process/baton.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::compute {

using backtrack::OpenMode;

namespace {

constexpr Duration kCloseTimeout = Duration::Seconds(2);
constexpr Duration kLastVdlPoll = Duration::Millis(10);
constexpr Duration kLastVdlTimeout = Duration::Millis(250);
constexpr Duration kReleasePoll = Duration::Millis(1);
constexpr int kNodesThatMayHang = 2;  // one AZ
constexpr Duration kLocateTimeout = Duration::Seconds(5);
constexpr Duration kBacktrackTimeout = Duration::Seconds(20);

// It may be newer than the opening.
absl::StatusOr<VolumePolicy> ReadPolicy(const std::shared_ptr<const ClusterNodes>& nodes,
                                        const std::string& name) {
  const auto value =
      RegisterClient(std::make_shared<GrpcNodeCalls>(nodes)).Peek(NameKey(name), kLocateTimeout);
  if (!value.ok()) return MakeUserError(UserError::kRetry, std::string(value.status().message()));
  const auto wire = ParseName(name, *value);
  if (!wire.ok()) return wire.status();
  return PolicyOf(*wire);
}

absl::Status CheckNameUnprotected(const std::shared_ptr<const ClusterNodes>& nodes,
                                  const std::string& name) {
  const auto policy = ReadPolicy(nodes, name);
  return policy.ok() ? CheckUnprotected(*policy, name) : policy.status();
}

backtrack::KnownPast PastOf(const VolumeStatus& status) {
  return {status.history.value_or(quorum::PgPath()), status.manifest.retained_from, status.name};
}

}  // namespace

class VolumeHost::Past final : public backtrack::PastSource {
 public:
  explicit Past(VolumeHost& host) : host_(host), known_(PastOf(host.Status())) {}

  const backtrack::KnownPast& known() const { return known_; }
  absl::StatusOr<backtrack::CommitsAround> FindCommits(const backtrack::ForkTarget& target,
                                                       std::optional<EpochId> left_by) override {
    const quorum::Path& head = known_.history.path;
    return host_.FindCommits({target, left_by}, head.empty() ? EpochId::Root() : head.epoch());
  }
  absl::StatusOr<backtrack::BacktrackTimes> ReadBacktrackTimes() override {
    process::PassBaton();
    RegisterClient registers(std::make_shared<GrpcNodeCalls>(host_.nodes_));
    return compute::ReadBacktrackTimes(registers, known_);
  }

 private:
  VolumeHost& host_;
  const backtrack::KnownPast known_;
};

absl::Status VolumeHost::Open() {
  OpenVolume open{OpenMode::kOperator, options_.backtrack};
  if (options_.automatic) open.mode = OpenMode::kAutomatic;
  if (options_.read_only) open.mode = OpenMode::kSnapshot;
  open_event_ = nodes_->port->NewEvent();
  StartPageCalls();
  if (options_.cache_file.is_enabled()) StartCacheFile();
  {
    Turn turn(*this);
    turn.Step(open);
  }
  links_->Start(Weak());
  if (lease_ != nullptr) lease_->Start();
  const std::stop_callback wake(options_.stop, [event = open_event_] { event->Set(); });
  open_event_->WaitUntil(nodes_->port->Now() + options_.open_timeout);
  std::string misrouted;
  for (const auto& [node, message] : links_->Misrouted())
    absl::StrAppend(&misrouted, "; ", message);
  absl::Status status;
  {
    const absl::MutexLock lock(&mutex_);
    status = open_status_.value_or(absl::UnavailableError(
        options_.stop.stop_requested()
            ? absl::StrCat("the opening of volume ", entry_.name, " was stopped")
            : absl::StrCat("volume ", entry_.name, " did not open within ",
                           options_.open_timeout.millis(),
                           " ms: ", volume_.core().DescribeOpening(), misrouted)));
  }
  if (!status.ok()) Close();
  if (status.ok() && options_.backtrack.has_value() && !options_.read_only) RecordBacktrack();
  return status;
}

absl::StatusOr<backtrack::CommitsAround> VolumeHost::Locate(const backtrack::ForkTarget& target) {
  const auto* time = std::get_if<CommitTime>(&target);
  if (time == nullptr) return FindCommits({target}, std::nullopt);
  Past past(*this);
  return backtrack::ResolveTime(past.known(), *time, past);
}

absl::StatusOr<backtrack::CommitsAround> VolumeHost::FindCommits(const compute::Locate& question,
                                                                 std::optional<EpochId> epoch) {
  const process::PatientLock one_at_a_time(locating_);
  const auto wait = std::make_shared<LocateWait>();
  wait->event = nodes_->port->NewEvent();
  {
    Turn turn(*this);
    const VolumeCore& core = volume_.core();
    if (volume_.closed() || core.phase() == VolumeCore::Phase::kFenced)
      return volume_.WhyNoCommit(turn.now());
    const auto& left_by = question.left_by;
    if (!core.can_locate() || (epoch.has_value() && core.history()->path.epoch() != *epoch) ||
        (left_by.has_value() && quorum::BranchLeftBy(*core.history(), *left_by) == nullptr)) {
      return MakeUserError(UserError::kRetry, absl::StrCat(core.Where(), " is changing its epoch"));
    }
    locate_wait_ = wait;
    turn.Step(question);
  }
  if (wait->event->WaitUntil(nodes_->port->Now() + kLocateTimeout)) return wait->around;
  const absl::MutexLock lock(&mutex_);
  locate_wait_ = nullptr;
  return MakeUserError(UserError::kRetry,
                       absl::StrCat(volume_.core().Where(), ": the segments did not say ",
                                    "in time which commits they hold"));
}

absl::StatusOr<Backtracked> VolumeHost::Backtrack(const backtrack::ForkTarget& target) {
  if (options_.claim.role == quorum::VolumeRole::kPrimary) {  // a mirror follows its source
    if (auto may = CheckNameUnprotected(nodes_, entry_.name); !may.ok()) return may;
  }
  backtrack::ForkTarget fork = target;
  if (const auto* time = std::get_if<CommitTime>(&target)) {
    ASSIGN_OR_RETURN(const backtrack::CommitsAround then, Locate(target));
    fork = backtrack::ForkTargetOf(then, *time, vdl());
  }
  const auto wait = std::make_shared<BacktrackWait>();
  wait->event = nodes_->port->NewEvent();
  {
    Turn turn(*this);
    if (const absl::Status status = volume_.WhyNoCommit(turn.now()); !status.ok()) return status;
    if (volume_.core().phase() != VolumeCore::Phase::kWriting || backtrack_wait_ != nullptr) {
      return MakeUserError(UserError::kRetry,
                           absl::StrCat(volume_.core().Where(), " is changing its epoch already"));
    }
    backtrack_wait_ = wait;
    turn.Step(hexad::compute::Backtrack{fork});
  }
  if (!wait->event->WaitUntil(nodes_->port->Now() + kBacktrackTimeout)) {
    return MakeUserError(
        UserError::kCommitUnknown,
        absl::StrCat("volume ", entry_.name, " did not come back within ",
                     kBacktrackTimeout.millis(), " ms; its status tells whether ", "it went back"));
  }
  if (!wait->ended.status.ok()) return wait->ended.status;
  RecordBacktrack();
  return Backtracked{wait->ended.forked_at, wait->ended.first_left, wait->ended.newest_left};
}

absl::Status VolumeHost::SetRetention(const quorum::Retention& retention) {
  const auto policy = ReadPolicy(nodes_, entry_.name);
  if (!policy.ok()) return policy.status();
  {
    const Turn turn(*this);
    volume_.set_max_pages(policy->MaxPages(entry_.page_size));
  }
  return BlockingVolume::SetRetention(retention);
}

void VolumeHost::PauseExpiry(Duration length) {
  const Turn turn(*this);
  volume_.pages().core().PauseExpiryUntil(turn.now() + length);
}

void VolumeHost::RecordBacktrack() {
  const VolumeStatus status = Status();
  const backtrack::KnownPast past = PastOf(status);
  // A backtrack to the newest commit changes nothing, and leaves no branch.
  if (quorum::BranchLeftBy(past.history, status.epoch) == nullptr) return;
  // In whole milliseconds, so that the time which `hexad history` prints for the epoch leads into it.
  const int64_t began_us = status.epoch_began.value_or(WallClock()).value() / 1'000 * 1'000;
  const CommitTime time(began_us + options_.clock_offset.micros());
  RegisterClient registers(std::make_shared<GrpcNodeCalls>(nodes_));
  // The backtrack has happened. Without its time, a lookup that needs it is refused, and says why.
  RecordBacktrackTime(registers, past, time).IgnoreError();
}

// Without it, a reader would need a write quorum to confirm the last commits, and they would not
// expire until somebody opens the volume for writing.
void VolumeHost::LetLastVdlBeTold() {
  {
    Turn turn(*this);
    if (volume_.core().phase() != VolumeCore::Phase::kWriting) return;
  }
  const auto sleep = [this](Duration pause) {
    nodes_->port->NewEvent()->WaitUntil(nodes_->port->Now() + pause);
  };
  sleep(options_.writer.announce_after);
  {
    Turn turn(*this);  // the timer's thread may be late
    if (volume_.closed()) return;
    turn.Step(VolumeTick{});
  }
  // A node drops what it has not read when its stream is cancelled.
  const Instant until = nodes_->port->Now() + kLastVdlTimeout;
  do {
    sleep(kLastVdlPoll);
  } while (links_->counters().unanswered > kNodesThatMayHang && nodes_->port->Now() < until);
}

// A hold keeps the volume from being dropped, and would otherwise last for its TTL.
void VolumeHost::ReleaseReadHold() {
  {
    Turn turn(*this);
    if (volume_.closed() || !volume_.pages().core().ReleaseHold(turn.now(), turn.out().volume))
      return;
  }
  const Instant until = nodes_->port->Now() + kLastVdlTimeout;
  do {
    nodes_->port->NewEvent()->WaitUntil(nodes_->port->Now() + kReleasePoll);
  } while (links_->counters().unanswered > 0 && nodes_->port->Now() < until);
}

void VolumeHost::Close() {
  LetLastVdlBeTold();
  ReleaseReadHold();
  {
    Turn turn(*this);
    if (volume_.closed()) return;
    volume_.Close(turn.now(), turn.out());
    turn.out().volume.emplace_back(
        BacktrackEnded{absl::CancelledError("the volume was closed"), {}, {}});
  }
  if (lease_ != nullptr) {
    const auto ended = nodes_->port->NewEvent();
    lease_->End(absl::CancelledError(absl::StrCat("volume ", entry_.name, " was closed")), ended);
    ended->WaitUntil(nodes_->port->Now() + kCloseTimeout);
  }
  const auto all_ended = nodes_->port->NewEvent();
  links_->Stop([all_ended] { all_ended->Set(); });
  all_ended->WaitUntil(nodes_->port->Now() + kCloseTimeout);
  if (cache_file_ != nullptr) cache_file_->Stop(std::chrono::milliseconds(kCloseTimeout.millis()));
}

}  // namespace hexad::compute
