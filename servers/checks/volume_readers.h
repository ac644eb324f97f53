// Who reads a volume: one of the guards of a deletion (servers/core/deletion_guards.h).
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "compute/engine.h"
#include "control/cluster.h"
#include "servers/core/deletion_guards.h"

namespace hexad::servers {

// The names in a local cluster's directory. On hosts there are none.
struct LocalReaders {
  std::set<std::string> sql_replicas = {};
  std::vector<std::string> mounts = {};
};

// The readers of all volumes at one moment: the read holds on the nodes, and the directory's snapshot
// mounts, which may be paused or have lost their holds. A volume's own replicas, backup and mirror do not
// count, because they end with it.
class VolumeReaders {
 public:
  static VolumeReaders Find(const control::Cluster& cluster, const LocalReaders& local);

  absl::Status CheckNone(const compute::VolumeEntry& volume) const;

 private:
  struct FirstPg {
    size_t responses = 0;
    std::set<std::string> holders;
  };
  std::map<TimelineId, FirstPg> timelines_;
  std::map<std::string, std::string> snapshot_mounts_;  // one for each volume that has any
  size_t unreachable_nodes_ = 0;
};

// A check returns OK if its guard is clear, a refusal if it objects, and any other error if it cannot tell.
GuardState GuardStateOf(const absl::Status& check);

}  // namespace hexad::servers
