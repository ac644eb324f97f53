// Injects the faults of one episode into a chaos cluster, and ends them. Where a subcommand has the
// fault, it runs that subcommand, so a scenario does what a user would get by typing it.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/chaos/loop_disk.h"
#include "cli/chaos/scenario.h"
#include "launcher/fault_journal.h"
#include "launcher/launcher.h"

namespace hexad::chaos {

// Runs a subcommand on the chaos cluster, silently.
using RunSubcommand = std::function<absl::Status(const std::vector<std::string>& words)>;

// What the faults in force mean for commits. None holds when the outcome depends on timing.
struct Expectation {
  bool must_stop = false;      // three or more nodes cannot acknowledge
  bool must_continue = false;  // the writer and four nodes are untouched
  bool must_resume = false;    // a standby or a restart takes over, although the fault lasts
  size_t lost_nodes = 0;
};

class Injector {
 public:
  // `disks` is null unless the scenario has power cuts.
  Injector(launcher::Launcher& launcher, WorkloadKind workload, RunSubcommand run,
           const LoopDisks* disks)
      : launcher_(launcher), workload_(workload), run_(std::move(run)), disks_(disks) {}

  absl::Status Begin(const Episode& episode);
  Expectation Expect() const;
  // Returns the faults that Begin injected, with their times.
  absl::StatusOr<std::vector<launcher::FaultEntry>> End();

 private:
  struct Writer {
    std::string name;      // for kill and pause
    std::string endpoint;  // for cut and slow
    int pid = 0;           // 0: it does not run
    int supervisor_pid = 0;
  };

  Writer FindWriter() const;
  absl::Status Inject(const Fault& fault, const Writer& writer, launcher::FaultEntry& entry);
  absl::Status RunAsSubcommand(const Fault& fault, const Writer& writer,
                               launcher::FaultEntry& entry);
  absl::Status SendSignal(const Fault& fault, const Writer& writer);
  absl::Status KillNodes(launcher::ProcessNames nodes);
  absl::Status SwapDisks(const launcher::ProcessNames& nodes);
  absl::Status Undo(const launcher::FaultEntry& entry);

  launcher::Launcher& launcher_;
  const WorkloadKind workload_;
  const RunSubcommand run_;
  const LoopDisks* const disks_;
  std::vector<launcher::FaultEntry> active_;  // with id 0 unless it is in the cluster's journal
  std::vector<launcher::ProcessIdentity> paused_;
};

}  // namespace hexad::chaos
