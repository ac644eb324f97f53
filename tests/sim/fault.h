// The faults of one run, drawn before it starts. Each stands alone: any of them can be left out,
// and the others still mean the same, which is what lets a failing run be made smaller.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/base/instant.h"

namespace hexad::sim {

struct SimOptions;

enum class FaultKind : uint8_t {
  // Processes and machines.
  kKillNode,  // the process; its page cache stays
  kKillAz,
  kPowerNode,  // what was not fsynced is gone
  kPowerAll,   // all nodes at once
  kPauseNode,  // SIGSTOP, SIGCONT
  kJumpNode,   // its monotonic clock jumps ahead
  kKillWriter,
  kPauseWriter,  // and somebody else opens the volume meanwhile
  kJumpWriter,
  kContender,  // a second writer opens the volume
  // The network.
  kIsolateNode,  // both ways
  kIsolateAz,
  kDeafNode,     // nothing reaches it
  kMuteNode,     // nothing it says arrives
  kNoGossip,     // nodes do not hear each other
  kSwizzle,      // nodes are cut off one by one, and come back in another order
  kBreakStream,  // a connection is reset
  kSlowLink,     // everything to and from a node takes longer
  kLossyLinks,   // single messages are lost and repeated
  // Disks.
  kSlowDisk,
  kFullDisk,
  // Harm: what was durable on a node may be gone. At most SimOptions::fragile nodes ever.
  kFailWrite,   // a write fails, stored or not
  kWipe,        // the machine comes back with an empty disk
  kRotBoxcar,   // in the hot log
  kLoseBoxcar,  // unreadable
  kRotVersion,  // in the page store
  kMisplace,    // a boxcar lies where another one belongs
  // No harm, and drawn from a stream of its own (options.cc).
  kRefusingDisks,  // some nodes or all cannot read or write for a while; nothing is lost
  // In runs with repairs alone. There a wiped node is filled again, and harm has another limit
  // (sim_repairs.h).
  kSuspectNode,  // a person orders its replacement, and soon takes that back
  kReplaceNode,  // the same for so long that the change can end
  kReturnDisk,   // a node gets the disk back that it had before
  kWipeInTurn,   // one node after the other, each as soon as all are whole
  kTwoDeciders,
  kKillDecider,  // or it sleeps; after some more messages
  // Only with --heal. A zone is down, and misses a change of a volume.
  kMissCreate,
  kMissClone,
  kMissWrites,
  kMissDrop,
  // Only with --heal, and limited like other data loss.
  kTrimLog,
  kLoseLog,
  kRotPages,
  kBadBlock,
  kLoseNode,
  kRestoreNode,
  kRestoreAll,
  kCount,
};
inline constexpr size_t kFaultKinds = static_cast<size_t>(FaultKind::kCount);

// "kill-node"
std::string_view NameOf(FaultKind kind);
bool IsHarm(FaultKind kind);
bool HitsANode(FaultKind kind);  // its target is one node
inline bool IsOfRepairs(FaultKind kind) { return kind >= FaultKind::kSuspectNode; }
inline bool IsOfHealing(FaultKind kind) { return kind > FaultKind::kKillDecider; }
// Nodes are down or unreachable while it lasts, which a health report can see.
bool IsOutage(FaultKind kind);

struct Fault {
  Instant at;
  FaultKind kind = FaultKind::kKillNode;
  uint32_t target = 0;  // a node, a zone or a compute machine, by its place
  Duration lasts;
  uint64_t draw = 0;  // what else is random about it

  // "at 1.250s kill-node n3 for 0.800s draw 17"
  std::string Describe() const;
  friend bool operator==(const Fault&, const Fault&) = default;
};

using FaultPlan = std::vector<Fault>;  // by time

FaultPlan DrawFaults(const SimOptions& options);

// One fault per line, as in a scenario file.
std::string ToText(const FaultPlan& plan);
// Parses the words of "at TIME KIND TARGET [for TIME] [draw N]".
absl::StatusOr<Fault> ParseFault(const std::vector<std::string>& words);
// One line per kind: its name, an example target and its effect.
std::string DescribeFaultKinds();

}  // namespace hexad::sim
