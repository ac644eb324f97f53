// hexad-sim: the simulator's command.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/command_line.h"
#include "proto/version_text.h"
#include "tests/sim/campaign.h"
#include "tests/sim/lease/lease_workload.h"
#include "tests/sim/options.h"
#include "tests/sim/recover/recovery_run.h"
#include "tests/sim/replication/workloads.h"
#include "tests/sim/runner.h"
#include "tests/sim/scenario.h"
#include "tests/sim/serving/workloads.h"
#include "tests/sim/spread/spread_workload.h"
#include "tests/sim/sweep.h"

namespace hexad::sim {
namespace {

constexpr char kExplanation[] =
    R"(Runs Hexad's cores in one thread on virtual time, with faults drawn from a seed.

  hexad-sim --seed 7                  run one seed and print its events
  hexad-sim --seeds 1..2000           run many seeds, one process per core
  hexad-sim --minutes 60              run random seeds for an hour
  hexad-sim --scenario FILE           inject the faults listed in a file (see below)
  hexad-sim --sql --seeds 1..200      use another workload; the options below list them
  hexad-sim --sweep --seed 7          crash each process at each send and write, in turn
  hexad-sim --campaign standard       run 3,260 seeds, check coverage probes and measure speed

Exit codes: 0 passed; 2 usage error; 10 safety violation; 11 liveness violation; 12 no convergence;
13 virtual time stalled; 14 failed invariant; 15 crash or timeout; 16 nondeterministic run;
17 coverage probe not reached. docs/internals/simulator.md explains the checks and how to debug a failure.)";

constexpr int kExitUsage = 2;
constexpr uint64_t kStandardSeeds = 2000;
constexpr uint64_t kStandardRepairSeeds = 400;  // they follow the others
constexpr uint64_t kStandardHealSeeds = 300;
constexpr uint64_t kStandardForkSeeds = 50;  // of the heal seeds
constexpr uint64_t kStandardRecoverSeeds = 100;
constexpr uint64_t kStandardLeaseSeeds = 100;
constexpr uint64_t kStandardSpreadSeeds = 40;
constexpr uint64_t kStandardBackupSeeds = 140;
constexpr uint64_t kStandardMirrorSeeds = 60;
constexpr uint64_t kStandardReplicaSeeds = 60;
constexpr uint64_t kStandardFileSeeds = 59;          // those with a cache file, for direct reads
constexpr uint64_t kLaggingNodeSeed = 996476794640;  // the last one: recoveries fill a hot log

struct Workload {
  const char* flag;
  SimOptions (*draw)(uint64_t seed);
  const char* help;
  bool takes_scenarios = true;
};

constexpr Workload kWorkloads[] = {
    {"--pages", DrawOptions, "write and read pages (the default)"},
    {"--sql", DrawSqlOptions, "run stock SQLite on the real VFS"},
    {"--files", DrawFileOptions, "use the file system workload"},
    {"--repair", DrawRepairOptions, "lose and replace disks during the page workload"},
    {"--heal", DrawHealOptions, "like --repair, with missing, stalled and damaged copies"},
    {"--forks", DrawForkOptions, "like --heal, while garbage collection passes clones"},
    {"--recover", DrawRecoverOptions, "lose three disks, and recover the cluster", false},
    {"--lease", DrawLeaseOptions, "replace live writers that hold leases, under clock drift"},
    {"--spread", DrawSpreadOptions, "add nodes, and spread the segments over them"},
    {"--backup", DrawBackupOptions, "follow, back up, expire and restore a volume"},
    {"--mirror", DrawMirrorOptions, "mirror to a second cluster; switch and promote", false},
    {"--replica", DrawReplicaRunOptions, "read pages and run SQL on volume replicas"},
    {"--overlay", DrawOverlayOptions, "move the base of an overlay under a toy standby", false},
    {"--endpoint", DrawEndpointOptions, "route clients to servers that crash and pause", false},
    {"--dynamodb", DrawDynamodbOptions, "tables, indexes, streams and global tables", false},
};

struct Arguments {
  uint64_t seed = 0;
  std::string seeds;
  int jobs = DefaultJobs();
  int minutes = 0;
  std::string scenario;
  std::string campaign;
  std::string traces;
  SimOptions (*draw)(uint64_t seed) = DrawOptions;
  bool list_workloads = false;
  bool sweep = false;
  uint64_t points = 0;
  uint64_t point = 0;
  bool twice = false;
  bool quiet = false;
  bool no_minimize = false;
  bool announced_only = false;

  SimOptions Vary(SimOptions options) const {
    if (announced_only) options.freshness = backtrack::Freshness::kAnnounced;
    return DrawQuorum(std::move(options));
  }
};

int Wrong(const std::string& what) {
  std::cerr << "hexad-sim: " << what << "; see hexad-sim --help\n";
  return kExitUsage;
}

SimOptions DrawStandardOptions(uint64_t seed) {
  constexpr uint64_t kLastRepairSeed = kStandardSeeds + kStandardRepairSeeds;
  if (seed <= kStandardSeeds) return DrawOptions(seed);
  if (seed <= kLastRepairSeed) return DrawRepairOptions(seed);
  if (seed <= kLastRepairSeed + kStandardForkSeeds) return DrawForkOptions(seed);
  if (seed <= kLastRepairSeed + kStandardHealSeeds) return DrawHealOptions(seed);
  constexpr uint64_t kLastRecoverSeed =
      kLastRepairSeed + kStandardHealSeeds + kStandardRecoverSeeds;
  if (seed <= kLastRecoverSeed) return DrawRecoverOptions(seed);
  if (seed <= kLastRecoverSeed + kStandardLeaseSeeds) return DrawLeaseOptions(seed);
  constexpr uint64_t kLastSpreadSeed =
      kLastRecoverSeed + kStandardLeaseSeeds + kStandardSpreadSeeds;
  if (seed <= kLastSpreadSeed) return DrawSpreadOptions(seed);
  constexpr uint64_t kLastBackupSeed = kLastSpreadSeed + kStandardBackupSeeds;
  if (seed <= kLastBackupSeed) return DrawBackupOptions(seed);
  if (seed <= kLastBackupSeed + kStandardMirrorSeeds) return DrawMirrorOptions(seed);
  constexpr uint64_t kLastReplicaSeed =
      kLastBackupSeed + kStandardMirrorSeeds + kStandardReplicaSeeds;
  if (seed <= kLastReplicaSeed) return DrawReplicaRunOptions(seed);
  const uint64_t file_run = seed - kLastReplicaSeed;
  return file_run <= kStandardFileSeeds ? DrawFileOptions(7 * file_run - 1)
                                        : DrawOptions(kLaggingNodeSeed);
}

int RunOne(const Scenario& scenario, const Arguments& arguments) {
  const auto& [options, plan, replay_arguments] = scenario;
  std::printf("seed %lu\n%s\n", options.seed, options.Describe().c_str());
  // Told from a run of its own first: if a core aborts, the lines before it are what one needs.
  std::fflush(stdout);
  if (!arguments.quiet) {
    RunTold(options, plan, [](const std::string& line) {
      std::printf("%s\n", line.c_str());
      std::fflush(stdout);
    });
  }
  const RunResult result = RunApart(options, plan);
  const Verdict& v = result.verdict;
  if (!result.failed()) {
    std::printf(
        "PASSED after %.3f virtual seconds: %lu MTRs acknowledged, %lu unknown, %lu openings, "
        "%lu pages read, trace %016lx\n",
        static_cast<double>(v.at.nanos()) / 1e9, v.mtrs_acked, v.mtrs_unknown, v.openings,
        v.pages_read, v.trace);
    if (v.sql_looks > 0) {
      std::printf("%lu transactions of SQL committed, looked at everything %lu times\n",
                  v.sql_committed, v.sql_looks);
    }
    if (v.files_looks > 0) {
      std::printf("%lu operations on files, %lu syncs answered, looked at everything %lu times\n",
                  v.files_changed, v.files_synced, v.files_looks);
    }
    if (v.names_told > 0) {
      std::printf("%lu segments filled, %lu names changed or read\n", v.fills, v.names_told);
    }
    std::printf("replay: hexad-sim %s\n", replay_arguments.c_str());
    return 0;
  }
  std::printf("FAILED (%s) %s\n", result.Kind().c_str(), result.message.c_str());
  std::printf("replay: hexad-sim %s\n", replay_arguments.c_str());
  if (!arguments.no_minimize) PrintShortest(options, result, plan);
  return result.exit_code;
}

int RunSeed(const Arguments& arguments) {
  const SimOptions options = arguments.Vary(arguments.draw(arguments.seed));
  return RunOne({options, DrawFaults(options), options.Arguments()}, arguments);
}

int RunScenario(const Arguments& arguments) {
  const auto file = process::ReadLineFile(arguments.scenario);
  if (!file.ok()) return Wrong(std::string(file.status().message()));
  const auto scenario =
      ParseScenario(*file, [&](uint64_t seed) { return arguments.Vary(arguments.draw(seed)); });
  if (!scenario.ok()) return Wrong(std::string(scenario.status().message()));
  return RunOne(*scenario, arguments);
}

bool ParseRange(const std::string& text, uint64_t& first, uint64_t& last) {
  const size_t dots = text.find("..");
  if (dots == std::string::npos) return false;
  return absl::SimpleAtoi(text.substr(0, dots), &first) &&
         absl::SimpleAtoi(text.substr(dots + 2), &last) && first > 0 && first <= last;
}

int RunMany(const Arguments& arguments) {
  CampaignOptions options;
  options.jobs = arguments.jobs;
  options.minimize = !arguments.no_minimize;
  options.twice = arguments.twice;
  options.traces_file = arguments.traces;
  const bool is_standard = !arguments.campaign.empty() && arguments.draw == DrawOptions;
  options.draw = [&, draw = is_standard ? DrawStandardOptions : arguments.draw](uint64_t seed) {
    return arguments.Vary(draw(seed));
  };
  if (!arguments.campaign.empty()) {
    const bool speed = arguments.campaign == "speed";
    if (!speed && arguments.campaign != "standard") {
      return Wrong("the campaigns are \"standard\" and \"speed\"");
    }
    options.last = kStandardSeeds + kStandardRepairSeeds + kStandardHealSeeds +
                   kStandardRecoverSeeds + kStandardLeaseSeeds + kStandardSpreadSeeds +
                   kStandardBackupSeeds + kStandardMirrorSeeds + kStandardReplicaSeeds +
                   kStandardFileSeeds + 1;
    options.marks = true;
    if (const int code = MeasureSpeed(); code != 0 || speed) return code;
  } else if (!arguments.seeds.empty()) {
    if (!ParseRange(arguments.seeds, options.first, options.last)) {
      return Wrong("--seeds takes FIRST..LAST, from 1 on");
    }
  } else {
    options.first = (uint64_t{std::random_device()()} << 16) + 1;
    options.last = options.first + 1'000'000'000;
    std::printf("seeds from %lu on\n", options.first);
  }
  if (arguments.minutes > 0) options.minutes = std::chrono::minutes(arguments.minutes);
  return RunCampaign(options);
}

void AddWorkloadFlags(CLI::App& app, Arguments& arguments) {
  std::vector<CLI::Option*> workloads;
  for (const Workload& workload : kWorkloads) {
    CLI::Option* const option = app.add_flag_callback(
        workload.flag, [&] { arguments.draw = workload.draw; }, workload.help);
    for (CLI::Option* const other : workloads) option->excludes(other);
    if (!workload.takes_scenarios) option->excludes("--scenario");
    workloads.push_back(option);
  }
  app.add_flag("--list-workloads", arguments.list_workloads, "print each workload's flag");
}

int ListWorkloads() {
  for (const Workload& workload : kWorkloads) std::printf("%s\n", workload.flag);
  return 0;
}

int Main(int argc, char** argv) {
  spdlog::set_level(spdlog::level::off);  // what a mount tells its user; the world tells of itself
  CLI::App app(kExplanation, "hexad-sim");
  app.footer(ScenarioHelp());
  Arguments arguments;
  app.set_version_flag("--version", "hexad-sim " + hexad::proto::VersionText());
  app.add_option("--seed", arguments.seed, "run this seed")->check(CLI::PositiveNumber);
  app.add_option("--seeds", arguments.seeds, "run the seeds FIRST..LAST");
  app.add_option("--jobs", arguments.jobs, "parallel processes (default: one per core)")
      ->check(CLI::Range(1, 256));
  app.add_option("--minutes", arguments.minutes, "time limit")->check(CLI::PositiveNumber);
  app.add_option("--scenario", arguments.scenario, "run this scenario file");
  app.add_option("--campaign", arguments.campaign, "standard, or speed (only the measurement)");
  AddWorkloadFlags(app, arguments);
  app.add_flag("--sweep", arguments.sweep,
               "repeat a short run of --seed, crashing at a different step each time");
  app.add_option("--points", arguments.points, "crash points to try in a sweep (default: all)");
  app.add_option("--point", arguments.point, "run only this crash point and print its events");
  app.add_option("--traces", arguments.traces, "write each seed and its trace hash to this file");
  app.add_flag("--announced-only", arguments.announced_only,
               "readers take the VDL that the nodes have heard, and confirm no later commit");
  app.add_flag("--twice", arguments.twice, "run each seed twice and compare the traces");
  app.add_flag("--quiet", arguments.quiet, "print the result without the events");
  app.add_flag("--no-minimize", arguments.no_minimize, "do not look for the shortest fault plan");
  try {
    hexad::process::ParseCommandLine(app, argc, argv);
  } catch (const CLI::ParseError& error) {
    const int code = app.exit(error);
    return code == 0 ? 0 : kExitUsage;
  }
  if (arguments.list_workloads) return ListWorkloads();
  const int ways = (arguments.seed != 0) + !arguments.seeds.empty() + !arguments.scenario.empty() +
                   !arguments.campaign.empty();
  if (ways > 1) return Wrong("--seed, --seeds, --scenario and --campaign exclude each other");
  if (!arguments.traces.empty() && !std::ofstream(arguments.traces, std::ios::app)) {
    return Wrong(absl::StrCat("cannot write ", arguments.traces));
  }
  if (arguments.sweep && ways > (arguments.seed != 0 ? 1 : 0)) {
    return Wrong("--sweep goes with --seed alone");
  }
  if (arguments.sweep) {
    SweepOptions options{
        std::max<uint64_t>(arguments.seed, 1), arguments.points, arguments.jobs, {}};
    if (arguments.point != 0) options.only = arguments.point;
    return RunSweep(options);
  }
  if (arguments.seed != 0) return RunSeed(arguments);
  if (!arguments.scenario.empty()) return RunScenario(arguments);
  if (ways == 0 && arguments.minutes == 0) return Wrong("say what to run");
  return RunMany(arguments);
}

}  // namespace
}  // namespace hexad::sim

int main(int argc, char** argv) { return hexad::sim::Main(argc, argv); }
