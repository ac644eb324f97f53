// Stamps detect a data directory that was restored from an old copy (docs/internals/repair.md). Each node
// stores stamps as it runs, and its peers remember them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "quorum/base/types.h"

namespace hexad::quorum {

struct Stamp {
  uint64_t run = 0;      // drawn at each start, because a restored directory repeats counters
  uint64_t counter = 0;  // from 1; it keeps rising across runs
  friend bool operator==(const Stamp&, const Stamp&) = default;
};

// The last stamp of each of a disk's latest runs, oldest first.
using StampHistory = std::vector<Stamp>;
inline constexpr size_t kMaxStampRuns = 32;

struct DiskStamps {
  NodeId node;
  Incarnation disk;
  StampHistory history;
  friend bool operator==(const DiskStamps&, const DiskStamps&) = default;
};

// Both the request and the response.
struct StampExchange {
  ClusterId cluster;
  DiskStamps sender;
  std::vector<DiskStamps> receiver;  // what the sender remembers of the receiving node's disks
  friend bool operator==(const StampExchange&, const StampExchange&) = default;
};

struct Rollback {
  NodeId witness;       // the peer that had a later stamp
  bool served = false;  // found late: the restored directory had already served requests
  friend bool operator==(const Rollback&, const Rollback&) = default;
};

// Orders a quarantined node to erase this disk and restart with a new incarnation.
struct DiscardDisk {
  ClusterId cluster;
  Incarnation disk;
};

}  // namespace hexad::quorum
