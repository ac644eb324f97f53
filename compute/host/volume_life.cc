// A volume's life in this process: opened, gone back, closed.
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/cache/cache_file.h"
#include "compute/host/volume_host.h"
#include "compute/host/volume_turn.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/repair/catalog.h"
#include "process/baton.h"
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

// The protection may be newer than the opening.
absl::Status CheckNameUnprotected(const std::shared_ptr<const ClusterNodes>& nodes,
                                  const std::string& name) {
  const auto value =
      RegisterClient(std::make_shared<GrpcNodeCalls>(nodes)).Peek(NameKey(name), kLocateTimeout);
  if (!value.ok()) return MakeUserError(UserError::kRetry, std::string(value.status().message()));
  const auto wire = ParseName(name, *value);
  return wire.ok() ? CheckUnprotected(PolicyOf(*wire), name) : wire.status();
}

}  // namespace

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
  return status;
}

absl::StatusOr<backtrack::CommitsAround> VolumeHost::Locate(const backtrack::ForkTarget& target) {
  const process::PatientLock one_at_a_time(locating_);
  const auto wait = std::make_shared<LocateWait>();
  wait->event = nodes_->port->NewEvent();
  {
    Turn turn(*this);
    const bool snapshot =
        options_.read_only && volume_.core().phase() == VolumeCore::Phase::kReadOnly;
    const absl::Status status = snapshot ? absl::OkStatus() : volume_.WhyNoCommit(turn.now());
    if (!status.ok()) return status;
    if (snapshot ? volume_.core().opening() != nullptr
                 : volume_.core().phase() != VolumeCore::Phase::kWriting) {
      return MakeUserError(UserError::kRetry,
                           absl::StrCat(volume_.core().Where(), " is changing its epoch"));
    }
    locate_wait_ = wait;
    turn.Step(hexad::compute::Locate{target});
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
    turn.Step(hexad::compute::Backtrack{target});
  }
  if (!wait->event->WaitUntil(nodes_->port->Now() + kBacktrackTimeout)) {
    return MakeUserError(
        UserError::kCommitUnknown,
        absl::StrCat("volume ", entry_.name, " did not come back within ",
                     kBacktrackTimeout.millis(), " ms; its status tells whether ", "it went back"));
  }
  if (!wait->ended.status.ok()) return wait->ended.status;
  return Backtracked{wait->ended.forked_at, wait->ended.first_left, wait->ended.newest_left};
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
