// The supervisor's side of a replica's overlay (docs/internals/replication.md): it moves the base, and asks each
// second whether the volume was backtracked. Slow calls run on threads. Not thread-safe.
#pragma once

#include <future>
#include <optional>
#include <string>

#include "files/overlay/control/overlay_control.h"
#include "servers/replicas/replication.h"

namespace hexad::servers {

class MovingBase {
 public:
  using OverlayStatus = compute::overlay::OverlayStatus;

  // Destroy it after the mount has exited, because it waits for its calls.
  explicit MovingBase(const std::string& overlay_dir) : client_(overlay_dir) {}

  void PollStatus(ReplicaTime now);
  // Takes the steps of a move that are due. After an error the base stays valid, and the move is
  // tried again. REQUIRES: the standby has accepted connections.
  absl::Status Move(Replication& replication, ReplicaTime now);
  // Whether a fresh poll shows no backtrack since the first base. Blocks. Thread-safe.
  bool ConfirmHistory() const;

  const std::optional<OverlayStatus>& status() const { return status_; }
  ReplicaTime base_taken_at() const { return base_taken_at_; }

 private:
  using Action = compute::overlay::BaseMover::Action;
  using Call = std::future<absl::StatusOr<OverlayStatus>>;

  absl::Status Perform(Action action, Replication& replication, Instant now);
  absl::Status Complete(Instant now);

  const compute::overlay::OverlayClient client_;
  std::optional<compute::overlay::BaseMover> mover_;
  std::optional<OverlayStatus> status_;
  ReplicaTime base_taken_at_ = {};
  ReplicaTime check_due_ = {};
  Action calling_ = Action::kNone;
  Call call_;
  Call check_;
};

}  // namespace hexad::servers
