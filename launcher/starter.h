// With which command line each process of a cluster is started, and in which session.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "launcher/machine/process.h"

namespace hexad::launcher {

// Starts processes and remembers them. It neither checks their ports nor waits until they serve.
class Starter {
 public:
  // The name of each process that is started is added to `started`.
  Starter(LocalCluster& launcher, ProcessNames& started) : launcher_(launcher), started_(started) {}

  absl::Status StartOne(const std::string& name);
  // Returns the nodes that were started. Each other one adds to `errors`.
  ProcessNames StartNodes(const ProcessNames& nodes, std::vector<absl::Status>& errors);

 private:
  absl::StatusOr<SpawnOptions> Prepare(const std::string& name) const;
  absl::Status Adopt(const std::string& name, const absl::StatusOr<ProcessIdentity>& identity);

  LocalCluster& launcher_;
  ProcessNames& started_;
};

// Starts or resumes the runner of backups and mirrors, unless it runs. After a crash it is started
// again, until DisableRestart.
absl::Status StartRunner(const LocalCluster& local);
absl::Status MakeRunnerFolder(const ClusterDir& dir);

// Starts or resumes the endpoint process, unless it runs, and waits until it has read this volume's
// spec. After a crash, supervisors start it again, until DisableRestart.
absl::Status StartEndpoint(const LocalCluster& local, const std::string& volume = "");
// Does not wait. A second one exits by itself.
absl::StatusOr<ProcessIdentity> SpawnEndpoint(const LocalCluster& local);

}  // namespace hexad::launcher
