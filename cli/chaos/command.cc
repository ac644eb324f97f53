#include "cli/chaos/command.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/bench/report_page.h"
#include "cli/chaos/keeper.h"
#include "cli/chaos/random_episodes.h"
#include "cli/chaos/report.h"
#include "cli/chaos/run.h"
#include "cli/servers/programs_option.h"
#include "cli/syntax/value_options.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "proto/version_text.h"

namespace hexad::cli {
namespace {

namespace fs = std::filesystem;
using chaos::Episode;
using chaos::WorkloadKind;

struct ChaosFlags {
  std::string workload;
  double seconds = 60;
  uint64_t seed = 0;  // 0: a random one
  std::string scenario;
  std::string save;
  std::string html;
  std::string command;
  std::string program_dir;
  std::vector<std::string> server_options;
  bool read_replica = false;
  bool power_cuts = false;
  bool is_keeper = false;  // keeper.h
  std::string inside;
};

absl::Status CheckFlags(const ChaosFlags& flags, WorkloadKind workload) {
  const auto refuse = [&](const std::string& what, const char* needed) {
    return process::WrongUsage({what + " does not apply to the workload " + NameOf(workload), "",
                                absl::StrCat("add --workload ", needed)});
  };
  if (!flags.server_options.empty() && !flags.server_options[0].starts_with('-')) {
    return process::WrongUsage({"unexpected argument " + flags.server_options[0],
                                "a workload follows --workload, and a command is one quoted word",
                                "hexad chaos --help"});
  }
  const std::string page_dir = fs::absolute(flags.html.empty() ? "." : flags.html).parent_path();
  if (!flags.html.empty() && !fs::exists(flags.html) && access(page_dir.c_str(), W_OK) != 0) {
    return process::WrongUsage({"cannot write " + flags.html,
                                std::generic_category().message(errno),
                                "choose another file: --html FILE"});
  }
  if (!flags.server_options.empty() && !HasServer(workload)) {
    return refuse("the option " + flags.server_options[0],
                  "postgres, mariadb, mysql, redis or shards");
  }
  if (!flags.program_dir.empty() && !HasServer(workload))
    return refuse("--bin", "with a database server");
  if (!flags.command.empty() && workload == WorkloadKind::kPages) {
    return refuse("--run", "postgres, mariadb, mysql, redis, shards, dynamodb or sql");
  }
  if (flags.read_replica && (workload == WorkloadKind::kPages ||
                             workload == WorkloadKind::kShards || IsMysqlFamily(workload))) {
    return refuse("--read-replica", "postgres, redis, dynamodb or sql");
  }
  return absl::OkStatus();
}

// Without a file, it has no episodes.
absl::StatusOr<chaos::Scenario> LoadScenario(const ChaosFlags& flags) {
  const std::optional<WorkloadKind> workload = chaos::WorkloadNamed(flags.workload);
  if (flags.scenario.empty()) return chaos::Scenario{workload.value_or(WorkloadKind::kPages)};
  const auto file = process::ReadLineFile(flags.scenario);
  auto scenario = file.ok() ? chaos::ParseScenario(*file, workload) : file.status();
  if (scenario.ok()) return scenario;
  return process::WrongUsage(
      {std::string(scenario.status().message()), "", "docs/guides/chaos.md describes the format"});
}

bool HasPowerCut(const Episode& episode) {
  return std::ranges::count(episode.faults, chaos::kPowerCut, &chaos::Fault::action) != 0;
}

// It never replaces a file, which somebody may have edited.
std::string UnusedName(const std::string& stem, const char* extension) {
  std::string name = stem + extension;
  for (int i = 2; fs::exists(fs::symlink_status(name)); ++i)
    name = absl::StrCat(stem, "-", i, extension);
  return name;
}

std::string ReplayCommand(const ChaosFlags& flags, const std::string& file) {
  std::string command = "hexad chaos --scenario " + process::Quoted(file);
  if (!flags.program_dir.empty()) command += " --bin " + process::Quoted(flags.program_dir);
  if (flags.read_replica) command += " --read-replica";
  if (!flags.command.empty()) command += " --run " + process::Quoted(flags.command);
  if (!flags.server_options.empty()) command += " --";
  for (const std::string& word : flags.server_options) command += " " + process::Quoted(word);
  return absl::StrReplaceAll(command, {{"\n", " "}, {"\r", " "}});
}

// Each episode is saved before it is played, so the file also explains a run that never ends.
absl::StatusOr<std::function<std::optional<Episode>(double)>> DrawAndSave(const ChaosFlags& flags,
                                                                          WorkloadKind workload) {
  if (fs::exists(flags.save) && !fs::is_character_file(flags.save)) {
    return process::WrongUsage({flags.save + " exists", "", "choose another file, or delete it"});
  }
  auto file = std::make_shared<std::ofstream>(flags.save);
  *file << "# Seed " << flags.seed << ". Each line's faults last for its time. To replay them:\n# "
        << ReplayCommand(flags, flags.save) << "\nworkload " << NameOf(workload) << "\n"
        << std::flush;
  if (!*file) {
    return process::WrongUsage({"cannot save the scenario as " + flags.save,
                                std::generic_category().message(errno),
                                "choose another place: --save FILE"});
  }
  return [file, seconds = flags.seconds,
          episodes = chaos::RandomEpisodes(flags.seed, workload, flags.power_cuts),
          has_fault = false](double now_s) mutable -> std::optional<Episode> {
    if (now_s >= seconds && has_fault) return std::nullopt;
    Episode episode = episodes.Next();
    has_fault = has_fault || !episode.faults.empty();
    *file << episode.Line() << "\n" << std::flush;
    return episode;
  };
}

absl::StatusOr<chaos::RunOptions> PlanRun(ChaosFlags& flags) {
  ASSIGN_OR_RETURN(const chaos::Scenario scenario, LoadScenario(flags));
  RETURN_IF_ERROR(CheckFlags(flags, scenario.workload));
  chaos::RunOptions run{
      .cluster_dir = chaos::ClusterIn(flags.inside),
      .workload = scenario.workload,
      .server_options = flags.server_options,
      .program_dir = flags.program_dir,
      .command = flags.command,
      .read_replica = flags.read_replica,
      .power_cuts = flags.power_cuts || std::ranges::any_of(scenario.episodes, HasPowerCut)};
  if (const char* missing = run.power_cuts ? chaos::LoopDisks::Missing() : nullptr) {
    return process::WrongUsage({absl::StrCat("a power cut ", missing), "", "use kill instead"});
  }
  if (flags.scenario.empty()) {
    if (flags.seed == 0) flags.seed = std::random_device()() % 1'000'000 + 1;
    if (flags.save.empty())
      flags.save =
          UnusedName(absl::StrCat("chaos-", NameOf(run.workload), "-", flags.seed), ".txt");
    run.expected_s = flags.seconds;
    ASSIGN_OR_RETURN(run.next_episode, DrawAndSave(flags, run.workload));
    return run;
  }
  for (const Episode& episode : scenario.episodes)
    run.expected_s += absl::ToDoubleSeconds(episode.length);
  run.next_episode = [episodes = scenario.episodes, next = size_t{0}](double) mutable {
    return next < episodes.size() ? std::optional(episodes[next++]) : std::nullopt;
  };
  return run;
}

// The cluster is about to be removed.
std::string KeepLogs(const std::string& cluster_dir, const std::string& scenario) {
  const std::string kept = UnusedName(fs::path(scenario).stem().string() + "-logs", "");
  std::error_code error;
  fs::copy(cluster_dir + "/logs", kept, error);
  return error ? "none kept: " + error.message() : kept;
}

absl::Status RunChaos(const Session& session, ChaosFlags flags, const RunVerbIn& run_verb) {
  ASSIGN_OR_RETURN(chaos::RunOptions run, PlanRun(flags));
  // These would lead libpq's programs to the user's own database.
  for (const char* variable : {"PGSERVICE", "PGHOSTADDR", "PGOPTIONS"}) unsetenv(variable);
  process::SuggestCommandsFor(run.cluster_dir);
  run.run_subcommand = [&](const std::vector<std::string>& words) {
    return run_verb(run.cluster_dir, words).status;
  };
  const bool is_random = flags.scenario.empty();
  const std::string& scenario = is_random ? flags.save : flags.scenario;
  const std::string title =
      NameOf(run.workload) + (is_random ? absl::StrCat(", seed ", flags.seed) : ", " + scenario);
  session.Say("chaos with " + title + ": starting a cluster in " + run.cluster_dir);
  chaos::History history;
  const absl::Status ended = chaos::Run(session, run, history);
  absl::Status verdict = chaos::VerdictOf(history, ended);
  if (session.json) {
    nlohmann::ordered_json json = {
        {"version", proto::VersionText()},
        {"workload", NameOf(run.workload)},
        {"seed", is_random ? nlohmann::ordered_json(flags.seed) : nullptr},
        {"scenario", scenario}};
    json.update(chaos::ReportJson(history, verdict));
    session.Print(json);
  }
  if (!verdict.ok() && !absl::IsCancelled(ended)) {
    const std::string logs = KeepLogs(run.cluster_dir, scenario);
    session.Say("logs:   " + logs);
    if (session.json) session.Add("logs", logs);
  }
  if (history.timeline == nullptr) return verdict;
  session.Say("replay: " + ReplayCommand(flags, scenario));
  RunPage page = chaos::ReportPage(history, verdict);
  page.title += " with " + title;
  Session typed = session;
  typed.argv = {ReplayCommand(flags, scenario).substr(sizeof "hexad")};
  verdict.Update(WriteReportPage(typed, std::move(page), flags.html));
  session.Say(chaos::SummaryOf(history));
  if (verdict.ok()) session.Say("PASSED: " + history.check.summary);
  return verdict;
}

// The run has printed its own report, so the processes above it add nothing.
absl::Status PassOnExitCode(const Session& session, const ChaosFlags& flags) {
  std::vector<std::string> words = session.argv;
  if (session.json) words.insert(words.begin() + 1, "--json");
  ASSIGN_OR_RETURN(const int code,
                   flags.is_keeper ? chaos::Keep(words) : chaos::StartKeeper(words));
  _exit(code);
}

}  // namespace

void AddChaos(CLI::App& app, Session& session, const RunVerbIn& run_verb) {
  CLI::App* verb =
      app.add_subcommand("chaos", "Test a workload under random faults, on a temporary cluster");
  auto flags = std::make_shared<ChaosFlags>();
  verb->add_option("SERVER_OPTIONS", flags->server_options,
                   "Options of the database server, after --");
  verb->add_option("--workload", flags->workload,
                   "pages (default), sql, dynamodb, postgres, mariadb, mysql, redis or shards")
      ->type_name("NAME")
      ->check([](const std::string& name) {
        return chaos::WorkloadNamed(name)
                   ? ""
                   : "it must be pages, sql, dynamodb, postgres, mariadb, mysql, redis or shards";
      });
  CLI::Option* seconds = AddSecondsOption(*verb, "--seconds", flags->seconds, {1, 7 * 86'400},
                                          "How long to start new faults");
  CLI::Option* seed =
      verb->add_option("--seed", flags->seed, "Selects the faults (default: a random one)");
  CLI::Option* save =
      verb->add_option("--save", flags->save,
                       "Where to save the faults (default: chaos-WORKLOAD-SEED.txt)")
          ->type_name("FILE");
  verb->add_option("--scenario", flags->scenario, "Play the faults of this file instead")
      ->type_name("FILE")
      ->excludes(seconds, seed, save);
  CLI::Option* command = verb->add_option("--run", flags->command,
                                          "Run this shell command instead of the workload's "
                                          "clients. It finds the database in $DATABASE_URL")
                             ->type_name("COMMAND");
  verb->add_flag("--read-replica", flags->read_replica,
                 "Read from a replica, which shows stale reads")
      ->excludes(command);
  AddProgramsOption(*verb, flags->program_dir);
  verb->add_flag("--power-cuts", flags->power_cuts, "Also cut the nodes' power; needs root");
  verb->add_option("--html", flags->html, "Also write the report to this HTML file")
      ->check(WhyNotReplaceable);
  verb->add_flag(chaos::kKeeperFlag, flags->is_keeper, "Used by this command")->group("");
  verb->add_option(chaos::kInsideFlag, flags->inside, "Used by this command")->group("");
  verb->callback([&session, flags, run_verb] {
    session.run = [&session, flags, run_verb] {
      return flags->inside.empty() ? PassOnExitCode(session, *flags)
                                   : RunChaos(session, *flags, run_verb);
    };
  });
}

}  // namespace hexad::cli
