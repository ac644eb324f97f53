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
#include "launcher/machine/explain.h"
#include "launcher/machine/process.h"

namespace hexad::launcher {

class AdminClient;

using ProcessNames = std::vector<std::string>;

struct LauncherOptions {
  std::string bin_dir;  // where hexad-storage-node and hexad-compute are
  std::string log_level = "info";
  bool scrub = true;  // false: the nodes that it starts verify only what they read
  std::function<void(const std::string& line)> say = [](const std::string&) {};
  std::function<bool()> interrupted = [] { return false; };
};

class Launcher {
 public:
  Launcher(ClusterDir dir, LauncherOptions options);
  ~Launcher();
  Launcher(Launcher&&) noexcept;
  Launcher& operator=(Launcher&&) noexcept;

  // Waits for another command at work here, and then reads again what that one decided.
  absl::StatusOr<DirLock> Lock();

  ClusterDir& dir() { return dir_; }
  const ClusterDir& dir() const { return dir_; }
  const ClusterRecord& record() const { return dir_.record(); }
  control::AdminClient& client() { return *client_; }
  const LauncherOptions& options() const { return options_; }

  ProcessState StateOf(const std::string& name) const;
  // Of the compute that writes, or else of one that will: kDown only if no compute runs.
  ProcessState WriterState() const;
  // Of the nodes, computes and bench, and of the mounts that live.
  ProcessNames InState(ProcessState state) const;
  // The volume that a bench of this folder writes to (or would, were it not paused); empty if none.
  std::string BenchVolume() const;
  // What Start() started, in order, for whoever cleans up after an interruption.
  const ProcessNames& started() const { return started_; }
  // What StartEach() could not start, and volumes that cannot be opened: each with the reason.
  const std::vector<absl::Status>& troubles() const { return troubles_; }

  // Changes what is remembered of the cluster, and where its processes are asked.
  absl::Status Save(const ClusterRecord& record);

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
  std::optional<Story> TakenPortOf(const std::string& name) const;
  absl::Status CheckPortFree(const std::string& name) const;

  // The last lines that a process wrote, for error messages.
  std::string LastLogLines(const std::string& name, size_t lines) const;

 private:
  absl::Status WaitUntilServing(const std::string& name, std::chrono::steady_clock::time_point);
  absl::StatusOr<bool> Answers(const std::string& name);
  absl::Status EndAll(const ProcessNames& names, int signal, int timeout_ms);
  static absl::Status End(const std::vector<FolderProcess>& processes, int signal, int timeout_ms);
  absl::StatusOr<ProcessIdentity> Running(const std::string& name) const;
  absl::Status CompleteForming(const std::vector<bool>& fresh);
  absl::StatusOr<ProcessNames> Join(const std::vector<bool>& fresh);

  ClusterDir dir_;
  LauncherOptions options_;
  std::unique_ptr<control::AdminClient> client_;
  ProcessNames started_;
  std::vector<absl::Status> troubles_;
};

}  // namespace hexad::launcher
