// Looks at the cluster three times a second while a page is open, and tells all pages what it sees.
// Each look sees the processes and asks the compute; the nodes are asked once a second.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "cli/console/commit_feed.h"
#include "cli/console/event_hub.h"
#include "cli/console/fault_feed.h"
#include "cli/console/row_counter.h"
#include "cli/console/sessions/session_sampler.h"
#include "cli/console/volumes/sql_workloads.h"
#include "cli/console/writer.h"
#include "cli/status/read_rates.h"
#include "control/status/node_answers.h"
#include "control/status/picture.h"
#include "launcher/launcher.h"

namespace hexad::console {

struct Watched {
  std::string volume;  // empty for Console::Start: each new page gets the busiest
  std::string probe;   // the query that is asked of each moment; empty: the number of rows
  bool look = false;   // the page cannot act
};

class ClusterWatcher {
 public:
  ClusterWatcher(launcher::Launcher launcher, Watched watched, const OwnRuns& own,
                 const SqlWorkloads& workloads, Prober& prober, CommitFeed& commits,
                 RowCounter& rows, EventHub& hub);

  // Until the hub is closed.
  void Run();
  SessionSampler& sessions() { return sessions_; }

 private:
  using Clock = std::chrono::steady_clock;

  void LookOnce();
  // `hexad up` chooses other ports if the cluster's were taken while it was down.
  void FollowRecord();
  Writer WriterNow() const;
  // Points the probe and the sampler at what the volume holds.
  void FollowVolume();
  // Dates the oldest retained commit, whenever that is another one.
  void FollowWindow();
  void TellVolumes(int64_t now);
  void TellFaults(int64_t now);
  void TellCommits(int64_t now);
  void TellHistory(int64_t now);
  void TellState(int64_t now);
  void Greet(const EventHub::PagePtr& page, int64_t now);
  // Whether it is time for what happens less often than each look.
  static bool IsDue(Clock::time_point& next, std::chrono::milliseconds every);

  launcher::Launcher launcher_;
  const Watched watched_;
  const OwnRuns& own_;
  const SqlWorkloads& workloads_;
  Prober& prober_;
  CommitFeed& commits_;
  RowCounter& rows_;
  EventHub& hub_;
  FaultFeed faults_;
  cli::ReadRates read_rates_;
  SessionSampler sessions_{hub_};
  uint64_t files_timeline_ = 0;     // the volume's, once it was seen mounted
  nlohmann::ordered_json volumes_;  // as last published
  control::NodeAnswers answers_;
  control::ClusterStatus cluster_;
  std::string record_text_;  // of cluster.json, when it was last followed
  Clock::time_point next_search_ = {};
  Clock::time_point history_retry_ = Clock::time_point::max();
  Clock::time_point next_second_ = {};
  std::string history_mark_;             // of what was told
  std::string history_;                  // the event
  uint64_t oldest_branch_ = UINT64_MAX;  // the last LSN of the told branch that expires first
  uint64_t retained_from_ = 0;
  int64_t retained_ms_ = 0;
};

}  // namespace hexad::console
