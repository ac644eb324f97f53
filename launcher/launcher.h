// Starts, stops and hurts the processes of one cluster folder. Used by the hexad command and by
// tests/cluster; it knows nothing of terminals.
//
// Only processes that the folder remembers and that are still the same (process.h) are ever
// signalled. Every function acts on processes by name (a node's id, "compute", "bench"), says one
// line per thing that it did through Options::say, and returns only when the effect has taken place
// or a deadline says what did not happen.
//
//   start   -> serving   exec, then wait until it answers
//   stop    SIGTERM, and SIGKILL after a while
//   kill    SIGKILL, and wait until it is gone
//   pause   SIGSTOP      resume  SIGCONT
//
// Thread-safety: one thread at a time.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"
#include "launcher/local_cluster.h"
#include "launcher/machine/process.h"
#include "process/messages/explain.h"

namespace hexad::launcher {

class Launcher : public LocalCluster {
 public:
  using LocalCluster::LocalCluster;

  // Of the nodes, computes and bench, and of the mounts and supervisors that live.
  ProcessNames InState(ProcessState state) const;
  // What Start() started, in order, for whoever cleans up after an interruption.
  const ProcessNames& started() const { return started_; }
  // What StartEach() could not start, and volumes that cannot be opened: each with the reason.
  const std::vector<absl::Status>& troubles() const { return troubles_; }

  // REQUIRES: none of them runs. Ports are checked before the first process is started. In a test
  // cluster (faults.h) the relay is started first, unless it runs.
  absl::Status Start(const ProcessNames& names);
  // Starts each that can be started, whatever becomes of the others. Fails only if it is
  // interrupted, or if no process could work (a test cluster without its relay).
  absl::Status StartEach(const ProcessNames& names);
  void Add(absl::Status trouble) { troubles_.push_back(std::move(trouble)); }
  absl::Status Stop(const ProcessNames& names);
  absl::Status Kill(const ProcessNames& names);
  absl::Status Pause(const ProcessNames& names);
  absl::Status Resume(const ProcessNames& names);
  // Starts a test cluster's relay, unless it runs; nothing in any other cluster.
  absl::Status EnsureRelay();
  // Stops what runs and starts all of them again.
  absl::Status Restart(const ProcessNames& names);
  // Kills these nodes, deletes their data, and starts them again with empty disks.
  absl::Status Wipe(const ProcessNames& nodes);

  // Ends what works in the folder and is none of the cluster's processes.
  absl::Status StopStrays();

  // Gives fresh nodes the cluster's id and roster, if this cluster was not formed yet. A fresh node
  // of a formed cluster joins it, and counts nowhere until a repair has filled it; its name is
  // returned. One with the disk of another cluster is stopped again.
  absl::StatusOr<ProcessNames> EnsureFormed();

  // If a process is down and somebody else listens on its port: who, and what to do about it.
  // Nothing if `up` will see to it.
  std::optional<process::Problem> TakenPortOf(const std::string& name) const;
  absl::Status CheckPortFree(const std::string& name) const;

 private:
  absl::Status WaitUntilServing(const std::string& name, std::chrono::steady_clock::time_point);
  absl::StatusOr<bool> Answers(const std::string& name);
  absl::Status EndAll(const ProcessNames& names, int signal, int timeout_ms);
  static absl::Status End(const std::vector<FolderProcess>& processes, int signal, int timeout_ms);
  absl::StatusOr<ProcessIdentity> Running(const std::string& name) const;
  absl::Status CompleteForming(const std::vector<bool>& fresh);
  absl::StatusOr<ProcessNames> Join(const std::vector<bool>& fresh);

  ProcessNames started_;
  std::vector<absl::Status> troubles_;
};

}  // namespace hexad::launcher
