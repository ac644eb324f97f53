// One chaos run: it starts a cluster and a workload, and plays episodes until the time is over or a
// promise is broken.
//
// In each episode, commits must continue while the writer and four nodes are untouched, and stop while
// three nodes are lost. They must resume without a zone, and after a kill of the writer. After
// the episode, commits and reads must resume and every copy must become healthy.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "bench/workload/timeline.h"
#include "cli/chaos/injector.h"
#include "cli/chaos/scenario.h"
#include "cli/chaos/workload.h"
#include "cli/session.h"
#include "launcher/cluster_record.h"
#include "launcher/fault_journal.h"

namespace hexad::chaos {

struct RunOptions {
  std::string cluster_dir;  // it must not hold a cluster yet
  WorkloadKind workload = WorkloadKind::kPages;
  std::vector<std::string> server_options = {};
  std::string program_dir = {};
  std::string command = {};  // runs instead of the workload's own clients
  bool read_replica = false;
  bool power_cuts = false;
  double expected_s = 0;
  // Nothing ends the run. It is called with the seconds that have passed.
  std::function<std::optional<Episode>(double)> next_episode = {};
  RunSubcommand run_subcommand = {};
};

struct PlayedEpisode {
  double from_s = 0;
  double to_s = 0;  // of its faults
  std::string faults;
  std::string effect;
  bool passed = true;
};

// Filled while the run goes on, so that one that fails can be reported too.
struct History {
  launcher::ClusterRecord cluster = {};
  std::unique_ptr<workload::Timeline> timeline = {};  // null if the workload never started
  int64_t start_ms = 0;                               // the timeline's, in Unix time
  double seconds = 0;
  std::vector<PlayedEpisode> episodes = {};
  std::vector<launcher::FaultEntry> faults = {};
  Check check = {};
};

// An error only if the run could not be carried out. It leaves the cluster running.
absl::Status Run(const cli::Session& session, const RunOptions& options, History& history);

}  // namespace hexad::chaos
