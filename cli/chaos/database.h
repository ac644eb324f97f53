// The database of a chaos run: its start, its health, and the check of what it has stored.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/chaos/scenario.h"
#include "control/status/picture.h"
#include "launcher/launcher.h"

namespace hexad::chaos {

struct Check;
struct RunOptions;

// Where clients find it.
struct Database {
  WorkloadKind kind = WorkloadKind::kSql;
  std::vector<int> ports = {};  // on 127.0.0.1; one leads to the writer, or each to a shard
  int replica_port = 0;         // 0: there is no replica
  std::string program_dir = {};

  std::vector<std::string> volumes() const;
  std::string volume() const { return volumes().front(); }  // whose writer the faults hit
  std::string Url(int port) const;
};

// Starts the workload's server, if it has one.
absl::StatusOr<Database> StartDatabase(launcher::Launcher& launcher, const RunOptions& options);

// Empty if every node and copy is healthy, and the server is up and has its standby.
std::string WhyNotHealthy(const control::ClusterStatus& cluster, const Database& database);

// Compares the volume's six copies, and with `engine_check` runs pg_amcheck or mariadb-check.
absl::Status CheckStoredData(launcher::Launcher& launcher, const Database& database,
                             bool engine_check, Check& check);

}  // namespace hexad::chaos
