// Snapshots of an overlay's volume, and whether that volume has left their history.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "files/mount/opened_volume.h"
#include "files/overlay/base.h"
#include "files/overlay/core/overlay_rules.h"

namespace hexad::compute::overlay {

struct Snapshot {
  std::shared_ptr<Base> base;  // its read hold ends with its last user
  Lsn lsn;
  Instant taken;
};

// Thread-safe. It must outlive its bases.
class Snapshots {
 public:
  // Opens the volume read-only. `first` gets the first base.
  static absl::StatusOr<std::unique_ptr<Snapshots>> Open(const files::OpenSpec& spec,
                                                         Snapshot& first);

  // At or after every earlier snapshot, unless the volume was backtracked.
  absl::StatusOr<Snapshot> Take();
  // Polls a read quorum, and updates backtracked().
  absl::Status Check();
  // A read waits while the nodes are unreachable. From now on it fails.
  void Close();

  bool hold_lost() const { return hold_lost_; }
  bool backtracked() const { return backtracked_; }

 private:
  Snapshots() = default;

  absl::StatusOr<Snapshot> OpenBase(std::shared_ptr<const ReadView> view);
  std::vector<std::string> ReadPages(const std::vector<PageNo>& pages, Lsn read_point);
  // False: the read is worth repeating.
  bool IsFinal(const absl::Status& failure);

  std::string name_;
  std::unique_ptr<Cluster> cluster_;
  std::shared_ptr<Volume> volume_;
  FirstBase first_;
  std::atomic<bool> hold_lost_ = false;
  std::atomic<bool> backtracked_ = false;
  std::atomic<bool> is_closed_ = false;
  std::atomic<bool> is_stalled_ = false;  // logged once
};

}  // namespace hexad::compute::overlay
