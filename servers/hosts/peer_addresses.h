// Tells a shard on a host where the others run. Redis learns a peer's new address from its pings, but
// not if both have moved, or have never met. It blocks on DNS. Not thread-safe.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "process/wait.h"
#include "servers/engines/serve_script.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

class PeerAddresses {
 public:
  explicit PeerAddresses(control::Connections nodes) : nodes_(std::move(nodes)) {}

  // Call it regularly while the shard serves in `epoch`. What fails is tried again.
  absl::Status Step(const control::ShardSpec& shard, uint32_t epoch, const Serving& serving,
                    const std::vector<proto::Caller>& callers);

 private:
  struct Introduction {
    std::pair<uint32_t, uint32_t> epochs;  // ours and the peer's
    process::Millis repeat_at{};           // the handshake may have been lost
  };

  absl::Status Introduce(const Serving& serving, const std::string& volume,
                         const ServerReport& host) const;

  const control::Connections nodes_;
  std::map<int, Introduction> introduced_;  // by shard
};

}  // namespace hexad::servers
