// From what the user asked for (so many nodes over so many AZs, or a topology file) to the record
// of a new cluster. Everything that is contradictory is refused here, before a folder is touched.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"
#include "process/cache_settings.h"

namespace hexad::launcher {

inline constexpr int kDefaultNodes = 6;
inline constexpr int kDefaultAzs = 3;
inline constexpr int kCopies = 6;  // of every PG; 4 of them make a write durable

struct ClusterRequest {
  std::optional<int> nodes;
  std::optional<int> azs;
  std::optional<std::string> topology_file;     // excludes nodes and azs
  std::optional<std::string> volume;            // default "main"
  bool faults = false;                          // a test cluster (faults.h)
  std::optional<bool> direct_log;               // default: as it is, at first true
  std::optional<int64_t> repair_after_ms = {};  // default: as it is
  std::optional<uint32_t> fill_rate = {};       // MB/s; default: as it is
  process::CacheSettings cache = {};            // changes the saved ones
  std::optional<int> standbys = {};             // default: as it is, at first none
  std::optional<int> replicas = {};             // likewise
  std::optional<std::string> allow_users = {};  // likewise; see AllowedUsers::Parse
};

// `count` standbys for this cluster, each in an AZ of its own; those that it has stay as they are.
absl::StatusOr<std::vector<ComputeRecord>> PlanStandbys(const ClusterRecord& record, int count);

// Wrong usage unless a volume can be called so (quorum/sets/membership.h).
absl::Status CheckVolumeName(const std::string& name);

// The record without ports; node addresses only if a topology file gave them. Wrong usage says what
// contradicts what.
absl::StatusOr<ClusterRecord> PlanCluster(const ClusterRequest& request);

// Is this the cluster that `record` describes? Ports and nodes are chosen once: an `up` that asks
// for something else is wrong usage.
absl::Status CheckSameCluster(const ClusterRequest& request, const ClusterRecord& record);

}  // namespace hexad::launcher
