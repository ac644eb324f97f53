// The pools in front of one volume's endpoint, for its writer's and its readers' address.
// Not thread-safe.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "control/server_register.h"
#include "servers/core/router.h"
#include "servers/pool/pool.h"

namespace hexad::servers {

class Pools {
 public:
  // Releases the ports that `spec` gives to no pool.
  void CloseSurplus(const control::ServerSpec& spec);
  // Each pool gets its ports from `spec`, and a subdirectory of that in `shared`.
  // REQUIRES: the endpoint has released the public ports.
  absl::Status Open(const control::ServerSpec& spec, const PoolOptions& shared);
  // Drains each pool while a server behind it is leaving or missing.
  void Step(const endpoint::EndpointState& endpoint, process::Millis now);

  PoolState state() const;  // of both

 private:
  std::unique_ptr<Pool> writer_;
  std::unique_ptr<Pool> readers_;
  std::vector<int> replicas_;
  process::Millis rebalance_until_{};
};

}  // namespace hexad::servers
