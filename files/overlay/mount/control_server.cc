#include "files/overlay/mount/control_server.h"

#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "files/mount/mounted_files.h"
#include "files/overlay/base_move.h"

namespace hexad::compute::overlay {
namespace {

constexpr int kMaxControlConnections = 64;
constexpr Duration kRequestTimeout = Duration::Seconds(5);
constexpr std::chrono::milliseconds kAcceptRetry{10};

// An error means that the client is gone.
void SendAndClose(int connection, const absl::StatusOr<OverlayStatus>& response) {
  SendLine(connection, FormatResponse(response)).IgnoreError();
  close(connection);
}

}  // namespace

ControlServer::ControlServer(Parts parts, Snapshot first)
    : parts_(std::move(parts)), base_(std::move(first)) {}

absl::Status ControlServer::Start(const std::string& directory) {
  const auto listener = ListenForControl(directory);
  if (!listener.ok()) return listener.status();
  std::thread(&ControlServer::Accept, this, *listener).detach();
  return absl::OkStatus();
}

void ControlServer::Accept(int listener) {
  for (;;) {
    pollfd readable{listener, POLLIN, 0};
    poll(&readable, 1, -1);
    const int connection = accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
    if (connection < 0) {
      std::this_thread::sleep_for(kAcceptRetry);
    } else if (connections_ >= kMaxControlConnections) {
      SendAndClose(connection, absl::UnavailableError("the overlay has too many control requests"));
    } else {
      ++connections_;
      std::thread([this, connection] {
        SendAndClose(connection, Respond(connection));
        --connections_;
      }).detach();
    }
  }
}

absl::StatusOr<OverlayStatus> ControlServer::Respond(int connection) {
  const auto line = ReceiveLine(connection, kRequestTimeout);
  if (!line.ok()) return line.status();
  const auto request = ParseRequest(*line);
  if (!request.ok()) return request.status();
  if (request->kind == ControlRequest::Kind::kStatus) return Status();
  if (request->kind == ControlRequest::Kind::kCheck) {
    if (absl::Status checked = parts_.snapshots.Check(); !checked.ok()) return checked;
    return Status();
  }
  // A queue would use up the connections that Check needs.
  if (!move_mutex_.TryLock()) {
    return absl::UnavailableError("an earlier hold or move is still in progress; try again later");
  }
  auto response =
      request->kind == ControlRequest::Kind::kHold ? Hold() : Move(request->base, request->message);
  move_mutex_.Unlock();
  return response;
}

OverlayStatus ControlServer::Status() {
  OverlayStatus status;
  status.local_bytes = parts_.store.bytes();
  status.hold_lost = parts_.snapshots.hold_lost();
  status.backtracked = parts_.snapshots.backtracked();
  const absl::MutexLock lock(&mutex_);
  status.base_lsn = base_.lsn;
  status.base_age = files::SteadyNow() - base_.taken;
  status.moves = moves_;
  return status;
}

absl::StatusOr<OverlayStatus> ControlServer::Hold() {
  held_.reset();
  if (!first_control_.has_value()) {
    absl::ReleasableMutexLock lock(&mutex_);
    const std::shared_ptr<Base> first = base_.base;
    lock.Release();
    const auto control = ReadControlFile(*first, parts_.data_directory);
    if (!control.ok()) return control.status();
    first_control_ = *control;
    base_redo_ = control->redo;
  }
  auto snapshot = parts_.snapshots.Take();
  if (!snapshot.ok()) return snapshot.status();
  const auto control = ReadControlFile(*snapshot->base, parts_.data_directory);
  if (!control.ok()) return control.status();
  const Candidate candidate{snapshot->lsn, *control, control->redo > base_redo_};
  held_ = {*std::move(snapshot), candidate, parts_.tree.next_ino()};
  OverlayStatus status = Status();
  status.candidate = candidate;
  return status;
}

// BaseMover has decided. These checks catch a stale or mistaken caller.
absl::Status ControlServer::CheckMove(Lsn base, WalLsn message) {
  const auto refuse = [base](const char* why) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot move to LSN ", base.value(), ": ", why));
  };
  if (!held_.has_value() || held_->candidate.lsn != base) return refuse("it is not the candidate");
  const ControlFile& control = held_->candidate.control;
  if (control.state != ServerState::kInProduction)
    return refuse("PostgreSQL was not in production");
  if (message <= control.checkpoint) return refuse("the message precedes its checkpoint");
  // After the replay, so that the history also contains everything that was replayed.
  if (absl::Status checked = parts_.snapshots.Check(); !checked.ok()) return checked;
  if (parts_.snapshots.backtracked()) return refuse("the volume was backtracked");
  if (control.system_id != first_control_->system_id || control.redo < base_redo_) {
    return refuse("the data directory was replaced");
  }
  return absl::OkStatus();
}

absl::StatusOr<OverlayStatus> ControlServer::Move(Lsn base, WalLsn message) {
  if (absl::Status allowed = CheckMove(base, message); !allowed.ok()) return allowed;
  Held held = *std::exchange(held_, std::nullopt);
  const WalLsn redo = held.candidate.control.redo;
  const auto dropped =
      MoveBase(parts_.tree, {held.snapshot.base, held.next_ino, redo, first_control_->redo, message,
                             parts_.data_directory});
  if (!dropped.ok()) return dropped.status();
  base_redo_ = redo;
  {
    const absl::MutexLock lock(&mutex_);
    std::swap(base_, held.snapshot);
    ++moves_;
  }
  spdlog::debug("moved the base to LSN {}: {} blocks freed, {} bytes local", base.value(), *dropped,
                parts_.store.bytes());
  return Status();
}

}  // namespace hexad::compute::overlay
