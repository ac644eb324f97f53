#include "cli/bench/sweep/sweep_result.h"

#include <algorithm>
#include <utility>

#include "cli/bench/median.h"

namespace hexad::sweep {

const char* TitleOf(Fault fault) {
  switch (fault) {
    case Fault::kNone:
      return "healthy";
    case Fault::kSlowNode:
      return "one slow node";
    case Fault::kDeadNode:
      return "one dead node";
    case Fault::kDeadZone:
      return "one dead zone";
    case Fault::kRefill:
      return "a node being refilled";
  }
  return "";
}

void Cell::Add(const Slice& slice) {
  const workload::WriteResult& run = slice.run;
  elapsed = elapsed + run.elapsed;
  acked += run.acked;
  uncounted += run.unknown;
  boxcars += run.boxcars;
  log_bytes += run.log_bytes;
  sent_bytes += run.sent_bytes;
  fsyncs += slice.fsyncs;
  commit_us.Merge(run.commit_us);
  for (size_t i = 0; i < ack_us.size(); ++i) ack_us[i].Merge(run.ack_us[i]);
  for (const auto& [node, count] : run.fourth_ack) fourth_ack[node] += count;
}

double Cell::CommitsPerSecond() const {
  return cli::RatioOf(acked * 1'000'000, static_cast<uint64_t>(elapsed.micros()));
}

double Cell::PerCommit(uint64_t total) const { return cli::RatioOf(total, acked); }

void LatencyRounds::Add(const workload::WriteResult& run) {
  p50s_us.push_back(run.commit_us.Percentile(kP50));
  p99s_us.push_back(run.commit_us.Percentile(kP99));
  held = held && (!run.offered.has_value() || run.offered->held);
}

uint64_t LatencyRounds::p50_us() const { return cli::Median(p50s_us); }
uint64_t LatencyRounds::p99_us() const { return cli::Median(p99s_us); }

double PairedP99::Ratio() const { return cli::RatioOf(2 * fault_us, before_us + after_us); }

double MedianRatio(const std::vector<PairedP99>& rounds) {
  std::vector<double> ratios(rounds.size());
  std::ranges::transform(rounds, ratios.begin(), &PairedP99::Ratio);
  return cli::Median(std::move(ratios));
}

uint64_t SweepResult::LogBytesOf(uint64_t commits) const {
  const Cell& deep = cells.at({Fault::kNone, kDeepDepth, kWriteQuorum});
  return static_cast<uint64_t>(static_cast<double>(commits) * deep.PerCommit(deep.log_bytes));
}

}  // namespace hexad::sweep
