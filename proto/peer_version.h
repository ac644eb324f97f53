// Which versions of Hexad understand each other.
//
// The wire's protocol has a number. It rises only when a process of the older number would
// misunderstand the newer one; a field or a method that old processes ignore needs no new number.
// Each call carries the caller's version in its user agent, "hexad/0.1.0 protocol/1", and a node
// refuses a call of another protocol before it reads anything else of it.
//
//   1  each branch of a history is told with all its steps; callers do not name their version
//   2  a branch is told by what it does not share (quorum/log/path_codec.h)
//   3  records may begin a page anew (RecordKind::kNewPage)
//   4  payloads may be compressed, and boxcars may have the short form
//   5  an image may be a record (VersionKind::kRecordImage), and GC floors pass forks
#pragma once

#include <string>

#include "absl/status/status.h"

namespace hexad::proto {

inline constexpr int kProtocol = 5;

// What this process calls itself.
std::string UserAgent();

// What a caller that names no version may be: a tool that is not ours, for calls that are the same in
// every protocol; or a process of protocol 1, for those that carry histories.
enum class Unnamed { kTool, kFirstProtocol };

// FAILED_PRECONDITION, naming both versions, for a caller of another protocol.
absl::Status CheckPeer(const std::string& user_agent, Unnamed unnamed);

}  // namespace hexad::proto
