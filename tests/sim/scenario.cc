#include "tests/sim/scenario.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "quorum/base/typed_text.h"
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

}  // namespace

absl::StatusOr<Scenario> ScenarioFrom(std::string_view text) {
  Scenario scenario;
  std::string faults;
  for (text = WithoutMark(text); !text.empty();) {
    std::string line(TakeLine(text));
    absl::StripTrailingAsciiWhitespace(&line);
    uint64_t seed = 0;
    if (!line.starts_with("seed ") || !absl::SimpleAtoi(line.substr(5), &seed)) {
      absl::StrAppend(&faults, line, "\n");
    } else if (scenario.seed != 0) {
      return absl::InvalidArgumentError("two lines \"seed N\"");
    } else {
      scenario.seed = seed;
    }
  }
  if (scenario.seed == 0) return absl::InvalidArgumentError("no line \"seed N\", N from 1 on");
  auto plan = FromText(faults);
  if (!plan.ok()) return plan.status();
  scenario.plan = *std::move(plan);
  return scenario;
}

absl::Status CheckPlan(const FaultPlan& plan, const SimOptions& options) {
  constexpr size_t kMostHarmed = 2;
  std::set<uint32_t> harmed;
  for (const Fault& fault : plan) {
    const std::string target = TargetOf(fault);
    const size_t count = CountOf(target, options);
    if (target != "all" && fault.target >= count) {
      return absl::InvalidArgumentError(absl::StrCat("fault \"", fault.Describe(),
                                                     "\": there is no ", target, ", seed ",
                                                     options.seed, " has ", count, " of them"));
    }
    if (options.repair.on) continue;  // such a run leaves out what nothing could survive
    if (IsOfRepairs(fault.kind)) {
      return absl::InvalidArgumentError(
          absl::StrCat("fault \"", fault.Describe(), "\" needs --repair"));
    }
    if (IsHarm(fault.kind)) harmed.insert(fault.target);
  }
  if (harmed.size() <= kMostHarmed) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(harmed.size(),
                                                 " nodes lose what they have stored; at most ",
                                                 kMostHarmed, " may, or nothing is promised"));
}

}  // namespace hexad::sim
