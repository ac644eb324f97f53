// hexad bench sweep [--distance 0.5ms] [--disk 1ms] [--seconds 2] [--rounds 5] [--html FILE]: its
// options. cli/bench/sweep measures.
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/bench/sweep/sweep.h"
#include "cli/verbs/verbs.h"
#include "launcher/machine/explain.h"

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
  absl::Duration delay;
  if (absl::ParseDuration(text, &delay) && delay >= absl::ZeroDuration() &&
      delay <= kLongestSweepDelay) {
    return Duration::Micros(absl::ToInt64Microseconds(delay));
  }
  return launcher::WrongUsage(
      {absl::StrCat(option, " ", text, " is no delay"),
       "a delay has a unit, and is at most " + absl::FormatDuration(kLongestSweepDelay),
       launcher::Command({"bench", "sweep", option, "0.5ms"})});
}

absl::StatusOr<sweep::SweepOptions> SweepOptionsOf(const SweepFlags& flags) {
  const auto distance = SweepDelay("--distance", flags.distance);
  if (!distance.ok()) return distance.status();
  const auto disk = SweepDelay("--disk", flags.disk);
  if (!disk.ok()) return disk.status();
  const bool usable =  // false for NaN
      flags.seconds / flags.rounds >= kShortestSliceSeconds && flags.seconds <= kLongestCellSeconds;
  if (!usable) {
    return launcher::WrongUsage(
        {absl::StrCat("--seconds ", flags.seconds, " does not go with --rounds ", flags.rounds),
         absl::StrCat("a cell takes at least ", kShortestSliceSeconds, " s a round, and at most ",
                      kLongestCellSeconds, " s in all"),
         "for a short sweep: " +
             launcher::Command({"bench", "sweep", "--seconds", "0.1", "--rounds", "1"})});
  }
  return sweep::SweepOptions{
      .cell = Duration::Micros(absl::ToInt64Microseconds(absl::Seconds(flags.seconds))),
      .rounds = flags.rounds,
      .distance = *distance,
      .disk = *disk};
}

}  // namespace

void AddBenchSweep(CLI::App& bench, Session& session) {
  CLI::App* verb = bench.add_subcommand(
      "sweep", "Every write quorum, healthy and under faults, on a cluster of its own (3 minutes)");
  verb->fallthrough();
  auto flags = std::make_shared<SweepFlags>();
  verb->add_option("--distance", flags->distance, "Delay links between zones, each way: 0.5ms");
  verb->add_option("--disk", flags->disk, "Delay every fsync: 1ms");
  verb->add_option("--seconds", flags->seconds,
                   "For each cell; a short sweep: --seconds 0.1 --rounds 1")
      ->capture_default_str();
  verb->add_option("--rounds", flags->rounds, "In which the cells take turns")
      ->check(CLI::Range(1, 100))
      ->capture_default_str();
  verb->add_option("--html", flags->html, "Write the report to this file as well: one page");
  verb->callback([&session, flags] {
    session.run = [&session, flags]() -> absl::Status {
      const auto options = SweepOptionsOf(*flags);
      return options.ok() ? sweep::RunSweep(session, *options, flags->html) : options.status();
    };
  });
}

}  // namespace hexad::cli
