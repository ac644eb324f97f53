// Serves an overlay's control socket: holds candidates, and moves the base to them.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "files/overlay/control/overlay_control.h"
#include "files/overlay/local_store.h"
#include "files/overlay/mount/snapshots.h"
#include "files/overlay/overlay_tree.h"

namespace hexad::compute::overlay {

// Its threads run until the process exits, so it must never be destroyed.
class ControlServer {
 public:
  struct Parts {
    Snapshots& snapshots;
    OverlayTree& tree;
    const LocalStore& store;
    std::string data_directory;
  };

  ControlServer(Parts parts, Snapshot first);

  absl::Status Start(const std::string& directory);

 private:
  struct Held {
    Snapshot snapshot;
    Candidate candidate;
    Ino next_ino;
  };

  void Accept(int listener);
  absl::StatusOr<OverlayStatus> Respond(int connection);
  absl::StatusOr<OverlayStatus> Hold() ABSL_EXCLUSIVE_LOCKS_REQUIRED(move_mutex_);
  absl::StatusOr<OverlayStatus> Move(Lsn base, WalLsn message)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(move_mutex_);
  absl::Status CheckMove(Lsn base, WalLsn message) ABSL_EXCLUSIVE_LOCKS_REQUIRED(move_mutex_);
  OverlayStatus Status();

  const Parts parts_;
  std::atomic<int> connections_ = 0;

  absl::Mutex move_mutex_;  // held for the duration of Hold and Move
  std::optional<Held> held_ ABSL_GUARDED_BY(move_mutex_);
  std::optional<ControlFile> first_control_ ABSL_GUARDED_BY(move_mutex_);
  WalLsn base_redo_ ABSL_GUARDED_BY(move_mutex_);

  absl::Mutex mutex_ ABSL_ACQUIRED_AFTER(move_mutex_);
  Snapshot base_ ABSL_GUARDED_BY(mutex_);
  uint64_t moves_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace hexad::compute::overlay
