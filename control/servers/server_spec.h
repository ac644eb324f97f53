// Which database server should run on a volume, and with which settings. control/server_register.h
// stores it, and defines the functions that are only declared here.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "compute/core/volume_policy.h"
#include "process/cache_settings.h"
#include "quorum/base/instant.h"

namespace hexad::control {

inline constexpr int kMaxReplicas = 15;
inline constexpr int kMaxPoolSize = 1'000;
inline constexpr int kMaxShards = 16;

// What is in front of a server and beside it (docs/guides/replicas.md).
//
//   ServerSpec::port -> [PgBouncer -> pooled_port] -> endpoint -> server_port
//   reader_port -> [PgBouncer -> pooled_reader_port] -> endpoint -> a replica, or server_port
struct EndpointSpec {
  int replicas = 0;  // at most
  bool pool = false;
  int64_t pause_after_ms = 0;  // 0: never
  int64_t max_lag_ms = 30'000;
  // 0 until one is needed. It then stays assigned.
  int reader_port = 0;
  int server_port = 0;
  int pooled_port = 0;
  int pooled_reader_port = 0;
  int replica_port = 0;      // on hosts, where other endpoints reach this host's replica
  int pool_size = 20;        // server connections for each database and user
  int elastic_replicas = 0;  // how many of `replicas` run only under load: MAX - MIN

  bool operator==(const EndpointSpec&) const = default;
  bool exists() const { return replicas > 0 || pool || pause_after_ms > 0; }
  int min_replicas() const { return replicas - elastic_replicas; }
  bool IsValid() const;
};

// Asks the next start for a major upgrade. A backtrack must withdraw it.
struct UpgradeSpec {
  std::string version = {};  // empty: none
  uint64_t lsn = 0;          // of the stopped server; it also tells one attempt from the next

  bool operator==(const UpgradeSpec&) const = default;
};

// A member of a Redis Cluster, whose volumes are GROUP-1 to GROUP-count (docs/guides/shards.md).
struct ShardSpec {
  std::string group = {};
  uint64_t group_id = 0;  // random, and part of each node id
  int index = 0;          // from 1
  int count = 0;
  int bus_port = 0;
  // The first shard records an unfinished operation here, with an LSN for each shard.
  std::vector<uint64_t> backtrack_to = {};
  std::vector<uint64_t> clone_at = {};
  std::string restored_at = {};  // the time or snapshot of the group's restore, which a retry keeps

  bool operator==(const ShardSpec&) const = default;
  bool exists() const { return count > 0; }
  bool IsValid() const;
  std::string VolumeOf(int shard) const { return group + "-" + std::to_string(shard); }
};

struct ServerSpec {
  uint64_t generation = 0;  // every change raises it
  std::string engine = {};
  int port = 0;                           // 0: not assigned yet, and `stopped`
  std::vector<std::string> options = {};  // every client can read them, so secrets are references
  bool stopped = true;
  bool use_reserve = false;  // of the nodes' disks
  EndpointSpec endpoint = {};
  // Generation `adjusted_in` needs no restart, so a server of `adjusted_from` keeps running.
  uint64_t adjusted_in = 0;
  uint64_t adjusted_from = 0;
  process::CacheSettings cache = {};  // hosts ignore its directory
  // In generation `adjusted_in`, these hosts leave the server to others (servers/commands/switchover.h).
  std::vector<std::string> yielding = {};
  // Of a clone or restore on hosts (servers/clone_policy.h).
  std::string origin = {};  // the volume of `init --serve` that permits it
  uint64_t clone_id = 0;    // unique, if the clone managers run it; otherwise 0
  int mount_port = 0;
  std::vector<std::string> program_dirs = {};  // of --bin, the latest first; hosts ignore them
  UpgradeSpec upgrade = {};
  bool has_init_sql = false;  // it must not start without servers/init_scripts.h
  ShardSpec shard = {};
  compute::VolumeId volume_id = {};  // whose settings these are (launcher/servers/leftovers.h)
  // The parent, during a reset or a group's clone. The same command continues with this spec.
  compute::VolumeId cloning_from = {};

  bool operator==(const ServerSpec&) const = default;
  bool IsValid() const;
  // The server and its replicas restart when this changes.
  uint64_t run_generation() const { return generation == adjusted_in ? adjusted_from : generation; }
  std::set<int> Ports() const;        // all that are assigned
  std::set<int> PublicPorts() const;  // that clients use
  int direct_port() const { return endpoint.pool ? endpoint.pooled_port : port; }
  int server_port() const { return endpoint.exists() ? endpoint.server_port : port; }
};

// A run generation of 0 keeps the server down for a backtrack. In case the command dies, it does so only
// for kHoldTimeout, from when a candidate first reads it.
inline constexpr Duration kHoldTimeout = Duration::Seconds(30);
inline bool IsHeld(const ServerSpec& spec) {
  return spec.generation > 0 && spec.run_generation() == 0;
}

// Changes with each restart, hold and stop. 0 while it is stopped.
inline uint64_t ServingGeneration(const ServerSpec& spec) {
  if (spec.stopped) return 0;
  return IsHeld(spec) ? spec.generation : spec.run_generation();
}

// A backtrack or a switchover keeps this host from serving, for kHoldTimeout at most.
inline bool HoldsDown(const ServerSpec& spec, const std::string& host) {
  return IsHeld(spec) ||
         (spec.adjusted_in == spec.generation && std::ranges::count(spec.yielding, host) > 0);
}

}  // namespace hexad::control
