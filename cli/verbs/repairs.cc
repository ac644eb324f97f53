#include "cli/verbs/repairs.h"

#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/progress.h"
#include "cli/report.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {

void AddRepairFlags(CLI::App& verb, RepairFlags& flags, const std::string& force_means) {
  verb.add_flag("--dry-run", flags.dry_run,
                "Show the plan and its effect on quorums; change nothing");
  verb.add_flag("--force", flags.force, force_means);
  verb.add_flag("--no-wait", flags.no_wait,
                "Return immediately; the repair continues in the background");
}

absl::StatusOr<LockedCluster> LockCluster(const Session& session) {
  ASSIGN_OR_RETURN(auto opened, session.OpenCluster());
  auto launcher = std::make_unique<launcher::Launcher>(std::move(opened));
  ASSIGN_OR_RETURN(auto lock, launcher->Lock());
  RETURN_IF_ERROR(launcher->dir().CheckTopologyFile());
  return LockedCluster{std::move(launcher), std::move(lock)};
}

std::string CopyText(const control::RepairCost& cost, const launcher::ClusterRecord& record) {
  return absl::StrCat(Bytes(cost.bytes), " of ", Count(cost.pgs, "PG"), ", about ",
                      Seconds(static_cast<double>(cost.ExpectedMs(record.fill_rate)) / 1'000));
}

nlohmann::ordered_json RepairJson(const control::RepairCost& cost,
                                  const launcher::ClusterRecord& record) {
  nlohmann::ordered_json json = {{"copy",
                                  {{"pgs", cost.pgs},
                                   {"bytes", cost.bytes},
                                   {"expected_ms", cost.ExpectedMs(record.fill_rate)}}},
                                 {"refused", nullptr}};
  if (const absl::Status refusal = cost.Check(false); !refusal.ok()) {
    const process::Problem story = process::ProblemOf(refusal);
    json["refused"] = {
        {"what", story.what}, {"why", story.why}, {"can_be_forced", cost.impossible.ok()}};
  }
  return json;
}

void PrintRefusal(const control::RepairCost& cost) {
  const absl::Status refusal = cost.Check(false);
  if (refusal.ok()) return;
  std::cout << "it would be refused" << (cost.impossible.ok() ? " without --force: " : ": ")
            << refusal.message() << "\n";
}

absl::Status AwaitRepair(const Session& session, control::Repairs& repairs,
                         const control::RepairGoal& goal, const std::string& done) {
  const auto begin = std::chrono::steady_clock::now();
  absl::Status ended;
  {
    Progress progress("copying", "kB", session.progress);
    ended = repairs.RunUntil(goal, [&progress](uint64_t copied, uint64_t of) {
      progress.SetShare(copied, of, copied / 1'000);
    });
  }
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
  if (session.json) {
    session.Add("finished", ended.ok());
    session.Add("took_ms", static_cast<int64_t>(took.count() * 1'000));
  }
  if (ended.ok()) session.Say(absl::StrCat(done, ", after ", Seconds(took.count())));
  return ended;
}

absl::Status RunCancellation(const Session& session, LockedCluster& cluster,
                             const Cancellation& order, const RepairFlags& flags) {
  constexpr char kMovesStay[] = "; segments that have moved stay there";
  ASSIGN_OR_RETURN(auto repairs, control::Repairs::Connect(cluster.launcher->cluster(),
                                                           {.take_back_after = Duration()}));
  ASSIGN_OR_RETURN(const auto now, control::LookForOrders(repairs));
  if (!order.is_ordered(now))
    return process::Failed(absl::StatusCode::kNotFound, order.if_not_ordered);
  if (session.json) session.Add("cancel", true);
  if (flags.dry_run) {
    session.Say(absl::StrCat("would cancel ", order.what, kMovesStay));
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto goal, order.cancel(repairs));
  const InterruptMessage message(repairs.InterruptedText());
  cluster.lock.reset();
  session.Say(absl::StrCat(order.what, " is cancelled", kMovesStay));
  if (!order.why_not_wait.empty()) session.Say(order.why_not_wait);
  if (flags.no_wait || !order.why_not_wait.empty()) return absl::OkStatus();
  return AwaitRepair(session, repairs, goal, order.done);
}

void LeaveRepair(const Session& session, const launcher::Launcher& launcher,
                 const control::RepairCost& cost) {
  if (session.json) session.Add("finished", false);
  if (cost.stuck) {
    session.Say("the repair is waiting for a quorum.  Details: " + process::Command({"doctor"}));
  } else if (launcher.WriterState() == launcher::ProcessState::kUp) {
    session.Say("the repair continues in the background.  Watch it: " +
                process::Command({"status", "--watch"}));
  } else {
    session.Say("the compute is not running: the repair resumes after " + process::Command({"up"}));
  }
}

}  // namespace hexad::cli
