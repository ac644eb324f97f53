// A cluster as backups and mirrors use it, whether it is local, on hosts, or known only by its
// cluster file. Cheap to copy. Thread-safety: one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "control/jobs/job_registers.h"
#include "launcher/launcher.h"
#include "process/wait.h"

namespace hexad::follow {
class Site;
}

namespace hexad::launcher {

class JobCluster {
 public:
  // `path` is a cluster directory, an administrator's directory, a directory of `hexad cert`, or a
  // cluster file, which may come with `tls_dir`. UNAVAILABLE if the cluster is down.
  static absl::StatusOr<JobCluster> Open(const std::string& path, const std::string& tls_dir,
                                         LauncherOptions options);
  static absl::StatusOr<JobCluster> Open(const control::Peer& peer, LauncherOptions options);

  const control::Cluster& cluster() const { return cluster_; }
  const ClusterDir* dir() const { return dir_ ? &*dir_ : nullptr; }  // null for a cluster file
  bool is_local() const { return dir_ && !dir_->record().on_hosts(); }
  // For another cluster's MirrorSpec::PutFirst.
  const control::Peer& AsPeer() const { return peer_; }
  const control::JobRegisters& registers() const { return registers_; }
  absl::StatusOr<std::unique_ptr<follow::Site>> ConnectSite(std::stop_token stop) const;

  // FAILED_PRECONDITION if the job came with a copy of the cluster directory. Its series and its peers
  // are the original's, and must not be touched.
  absl::Status CheckOwn(const control::JobSpec& spec) const;
  // JobRegisters::Read, then CheckOwn.
  absl::StatusOr<control::JobSpec> Read(const control::JobId& id) const;

  // Registers the job, or replaces and restarts it. Secrets from the environment or a pipe are saved
  // in the cluster directory. Returns what is registered. Call EnsureRunning next.
  absl::StatusOr<control::JobSpec> Register(control::JobSpec spec) const;
  // Starts a local cluster's runner. Hosts have theirs.
  absl::Status EnsureRunner() const;
  // Does that, and waits until some runner has the job. If no host has the
  // job's files, the error says what to copy where; the job stays registered, and starts by itself.
  absl::Status EnsureRunning(const control::JobId& id) const;
  // Returns the first current report for which `done` is true; its error ends the wait too. It fails
  // if the job is removed or has ended, or if nobody runs it. It waits through other failures.
  using ReportTest = std::function<absl::StatusOr<bool>(const control::JobReport&)>;
  absl::StatusOr<control::JobReport> Await(const control::JobId& id, const process::Wait& wait,
                                           const ReportTest& done) const;
  // Removes the job, also a copied or damaged one, and waits until it has stopped. A backup first
  // stores its last commits. NOT_FOUND if there is none, or none for `timeline`.
  absl::Status Stop(const control::JobId& id,
                    std::optional<TimelineId> timeline = std::nullopt) const;
  // Deletes the secrets that Register saved, if any. REQUIRES: the job is stopped.
  absl::Status ForgetCredentials(const control::JobId& id) const;

 private:
  JobCluster(std::optional<ClusterDir> dir, control::Cluster cluster, control::Peer peer,
             control::JobRegisters registers, LauncherOptions options);

  absl::Status NotRunning(const control::JobStatus& job) const;

  std::optional<ClusterDir> dir_;
  control::Cluster cluster_;
  control::Peer peer_;
  control::JobRegisters registers_;
  LauncherOptions options_;
};

// The job came with a copy of the cluster directory. This needs no node.
absl::StatusOr<bool> IsJobOfAnotherDirectory(const ClusterDir& dir, const control::JobSpec& spec);
// JobCluster::ForgetCredentials, also while the cluster is down.
absl::Status ForgetBackupCredentials(const ClusterDir& dir, const std::string& volume);

// For `hexad up`: starts the runner if the cluster has jobs or expiring branches, or may have some.
absl::Status StartRunnerIfNeeded(Launcher& local);

}  // namespace hexad::launcher
