// `hexad runner`: runs a cluster's registered backups and mirrors (docs/guides/databases.md). A local
// cluster has one, and a cluster on hosts has one on each host.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "launcher/jobs/host_files.h"
#include "launcher/local_cluster.h"

namespace hexad::launcher {

struct RunnerOptions {
  std::string topology = {};  // the cluster file
  std::string tls_dir = {};   // a writer's; empty: plaintext
  std::string name = {};      // unique among the cluster's runners
  std::string files_dir = kHostJobFiles;
  std::string state_dir = {};  // private to this runner; it need not survive a reboot
  std::string metrics = {};    // HOST:PORT; empty: none
  std::string log_file = {};   // to rotate; empty: none
};

// Both return after `interrupted`, once the backups have stored their last commits.
absl::Status RunHostRunner(const RunnerOptions& options, const LauncherOptions& launcher);
// `detached`: StartRunner has started it. It also exits once its restart marker is gone.
absl::Status RunLocalRunner(const LocalCluster& local, bool detached);

}  // namespace hexad::launcher
