#include "cli/chaos/run.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "cli/chaos/database.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "control/repair/repairs.h"
#include "launcher/bring_up.h"
#include "launcher/look.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/wait.h"

namespace hexad::chaos {
namespace {

// What was on its way when a fault began may still be acknowledged, and reported, in this time.
constexpr double kSettleSeconds = 1.5;
constexpr process::Millis kProgressWithin{15'000};
constexpr process::Millis kResumeWithin{60'000};
constexpr process::Millis kHealWithin{90'000};
constexpr uint64_t kSomeCommits = 20;
constexpr double kPagesCheckEverySeconds =
    60;  // later writes must not bury a loss, nor fill the disk

class ChaosRun {
 public:
  ChaosRun(const cli::Session& session, const RunOptions& options, History& history)
      : session_(session), options_(options), history_(history) {}

  absl::Status Run();

 private:
  absl::Status StartCluster();
  absl::Status StartWorkload();
  absl::Status Play(const Episode& episode);
  std::string Observe(const Episode& episode);
  absl::Status AwaitRecovery();
  absl::Status AwaitCommits(uint64_t more, process::Millis timeout);
  absl::Status CheckWorkload();
  void Pass(double seconds);

  workload::Timeline& timeline() { return *history_.timeline; }
  bool counts_commits() const { return options_.command.empty(); }
  bool IsOver() {
    return !history_.check.violations.empty() || workload_->IsDone() || cli::Interrupted();
  }
  void Violated(const char* kind, const std::string& what) {
    history_.check.violations.push_back({kind, what});
  }

  const cli::Session& session_;
  const RunOptions& options_;
  History& history_;
  std::unique_ptr<launcher::Launcher> launcher_;
  std::unique_ptr<LoopDisks> disks_;
  std::unique_ptr<Injector> injector_;
  Database database_;
  std::unique_ptr<Workload> workload_;
};

absl::Status ChaosRun::StartCluster() {
  constexpr uint64_t kDiskBytes = uint64_t{4} << 30;
  launcher::ClusterRequest request;
  request.faults = true;
  // A user's command gets one address, which for the SQL endpoint must not move.
  const bool is_sql = options_.workload == WorkloadKind::kSql;
  if (is_sql ? counts_commits() : options_.workload != WorkloadKind::kPages) request.standbys = 1;
  if (RunsInCompute(options_.workload) && options_.read_replica) request.replicas = 1;
  launcher::LauncherOptions quiet = session_.LauncherOptions();
  quiet.say = [](const std::string&) {};
  ASSIGN_OR_RETURN(launcher::Launcher started,
                   launcher::BringUp(options_.cluster_dir, request, quiet));
  launcher_ = std::make_unique<launcher::Launcher>(std::move(started));
  if (!launcher_->troubles().empty()) return launcher_->troubles().front();
  history_.cluster = launcher_->record();
  if (options_.power_cuts) {
    launcher::ProcessNames nodes;
    for (const launcher::NodeRecord& node : history_.cluster.nodes) nodes.push_back(node.id);
    RETURN_IF_ERROR(launcher_->Stop(nodes));
    ASSIGN_OR_RETURN(LoopDisks disks,
                     LoopDisks::Make(*launcher_, options_.cluster_dir + "/..", kDiskBytes));
    disks_ = std::make_unique<LoopDisks>(std::move(disks));
    RETURN_IF_ERROR(launcher_->Start(nodes));
  }
  injector_ = std::make_unique<Injector>(*launcher_, options_.workload, options_.run_subcommand,
                                         disks_.get());
  ASSIGN_OR_RETURN(database_, StartDatabase(*launcher_, options_));
  return absl::OkStatus();
}

// The time until the first commit is no outage.
absl::Status ChaosRun::StartWorkload() {
  RETURN_IF_ERROR(workload_->Start());
  if (!counts_commits()) return absl::OkStatus();
  RETURN_IF_ERROR(AwaitCommits(1, kResumeWithin));
  timeline().Continue();
  return absl::OkStatus();
}

void ChaosRun::Pass(double seconds) {
  const double until_s = timeline().Now() + seconds;
  while (timeline().Now() < until_s && !IsOver()) absl::SleepFor(absl::Milliseconds(10));
}

absl::Status ChaosRun::AwaitCommits(uint64_t more, process::Millis timeout) {
  const uint64_t goal = timeline().commits() + more;
  absl::Status reached =
      process::WaitUntil({"commits", timeout, "", cli::Interrupted},
                         [&]() -> absl::StatusOr<bool> { return timeline().commits() >= goal; });
  if (!absl::IsDeadlineExceeded(reached)) return reached;
  const std::string error = timeline().last_error();
  return absl::DeadlineExceededError(
      absl::StrCat("no commits for ", timeout.count() / 1'000, " s",
                   error.empty() ? "" : "; the last error: ", error));
}

// Lets the episode's time pass, and returns its effect.
std::string ChaosRun::Observe(const Episode& episode) {
  const double length_s = absl::ToDoubleSeconds(episode.length);
  const Expectation expected = injector_->Expect();
  const std::string during = " during '" + episode.FaultsText() + "'";
  const double from_s = timeline().Now();
  const compute::Histogram before = timeline().latencies();
  const uint64_t errors = timeline().errors();
  Pass(std::min(length_s, kSettleSeconds));
  const uint64_t settled = timeline().commits();
  Pass(length_s - kSettleSeconds);
  const uint64_t late = timeline().commits() - settled;
  if (!counts_commits()) return "";
  const compute::Histogram latencies = timeline().latencies().Since(before);
  const double rate =
      static_cast<double>(latencies.count()) / std::max(timeline().Now() - from_s, 0.01);
  if (expected.must_stop && late > 0 && length_s > kSettleSeconds) {
    Violated("commit_without_quorum",
             absl::StrCat(cli::Count(late, "commit"), " were acknowledged without a write quorum",
                          during));
  }
  if ((expected.must_continue || expected.must_resume) && !IsOver()) {
    const absl::Status continued =
        AwaitCommits(kSomeCommits, expected.must_continue ? kProgressWithin : kResumeWithin);
    if (absl::IsDeadlineExceeded(continued))
      Violated("unavailable",
               absl::StrCat("with a write quorum", during, ": ", continued.message()));
  }
  // A database's clients give up after two seconds, which a busy machine can cause too.
  if (expected.must_continue && timeline().errors() > errors &&
      options_.workload == WorkloadKind::kPages) {
    Violated("unavailable", "the writer failed" + during + ": " + timeline().last_error());
  }
  if (expected.must_stop && late == 0)
    return absl::StrCat("writes stop: ", expected.lost_nodes, " of 6 nodes lost");
  if (latencies.count() == 0) return "no commits";
  return absl::StrCat(cli::Thousands(static_cast<uint64_t>(rate)), " commits/s, p99 ",
                      cli::Micros(latencies.Percentile(9'900)));
}

absl::Status ChaosRun::AwaitRecovery() {
  if (counts_commits()) RETURN_IF_ERROR(AwaitCommits(kSomeCommits, kResumeWithin));
  RETURN_IF_ERROR(workload_->AwaitReads(kResumeWithin));
  RETURN_IF_ERROR(control::RepairAll(launcher_->cluster()));
  std::string problem;
  absl::Status healed = process::WaitUntil(
      {"recovery", kHealWithin, "", cli::Interrupted}, [&]() -> absl::StatusOr<bool> {
        problem = WhyNotHealthy(launcher::CollectStatus(*launcher_), database_);
        return problem.empty();
      });
  if (!absl::IsDeadlineExceeded(healed)) return healed;
  return absl::DeadlineExceededError(
      absl::StrCat(problem, " after ", kHealWithin.count() / 1'000, " s"));
}

absl::Status ChaosRun::Play(const Episode& episode) {
  if (episode.faults.empty()) {
    Pass(absl::ToDoubleSeconds(episode.length));
    return absl::OkStatus();
  }
  PlayedEpisode played{.from_s = timeline().Now(), .faults = episode.FaultsText(), .effect = ""};
  RETURN_IF_ERROR(injector_->Begin(episode));
  played.effect = Observe(episode);
  if (cli::Interrupted()) return absl::CancelledError("interrupted");
  played.to_s = timeline().Now();
  ASSIGN_OR_RETURN(const auto ended, injector_->End());
  history_.faults.insert(history_.faults.end(), ended.begin(), ended.end());
  absl::Status recovered = AwaitRecovery();
  if (absl::IsCancelled(recovered)) return recovered;
  if (!recovered.ok()) {
    Violated("unavailable", absl::StrCat("no recovery from '", played.faults,
                                         "': ", process::ProblemOf(recovered).what));
  }
  double outage_s = 0;
  for (const workload::Timeline::Outage& outage : timeline().outages()) {
    if (outage.to_s > played.from_s) outage_s += outage.to_s - outage.from_s;
  }
  if (outage_s > 0) played.effect += "; outage " + cli::Seconds(outage_s);
  played.passed = history_.check.violations.empty();
  const auto at = static_cast<int>(played.from_s);
  session_.Say(
      absl::StrFormat("%3d:%02d  %-50s %s", at / 60, at % 60, episode.Line(), played.effect));
  history_.episodes.push_back(std::move(played));
  return absl::OkStatus();
}

absl::Status ChaosRun::CheckWorkload() {
  timeline().Stop();
  history_.seconds = timeline().Now();
  ASSIGN_OR_RETURN(Check check, workload_->StopAndCheck());
  history_.check.summary = check.summary;
  // What became of the data comes first.
  std::vector<Violation>& all = history_.check.violations;
  all.insert(all.begin(), check.violations.begin(), check.violations.end());
  return absl::OkStatus();
}

absl::Status ChaosRun::Run() {
  RETURN_IF_ERROR(StartCluster());
  history_.start_ms = absl::ToUnixMillis(absl::Now());
  history_.timeline = std::make_unique<workload::Timeline>(
      workload::Timeline::Options{.expected_s = options_.expected_s});
  timeline().Stop();
  const bool is_pages = options_.workload == WorkloadKind::kPages;
  if (!counts_commits()) {
    workload_ = MakeCommandWorkload(database_, options_.command, options_.cluster_dir,
                                    session_.json ? STDERR_FILENO : STDOUT_FILENO);
  } else {
    workload_ = is_pages ? MakePagesWorkload(*launcher_, timeline())
                         : MakeBankWorkload(database_, timeline());
  }
  RETURN_IF_ERROR(StartWorkload());
  for (double checked_s = 0; !IsOver();) {
    const std::optional<Episode> episode = options_.next_episode(timeline().Now());
    if (!episode) break;
    if (is_pages && timeline().Now() >= checked_s + kPagesCheckEverySeconds) {
      RETURN_IF_ERROR(CheckWorkload());
      if (!history_.check.violations.empty()) return absl::OkStatus();
      checked_s = timeline().Now();
      RETURN_IF_ERROR(StartWorkload());
    }
    RETURN_IF_ERROR(Play(*episode));
  }
  if (cli::Interrupted()) return absl::CancelledError("interrupted");
  RETURN_IF_ERROR(CheckWorkload());
  if (!counts_commits() && history_.episodes.empty() && history_.check.violations.empty()) {
    Violated("command_failed", "the command ended before the first fault, so nothing was tested");
  }
  if (is_pages || !history_.check.violations.empty()) return absl::OkStatus();
  return CheckStoredData(*launcher_, database_, counts_commits(), history_.check);
}

}  // namespace

absl::Status Run(const cli::Session& session, const RunOptions& options, History& history) {
  absl::Status done = ChaosRun(session, options, history).Run();
  if (history.timeline != nullptr && !done.ok()) {
    history.timeline->Stop();
    history.seconds = history.timeline->Now();
  }
  return done;
}

}  // namespace hexad::chaos
