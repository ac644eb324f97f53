// Makes the empty commits that the repairer asks for (compute/repair/core/expiry_planner.h). Each opens a
// volume, which can take seconds, so they have a thread of their own.
#pragma once

#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "compute/host/cluster_client.h"

namespace hexad::compute {

class EmptyCommits {
 public:
  explicit EmptyCommits(std::shared_ptr<const ClusterNodes> nodes);

  void Add(const std::vector<std::string>& volumes);

 private:
  void Run(const std::stop_token& stop);
  absl::Status Commit(const std::string& name, const std::stop_token& stop);

  ClusterClient cluster_;
  absl::Mutex mutex_;
  std::set<std::string> added_ ABSL_GUARDED_BY(mutex_);
  std::jthread thread_;
};

}  // namespace hexad::compute
