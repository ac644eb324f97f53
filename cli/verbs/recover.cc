// hexad recover [--dry-run] [--yes] [--unsafe]: gives up the disks that are lost, when so many are
// that no repair can begin (docs/guides/cluster.md, "A quorum is lost"). It also zeroes lost pages.
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/progress.h"
#include "cli/report.h"
#include "cli/table.h"
#include "cli/target.h"
#include "cli/verbs/inner_verb.h"
#include "cli/verbs/recover_pages.h"
#include "cli/verbs/verbs.h"
#include "control/recovery/plan_json.h"
#include "launcher/recovery/hosts_guard.h"
#include "launcher/recovery/local_recovery.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

struct RecoverOptions {
  bool dry_run = false;
  bool yes = false;
  bool unsafe = false;
};

std::string NodesThatAre(const control::Plan& plan, control::DiskState state) {
  std::vector<std::string> names;
  for (const control::PlannedNode& node : plan.nodes) {
    if (node.state == state)
      names.push_back(node.node.value() + (node.quarantined ? " (quarantined)" : ""));
  }
  return absl::StrJoin(names, ", ");
}

void PrintRemainsOfPgs(const Session& session, const control::Plan& plan) {
  Table table({{"VOLUME"}, {"PG", Align::kRight}, {"DISKS LEFT"}, {"PROVEN"}});
  for (const control::PlannedVolume& volume : plan.volumes) {
    for (size_t i = 0; i < volume.pgs.size(); ++i) {
      const control::PlannedPg* pg = plan.FindPg(volume.pgs[i]);
      std::string left = "none";
      Cell proven("its pages are gone", Colour::kBad);
      if (pg != nullptr) {
        left = absl::StrCat(pg->Keepers().size(), " of ", pg->places.size(), ":");
        for (const NodeId& node : pg->Keepers()) absl::StrAppend(&left, " ", node.value());
        proven = pg->proven
                     ? Cell("every acknowledged record is here", Colour::kGood)
                     : Cell("no intact read quorum: records may be missing", Colour::kWarning);
      }
      table.AddRow({volume.name, absl::StrCat(i), left, proven});
    }
  }
  if (!table.empty()) table.Print(std::cout, session.colour);
}

std::string VerdictOn(const control::PlannedVolume& volume) {
  if (volume.fate == control::Fate::kWhole) return "nothing acknowledged is missing.";
  if (volume.fate == control::Fate::kGone) {
    return absl::StrCat("GONE: ", volume.why_gone, ". Its name becomes free.");
  }
  const int64_t time = volume.commit.time.value();
  std::string text = absl::StrCat("complete up to LSN ", Thousands(volume.commit.lsn.value()),
                                  time == 0 ? "" : " (" + TimeText(time) + ")", ". ");
  const Lsn durable = std::max(volume.heard, volume.writer_vdl);
  absl::StrAppend(&text, durable > volume.commit.lsn
                             ? absl::StrCat("LSN ", Thousands(durable.value()),
                                            " and perhaps more was acknowledged, and is LOST.")
                             : "More may have been acknowledged.");
  if (volume.fate == control::Fate::kCut) {
    text += "\n  It restarts from that commit: its earlier history and later records are dropped.";
  }
  if (!volume.unchecked_below.IsNone()) {
    absl::StrAppend(&text, "\n  Not proven: a PG has no record for a while before LSN ",
                    Thousands(volume.unchecked_below.value()), ". It is taken to have been idle.");
  }
  return text;
}

void PrintRecoveryPlan(const Session& session, const control::Plan& plan, bool on_hosts) {
  using control::DiskState;
  for (const auto& [state, words] :
       {std::pair(DiskState::kSurvives, "Survive: "), std::pair(DiskState::kEmpty, "Empty:   "),
        std::pair(DiskState::kLost, "Lost:    ")}) {
    const std::string nodes = NodesThatAre(plan, state);
    if (!nodes.empty()) std::cout << words << nodes << "\n";
  }
  PrintRemainsOfPgs(session, plan);
  for (const control::PlannedVolume& volume : plan.volumes) {
    std::cout << "Volume " << volume.name << ": " << VerdictOn(volume) << "\n";
    if (volume.fate == control::Fate::kCut && plan.HasGlobalTables(volume.name)) {
      std::cout << "  Its global tables will no longer be replicated; see"
                   " docs/guides/global-tables.md.\n";
    }
    if (volume.name_given_back)
      std::cout
          << "  Its name is restored from its manifest, and protected, in case it was before.\n";
  }
  if (!plan.registers_proven) {
    std::cout << "Names have no read quorum: a volume of which no disk is left may not be listed,"
                 " and a dropped one may return.\n";
  }
  if (on_hosts) {
    std::cout << "The cluster gets a new id, and empty disks are rebuilt. Every node must run, and "
                 "no compute or server.\n";
    return;
  }
  std::cout
      << "Computes and mounts stop, the cluster gets a new id, and empty disks are rebuilt.\n";
  if (!NodesThatAre(plan, DiskState::kLost).empty()) {
    std::cout << "The lost nodes' data directories are moved aside and can never rejoin.\n"
              << "If a lost node can start, do that instead:  " << process::Command({"up"}) << "\n";
  }
}

nlohmann::ordered_json ShownPlan(const control::Plan& plan) {
  nlohmann::ordered_json json = control::PlanJson(plan);
  json.erase("registers");
  return json;
}

// Such a node may need only a small fix, such as moving two swapped directories back.
void PrintLostNodesWithData(const launcher::Launcher& launcher, const control::Plan& plan) {
  for (const control::PlannedNode& node : plan.nodes) {
    const std::string& id = node.node.value();
    if (node.state != control::DiskState::kLost || node.kept_at.has_value()) continue;
    std::error_code error;
    if (!std::filesystem::exists(launcher.dir().data_folder(id) + "/CURRENT", error)) continue;
    std::cout << id << " still has data. Its log ends with: " << launcher.LastLogLines(id, 1)
              << "\n";
  }
}

void ShowRecoveryPlan(const Session& session, const launcher::Launcher& launcher,
                      const control::Plan& plan, bool dry_run) {
  if (!session.json) {
    PrintRecoveryPlan(session, plan, launcher.record().on_hosts());
    return PrintLostNodesWithData(launcher, plan);
  }
  session.Print(ShownPlan(plan));
  if (dry_run) session.Add("dry_run", true);
}

absl::Status Confirm(const Session& session, const RecoverOptions& options, const char* question) {
  if (options.yes) return absl::OkStatus();
  std::vector<std::string> again = {"recover", "--yes"};
  if (options.unsafe) again.emplace_back("--unsafe");
  if (session.json || isatty(STDIN_FILENO) == 0) {
    return process::Refused({"nothing was changed",
                             absl::StrCat("recovery needs confirmation: ", question),
                             process::Command(again)});
  }
  std::cout << question << " Type yes: " << std::flush;
  std::string answer;
  if (std::getline(std::cin, answer) && answer == "yes") return absl::OkStatus();
  return process::Refused({"nothing was changed", "the answer was not yes", ""});
}

absl::Status GetConsent(const Session& session, const RecoverOptions& options,
                        const control::Plan& plan) {
  if (plan.IsUnsafe() && !options.unsafe) {
    return process::Refused({"acknowledged commits may be lost, so nothing was changed",
                             "the disks that are left do not prove that they hold every commit",
                             "bring a lost node back, or accept the loss: " +
                                 process::Command({"recover", "--unsafe"})});
  }
  return Confirm(session, options, "Are the missing disks permanently lost?");
}

// What this run does: it resumes a stored plan in one of its phases, or begins a new one. If no
// quorum is lost, it looks only for lost pages.
struct RecoveryChoice {
  enum class Step : uint8_t { kBegin, kReconfigure, kFinish, kOnlyPages };
  Step step = Step::kBegin;
  control::Plan plan;
  control::WriterPositions writers = {};
};

absl::StatusOr<RecoveryChoice> ChooseRecovery(launcher::Launcher& launcher,
                                              const launcher::StoredPlans& stored) {
  using Step = RecoveryChoice::Step;
  if (const auto& plan = stored.unfinished ? stored.unfinished : stored.rebuilding) {
    ASSIGN_OR_RETURN(const auto can, launcher::CanResume(launcher, *plan));
    if (can) return RecoveryChoice{stored.unfinished ? Step::kReconfigure : Step::kFinish, *plan};
  }
  const launcher::ClusterRecord& record = launcher.record();
  const bool runs = std::ranges::any_of(record.nodes, [&](const launcher::NodeRecord& node) {
    return launcher.StateOf(node.id) == launcher::ProcessState::kUp;
  });
  if (!stored.unfinished && (!runs || record.forming != launcher::Forming::kFormed)) {
    return process::Refused({absl::StrCat("the cluster in ", launcher.dir().shown(), " is down"),
                             "only running nodes can report what data survives",
                             process::Command({"up"})});
  }
  const control::WriterPositions writers = launcher::AskWriters(launcher);
  ASSIGN_OR_RETURN(auto plan, launcher::PlanRecovery(launcher, writers, stored.unfinished));
  if (plan.quorum_lost) return RecoveryChoice{Step::kBegin, std::move(plan), writers};
  if (stored.rebuilding) return RecoveryChoice{Step::kFinish, *stored.rebuilding};
  return RecoveryChoice{Step::kOnlyPages, {}};
}

std::string ServeCommand(const launcher::Launcher& launcher) {
  if (const auto pod = launcher.record().deployment.FirstPod())
    return pod->HelmUpgrade("--set recovery=false");
  return (launcher.record().on_hosts() ? "hexad join on each host, then " : "") +
         process::Command({"up"});
}

// Starts what the recovery has stopped, or says how.
absl::Status ResumeService(const Session& session, const launcher::Launcher& launcher) {
  if (launcher.record().on_hosts()) {
    session.Say("Next:  " + ServeCommand(launcher));
    return absl::OkStatus();
  }
  const console::VerbEnd up = RunInnerVerb(session.dir, {"up"});
  for (const std::string& line : up.lines) session.Say(line);
  return up.status;
}

// OK if the lost pages may be zeroed, or if there are only volumes that could not be checked.
absl::Status GetConsentForPages(const Session& session, const RecoverOptions& options,
                                const LostVolumes& lost) {
  if (std::ranges::none_of(lost, [](const auto& volume) { return volume.pages.ok(); }))
    return absl::OkStatus();
  if (!options.unsafe) return process::Refused(LostPagesProblem());
  return Confirm(session, options,
                 "Store zeros in these pages? If their volume has a writer, all writers stop.");
}

absl::Status RecoverOnlyPages(const Session& session, const RecoverOptions& options,
                              launcher::Launcher& launcher) {
  ASSIGN_OR_RETURN(const auto lost,
                   ShowLostPages(session, launcher, launcher::ScanScope::kDamagedVolumes));
  if (lost.empty()) {
    return process::Refused({"no quorum is lost, so nothing was changed",
                             "an ordinary repair replaces lost disks, and loses nothing",
                             process::Command({"status"})});
  }
  if (options.dry_run) {
    if (session.json) session.Add("dry_run", true);
    session.Say("To store zeros in lost pages:  " + process::Command({"recover", "--unsafe"}));
    return absl::OkStatus();
  }
  absl::Status status = GetConsentForPages(session, options, lost);
  if (!status.ok()) return status;
  status = ZeroLostPages(session, launcher, lost);
  if (options.unsafe) status.Update(ResumeService(session, launcher));
  return status;
}

absl::Status RecoverPages(const Session& session, const RecoverOptions& options,
                          launcher::Launcher& launcher, const control::Plan& plan) {
  using launcher::ScanScope;
  ASSIGN_OR_RETURN(const auto lost, ShowLostPages(session, launcher,
                                                  plan.IsUnsafe() ? ScanScope::kAllVolumes
                                                                  : ScanScope::kDamagedVolumes));
  if (GetConsentForPages(session, options, lost).ok())
    return ZeroLostPages(session, launcher, lost);
  return process::Failed(absl::StatusCode::kDataLoss, LostPagesProblem());
}

absl::StatusOr<launcher::StoredPlans> PrepareToResume(const Session& session,
                                                      launcher::Launcher& launcher) {
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  auto stored = launcher::ReadStoredPlans(launcher.dir());
  if (!stored.ok()) return stored;
  if (const auto& plan = stored->unfinished ? stored->unfinished : stored->rebuilding) {
    session.Say("resuming the recovery that was confirmed earlier");
    RETURN_IF_ERROR(launcher::StartPlannedNodes(launcher, *plan));
  }
  return stored;
}

// Runs the cluster-wide phase. Takes the lock once nobody has to answer any more. Returns no plan
// if no quorum is lost.
absl::StatusOr<std::optional<control::Plan>> RecoverCluster(const Session& session,
                                                            const RecoverOptions& options,
                                                            launcher::Launcher& launcher,
                                                            const launcher::ShowProgress& show) {
  ASSIGN_OR_RETURN(const auto stored, PrepareToResume(session, launcher));
  const size_t nodes = launcher.record().nodes.size();
  const uint64_t cluster = launcher.record().cluster;
  ASSIGN_OR_RETURN(const auto choice, ChooseRecovery(launcher, stored));
  if (choice.step == RecoveryChoice::Step::kOnlyPages) return std::nullopt;
  if (choice.step == RecoveryChoice::Step::kFinish) return choice.plan;
  if (choice.step == RecoveryChoice::Step::kBegin) {
    ShowRecoveryPlan(session, launcher, choice.plan, false);
    if (launcher.record().on_hosts()) {
      absl::Status ready = launcher::CheckHostNodesRun(choice.plan);
      if (ready.ok()) ready = launcher::CheckHostWritersStopped(launcher);
      if (!ready.ok()) return ready;
    }
    RETURN_IF_ERROR(GetConsent(session, options, choice.plan));
    session.Take();
  }
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  ASSIGN_OR_RETURN(const auto now, launcher::ReadStoredPlans(launcher.dir()));
  if (now.unfinished != stored.unfinished || launcher.record().cluster != cluster ||
      launcher.record().nodes.size() != nodes) {
    return process::Refused(
        {"another command changed the cluster first", "", process::Command({"status"})});
  }
  absl::StatusOr<control::Plan> plan = choice.plan;
  if (choice.step == RecoveryChoice::Step::kBegin) {
    plan = launcher::BeginRecovery(launcher, choice.plan, choice.writers, stored.unfinished);
  }
  if (!plan.ok()) return plan;
  return launcher::ReconfigureCluster(launcher, *std::move(plan), show);
}

absl::Status ShowDryRecovery(const Session& session, const RecoverOptions& options,
                             launcher::Launcher& launcher) {
  ASSIGN_OR_RETURN(const auto stored, launcher::ReadStoredPlans(launcher.dir()));
  ASSIGN_OR_RETURN(const auto choice,
                   stored.unfinished
                       ? RecoveryChoice{RecoveryChoice::Step::kReconfigure, *stored.unfinished}
                       : ChooseRecovery(launcher, stored));
  if (choice.step == RecoveryChoice::Step::kOnlyPages)
    return RecoverOnlyPages(session, options, launcher);
  if (choice.step == RecoveryChoice::Step::kFinish && !session.json) {
    session.Say("would finish an earlier recovery: wait for its volumes and write its report");
    session.Say("Apply:  " + process::Command({"recover"}));
    return absl::OkStatus();
  }
  const bool resumes = choice.step != RecoveryChoice::Step::kBegin;
  if (resumes) session.Say("would resume this unfinished recovery:");
  ShowRecoveryPlan(session, launcher, choice.plan, true);
  session.Say("Damaged pages are found and listed after the rebuild, before any is zeroed.");
  const bool needs_flag = choice.plan.IsUnsafe() && !resumes;
  session.Say("Apply:  " + (needs_flag ? process::Command({"recover", "--unsafe"})
                                       : process::Command({"recover"})));
  return absl::OkStatus();
}

absl::Status VolumesNotRecovered(const control::Outcome& outcome, const std::string& report) {
  std::vector<std::string> names;
  names.reserve(outcome.troubles.size());
  for (const auto& [name, why] : outcome.troubles) names.push_back(name);
  return process::Failed(
      absl::StatusCode::kDataLoss,
      {absl::StrCat(names.size() == 1 ? "volume " : "volumes ", absl::StrJoin(names, ", "),
                    " could not be recovered"),
       absl::StrCat(names.front(), ": ", outcome.troubles.begin()->second),
       absl::StrCat("read ", report, ", and run: ", process::Command({"doctor"}),
                    outcome.cut_pending ? "; then retry: " + process::Command({"recover"}) : "")});
}

absl::Status RunRecover(const Session& session, const RecoverOptions& options) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (options.dry_run) return ShowDryRecovery(session, options, *launcher);
  const InterruptMessage message("interrupted; to continue: " + process::Command({"recover"}));
  auto progress =
      std::make_unique<Progress>("rebuilding", "segments", session.progress && !session.json);
  const auto show = [&](uint64_t rebuilt, uint64_t of) { progress->Set(rebuilt, of); };
  ASSIGN_OR_RETURN(const auto recovered, RecoverCluster(session, options, *launcher, show));
  const std::optional<control::Plan>& plan = recovered;
  if (!plan.has_value()) return RecoverOnlyPages(session, options, *launcher);
  session.Say("each volume can open once it is rebuilt; to serve them meanwhile: " +
              ServeCommand(*launcher));
  const auto outcome = launcher::FinishRecovery(*launcher, *plan, show);
  progress.reset();
  if (!outcome.ok()) return outcome.status();
  const std::string report = launcher::ReportFile(launcher->dir(), *plan);
  if (session.json) {
    session.Print(ShownPlan(*plan));
    session.Add("report", report);
  }
  for (const auto& [name, vdl] : outcome->opened_at) {
    session.Say(absl::StrCat("volume ", name, " opened at LSN ", Thousands(vdl.value())));
  }
  for (const control::PlannedNode& node : plan->nodes) {
    if (!node.vacant) continue;
    session.Say(absl::StrCat(
        node.node.value(), " cannot start and was left out; see: ", process::Command({"doctor"})));
  }
  absl::Status status = RecoverPages(session, options, *launcher, *plan);
  if (absl::IsCancelled(status)) return status;
  session.Say("recovered; the report is " + report);
  status.Update(ResumeService(session, *launcher));
  return outcome->troubles.empty() ? status : VolumesNotRecovered(*outcome, report);
}

}  // namespace

void AddRecover(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand(
      "recover", "Rebuild the cluster from the surviving disks after losing quorum");
  auto options = std::make_shared<RecoverOptions>();
  verb->add_flag("--dry-run", options->dry_run,
                 "Show which data is intact and which may be missing; change nothing");
  verb->add_flag("--yes", options->yes,
                 "Confirm that the missing disks are permanently lost, without a prompt");
  verb->add_flag("--unsafe", options->unsafe,
                 "Proceed without an intact read quorum, and store zeros in pages that no copy can "
                 "read; acknowledged commits may be lost");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunRecover(session, *options); };
  });
}

}  // namespace hexad::cli
