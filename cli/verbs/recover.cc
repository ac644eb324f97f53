// hexad recover [--dry-run] [--yes] [--unsafe]: gives up the disks that are lost, when so many are
// that no repair can begin (docs/operations.md, "A quorum is lost").
#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/progress.h"
#include "cli/table.h"
#include "cli/target.h"
#include "cli/verbs/inner_verb.h"
#include "cli/verbs/verbs.h"
#include "control/recovery/plan_json.h"
#include "control/recovery/recovery.h"
#include "launcher/engines/servers.h"
#include "launcher/machine/explain.h"

namespace hexad::cli {
namespace {

namespace recovery = launcher::recovery;

struct RecoverOptions {
  bool dry_run = false;
  bool yes = false;
  bool unsafe = false;
};

std::string NodesThatAre(const recovery::Plan& plan, recovery::DiskState state) {
  std::vector<std::string> names;
  for (const recovery::PlannedNode& node : plan.nodes) {
    if (node.state == state) names.push_back(node.node.value());
  }
  return absl::StrJoin(names, ", ");
}

void PrintRemainsOfPgs(const Session& session, const recovery::Plan& plan) {
  Table table({{"VOLUME"}, {"PG", Align::kRight}, {"DISKS LEFT"}, {"PROVEN"}});
  for (const recovery::PlannedVolume& volume : plan.volumes) {
    for (size_t i = 0; i < volume.pgs.size(); ++i) {
      const recovery::PlannedPg* pg = plan.FindPg(volume.pgs[i]);
      std::string left = "none";
      Cell proven("its pages are gone", Colour::kBad);
      if (pg != nullptr) {
        left = absl::StrCat(pg->Keepers().size(), " of ", pg->places.size(), ":");
        for (const NodeId& node : pg->Keepers()) absl::StrAppend(&left, " ", node.value());
        proven = pg->proven ? Cell("every acknowledged record is here", Colour::kGood)
                            : Cell("no read quorum: records may be missing", Colour::kWarning);
      }
      table.AddRow({volume.name, absl::StrCat(i), left, proven});
    }
  }
  if (!table.empty()) table.Print(std::cout, session.colour);
}

std::string VerdictOn(const recovery::PlannedVolume& volume) {
  if (volume.fate == recovery::Fate::kWhole) return "nothing acknowledged is missing.";
  if (volume.fate == recovery::Fate::kGone) {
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
  if (volume.fate == recovery::Fate::kCut) {
    text += "\n  It restarts from that commit: its earlier history and later records are dropped.";
  }
  if (!volume.unchecked_below.IsNone()) {
    absl::StrAppend(&text, "\n  Not proven: a PG has no record for a while before LSN ",
                    Thousands(volume.unchecked_below.value()), ". It is taken to have been idle.");
  }
  return text;
}

void PrintRecoveryPlan(const Session& session, const recovery::Plan& plan) {
  using recovery::DiskState;
  for (const auto& [state, words] :
       {std::pair(DiskState::kSurvives, "Survive: "), std::pair(DiskState::kEmpty, "Empty:   "),
        std::pair(DiskState::kLost, "Lost:    ")}) {
    const std::string nodes = NodesThatAre(plan, state);
    if (!nodes.empty()) std::cout << words << nodes << "\n";
  }
  PrintRemainsOfPgs(session, plan);
  for (const recovery::PlannedVolume& volume : plan.volumes) {
    std::cout << "Volume " << volume.name << ": " << VerdictOn(volume) << "\n";
    if (volume.name_given_back) std::cout << "  Its name is restored from its manifest.\n";
  }
  if (!plan.registers_proven) {
    std::cout << "Names have no read quorum: a volume of which no disk is left may not be listed,"
                 " and a dropped one may return.\n";
  }
  std::cout
      << "Computes and mounts stop, the cluster gets a new id, and empty disks are rebuilt.\n";
  if (!NodesThatAre(plan, DiskState::kLost).empty()) {
    std::cout << "The lost nodes' data directories are moved aside and can never rejoin.\n"
              << "If a lost node can start, do that instead:  " << launcher::Command({"up"})
              << "\n";
  }
}

nlohmann::ordered_json ShownPlan(const recovery::Plan& plan) {
  nlohmann::ordered_json json = recovery::PlanJson(plan);
  json.erase("registers");
  return json;
}

void ShowRecoveryPlan(const Session& session, const recovery::Plan& plan, bool dry_run) {
  if (!session.json) return PrintRecoveryPlan(session, plan);
  session.Print(ShownPlan(plan));
  if (dry_run) session.Add("dry_run", true);
}

absl::Status GetConsent(const Session& session, const RecoverOptions& options,
                        const recovery::Plan& plan) {
  if (plan.IsUnsafe() && !options.unsafe) {
    return launcher::Refused({"acknowledged commits may be lost, so nothing was changed",
                              "fewer disks are left than a read quorum",
                              "bring a lost node back, or accept the loss: " +
                                  launcher::Command({"recover", "--unsafe"})});
  }
  if (options.yes) return absl::OkStatus();
  std::vector<std::string> again = {"recover", "--yes"};
  if (options.unsafe) again.emplace_back("--unsafe");
  if (session.json || isatty(STDIN_FILENO) == 0) {
    return launcher::Refused({"nothing was changed",
                              "recovery needs confirmation that the disks are permanently lost",
                              launcher::Command(again)});
  }
  std::cout << "Are the missing disks permanently lost? Type yes: " << std::flush;
  std::string answer;
  if (std::getline(std::cin, answer) && answer == "yes") return absl::OkStatus();
  return launcher::Refused({"nothing was changed", "the answer was not yes", ""});
}

absl::StatusOr<recovery::Plan> PlanForLostQuorum(launcher::Launcher& launcher,
                                                 const std::optional<recovery::Plan>& unfinished) {
  const launcher::ClusterRecord& record = launcher.record();
  const bool runs = std::ranges::any_of(record.nodes, [&](const launcher::NodeRecord& node) {
    return launcher.StateOf(node.id) == launcher::ProcessState::kUp;
  });
  if (!unfinished.has_value() && (!runs || record.forming != launcher::Forming::kFormed)) {
    return launcher::Refused({absl::StrCat("the cluster in ", launcher.dir().shown(), " is down"),
                              "only running nodes can report what data survives",
                              launcher::Command({"up"})});
  }
  auto plan = recovery::PlanRecovery(launcher, unfinished);
  if (!plan.ok() || plan->quorum_lost) return plan;
  return launcher::Refused({"no quorum is lost, so nothing was changed",
                            "an ordinary repair replaces lost disks, and loses nothing",
                            launcher::Command({"status"})});
}

// Takes the lock once nobody has to answer any more.
absl::StatusOr<recovery::Outcome> RecoverCluster(const Session& session,
                                                 const RecoverOptions& options,
                                                 launcher::Launcher& launcher) {
  Progress progress("rebuilding", "segments", session.progress && !session.json);
  const auto show = [&](uint64_t whole, uint64_t of) { progress.Set(whole, of); };
  std::optional<recovery::Plan> unfinished;
  {
    const auto lock = launcher.Lock();
    if (!lock.ok()) return lock.status();
    auto found = recovery::ReadUnfinished(launcher.dir());
    if (!found.ok()) return found.status();
    unfinished = *std::move(found);
    if (unfinished.has_value()) {
      session.Say("resuming the recovery that was confirmed earlier");
      const auto can = recovery::CanGoOn(launcher, *unfinished);
      if (!can.ok()) return can.status();
      if (*can) return recovery::CarryOut(launcher, *unfinished, show);
    }
  }
  const uint64_t cluster = launcher.record().cluster;
  const auto agreed = PlanForLostQuorum(launcher, unfinished);
  if (!agreed.ok()) return agreed.status();
  ShowRecoveryPlan(session, *agreed, false);
  if (absl::Status consent = GetConsent(session, options, *agreed); !consent.ok()) return consent;
  session.Take();
  const auto lock = launcher.Lock();
  if (!lock.ok()) return lock.status();
  const auto now = recovery::ReadUnfinished(launcher.dir());
  if (!now.ok()) return now.status();
  if (*now != unfinished || launcher.record().cluster != cluster) {
    return launcher::Refused({"another recovery started first", "", launcher::Command({"status"})});
  }
  auto plan = recovery::BeginRecovery(launcher, *agreed, unfinished);
  if (!plan.ok()) return plan.status();
  return recovery::CarryOut(launcher, *std::move(plan), show);
}

absl::Status ShowDryRecovery(const Session& session, launcher::Launcher& launcher) {
  const auto unfinished = recovery::ReadUnfinished(launcher.dir());
  if (!unfinished.ok()) return unfinished.status();
  if (unfinished->has_value()) session.Say("would resume this unfinished recovery:");
  const auto plan =
      unfinished->has_value() ? **unfinished : PlanForLostQuorum(launcher, std::nullopt);
  if (!plan.ok()) return plan.status();
  ShowRecoveryPlan(session, *plan, true);
  const bool needs_flag = plan->IsUnsafe() && !unfinished->has_value();
  session.Say("Apply:  " + (needs_flag ? launcher::Command({"recover", "--unsafe"})
                                       : launcher::Command({"recover"})));
  return absl::OkStatus();
}

// `up` would start the server of a volume that is gone.
absl::Status ForgetServersOfGoneVolumes(launcher::Launcher& launcher, const recovery::Plan& plan) {
  const auto lock = launcher.Lock();
  if (!lock.ok()) return lock.status();
  for (const recovery::PlannedVolume& volume : plan.volumes) {
    if (volume.fate != recovery::Fate::kGone) continue;
    if (absl::Status done = launcher::ForgetServer(launcher, volume.name); !done.ok()) return done;
  }
  return absl::OkStatus();
}

absl::Status RunRecover(const Session& session, const RecoverOptions& options) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (options.dry_run) return ShowDryRecovery(session, *launcher);
  const auto outcome = RecoverCluster(session, options, *launcher);
  if (!outcome.ok()) return outcome.status();
  if (session.json) {
    session.Print(ShownPlan(outcome->plan));
    session.Add("report", outcome->report_file);
  }
  for (const auto& [name, vdl] : outcome->opened_at) {
    session.Say(absl::StrCat("volume ", name, " opened at LSN ", Thousands(vdl.value())));
  }
  session.Say("recovered; the report is " + outcome->report_file);
  if (absl::Status done = ForgetServersOfGoneVolumes(*launcher, outcome->plan); !done.ok()) {
    return done;
  }
  const console::VerbEnd up = RunInnerVerb(session.dir, {"up"});
  for (const std::string& line : up.lines) session.Say(line);
  if (outcome->troubles.empty()) return up.status;
  const auto& [name, why] = *outcome->troubles.begin();
  return launcher::Failed(
      absl::StatusCode::kDataLoss,
      {"volume " + name + " could not be recovered", why, "read " + outcome->report_file});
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
                 "Proceed with fewer disks than a read quorum; acknowledged commits may be lost");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunRecover(session, *options); };
  });
}

}  // namespace hexad::cli
