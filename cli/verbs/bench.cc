// hexad bench: the options of each benchmark. cli/bench measures.
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "cli/bench/overwrites_bench.h"
#include "cli/bench/read_bench.h"
#include "cli/bench/replica_lag_bench.h"
#include "cli/bench/report_page.h"
#include "cli/bench/scrub_bench.h"
#include "cli/bench/time_travel_bench.h"
#include "cli/bench/write_bench.h"
#include "cli/syntax/value_options.h"
#include "cli/verbs/verbs.h"
#include "launcher/plan_cluster.h"
#include "process/cache_flags.h"
#include "proto/version_text.h"

namespace hexad::cli {
namespace {

constexpr uint32_t kOpenLoopDepth = 4'096;
constexpr double kShortestRunSeconds = 0.05;
constexpr double kDaySeconds = 86'400;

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
  AddSecondsOption(*verb, "--seconds", options->seconds, {kShortestRunSeconds, 3'600},
                   "Duration of each of the four phases, at most");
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
  AddNumberListOption(*verb, "--log-mb", options->log_mb, InMegabytes() & CLI::Range(1, 100'000),
                      "Log sizes to measure, in MB unless they have a unit");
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
  AddSecondsOption(*verb, "--seconds", options->seconds, {kShortestRunSeconds, 12 * kDaySeconds},
                   "Duration of each run");
  verb->add_option("--rounds", options->rounds, "Number of rounds, each with two runs")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1'000}))
      ->capture_default_str();
  verb->add_option("--record-bytes", options->record_bytes, "Bytes written per log record")
      ->transform(InBytes())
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
  AddSecondsOption(*verb, "--seconds", options->seconds, {kShortestRunSeconds, 12 * kDaySeconds},
                   "Duration of each run");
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
  AddNumberListOption(*verb, "--rates", options->rates, CLI::Range(1, 100'000),
                      "Write rates to measure, in commits per second");
  AddSecondsOption(*verb, "--seconds", options->seconds, {kShortestRunSeconds, 600},
                   "Duration at each rate");
  AddBenchForce(*verb, options->force);
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunReplicaLagBench(session, *options); };
  });
}

void AddWriteBench(CLI::App& bench, Session& session) {
  CLI::App* verb =
      bench.add_subcommand("write", "Measure the throughput and latency of quorum writes");
  verb->fallthrough();
  auto options = std::make_shared<WriteBenchOptions>();
  const auto number = CLI::Range(uint64_t{1}, uint64_t{1'000'000'000});
  verb->add_option("--volume", options->volume, "Volume to write to; created if it does not exist")
      ->capture_default_str();
  AddSecondsOption(*verb, "--seconds", options->seconds,
                   {kShortestRunSeconds, 12'000 * kDaySeconds}, "Duration of the run");
  AddSecondsOption(*verb, "--warmup", options->warmup_seconds, {0, kDaySeconds},
                   "Write for this long before measuring");
  CLI::Option* keep_going = verb->add_flag("--keep-going", options->keep_going,
                                           "Continue after failed commits, and report the outages");
  CLI::Option* progress =
      verb->add_flag("--progress", options->progress,
                     "Print a line per second to stderr, even if that is not a terminal");
  verb->add_option("--record-bytes", options->write.record_bytes, "Bytes written per log record")
      ->transform(InBytes())
      ->check(number)
      ->capture_default_str();
  CLI::Option* depth = verb->add_option("--depth", options->write.depth,
                                        "Mini-transactions (MTRs) in flight; with --rate, an upper "
                                        "limit that defaults to 4096")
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
      ->excludes(html, rate, count_at, keep_going, progress);
  AddBenchForce(*verb, options->force);
  verb->callback([&session, options, depth, rate] {
    if (rate->count() > 0 && depth->count() == 0) {
      options->write.depth = kOpenLoopDepth;
      depth->capture_default_str();  // for the JSON
    }
    session.run = [&session, options] { return RunWriteBench(session, *options); };
  });
}

// As typed, or the default; null if there is neither.
nlohmann::ordered_json OptionsJson(const CLI::App& verb) {
  nlohmann::ordered_json json;
  for (const CLI::Option* option : verb.get_options()) {
    if (option == verb.get_help_ptr()) continue;
    std::string name = option->get_lnames().front();
    std::ranges::replace(name, '-', '_');
    const std::string text =
        option->count() > 0 ? absl::StrJoin(option->results(), ",") : option->get_default_str();
    if (option->get_items_expected_max() == 0) {
      json[name] = option->count() > 0;
    } else if (option->get_items_expected_max() > 1) {
      json[name] = nlohmann::ordered_json::parse(text.starts_with('[') ? text : "[" + text + "]",
                                                 nullptr, false);
    } else if (text.empty()) {
      json[name] = nullptr;
    } else if (double number = 0;
               !option->get_type_name().starts_with("TEXT") && absl::SimpleAtod(text, &number)) {
      json[name] = number;
    } else {
      json[name] = text;
    }
  }
  return json;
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
  AddWriteBench(*bench, session);
  // CLI11 calls this after the benchmark's own callback.
  bench->callback([&session, bench] {
    session.run = [&session, bench, measure = session.run] {
      absl::Status ended = measure();
      if (!session.json) return ended;
      session.Add("version", proto::VersionText());
      session.Add("options", OptionsJson(*bench->get_subcommands().front()));
      return ended;
    };
  });
}

}  // namespace hexad::cli
