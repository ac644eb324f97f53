// Pausing and waking a local server. A paused one has no process, and a marker file. The endpoint
// process does both without the cluster's lock, so that no volume waits for another.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "launcher/server_files.h"
#include "launcher/servers/local_supervisors.h"
#include "process/machine/file_lock.h"
#include "quorum/base/instant.h"

namespace hexad::launcher {

// Shared by those who need the server to stay awake, and exclusive during a pause.
process::FileLock AwakeLock(const ClusterDir& dir, const std::string& volume);

// A pause leaves this file for the recipe, which removes it and can skip checks (scripts/steps.sh).
std::string ResumeFile(const ClusterDir& dir, const std::string& volume);

// Waits for a pause in progress. No other begins while `awake` lives.
absl::Status PreventPause(const LocalCluster& local, const std::string& volume,
                          process::FileLock& awake);

// Starts its supervisors unless they run, after any pause in progress. It cannot pause again while
// `awake` lives.
absl::Status WakeServer(const LocalCluster& local, const std::string& volume,
                        process::FileLock& awake);

struct PauseOutcome {
  bool is_paused = false;
  absl::Status objection = {};  // of CheckMayPause
};

// Stops the server, its replicas and supervisors, unless a command keeps it awake, it is no longer
// meant to pause, or it objects. `pid` is the server's. If that is 0, only a begun pause continues.
absl::StatusOr<PauseOutcome> PauseServer(const LocalCluster& local, const std::string& volume,
                                         pid_t pid, Duration unused_for);

// Saves it as stopped, and then stops whatever its endpoint has started meanwhile.
// REQUIRES: the cluster's lock.
absl::StatusOr<PendingStop> CommitStop(const LocalCluster& local, servers::SavedServer& server);

}  // namespace hexad::launcher
