// Shows a workload's timeline: while it runs, and afterwards as text, JSON and a page.
#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <thread>
#include <vector>

#include "bench/workload/timeline.h"
#include "cli/bench/run_page.h"
#include "launcher/cluster_record.h"
#include "launcher/fault_journal.h"
#include "process/stop_signal.h"

namespace hexad::cli {

// While it lives, it prints each second's rate, latency and errors to stderr.
class LinePerSecond {
 public:
  LinePerSecond(std::shared_ptr<const workload::Timeline> timeline, std::string unit);
  ~LinePerSecond();
  LinePerSecond(const LinePerSecond&) = delete;
  LinePerSecond& operator=(const LinePerSecond&) = delete;

 private:
  void PrintLines(const workload::Timeline& timeline, const std::string& unit);

  process::StopSignal done_;
  std::thread thread_;
};

// "no outage", or "2 outages, 7.5 s in all; the longest 5.1 s".
std::string OutagesText(const std::vector<workload::Timeline::Outage>& outages);

// The fields "outages" and "timeline".
nlohmann::ordered_json TimelineJson(const workload::Timeline& timeline);

// Adds the samples, and a band for each outage.
void DrawTimeline(const workload::Timeline& timeline, RunPage& page);

// Adds a lane for each node and for whatever else had a fault, and the faults that touch the page's
// time, which began at the Unix time `start_ms`.
void DrawFaults(const std::vector<launcher::FaultEntry>& faults,
                const launcher::ClusterRecord& record, int64_t start_ms, RunPage& page);

}  // namespace hexad::cli
