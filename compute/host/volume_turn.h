// One visit to a volume's core. Holds the mutex from start to end, and carries out what the core
// wants done. What may not happen under the mutex happens when the visit ends, in this order:
// streams are flushed, the nodes and the cache file get their work, waiters are told, callbacks run.
#pragma once

#include <memory>
#include <vector>

#include "compute/host/volume_host.h"

namespace hexad::compute {

class ABSL_SCOPED_LOCKABLE VolumeHost::Turn {
 public:
  explicit Turn(VolumeHost& host) ABSL_EXCLUSIVE_LOCK_FUNCTION(host.mutex_);
  ~Turn() ABSL_UNLOCK_FUNCTION();
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  Instant now() const { return now_; }
  PagedVolume::Effects& out() { return out_; }
  void Step(const VolumeInput& input) {
    host_.mutex_.AssertHeld();  // by this object
    host_.volume_.Step(input, now_, out_);
  }
  // Passes an event of the volume's streams to a lease that shares them.
  void ShareWithLease(LeaseHolder::Input input);

 private:
  void On(quorum::Send& send) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void On(OpeningSend& send) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_) { On(send.send); }
  void On(const quorum::AckTimed& acked) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void On(CommitsEnded& ended) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void On(const OpenEnded& ended) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void On(const BacktrackEnded& ended) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void On(const Located& located) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void On(const BecameFenced& fenced) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void On(const quorum::MembershipChanged& changed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void On(const ReadsRestart& /*restart*/) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_) {
    UpdateLease();
  }
  void On(const quorum::NodesWanted& wanted) ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  template <class Other>
  void On(const Other&) {}  // the core has done all that follows from it

  void CountBoxcar(const quorum::SegmentRequest& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void UpdateLease() ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void NoteNewEpoch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);
  void ArmTimer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(host_.mutex_);

  VolumeHost& host_;
  Instant now_;
  PagedVolume::Effects out_;
  std::vector<StorageLink*> flush_;  // the host's links live as long as the host
};

}  // namespace hexad::compute
