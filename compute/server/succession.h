// Runs the failover core (compute/failover/core/failover.h) on a thread, and answers its peers.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/failover/core/failover.h"
#include "compute/server/open_volumes.h"
#include "compute/server/peer_computes.h"

namespace hexad::compute {

struct SuccessionOptions {
  std::string id;
  std::string computes_file;         // peer_computes.h; empty: this compute is alone
  std::vector<std::string> volumes;  // taken over if no writer has listed any
  const proto::tls::Credentials* credentials = nullptr;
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
  void Run();
  Failover::Input Execute(const Failover::WatchWriter& watch);
  Failover::Input Execute(const Failover::AskPeers&);
  Failover::Input Execute(const Failover::CheckVolume& check);
  Failover::Input Execute(const Failover::TakeOver& takeover);
  Failover::Input Execute(const Failover::SampleVolumes&);
  Failover::Input Execute(const Failover::StepDown& step_down);
  Failover::Report report();

  const SuccessionOptions options_;
  OpenVolumes& volumes_;
  absl::Mutex mutex_;
  Failover::Report report_ ABSL_GUARDED_BY(mutex_);

  // The rest belongs to the thread.
  std::function<void()> replaced_;
  PeerComputes peers_;
  bool met_other_role_ = false;  // in the last takeover; only then is a role worth a round trip
  std::stop_token stop_;
  std::jthread thread_;
};

}  // namespace hexad::compute
