// hexad bench sweep [--distance 0.5ms] [--disk 1ms] [--seconds 2] [--rounds 5] [--html FILE]: its
// options. cli/bench/sweep measures.
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/bench/report_page.h"
#include "cli/bench/sweep/sweep.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "cli/verbs/verbs.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

constexpr absl::Duration kLongestSweepDelay = absl::Milliseconds(50);
constexpr double kShortestSliceSeconds = 0.05;
constexpr double kLongestCellSeconds = 60;

struct SweepFlags {
  std::string distance = "0";
  std::string disk = "0";
  double seconds = static_cast<double>(sweep::SweepOptions().cell.millis()) / 1'000;
  uint32_t rounds = sweep::SweepOptions().rounds;
  std::string html;
};

absl::StatusOr<Duration> SweepDelay(const std::string& option, const std::string& text) {
  ASSIGN_OR_RETURN(const auto delay,
                   ParseDurationOption(option, text, absl::ZeroDuration(), kLongestSweepDelay));
  return Duration::Micros(absl::ToInt64Microseconds(delay));
}

absl::StatusOr<sweep::SweepOptions> SweepOptionsOf(const SweepFlags& flags) {
  ASSIGN_OR_RETURN(const auto distance, SweepDelay("--distance", flags.distance));
  ASSIGN_OR_RETURN(const auto disk, SweepDelay("--disk", flags.disk));
  const bool usable =  // false for NaN
      flags.seconds / flags.rounds >= kShortestSliceSeconds && flags.seconds <= kLongestCellSeconds;
  if (!usable) {
    return process::WrongUsage(
        {absl::StrCat("--seconds ", flags.seconds, " cannot be combined with --rounds ",
                      flags.rounds),
         absl::StrCat("each configuration needs at least ", kShortestSliceSeconds,
                      " s per round and at most ", kLongestCellSeconds, " s in total"),
         "for a short sweep: " +
             process::Command({"bench", "sweep", "--seconds", "0.1", "--rounds", "1"})});
  }
  return sweep::SweepOptions{
      .cell = Duration::Micros(absl::ToInt64Microseconds(absl::Seconds(flags.seconds))),
      .rounds = flags.rounds,
      .distance = distance,
      .disk = disk};
}

}  // namespace

void AddBenchSweep(CLI::App& bench, Session& session) {
  CLI::App* verb = bench.add_subcommand(
      "sweep",
      "Measure commits by quorum, fault and round trip on a temporary cluster (5 minutes)");
  verb->fallthrough();
  auto flags = std::make_shared<SweepFlags>();
  verb->add_option("--distance", flags->distance, "One-way delay between zones, such as 0.5ms");
  verb->add_option("--disk", flags->disk, "Delay added to every fsync, such as 1ms");
  AddSecondsOption(*verb, "--seconds", flags->seconds, {kShortestSliceSeconds, kLongestCellSeconds},
                   "Time per configuration; for a short sweep use --seconds 0.1 --rounds 1");
  verb->add_option("--rounds", flags->rounds,
                   "Number of rounds over which the configurations are interleaved")
      ->check(CLI::Range(1, 100))
      ->capture_default_str();
  verb->add_option("--html", flags->html, "Also write the report to this HTML file")
      ->check(WhyNotReplaceable);
  verb->callback([&session, flags] {
    session.run = [&session, flags]() -> absl::Status {
      const auto options = SweepOptionsOf(*flags);
      return options.ok() ? sweep::RunSweep(session, *options, flags->html) : options.status();
    };
  });
}

}  // namespace hexad::cli
