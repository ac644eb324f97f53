#include "cli/bench/scrub_bench.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/workload/timeline.h"
#include "bench/workload/write_workload.h"
#include "cli/bench/bench_guard.h"
#include "cli/bench/bench_volume.h"
#include "cli/bench/median.h"
#include "cli/bench/report_page.h"
#include "cli/format.h"
#include "cli/interrupt.h"

namespace hexad::cli {
namespace {

constexpr char kVolume[] = "bench-scrub";

struct Latency {
  uint64_t p50_us = 0;
  uint64_t p99_us = 0;
};

struct Round {
  Latency with;
  Latency without;
};

absl::Status RestartNodes(const Session& session, launcher::ScrubMode scrub) {
  auto dir = launcher::ClusterDir::Open(session.dir);
  if (!dir.ok()) return dir.status();
  launcher::LauncherOptions options = session.LauncherOptions();
  options.say = [](const std::string&) {};
  options.scrub = scrub;
  launcher::Launcher launcher(*std::move(dir), std::move(options));
  const auto lock = launcher.Lock();
  if (!lock.ok()) return lock.status();
  launcher::ProcessNames nodes;
  for (const launcher::NodeRecord& node : launcher.record().nodes) nodes.push_back(node.id);
  return launcher.Restart(nodes);
}

absl::StatusOr<Latency> Write(const Session& session, const ScrubBenchOptions& options) {
  if (Interrupted()) return absl::CancelledError("interrupted");
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto bench = BenchVolume::Open(*launcher, kVolume, options.force);
  if (!bench.ok()) return bench.status();
  workload::WriteOptions write;
  write.depth = options.depth;
  write.duration = workload::FromSeconds(options.seconds);
  write.interrupted = Interrupted;
  const auto result = workload::RunWriteWorkload((*bench)->volume(), write);
  if (!result.ok()) return result.status();
  if (!result->ended.ok()) return result->ended;
  return Latency{result->commit_us.Percentile(5'000), result->commit_us.Percentile(9'900)};
}

absl::Status RunHalf(const Session& session, const ScrubBenchOptions& options, bool scrub,
                     Round& round) {
  const auto mode = scrub ? launcher::ScrubMode::kContinuous : launcher::ScrubMode::kOff;
  if (absl::Status restarted = RestartNodes(session, mode); !restarted.ok()) return restarted;
  const auto latency = Write(session, options);
  if (!latency.ok()) return latency.status();
  (scrub ? round.with : round.without) = *latency;
  return absl::OkStatus();
}

// Who is first alternates: a trend over the run falls on both sides.
absl::StatusOr<std::vector<Round>> RunRounds(const Session& session,
                                             const ScrubBenchOptions& options) {
  std::vector<Round> rounds;
  for (uint64_t i = 0; i < options.rounds; ++i) {
    session.Say(absl::StrCat("round ", i + 1, " of ", options.rounds));
    Round& round = rounds.emplace_back();
    const bool first = i % 2 == 0;
    if (absl::Status half = RunHalf(session, options, first, round); !half.ok()) return half;
    if (absl::Status half = RunHalf(session, options, !first, round); !half.ok()) return half;
  }
  return rounds;
}

template <class Value>
Value MedianOf(const std::vector<Round>& rounds, Value (*of)(const Round&)) {
  std::vector<Value> values;
  for (const Round& round : rounds) values.push_back(of(round));
  return Median(values);
}

// Prints the figures, and returns them as a page.
RunPage Report(const Session& session, const std::vector<Round>& rounds) {
  const auto with50 = MedianOf<uint64_t>(rounds, [](const Round& r) { return r.with.p50_us; });
  const auto with99 = MedianOf<uint64_t>(rounds, [](const Round& r) { return r.with.p99_us; });
  const auto without50 =
      MedianOf<uint64_t>(rounds, [](const Round& r) { return r.without.p50_us; });
  const auto without99 =
      MedianOf<uint64_t>(rounds, [](const Round& r) { return r.without.p99_us; });
  const auto ratio = MedianOf<double>(
      rounds, [](const Round& r) { return RatioOf(r.with.p99_us, r.without.p99_us); });
  const FigureTable table{
      .columns = {{"COMMIT", Align::kLeft}, {"P50", Align::kRight}, {"P99", Align::kRight}},
      .rows = {{"while the nodes scrub", Micros(with50), Micros(with99)},
               {"while they do not", Micros(without50), Micros(without99)}}};
  const std::string verdict = absl::StrCat("p99, scrub to none: ", TwoDecimals(ratio),
                                           " (median of ", rounds.size(), " rounds)");
  if (session.json) {
    session.Print({{"scrub_us", {{"p50", with50}, {"p99", with99}}},
                   {"no_scrub_us", {{"p50", without50}, {"p99", without99}}},
                   {"p99_ratio", ratio}});
  } else {
    table.Print(session.colour);
    std::cout << "  " << verdict << "\n";
  }
  return {.title = "Hexad bench scrub", .verdict = verdict, .tables = {table.ForPage()}};
}

}  // namespace

absl::Status RunScrubBench(const Session& session, const ScrubBenchOptions& options) {
  const auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  // Before any node is restarted.
  const absl::Status usable = CheckBenchVolumes(*launcher, {kVolume}, options.force);
  if (!usable.ok()) return usable;
  const auto rounds = RunRounds(session, options);
  const absl::Status scrubs_again = RestartNodes(session, launcher::ScrubMode::kPeriodic);
  if (!rounds.ok()) return rounds.status();
  if (!scrubs_again.ok()) return scrubs_again;
  return WriteReportPage(session, Report(session, *rounds), options.html);
}

}  // namespace hexad::cli
