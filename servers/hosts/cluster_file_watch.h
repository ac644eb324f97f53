// Checks in the background whether this host's cluster file is outdated
// (compute/io/cluster_file_check.h). Not thread-safe.
#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "control/connections.h"

namespace hexad::servers {

class ClusterFileWatch {
 public:
  explicit ClusterFileWatch(control::Connections connections)
      : connections_(std::move(connections)) {}

  // Why this host must not take over, by the latest check; empty if it may. Nothing before the first
  // check has ended. Starts the next one when it is due, and never blocks.
  std::optional<std::string> Poll();

 private:
  std::string Check();

  const control::Connections connections_;
  topology::Topology listed_;  // these two are only for Check
  std::shared_ptr<compute::ClusterNodes> nodes_;
  std::optional<std::string> latest_;
  std::chrono::steady_clock::time_point next_check_;
  std::future<std::string> check_;  // last, so that it ends before the other members do
};

}  // namespace hexad::servers
