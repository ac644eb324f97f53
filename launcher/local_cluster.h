// A cluster on this machine: its directory, the state of its processes, and its handle for control/.
// It starts and stops nothing. Launcher does, and the modules that Launcher uses take this class.
// Thread-safety: one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "control/cluster.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

enum class ScrubMode { kPeriodic, kContinuous, kOff };

struct LauncherOptions {
  std::string bin_dir;  // where hexad-storage-node and hexad-compute are
  std::string log_level = "info";
  ScrubMode scrub = ScrubMode::kPeriodic;  // of the nodes that it starts
  std::function<void(const std::string& line)> say = [](const std::string&) {};
  std::function<bool()> interrupted = [] { return false; };
};

// These report a process as down unless it runs in `dir`, so that a copied directory never reaches
// the original. On hosts they try every address. The second form uses other addresses for the nodes.
control::Connections ConnectionsOf(const ClusterDir& dir);
control::Connections ConnectionsOf(const ClusterDir& dir, topology::Topology nodes);

class LocalCluster {
 public:
  LocalCluster(ClusterDir dir, LauncherOptions options);
  LocalCluster(LocalCluster&&) = default;
  LocalCluster& operator=(LocalCluster&&) = default;

  // For the record as it is now. It stays valid after Lock() or Save(), but does not follow them.
  control::Cluster cluster() const;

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
  // The volume that a bench of this folder writes to (or would, were it not paused); empty if none.
  std::string BenchVolume() const;

  // Changes what is remembered of the cluster, and where its processes are asked.
  absl::Status Save(const ClusterRecord& record);

  // The last lines that a process wrote, for error messages.
  std::string LastLogLines(const std::string& name, size_t lines) const;

 private:
  ClusterDir dir_;
  LauncherOptions options_;
  std::shared_ptr<control::AdminClient> client_;
};

}  // namespace hexad::launcher
