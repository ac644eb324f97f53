#include "cli/chaos/scenario.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "process/status_macros.h"
#include "process/value_syntax.h"

namespace hexad::chaos {
namespace {

using process::QuoteInput;
using Words = std::vector<std::string>;

constexpr size_t kMaxFaultsPerEpisode = 8;
constexpr std::array<const char*, 8> kWorkloadNames = {"pages",   "dynamodb", "sql",   "postgres",
                                                       "mariadb", "redis",    "mysql", "shards"};

enum class Targets : uint8_t { kDisks, kLinks, kProcesses };

struct Action {
  const char* name;
  Targets targets;
  const char* options = "";  // each between blanks
};

constexpr auto kActions = std::to_array<Action>({
    {"kill", Targets::kProcesses, " --twice "},
    {"pause", Targets::kProcesses},
    {"cut", Targets::kLinks, " --one-way "},
    {"slow", Targets::kLinks, " --disk --net --jitter --bandwidth "},
    {"disk fail", Targets::kDisks},
    {"disk full", Targets::kDisks},
    {"disk corrupt", Targets::kDisks},
    {"wipe", Targets::kDisks},
    {kSwapDisk, Targets::kDisks},
    {kPowerCut, Targets::kDisks},
});

absl::Status Invalid(const auto&... words) {
  return absl::InvalidArgumentError(absl::StrCat(words...));
}

absl::Status CheckTargets(const std::string& list, Targets kind, WorkloadKind workload) {
  Words known = {"az:a", "az:b", "az:c"};
  for (int i = 1; i <= kNodes; ++i) known.push_back(absl::StrCat("n", i));
  const Words names = process::SplitList(list);
  if (kind == Targets::kLinks) known.emplace_back(kWriter);
  if (kind == Targets::kProcesses && names.size() == 1) {
    known.emplace_back(kWriter);
    if (HasServer(workload)) known.insert(known.end(), {kServer, kSupervisor});
  }
  for (const std::string& name : names) {
    if (std::ranges::count(known, name) != 0) continue;
    return Invalid(QuoteInput(name), " is no target here; use ", absl::StrJoin(known, ", "));
  }
  return absl::OkStatus();
}

absl::Status CheckOptions(const Fault& fault, const Action& action, WorkloadKind workload) {
  const Words& words = fault.options;
  if (fault.action == "slow" && words.empty()) return Invalid("slow needs one of", action.options);
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& flag = words[i];
    if (flag == "--for") return Invalid("leave out --for; a line begins with its duration");
    if (!absl::StrContains(action.options, " " + flag + " ") ||
        std::ranges::count(words, flag) > 1) {
      return Invalid(fault.action, " does not take ", QuoteInput(flag), " here");
    }
    if (flag == "--twice" && (fault.targets[0] != kWriter || !HasServer(workload))) {
      return Invalid("--twice applies only to the writer of a database server");
    }
    if (fault.action != "slow") continue;
    if (flag == "--disk")
      RETURN_IF_ERROR(CheckTargets(fault.targets[0], Targets::kDisks, workload));
    const std::string value = ++i < words.size() ? words[i] : "";
    if (flag == "--bandwidth") {
      const uint64_t rate = process::ParseByteRate(value).value_or(0);
      if (rate < 1'000 || rate > 1'000'000'000'000) return Invalid(flag, " needs 1kB/s to 1TB/s");
    } else if (process::ParseDuration(value).value_or(absl::Hours(1)) > absl::Minutes(1)) {
      return Invalid(flag, " needs a delay of at most 1min, such as 20ms");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Fault> ParseFault(Words words, WorkloadKind workload) {
  if (!words.empty() && words[0] == "hexad") words.erase(words.begin());
  if (words.size() > 1 && words[0] == "disk") {
    words[1] = "disk " + words[1];
    words.erase(words.begin());
  }
  Fault fault{.action = words.empty() ? "" : words[0], .targets = {}};
  const auto* const action = std::ranges::find(kActions, fault.action, &Action::name);
  if (action == kActions.end()) {
    const auto name = [](std::string* out, const Action& one) { *out += one.name; };
    return Invalid(QuoteInput(fault.action), " is not a fault; use ",
                   absl::StrJoin(kActions, ", ", name), " or wait");
  }
  const auto options = std::ranges::find_if(words, [](auto& word) { return word[0] == '-'; });
  fault.targets.assign(words.begin() + 1, options);
  fault.options.assign(options, words.end());
  if (fault.targets.empty() || fault.targets.size() > (fault.action == "cut" ? 2 : 1)) {
    return Invalid(fault.action, " needs one list of targets without blanks, such as n1,az:b");
  }
  for (const std::string& list : fault.targets) {
    RETURN_IF_ERROR(CheckTargets(list, action->targets, workload));
  }
  const std::string& first = fault.targets[0];
  if (fault.targets.size() == 2 && first == fault.targets[1] &&
      first.find_first_of(":,") == first.npos) {
    return Invalid(first, " has no link to itself");
  }
  if (fault.action == "disk corrupt" && !HasServer(workload)) {
    return Invalid("disk corrupt needs the bulk data of a database server");
  }
  RETURN_IF_ERROR(CheckOptions(fault, *action, workload));
  return fault;
}

absl::StatusOr<Episode> ParseEpisode(const Words& words, WorkloadKind workload) {
  const auto length = process::ParseDuration(words[0]);
  if (!length || *length > absl::Hours(1) || words.size() == 1) {
    return Invalid("a line is a duration of at most 1h and its faults, such as: 5s kill az:b");
  }
  Episode episode{*length};
  const std::string text = absl::StrJoin(words.begin() + 1, words.end(), " ");
  if (text == "wait") return episode;
  for (const absl::string_view one : absl::StrSplit(text, ';')) {
    if (episode.faults.size() == kMaxFaultsPerEpisode) {
      return Invalid("a line may have at most ", kMaxFaultsPerEpisode, " faults");
    }
    ASSIGN_OR_RETURN(Fault fault,
                     ParseFault(absl::StrSplit(one, ' ', absl::SkipEmpty()), workload));
    episode.faults.push_back(std::move(fault));
  }
  return episode;
}

}  // namespace

std::string NameOf(WorkloadKind kind) { return kWorkloadNames.at(static_cast<size_t>(kind)); }

std::optional<WorkloadKind> WorkloadNamed(std::string_view name) {
  const auto* const found = std::ranges::find(kWorkloadNames, name);
  if (found == kWorkloadNames.end()) return std::nullopt;
  return static_cast<WorkloadKind>(found - kWorkloadNames.begin());
}

std::vector<std::string> Fault::Words() const {
  std::vector<std::string> words = absl::StrSplit(action, ' ');
  words.insert(words.end(), targets.begin(), targets.end());
  words.insert(words.end(), options.begin(), options.end());
  return words;
}

std::string Episode::FaultsText() const {
  if (faults.empty()) return "wait";
  return absl::StrJoin(faults, "; ", [](std::string* out, const Fault& fault) {
    *out += absl::StrJoin(fault.Words(), " ");
  });
}

std::string Episode::Line() const {
  return absl::StrFormat("%-5s %s", absl::FormatDuration(length), FaultsText());
}

absl::StatusOr<Scenario> ParseScenario(const process::LineFile& file,
                                       std::optional<WorkloadKind> workload) {
  Scenario scenario{.workload = workload.value_or(WorkloadKind::kPages)};
  for (const process::Line& line : file.lines) {
    const Words words = line.Words();
    if (words[0] == "workload") {
      const auto named = words.size() == 2 ? WorkloadNamed(words[1]) : std::nullopt;
      if (!named || !scenario.episodes.empty()) {
        return file.ErrorAt(line, absl::StrCat("the workload comes first, and is one of ",
                                               absl::StrJoin(kWorkloadNames, ", ")));
      }
      scenario.workload = workload.value_or(*named);
      continue;
    }
    auto episode = scenario.episodes.size() < kMaxEpisodes
                       ? ParseEpisode(words, scenario.workload)
                       : Invalid("a scenario may have at most ", kMaxEpisodes, " lines");
    if (!episode.ok()) return file.ErrorAt(line, std::string(episode.status().message()));
    scenario.episodes.push_back(*std::move(episode));
  }
  if (scenario.episodes.empty()) return Invalid(file.name, " has no line such as: 5s kill az:b");
  return scenario;
}

}  // namespace hexad::chaos
