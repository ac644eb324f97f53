// Drives a LeaseHolder in a process: a mutex, a timer and streams.
//
// A continuous lease has its own streams, because an overloaded node stops reading those that carry
// log, and backpressure must not stop a server. An on-demand lease shares its volume's streams: a
// compute opens many volumes, and a node accepts a limited number of streams.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/engine.h"
#include "compute/failover/core/lease_holder.h"
#include "compute/host/callback_lane.h"
#include "compute/io/storage_links.h"

namespace hexad::compute {

// Thread-safe. Held by shared_ptr. Any call may run callbacks, so callers hold no lock.
class LeaseHost final : public WriterLease,
                        public LinkListener,
                        public std::enable_shared_from_this<LeaseHost> {
 public:
  LeaseHost(std::shared_ptr<const ClusterNodes> nodes, std::string volume, LeaseOptions options,
            std::shared_ptr<StorageLinks> volume_links);

  // If true, the volume passes on what happens on its streams.
  bool shares_links() const { return shares_links_; }
  void Start();
  // Returns the state after the input.
  LeaseState Step(const LeaseHolder::Input& input);
  // Ends the lease and its own streams. `streams_ended` may be null.
  void End(absl::Status reason, const std::shared_ptr<Event>& streams_ended);

  LeaseState state() const override;
  bool IsValid() override;
  void Confirm(Duration timeout, ConfirmCallback done) override;
  absl::Status Await(Duration timeout) override;
  void Listen(Listener listener) override;

  void OnLinkUp(StorageLink& link, Incarnation incarnation) override;
  void OnLinkDown(StorageLink& link) override;
  void OnAnswers(StorageLink& link, std::vector<quorum::SegmentAnswer> answers) override;

 private:
  void NotifyListener() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ArmTimer(Instant now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnDeadline(Instant armed);

  const std::shared_ptr<const ClusterNodes> nodes_;
  const bool shares_links_;
  const std::shared_ptr<StorageLinks> links_;
  CallbackLane callbacks_;

  mutable absl::Mutex mutex_;
  LeaseHolder holder_ ABSL_GUARDED_BY(mutex_);
  Listener listener_ ABSL_GUARDED_BY(mutex_);
  std::set<Instant> armed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::compute
