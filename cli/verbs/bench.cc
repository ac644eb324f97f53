// hexad bench write: redo at full speed into a volume of its own, and what it cost. hexad bench
// time-travel: what backtracks and clones cost. hexad bench overwrites: what garbage costs.
// hexad bench scrub: what it costs to verify all the time. hexad bench replica-lag: how far
// volume replicas trail. hexad bench read: page reads, cold and warm.
#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/bench/bench_volume.h"
#include "cli/bench/floor_rounds.h"
#include "cli/bench/load_report.h"
#include "cli/bench/load_trace.h"
#include "cli/bench/overwrites_bench.h"
#include "cli/bench/read_bench.h"
#include "cli/bench/replica_lag_bench.h"
#include "cli/bench/report_page.h"
#include "cli/bench/scrub_bench.h"
#include "cli/bench/time_travel_bench.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/progress.h"
#include "cli/verbs/verbs.h"
#include "control/base/explain.h"
#include "launcher/plan_cluster.h"
#include "process/cache_flags.h"

namespace hexad::cli {
namespace {

struct BenchOptions {
  std::string volume = "bench";
  uint64_t seconds = 10;
  workload::WriteOptions write;
  std::string html;  // a file; empty: none
  bool with_floor = false;
  bool force = false;
};

constexpr Duration kTraceEvery = Duration::Millis(250);
constexpr uint32_t kWriteQuorum = 4;  // of a volume that the bench creates
constexpr uint32_t kOpenLoopDepth = 4'096;
constexpr uint64_t kP50 = 5'000;  // of 10,000
constexpr uint64_t kP99 = 9'900;

// A run that ended early says so in the user's words: READ_ONLY, COMMIT_UNKNOWN, FENCED, RETRY.
absl::Status EndedEarly(const absl::Status& ended) {
  if (ended.ok()) return ended;
  return control::Failed(ended.code(), {absl::StrCat("the run ended early: ", ended.message()), "",
                                        control::Command({"status"})});
}

RunPage::Sample SampleOf(const workload::WriteProgress& progress) {
  const auto micros = [](Duration duration) { return static_cast<double>(duration.micros()); };
  const double seconds = std::max(micros(progress.interval), 1.0) / 1e6;
  const double end = micros(progress.elapsed) / 1e6;
  return {.from_s = end - seconds,
          .to_s = end,
          .per_second = static_cast<double>(progress.interval_acked) / seconds,
          .p50_us = progress.interval_commit_us.Percentile(kP50),
          .p99_us = progress.interval_commit_us.Percentile(kP99)};
}

absl::Status WriteHtml(const Session& session, const std::string& file,
                       const workload::WriteResult& result, std::vector<RunPage::Sample> samples) {
  RunPage page{.title = "Hexad bench write",
               .verdict = result.ended.ok()
                              ? absl::StrCat(Thousands(result.acked), " MTRs acknowledged, ",
                                             "none refused and none unknown")
                              : std::string(result.ended.message()),
               .good = result.ended.ok(),
               .seconds = static_cast<double>(result.elapsed.millis()) / 1'000,
               .unit = "MTRs",
               .samples = std::move(samples)};
  for (const std::string& warning : WarningsOf(result)) {
    absl::StrAppend(&page.verdict, "; ", warning);
    page.good = false;
  }
  if (result.acked > 0) page.figures = MediansOf(page);
  if (result.count_at != result.write_quorum) {
    page.figures.emplace_back(absl::StrCat("ack ", result.count_at),
                              result.unsafe() ? "counts a commit: unsafe" : "counts a commit");
  }
  for (size_t i = 0; i < result.ack_us.size(); ++i) {
    if (result.ack_us[i].count() == 0) continue;
    page.figures.emplace_back(Micros(result.ack_us[i].Percentile(kP50)),
                              absl::StrCat("ack ", i + 1, " of ", result.ack_us.size()));
  }
  for (const auto& [node, count] : result.fourth_ack) {
    page.figures.emplace_back(Thousands(count), absl::StrCat("times ", node, " was the fourth"));
  }
  return WriteReportPage(session, std::move(page), file);
}

absl::Status RunOnce(const Session& session, launcher::Launcher& launcher, BenchVolume& bench,
                     workload::WriteOptions options, const std::string& html) {
  std::vector<RunPage::Sample> samples;
  LoadTraceWriter trace(launcher.dir().folder() + "/logs/bench.trace");
  Progress progress("writing", "MTRs", session.progress);
  options.progress_every = kTraceEvery;
  options.progress = [&](const workload::WriteProgress& now) {
    trace.Add(now);
    if (!html.empty()) samples.push_back(SampleOf(now));
    const auto full = static_cast<uint64_t>(options.duration.millis());
    const auto passed = std::min(static_cast<uint64_t>(now.elapsed.millis()), full);
    progress.SetShare(passed, full, now.acked);
  };
  const auto result = workload::RunWriteWorkload(bench.volume(), options);
  if (absl::IsInvalidArgument(result.status())) {
    return control::WrongUsage({std::string(result.status().message()), "",
                                control::Command({"bench", "write", "--help"})});
  }
  if (!result.ok()) return result.status();
  if (session.json) {
    session.Print(nlohmann::ordered_json::parse(workload::FormatJson(*result)));
  } else {
    PrintLoadReport(*result, session.colour, std::cout);
  }
  absl::Status told;
  if (!html.empty()) told = WriteHtml(session, html, *result, std::move(samples));
  std::cout.flush();  // an interrupted command may end before it has closed the volume
  if (Interrupted()) return absl::CancelledError("interrupted: the figures are those until then");
  return result->ended.ok() ? told : EndedEarly(result->ended);
}

// Before the volume is opened, which fences its writer.
absl::Status CheckAckLogIsAPromise(const workload::WriteOptions& write) {
  if (write.ack_log.empty() || write.count_at == 0 || write.count_at >= kWriteQuorum) {
    return absl::OkStatus();
  }
  return control::WrongUsage(
      {absl::StrCat("--count-at ", write.count_at, " is unsafe, and cannot go with --ack-log"),
       absl::StrCat("an ack log lists promises, and a commit is durable only at ack ",
                    kWriteQuorum),
       absl::StrCat("leave out --ack-log, or count at ", kWriteQuorum, " or more")});
}

absl::Status RunBenchWrite(const Session& session, const BenchOptions& options) {
  if (absl::Status safe = CheckAckLogIsAPromise(options.write); !safe.ok()) return safe;
  if (absl::Status named = launcher::CheckVolumeName(options.volume); !named.ok()) return named;
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  compute::OpenOptions open;
  open.writer.pace_at_ack = options.write.count_at;
  auto bench = BenchVolume::Open(*launcher, options.volume, options.force, open);
  if (!bench.ok()) return bench.status();
  session.Say(absl::StrCat("volume ", options.volume, " open for writing after ",
                           Micros(static_cast<uint64_t>((*bench)->opening().micros())), ", epoch ",
                           (*bench)->volume().Status().epoch.number, ", VDL ",
                           Thousands((*bench)->volume().vdl().value())));
  workload::WriteOptions write = options.write;
  write.duration = Duration::Seconds(static_cast<int64_t>(options.seconds));
  write.interrupted = Interrupted;
  if (options.with_floor) {
    return RunWithFloor(session, launcher->dir().floor_folder(), (*bench)->volume(), write);
  }
  return RunOnce(session, *launcher, **bench, write, options.html);
}

CLI::Option* AddHtml(CLI::App& verb, std::string& file) {
  return verb.add_option("--html", file, "Also write the report to this HTML file")
      ->check(WhyNotReplaceable);
}

void AddBenchForce(CLI::App& verb, bool& force) {
  verb.add_flag("--force", force,
                "Run even if this fences a volume's writer, or destroys data on the volume");
}

void AddReadBench(CLI::App& bench, Session& session) {
  CLI::App* verb = bench.add_subcommand(
      "read", "Measure sequential and random page reads, with cold and warm caches");
  verb->fallthrough();
  auto options = std::make_shared<ReadBenchOptions>();
  const auto add = [verb](const char* flag, uint32_t& value, const CLI::Range& range,
                          const char* help) {
    verb->add_option(flag, value, help)->check(range)->capture_default_str();
  };
  add("--pages", options->pages, {256, 100'000'000}, "Size of the data, in pages of 4 KiB");
  add("--seconds", options->seconds, {1, 3'600}, "Duration of each of the four phases, at most");
  add("--clients", options->clients, {1, 256}, "Threads that read at random");
  add("--writes", options->write_percent, {0, 100},
      "Percentage of reads that also change the page");
  AddHtml(*verb, options->html);
  AddBenchForce(*verb, options->force);
  process::AddCacheFlags(*verb, options->cache);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunReadBench(session, *options); };
  });
}

void AddTimeTravel(CLI::App& bench, Session& session) {
  CLI::App* verb = bench.add_subcommand(
      "time-travel", "Measure backtracks and clones by log size, and reads of deep clones");
  verb->fallthrough();
  auto options = std::make_shared<TimeTravelBenchOptions>();
  verb->add_option("--log-mb", options->log_mb, "Log sizes to measure, in MB")
      ->check(CLI::Range(uint64_t{1}, uint64_t{100'000}))
      ->delimiter(',')
      ->capture_default_str();
  AddHtml(*verb, options->html);
  AddBenchForce(*verb, options->force);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunTimeTravelBench(session, *options); };
  });
}

void AddOverwrites(CLI::App& bench, Session& session) {
  CLI::App* verb = bench.add_subcommand(
      "overwrites", "Overwrite a fixed set of pages; measure GC cost and disk usage");
  verb->fallthrough();
  auto options = std::make_shared<OverwritesOptions>();
  const auto number = CLI::Range(uint64_t{1}, uint64_t{1'000'000});
  verb->add_option("--seconds", options->seconds, "Duration of each run")
      ->check(number)
      ->capture_default_str();
  verb->add_option("--rounds", options->rounds, "Number of rounds, each with two runs")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1'000}))
      ->capture_default_str();
  verb->add_option("--record-bytes", options->record_bytes, "Bytes written per log record")
      ->check(number)
      ->capture_default_str();
  verb->add_option("--pages", options->pages, "Size of the working set, in pages")
      ->check(number)
      ->capture_default_str();
  verb->add_option("--depth", options->depth, "Mini-transactions (MTRs) in flight")
      ->check(number)
      ->capture_default_str();
  AddHtml(*verb, options->html);
  AddBenchForce(*verb, options->force);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunOverwritesBench(session, *options); };
  });
}

void AddScrub(CLI::App& bench, Session& session) {
  CLI::App* verb = bench.add_subcommand(
      "scrub", "Measure commits with and without scrubbing (restarts the nodes)");
  verb->fallthrough();
  auto options = std::make_shared<ScrubBenchOptions>();
  const auto number = CLI::Range(uint64_t{1}, uint64_t{1'000'000});
  verb->add_option("--seconds", options->seconds, "Duration of each run")
      ->check(number)
      ->capture_default_str();
  verb->add_option("--rounds", options->rounds, "Number of rounds, each with two runs")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1'000}))
      ->capture_default_str();
  verb->add_option("--depth", options->depth, "Mini-transactions (MTRs) in flight")
      ->check(number)
      ->capture_default_str();
  AddHtml(*verb, options->html);
  AddBenchForce(*verb, options->force);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunScrubBench(session, *options); };
  });
}

void AddReplicaLag(CLI::App& bench, Session& session) {
  CLI::App* verb = bench.add_subcommand(
      "replica-lag", "Measure the lag of volume replicas by write rate, and verify their reads");
  verb->fallthrough();
  auto options = std::make_shared<ReplicaLagOptions>();
  verb->add_option("--replicas", options->replicas, "Number of replicas")
      ->check(CLI::Range(1, 64))
      ->capture_default_str();
  verb->add_option("--rates", options->rates, "Write rates to measure, in commits per second")
      ->check(CLI::Range(1, 100'000))
      ->delimiter(',')
      ->capture_default_str();
  verb->add_option("--seconds", options->seconds, "Duration at each rate")
      ->check(CLI::Range(1, 600))
      ->capture_default_str();
  AddBenchForce(*verb, options->force);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunReplicaLagBench(session, *options); };
  });
}

}  // namespace

void AddBench(CLI::App& app, Session& session) {
  CLI::App* bench = app.add_subcommand(
      "bench", "Run benchmarks: quorum writes, reads, time travel, GC, scrubbing, replicas");
  bench->require_subcommand(1);
  AddBenchSweep(*bench, session);
  AddReadBench(*bench, session);
  AddTimeTravel(*bench, session);
  AddOverwrites(*bench, session);
  AddScrub(*bench, session);
  AddReplicaLag(*bench, session);
  CLI::App* verb =
      bench->add_subcommand("write", "Measure the throughput and latency of quorum writes");
  verb->fallthrough();
  auto options = std::make_shared<BenchOptions>();
  const auto number = CLI::Range(uint64_t{1}, uint64_t{1'000'000'000});
  verb->add_option("--volume", options->volume, "Volume to write to; created if it does not exist")
      ->capture_default_str();
  verb->add_option("--seconds", options->seconds, "Duration of the run")
      ->check(number)
      ->capture_default_str();
  verb->add_option("--record-bytes", options->write.record_bytes, "Bytes written per log record")
      ->check(number)
      ->capture_default_str();
  CLI::Option* depth =
      verb->add_option(
              "--depth", options->write.depth,
              "Mini-transactions (MTRs) in flight; with --rate, an upper limit (default: 4096)")
          ->check(number)
          ->capture_default_str();
  CLI::Option* rate = verb->add_option("--rate", options->write.rate,
                                       "Start this many MTRs per second (open loop); latency "
                                       "counts from the scheduled start")
                          ->check(CLI::Range(uint64_t{1}, uint64_t{10'000'000}));
  CLI::Option* count_at = verb->add_option("--count-at", options->write.count_at,
                                           "Count a commit after this many acks instead of when it "
                                           "is durable; below 4 is unsafe")
                              ->check(CLI::Range(1, launcher::kCopies));
  verb->add_option("--records-per-mtr", options->write.records_per_mtr,
                   "Log records per MTR, each on a different page")
      ->check(number)
      ->capture_default_str();
  verb->add_option("--pages", options->write.pages, "Size of the working set, in pages")
      ->check(number)
      ->capture_default_str();
  verb->add_option("--ack-log", options->write.ack_log,
                   "Append a line per acknowledged MTR to this file, for verify");
  CLI::Option* html = AddHtml(*verb, options->html);
  verb->add_flag("--with-floor", options->with_floor,
                 "Compare with a baseline that only sends to six processes and calls fsync")
      ->excludes(html, rate, count_at);
  AddBenchForce(*verb, options->force);
  verb->callback([&session, options, depth, rate] {
    if (rate->count() > 0 && depth->count() == 0) options->write.depth = kOpenLoopDepth;
    session.run = [&session, options] { return RunBenchWrite(session, *options); };
  });
}

}  // namespace hexad::cli
