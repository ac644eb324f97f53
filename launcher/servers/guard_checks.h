// What the commands and the runner share of a deletion's guards (servers/core/deletion_guards.h): they
// find a volume's readers here, and turn the verdict into a refusal.
//
// A check returns OK if its guard is clear, a refusal if it objects, and any other error if it cannot tell.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "compute/engine.h"
#include "control/cluster.h"
#include "launcher/cluster_dir.h"
#include "servers/core/deletion_guards.h"

namespace hexad::launcher {

// The readers of all volumes at one moment: the read holds on the nodes, and the directory's snapshot
// mounts, which may be paused or have lost their holds. A volume's own replicas, backup and mirror do not
// count, because they end with it.
class VolumeReaders {
 public:
  // `dir` may be null.
  static VolumeReaders Find(const control::Cluster& cluster, const ClusterDir* dir);

  absl::Status CheckNone(const compute::VolumeEntry& volume) const;

 private:
  struct FirstPg {
    size_t responses = 0;
    std::set<std::string> holders;
  };
  std::map<TimelineId, FirstPg> timelines_;
  std::map<std::string, std::string>
      mounts_;  // a volume, and the name of one of its snapshot mounts
  size_t unreachable_nodes_ = 0;
};

servers::GuardState GuardStateOf(const absl::Status& check);
const char* OverrideFlagOf(servers::Guard guard);  // "--ignore-backup"

struct GuardChecks {
  absl::Status protection;
  absl::Status readers;
  absl::Status backup;
  absl::Status mirror;
};
// The refusal begins with `what`, and names each guard that blocks, and its flag.
absl::Status RefuseIfGuarded(const std::string& what, const GuardChecks& checks,
                             servers::GuardOverrides overrides);

}  // namespace hexad::launcher
