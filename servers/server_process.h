// The processes of one run of a server: hexad-mount -> hexad-keeper -> the server. They do not depend
// on the supervisor that started them.
#pragma once

#include <chrono>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "process/machine/identity.h"
#include "quorum/base/types.h"
#include "servers/checks/wal_watch.h"
#include "servers/engines/engine.h"
#include "servers/engines/knock_times.h"
#include "servers/engines/probe.h"
#include "servers/engines/serve_script.h"
#include "servers/supervisor_core.h"

namespace hexad::servers {

absl::Status CheckInstalled(const Engine& engine, const std::vector<std::string>& program_dirs);
// Empties the server's temporary directory, and creates the account and the mount points that
// root's servers use.
absl::Status PrepareServerDirectories(const Serving& serving);
bool RunsUnderLease(pid_t mount);

struct MountFiles {
  std::string log;
  std::string epoch;
};

class ServerProcess {
 public:
  ServerProcess(const Engine& engine, Serving serving, MountFiles files,
                process::ProcessIdentity mount);

  const Engine& engine() const { return engine_; }
  const Serving& serving() const { return serving_; }
  const process::ProcessIdentity& mount() const { return mount_; }
  std::vector<int> Pids();  // of the mount and the server
  // Whether no process of this run is left. Kills those that have outlived mount and keeper.
  bool HasExited();
  // REQUIRES: the epoch file is this mount's, which is certain once the server has served.
  void NoteEpoch();
  bool has_lease() const { return epoch_.has_value(); }  // as of the last NoteEpoch
  const std::optional<EpochId>& epoch() const { return epoch_; }
  // The epoch whose lease may be returned. Nothing if it is unknown, or a process of this run is left.
  std::optional<EpochId> FinishedEpoch() { return HasExited() ? epoch_ : std::nullopt; }
  // For a start that clients wait for. A log line would otherwise be the only hint that it is ready.
  void ProbeEagerly() { eager_probes_ = 25; }
  // Never blocks.
  ServerHealth CheckHealth(bool has_served);

  void Stop();
  void StopMount();  // REQUIRES: it runs with --stop-signal. Unlike Stop, this also ends a standby.
  void KillServer();
  void KillMount();

 private:
  using Clock = std::chrono::steady_clock;

  void PinNamespace();
  bool KillSurvivors() const;  // false if there are none
  void ResumeChildren();
  void PollProbe(bool has_served, size_t log_bytes);
  // Changes whenever the server's main thread runs. Empty if it is runnable or waits for the mount.
  std::string IdleMark() const;
  void Resume() const;

  const Engine& engine_;
  const Serving serving_;
  const process::ProcessIdentity mount_;
  const std::string log_;
  const std::string epoch_file_;
  WalWatch wal_watch_{mount_, serving_.recipe_dir, log_};
  std::optional<EpochId> epoch_;
  std::string namespace_;
  std::ifstream namespace_pin_;  // keeps the kernel from reusing that name
  std::optional<process::ProcessIdentity> keeper_;
  std::optional<process::ProcessIdentity> server_;
  std::optional<ServerProbe> probe_;
  Clock::time_point probe_sent_;
  Clock::time_point children_resumed_;
  std::string idle_mark_;  // from before the probe
  KnockTimes startup_probes_{Clock::now()};
  int eager_probes_ = 0;  // that a starting server may still reject and log
  size_t log_bytes_ = 0;
  ServerHealth health_ = ServerHealth::kRecovering;
};

}  // namespace hexad::servers
