#include "tests/sim/campaign.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <thread>

#include "absl/strings/str_cat.h"
#include "tests/sim/checkers/checkers.h"
#include "tests/sim/minimize.h"

namespace hexad::sim {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kMinimizeTrials = 300;
// This many seeds of the file workload must include backtracks and clones.
constexpr uint64_t kSeedsForFileCoverage = 30;

double SecondsSince(Clock::time_point began) {
  return std::chrono::duration<double>(Clock::now() - began).count();
}

class Campaign {
 public:
  explicit Campaign(const CampaignOptions& options) : options_(options) {}

  int Run() {
    const SeedRange range{options_.first, options_.last, options_.jobs};
    const auto run = [this](uint64_t seed) {
      const SimOptions options = options_.draw(seed);
      RunResult result = RunHere(options, DrawFaults(options), nullptr);
      result.seed = seed;  // `draw` may map it to another one
      return result;
    };
    RunSeeds(range, run, [&](const RunResult& result) { return Take(result); });
    if (options_.twice && !failed_.has_value()) {
      RunSeeds(range, run, [&](const RunResult& result) { return Compare(result); });
    }
    if (isatty(STDERR_FILENO) != 0) std::fprintf(stderr, "\r%60s\r", "");
    Report();
    return ExitCode();
  }

 private:
  bool Take(const RunResult& result) {
    ++runs_;
    virtual_seconds_ += static_cast<double>(result.verdict.at.nanos()) / 1e9;
    work_seconds_ += static_cast<double>(result.cpu_micros) / 1e6;
    acked_ += result.verdict.mtrs_acked;
    unknown_ += result.verdict.mtrs_unknown;
    openings_ += result.verdict.openings;
    fenced_ += result.verdict.fenced;
    restarts_ += result.verdict.restarts;
    pages_ += result.verdict.pages_read;
    sql_committed_ += result.verdict.sql_committed;
    sql_looks_ += result.verdict.sql_looks;
    files_changed_ += result.verdict.files_changed;
    files_synced_ += result.verdict.files_synced;
    files_looks_ += result.verdict.files_looks;
    backtracked_mounts_ += result.verdict.backtracked_mounts;
    clone_files_changed_ += result.verdict.clone_files_changed;
    clone_files_looks_ += result.verdict.clone_files_looks;
    fills_ += result.verdict.fills;
    names_told_ += result.verdict.names_told;
    volumes_probed_ += result.verdict.volumes_probed;
    clones_ += result.verdict.clones;
    clone_acked_ += result.verdict.clone_mtrs_acked;
    for (const auto& [mark, count] : result.marks) marks_[mark] += count;
    traces_[result.seed] = result.verdict.trace;
    if (result.failed()) {
      ++failures_;
      if (!failed_.has_value() || result.seed < failed_->seed) failed_ = result;
      std::printf("%s: %s\n", options_.draw(result.seed).Arguments().c_str(),
                  result.message.c_str());
      std::fflush(stdout);
    }
    Progress();
    return failures_ < 10 && InTime();
  }

  bool Compare(const RunResult& result) {
    ++compared_;
    Progress();
    if (traces_.at(result.seed) == result.verdict.trace) return InTime();
    differs_ = result.seed;
    return false;
  }

  bool InTime() const {
    return !options_.minutes.has_value() || Clock::now() - began_ < *options_.minutes;
  }

  void Progress() const {
    if (isatty(STDERR_FILENO) == 0 || (runs_ + compared_) % 16 != 0) return;
    const uint64_t all = options_.last - options_.first + 1;
    const double took = SecondsSince(began_);
    const uint64_t done = runs_ + compared_;
    const uint64_t total = options_.twice ? 2 * all : all;
    std::fprintf(stderr, "\r%lu of %lu runs, %.0f s, %.0f s to go ", done, total, took,
                 took / static_cast<double>(done) * static_cast<double>(total - done));
  }

  void Report() const {
    std::printf(
        "%lu runs of %.1f virtual seconds on average, %.0f s on %d cores, %.0fx real time "
        "per core\n",
        runs_, virtual_seconds_ / static_cast<double>(std::max<uint64_t>(runs_, 1)),
        SecondsSince(began_), options_.jobs, virtual_seconds_ / std::max(work_seconds_, 1e-9));
    if (openings_ > 0) {
      std::printf(
          "%lu MTRs acknowledged, %lu unknown, %lu openings, %lu fenced, %lu node restarts, "
          "%lu pages read and compared\n",
          acked_, unknown_, openings_, fenced_, restarts_, pages_);
    }
    if (sql_looks_ > 0) {
      std::printf(
          "%lu transactions of SQL committed, %lu times the whole database was compared with plain "
          "SQLite's\n",
          sql_committed_, sql_looks_);
    }
    if (files_looks_ > 0) {
      std::printf(
          "%lu operations on files, %lu syncs answered, %lu times all files were compared with the "
          "twin's\n",
          files_changed_, files_synced_, files_looks_);
      std::printf("%lu mounts after a backtrack; in clones: %lu operations, %lu comparisons\n",
                  backtracked_mounts_, clone_files_changed_, clone_files_looks_);
    }
    if (names_told_ > 0) {
      std::printf("%lu segments filled and compared, %lu names changed or read\n", fills_,
                  names_told_);
      std::printf("%lu volumes opened, read, written and grown after losing what can_lose allows\n",
                  volumes_probed_);
    }
    if (clones_ > 0) {
      std::printf("%lu clones made, %lu MTRs acknowledged on them\n", clones_, clone_acked_);
    }
    for (const auto& [mark, count] : marks_) std::printf("  %12lu  %s\n", count, mark.c_str());
    if (options_.twice) std::printf("%lu seeds run twice\n", compared_);
    if (differs_ != 0) {
      std::printf("%s: two runs, two traces\n", options_.draw(differs_).Arguments().c_str());
    }
    if (!options_.traces_file.empty()) {
      std::ofstream out(options_.traces_file);
      for (const auto& [seed, trace] : traces_) out << seed << " " << trace << "\n";
    }
    if (failed_.has_value()) {
      std::printf("FAILED seed %lu: %s\n", failed_->seed, failed_->message.c_str());
      const SimOptions options = options_.draw(failed_->seed);
      std::printf("replay: hexad-sim %s\n", options.Arguments().c_str());
      if (options_.minimize) PrintShortest(options, *failed_, DrawFaults(options));
    }
    for (const std::string& mark : Missed()) std::printf("never reached: %s\n", mark.c_str());
    std::printf("%lu passed, %lu failed\n", runs_ - failures_,
                failures_ + (differs_ != 0 ? 1 : 0) + Missed().size());
  }

  std::vector<std::string> Missed() const {
    std::vector<std::string> missed;
    if (failed_.has_value()) return missed;
    if (files_looks_ > 0 && runs_ >= kSeedsForFileCoverage) {
      if (backtracked_mounts_ == 0) missed.emplace_back("a mount after a backtrack");
      if (clone_files_changed_ == 0) missed.emplace_back("a file operation in a clone");
      if (clone_files_looks_ == 0) missed.emplace_back("a comparison of a clone's files");
    }
    if (!options_.marks) return missed;
    for (const auto& [mark, count] : marks_) {
      if (count == 0) missed.push_back(mark);
    }
    return missed;
  }

  int ExitCode() const {
    if (failed_.has_value()) return failed_->exit_code;
    if (differs_ != 0) return kExitDiffers;
    return Missed().empty() ? 0 : kExitMarkMissed;
  }

  const CampaignOptions options_;
  const Clock::time_point began_ = Clock::now();
  uint64_t runs_ = 0;
  uint64_t compared_ = 0;
  uint64_t failures_ = 0;
  double virtual_seconds_ = 0;
  double work_seconds_ = 0;
  uint64_t acked_ = 0;
  uint64_t unknown_ = 0;
  uint64_t openings_ = 0;
  uint64_t fenced_ = 0;
  uint64_t restarts_ = 0;
  uint64_t pages_ = 0;
  uint64_t sql_committed_ = 0;
  uint64_t sql_looks_ = 0;
  uint64_t files_changed_ = 0;
  uint64_t files_synced_ = 0;
  uint64_t files_looks_ = 0;
  uint64_t backtracked_mounts_ = 0;
  uint64_t clone_files_changed_ = 0;
  uint64_t clone_files_looks_ = 0;
  uint64_t fills_ = 0;
  uint64_t names_told_ = 0;
  uint64_t volumes_probed_ = 0;
  uint64_t clones_ = 0;
  uint64_t clone_acked_ = 0;
  MarkCounts marks_;
  std::map<uint64_t, uint64_t> traces_;
  std::optional<RunResult> failed_;
  uint64_t differs_ = 0;  // the seed; 0: none
};

}  // namespace

int DefaultJobs() { return static_cast<int>(std::max(std::thread::hardware_concurrency(), 1U)); }

int RunCampaign(const CampaignOptions& options) { return Campaign(options).Run(); }

void PrintShortest(const SimOptions& options, const RunResult& failed, const FaultPlan& plan) {
  if (options.own_run.has_value() && !options.own_run->has_cluster) return;  // it has no plan
  const std::string kind = failed.Kind();
  const auto fails = [&](const FaultPlan& shorter) {
    const RunResult again = RunApart(options, shorter);
    return again.failed() && again.Kind() == kind;
  };
  if (!fails(plan)) {
    std::printf(
        "the same plan in a run of its own does not fail: is something not drawn from the "
        "seed?\n");
    return;
  }
  const FaultPlan shortest = Minimize(plan, kMinimizeTrials, fails);
  std::printf(
      "%zu of %zu faults are enough (save them, then hexad-sim %s--scenario FILE):\n\n"
      "seed %lu\n%s\n",
      shortest.size(), plan.size(), options.LoadArgument().c_str(), options.seed,
      ToText(shortest).c_str());
}

// Settings between those that a seed draws, which are for trouble, and the product's, whose hot log
// would never be coalesced in so little time.
int MeasureSpeed() {
  SimOptions options;
  options.coalesce_at_bytes = 64 << 10;
  options.hot_log_limit_bytes = 4 << 20;
  options.gossip_every = storage_node::NodeOptions().gossip_every;
  options.scrub_every = storage_node::NodeOptions().scrub_every;
  options.pages_per_pg = 64;
  options.cache_pages = 64;
  options.lal = quorum::kMaxLal;
  options.load.clients = 2;
  options.load.think = Duration::Millis(18);  // and the commit's own time: 100 a second
  options.safety = Duration::Seconds(300);
  options.fault_weights.assign(kFaultKinds, 0);
  ResetMarks(0);
  const int64_t began = CpuMicros();
  World world(options, AllCheckers(options));
  const Verdict verdict = world.Run({});
  const double took = static_cast<double>(CpuMicros() - began) / 1e6;
  const double virtual_seconds = static_cast<double>(verdict.at.nanos()) / 1e9;
  std::printf(
      "six nodes, one writer, %.0f commits/s, no faults, all checkers: %.0fx real time on one "
      "core\n",
      static_cast<double>(verdict.mtrs_acked) / virtual_seconds, virtual_seconds / took);
  return static_cast<int>(verdict.failure);
}

}  // namespace hexad::sim
