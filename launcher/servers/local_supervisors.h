// Starts and stops the supervisors of a local cluster, as a service manager would.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/local_cluster.h"
#include "launcher/mounts.h"
#include "launcher/replicas/replica_id.h"
#include "process/machine/file_lock.h"

namespace hexad::launcher {

// Starts or resumes one for each compute that is up, and at least one. Likewise for each replica, and
// it stops those that the server no longer has. REQUIRES: the cluster's lock.
absl::Status EnsureSupervisors(const LocalCluster& local, const std::string& volume);
// Stops their supervisors, and deletes their files. REQUIRES: the cluster's lock.
absl::Status StopReplicas(const LocalCluster& local, const std::vector<ReplicaId>& replicas);

// Only its holder may start the volume's server. Candidates on one machine share a port and files.
inline process::FileLock StartLock(const ClusterDir& dir, const std::string& volume) {
  return process::FileLock(dir.server_folder(volume) + "/start.lock");
}

// In two steps, so that servers stop in parallel and the wait needs no lock.
struct PendingStop {
  std::vector<ProcessIdentity> supervisors = {};
  std::vector<Mount> mounts = {};
  std::vector<ReplicaId> replicas = {};
};
// Tells the volumes' supervisors to stop their servers and exit. REQUIRES: the cluster's lock.
absl::StatusOr<PendingStop> BeginStop(const LocalCluster& local, const ProcessNames& volumes);
absl::Status AwaitStop(const LocalCluster& local, const PendingStop& stop);

// Resumes a paused supervisor that has this lock file open. Breaking the lock instead would let that
// one start a second server later.
absl::Status ResumeLockHolder(const ClusterDir& dir, const std::string& lock_file);

}  // namespace hexad::launcher
