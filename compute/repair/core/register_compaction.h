// Which registers a compaction keeps (docs/internals/repair.md, "Compaction").
//
//   1. a write quorum promises a new ballot floor for every register;
//   2. a period later, the registers in use that were last decided below it are decided anew;
//   3. the voters forget everything below it, and say so in each response.
//
// A disk that misses step 3 does no harm, however late it returns: every quorum has a disk with the
// tombstone or with the floor. Rejected: deleting single registers once all six disks have the
// tombstone. One absent disk would stop that, and a former voter could bring a name back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compute/repair/core/health.h"
#include "quorum/sets/register.h"

namespace hexad::compute {

struct CompactionOptions {
  // Between the steps, and between two counts of the garbage. Creating a volume fails if it takes longer.
  Duration period = Duration::Seconds(60);
  size_t min_garbage = 16;  // registers
};

// One register, as several disks have listed it.
struct ListedRegister {
  // The highest accepted ballot with its value, and the highest promise.
  quorum::RegisterState newest;
  std::set<NodeId> holders;   // the seats that have accepted that ballot
  bool is_forgotten = false;  // an earlier compaction has emptied it

  void Add(const NodeId& seat, const quorum::RegisterState& state,
           const quorum::RegisterFloors& floors);
  // The value is decided, and no later ballot has begun. So another ballot would add nothing.
  bool IsSettled(const std::vector<NodeId>& acceptors) const;
};
using ListedRegisters = std::map<std::string, ListedRegister>;

// The timelines that a node may have to delete. Nothing if a node or a rebuild may have further ones.
std::optional<std::set<TimelineId>> AllStoredTimelines(const ClusterView& view,
                                                       const ClusterHealth& health);

// A compaction decides each register in use once, so it waits for garbage in proportion to them.
bool IsWorthCompacting(size_t registers, size_t obsolete, const CompactionOptions& options);

// Step 2. REQUIRES: a write quorum of each register had promised `floor` before it listed them.
std::vector<std::string> RegistersToDecide(const ListedRegisters& registers,
                                           const std::set<std::string>& obsolete,
                                           const std::vector<quorum::RosterNode>& founders,
                                           uint32_t floor);

}  // namespace hexad::compute
