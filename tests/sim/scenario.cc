#include "tests/sim/scenario.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

// "n9", "az:b", "compute1", or "all".
std::string TargetOf(const Fault& fault) {
  constexpr size_t kTarget = 3;  // at TIMEs KIND TARGET ...
  const std::vector<std::string> words = absl::StrSplit(fault.Describe(), ' ');
  return words[kTarget];
}

// How many there are of what it names.
size_t CountOf(const std::string& target, const SimOptions& options) {
  constexpr size_t kZones = 3;
  if (target == "all") return 1;
  if (target.starts_with("az:")) return kZones;
  return target.starts_with("compute") ? World::kWriters : options.nodes;
}

absl::StatusOr<uint64_t> FindSeed(const process::LineFile& file) {
  uint64_t seed = 0;
  for (const process::Line& line : file.lines) {
    const std::vector<std::string> words = line.Words();
    if (words[0] != "seed") continue;
    if (seed != 0) return file.ErrorAt(line, "two lines set the seed; remove one");
    if (words.size() != 2 || !absl::SimpleAtoi(words[1], &seed) || seed == 0) {
      return file.ErrorAt(
          line, "expected \"seed N\" with N of 1 or more, found " + process::QuoteInput(line.text));
    }
  }
  if (seed == 0) return absl::InvalidArgumentError(file.name + ": the line \"seed N\" is missing");
  return seed;
}

absl::Status CheckInjectable(const Fault& fault, const SimOptions& options) {
  const std::string target = TargetOf(fault);
  if (const size_t count = CountOf(target, options); fault.target >= count) {
    return absl::InvalidArgumentError(
        absl::StrCat("there is no ", target, ": seed ", options.seed, " has only ", count));
  }
  if (fault.at > Instant() + options.safety) {
    return absl::InvalidArgumentError(absl::StrCat(
        "this run injects faults only in its first ",
        static_cast<double>(options.safety.millis()) / 1e3, "s; choose an earlier time"));
  }
  if (IsOfHealing(fault.kind) && !options.repair.heal) {
    return absl::InvalidArgumentError(std::string(NameOf(fault.kind)) + " needs --heal");
  }
  if (IsOfRepairs(fault.kind) && !options.repair.on) {
    return absl::InvalidArgumentError(std::string(NameOf(fault.kind)) + " needs --repair");
  }
  return absl::OkStatus();
}

std::string QuoteForShell(const std::string& path) {
  const bool plain = std::ranges::all_of(path, [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '/' || c == '.' || c == '-' || c == '_';
  });
  return plain ? path : absl::StrCat("'", absl::StrReplaceAll(path, {{"'", "'\\''"}}), "'");
}

}  // namespace

absl::StatusOr<Scenario> ParseScenario(const process::LineFile& file,
                                       const std::function<SimOptions(uint64_t)>& options_of) {
  const auto seed = FindSeed(file);
  if (!seed.ok()) return seed.status();
  const SimOptions options = options_of(*seed);
  FaultPlan plan;
  std::set<uint32_t> harmed;
  for (const process::Line& line : file.lines) {
    const std::vector<std::string> words = line.Words();
    if (words[0] == "seed") continue;
    const auto fault = ParseFault(words);
    const absl::Status status = fault.ok() ? CheckInjectable(*fault, options) : fault.status();
    if (!status.ok()) return file.ErrorAt(line, std::string(status.message()));
    // A run with repairs skips the faults that no volume could survive.
    if (IsHarm(fault->kind) && !options.repair.on) harmed.insert(fault->target);
    if (harmed.size() > options.spare_copies()) {
      return file.ErrorAt(
          line, absl::StrCat(harmed.size(), " nodes lose data, but without --repair the limit is ",
                             options.spare_copies()));
    }
    plan.push_back(*fault);
  }
  std::stable_sort(plan.begin(), plan.end(),
                   [](const Fault& a, const Fault& b) { return a.at < b.at; });
  return Scenario{options, std::move(plan),
                  absl::StrCat(options.LoadArgument(), "--scenario ", QuoteForShell(file.name))};
}

std::string ScenarioHelp() {
  return absl::StrCat(
      R"(A scenario file has one seed line and one line per fault. # starts a comment.

  seed N
  at TIME KIND TARGET [for TIME] [draw N]

  seed     selects the cluster and the workload; 1 or more
  TIME     virtual time, such as 1.5s or 500ms; a fault must start in the first )",
      SimOptions().safety.millis() / 1000, "s (--heal: ", DrawHealOptions(1).safety.millis() / 1000,
      R"(s)
  TARGET   a node (n1, n2, ...), a zone (az:a, az:b, az:c), compute1, compute2 or all
  draw     seeds the fault's own random choices (default: 0)

Example:
  seed 7
  at 500ms kill-az az:b for 2s
  at 1s kill-writer compute1   # while the zone is down

Fault kinds. Without --repair, at most two nodes may lose data.
)",
      DescribeFaultKinds());
}

}  // namespace hexad::sim
