// What a sweep has measured, and the figures that follow from it. The text, the JSON and the page
// are all made of this.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "bench/workload/write_workload.h"
#include "cli/bench/sweep/sweep_plan.h"

namespace hexad::sweep {

inline constexpr uint64_t kP50 = 5'000;  // of 10,000
inline constexpr uint64_t kP99 = 9'900;
inline constexpr uint64_t kP999 = 9'990;

const char* TitleOf(Fault fault);  // "one slow node"

// One run of the load.
struct Slice {
  workload::WriteResult run;
  uint64_t fsyncs = 0;  // of all nodes together
};

struct CellKey {
  Fault fault = Fault::kNone;
  uint32_t depth = 0;
  uint32_t count_at = 0;  // W

  bool unsafe() const { return count_at < kWriteQuorum; }
  friend bool operator<(const CellKey& a, const CellKey& b) {
    return std::tie(a.fault, a.depth, a.count_at) < std::tie(b.fault, b.depth, b.count_at);
  }
};

// The sum of a cell's slices.
struct Cell {
  Duration elapsed;
  uint64_t acked = 0;
  uint64_t uncounted = 0;  // commits that never got their Wth ack
  uint64_t boxcars = 0;
  uint64_t log_bytes = 0;
  uint64_t sent_bytes = 0;
  uint64_t fsyncs = 0;
  compute::Histogram commit_us;
  std::array<compute::Histogram, kCopies> ack_us;
  std::map<std::string, uint64_t> fourth_ack;

  void Add(const Slice& slice);
  bool writes() const { return acked > 0; }
  double CommitsPerSecond() const;
  double PerCommit(uint64_t total) const;
};

// The p99 of a slice with a fault, between those of its healthy neighbours. A machine that drifts
// steadily does not move the ratio.
struct PairedP99 {
  uint64_t before_us = 0;
  uint64_t fault_us = 0;
  uint64_t after_us = 0;

  double Ratio() const;
};
double MedianRatio(const std::vector<PairedP99>& rounds);

// One load through all faults. Times count from its start.
struct Timeline {
  struct Sample {
    Duration from;
    Duration to;
    uint64_t acked = 0;
    uint64_t p99_us = 0;
  };
  struct Mark {
    Fault fault = Fault::kNone;
    Duration from;
    Duration to;
  };
  std::vector<Sample> samples;
  std::vector<Mark> marks;
};

struct LoadPoint {
  workload::OfferedLoad offered;
  uint64_t p50_us = 0;
  uint64_t p99_us = 0;
};

struct LatencyKey {
  bool beside_bulk = false;
  Duration round_trip;  // between zones
  uint64_t rate = 0;    // planned commits a second; 0: one commit at a time

  friend auto operator<=>(const LatencyKey&, const LatencyKey&) = default;
};

// The percentiles of each round: one stall would decide those of a merged histogram.
struct LatencyRounds {
  std::vector<uint64_t> p50s_us;
  std::vector<uint64_t> p99s_us;
  bool held = true;  // every round offered its rate

  void Add(const workload::WriteResult& run);
  uint64_t p50_us() const;  // these two are medians
  uint64_t p99_us() const;
};

struct Recovery {
  uint64_t commits = 0;  // that the killed writer had reported
  Duration opening;
};

struct SweepResult {
  SweepOptions options;
  std::string command;  // that runs it again
  std::string began;    // ISO 8601
  Duration took;
  uint32_t cores = 0;
  bool in_memory = false;  // the cluster's folder was on a tmpfs, where an fsync costs nothing
  std::map<std::string, std::string> zones;  // by node
  std::string writer_zone;
  std::map<Fault, std::string> faults;  // what exactly was done

  std::map<CellKey, Cell> cells;
  std::map<Fault, std::vector<PairedP99>> paired;  // by round
  Timeline timeline;
  std::vector<LoadPoint> load;
  std::map<LatencyKey, LatencyRounds> latency;
  std::map<Duration, std::vector<double>>
      bulk_mb_per_s;  // the neighbour's log, by round trip and round
  std::vector<Recovery> recoveries;

  // The log that so many commits of the sweep's load make, by the deepest healthy cell.
  uint64_t LogBytesOf(uint64_t commits) const;
};

// Table 1 of Verbitski et al., SIGMOD 2017: network I/Os of the database node per transaction.
inline constexpr double kPaperMirroredIos = 7.4;
inline constexpr double kPaperAuroraIos = 0.95;

}  // namespace hexad::sweep
