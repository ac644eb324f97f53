// Which callers a node understands.
//
// Each call names its release in the user agent: "hexad/0.4.0 levels/3-4". A node refuses a caller that
// cannot speak the cluster's level (release.h) before it reads anything else of the call.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace hexad::proto {

// What this process calls itself.
std::string UserAgent();

// The defaults describe a tool that is not ours, such as grpcurl. It may call at any level.
struct PeerRelease {
  std::string version = "unknown";
  uint32_t min_level = 1;  // both are 0 if it speaks no level
  uint32_t max_level = UINT32_MAX;
};
PeerRelease ParseUserAgent(const std::string& user_agent);

// FAILED_PRECONDITION, naming both releases, for a caller that cannot speak the cluster's `level`.
absl::Status CheckPeer(const PeerRelease& peer, uint32_t level);

// "level 3" or "levels 3 and 4".
std::string LevelsText(uint32_t min_level, uint32_t max_level);

}  // namespace hexad::proto
