// Which callers a node understands.
//
// Each call names its release in the user agent: "hexad/0.1.0 protocol/5 levels/1-1". A node refuses a
// caller that cannot speak the cluster's level (release.h) before it reads anything else of the call.
// Releases from before levels name, and check, only a protocol:
//
//   1  each branch of a history is told with all its steps; callers do not name their version
//   2  a branch is told by what it does not share (quorum/log/path_codec.h)
//   3  records may begin a page anew (RecordKind::kNewPage)
//   4  payloads may be compressed, and boxcars may have the short form
//   5  an image may be a record (VersionKind::kRecordImage), and GC floors pass forks: level 1
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace hexad::proto {

inline constexpr int kProtocol = 5;

// What this process calls itself.
std::string UserAgent();

// What a caller that names no version may be: a tool that is not ours, for calls that are the same in
// every protocol; or a process of protocol 1, for those that carry histories.
enum class Unnamed { kTool, kFirstProtocol };

struct PeerRelease {
  std::string version = "0.1.0 or older";
  int protocol = 0;
  uint32_t min_level = 0;  // both are 0 if it speaks no level
  uint32_t max_level = 0;
};
PeerRelease ParseUserAgent(const std::string& user_agent, Unnamed unnamed);

// FAILED_PRECONDITION, naming both releases, for a caller that cannot speak the cluster's `level`.
absl::Status CheckPeer(const PeerRelease& peer, uint32_t level);

// "level 1" or "levels 1 and 2".
std::string LevelsText(uint32_t min_level, uint32_t max_level);

}  // namespace hexad::proto
