// A host's replica of one run of the primary, on a thread of its own because its steps can block.
//
//   any host's reader address -> EndpointSpec::replica_port on this host -> the replica, on loopback
//
// The middle hop passes bytes only while its ReplicaLease holds. Thread-safe.
#pragma once

#include <atomic>
#include <future>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "servers/core/replica_lease.h"
#include "servers/endpoint/forwarder.h"
#include "servers/hosts/candidate_options.h"
#include "servers/hosts/log_relay.h"
#include "servers/replicas/replica.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

class HostReplica {
 public:
  // A change of any of these needs a new replica.
  struct Target {
    int index = 0;
    uint64_t generation = 0;   // control::ServingGeneration
    std::string primary = {};  // a candidate's name
    uint32_t epoch = 0;
    int port = 0;

    bool operator==(const Target&) const = default;
  };

  HostReplica(CandidateOptions options, endpoint::Forwarder& forwarder, Target target,
              control::ServerSpec spec, LogRelay::Sink log);
  ~HostReplica() { Stop(); }  // and waits

  const Target& target() const { return target_; }
  // A quorum read that began at `asked_at` or later has returned `spec`.
  void NoteRead(const control::ServerSpec& spec, process::Millis asked_at);
  CandidateReplica Report() const;
  void Stop() { is_stopping_ = true; }
  // After Stop, or to load a renewed certificate.
  bool has_stopped() const;

 private:
  // Only for the thread.
  void Run();
  ReplicaOptions Options();
  absl::StatusOr<ReplicaPrimary> Primary() const;
  absl::Status Admit(const ReplicaReport& report);
  void Withdraw(bool is_planned);
  void Publish(const ReplicaReport& report, const absl::Status& admitted);

  bool HoldsLease() const;

  const CandidateOptions options_;
  const Target target_;
  const control::ServerSpec spec_;
  const LogRelay::Sink log_;
  std::atomic<bool> is_stopping_ = false;
  std::atomic<int64_t> max_lag_ms_;

  mutable absl::Mutex mutex_;  // never held in a call to gate_
  endpoint::ReplicaLease lease_ ABSL_GUARDED_BY(mutex_);
  CandidateReplica report_ ABSL_GUARDED_BY(mutex_);

  endpoint::Endpoint gate_;
  LogRelay relay_;
  uint64_t accepted_ = 0;
  process::Millis used_until_{};
  std::future<void> thread_;  // last, so that it ends first
};

}  // namespace hexad::servers
