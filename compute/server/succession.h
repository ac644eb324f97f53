// Which compute of a cluster writes: one serves every volume, and the others stand by.
//
//              the writer does not answer or is not well, and its segments do not hear it
//   [standby] ----------------------------------------------------------------------> [writer]
//       ^-------------------------------------------------------------------------------/
//              a peer writes to one of its volumes in a higher epoch
//
// A standby keeps one call open at the writer. The answers list the writer's volumes, and the call
// breaks when the writer dies. An idle standby sends nothing to storage.
//
// What peers say is a hint. The segments decide: a standby takes over by an automatic opening, which
// keeps off a writer that they hear, and epochs fence whoever loses. So computes that cannot reach
// each other are safe as well. Of several standbys the one with the lowest id goes first.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/server/open_volumes.h"
#include "compute/server/peer_computes.h"

namespace hexad::compute {

// Whether `peer` has taken the place of the writer that serves `own`. Of two writers with a volume
// in common, at most one is replaced by the other.
bool IsReplacedBy(const std::vector<ServedVolume>& own, const v1::ComputeRole& peer);
// Whether the standby `id` leaves the takeover to one of these peers.
bool YieldsTo(const std::string& id, const PeerRoles& peers);

struct SuccessionOptions {
  std::string id;
  std::string computes_file;         // peer_computes.h; empty: this compute is alone
  std::vector<std::string> volumes;  // taken over if no writer has listed any
};

// Thread-safe.
class Succession {
 public:
  Succession(SuccessionOptions options, OpenVolumes& volumes);

  // Starts its thread, which calls `replaced` each time this compute stops being the writer.
  void Start(std::function<void()> replaced);
  void Stop() { thread_ = {}; }
  absl::StatusOr<v1::ComputeRole> Tell(const v1::RoleRequest& request);

 private:
  // Each returns the pause before the next round.
  Duration StandByOnce(const std::stop_token& stop);
  Duration WriteOnce(const std::stop_token& stop);

  bool FollowsWellWriter(const std::stop_token& stop);
  void Follow(const std::string& id, const v1::ComputeRole& role);
  // Places in inheritance_.
  absl::StatusOr<size_t> FindVolumeBefore(size_t end);
  absl::StatusOr<size_t> FindFirstVolume();
  void TakeOver(size_t first, const std::stop_token& stop);
  void SayOnce(const std::string& line);
  void FeelPulse();

  const SuccessionOptions options_;
  OpenVolumes& volumes_;
  std::function<void()> replaced_;
  std::atomic<Instant> well_until_{Instant()};
  std::atomic<bool> reaches_nodes_ = true;
  std::atomic<bool> taking_over_ = false;
  absl::Mutex mutex_;
  std::vector<ServedVolume> heard_of_ ABSL_GUARDED_BY(mutex_);  // the writer's, by name

  // The rest belongs to the thread.
  PeerComputes peers_;
  std::string writer_;  // the last one that this standby has followed
  bool writer_answers_ = false;
  uint64_t writer_changes_ = 0;
  std::vector<ServedVolume> inheritance_;
  std::set<std::string> unopened_;  // of those: their opening has failed, and the next one is tried
  std::optional<Instant> unwell_since_;  // the writer, while this standby reaches the nodes
  Duration pause_;
  std::string said_;
  // Of the volume by which this writer judges itself.
  struct Pulse {
    uint64_t received = 0;
    Instant received_at;
    Lsn vdl;
    Instant durable_at;  // when VDL last moved, or nothing waited for it
  } pulse_;
  std::jthread thread_;
};

}  // namespace hexad::compute
