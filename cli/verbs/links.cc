// hexad cut A[,B..] C[,D..] [--one-way] | heal | slow TARGET [--disk 50ms] [--net 20ms]: the links
// and disks of a test cluster (hexad up --faults).
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "cli/fault_marks.h"
#include "cli/status_view.h"
#include "cli/verbs/costs.h"
#include "cli/verbs/verbs.h"
#include "control/base/explain.h"
#include "launcher/link_plan.h"

namespace hexad::cli {
namespace {

using launcher::LinkPlan;
using Planner = std::function<absl::StatusOr<LinkPlan>(launcher::Launcher&)>;

constexpr uint64_t kLongestDelayMs = 60'000;

struct Consent {
  bool dry_run = false;
  bool force = false;
};

// "50ms" or "2s".
absl::StatusOr<uint64_t> MicrosOption(const std::string& option, const std::string& text) {
  absl::string_view digits = text;
  uint64_t unit_ms = 1;
  if (!absl::ConsumeSuffix(&digits, "ms") && absl::ConsumeSuffix(&digits, "s")) unit_ms = 1'000;
  uint64_t number = 0;
  if (digits.size() == text.size() || !absl::SimpleAtoi(digits, &number) ||
      number > kLongestDelayMs / unit_ms) {
    return control::WrongUsage({absl::StrCat(option, " ", text, " is not a delay of at most ",
                                             kLongestDelayMs / 1'000, "s"),
                                "", absl::StrCat(option, " 50ms")});
  }
  return number * unit_ms * 1'000;
}

void ShowPlan(const LinkPlan& plan) {
  for (const std::string& step : plan.steps) std::cout << "would " << step << "\n";
  std::cout << InShort(plan).text << "\n";
  PrintCosts(plan.costs, plan.remarks);
}

nlohmann::ordered_json PlanJson(const LinkPlan& plan, bool dry_run) {
  nlohmann::ordered_json json = {{"action", absl::StrJoin(plan.command, " ")},
                                 {"steps", plan.steps}};
  json["cost"] = ToJson(InShort(plan));
  json.update(CostsJson(plan.costs));
  json["remarks"] = plan.remarks;
  json["dry_run"] = dry_run;
  return json;
}

absl::Status RunPlan(const Session& session, const Planner& planner, const Consent& consent) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto lock = launcher->Lock();
  if (!lock.ok()) return lock.status();
  const auto plan = planner(*launcher);
  if (!plan.ok()) return plan.status();
  if (consent.dry_run) {
    if (session.json) {
      session.Print(PlanJson(*plan, true));
    } else {
      ShowPlan(*plan);
    }
    return absl::OkStatus();
  }
  if (absl::Status allowed = launcher::CheckCosts(plan->command, plan->costs, consent.force);
      !allowed.ok()) {
    return allowed;
  }
  const launcher::FaultEntry fault = FaultNow(session, *plan);
  const absl::Status done = launcher::Execute(*launcher, *plan);
  NoteFaults(session, *launcher, fault);
  if (!done.ok()) return done;
  // The console has a button for it.
  if (!session.hear) session.Say(absl::StrCat("end it with:  ", control::Command({"heal"})));
  if (session.json) session.Print(PlanJson(*plan, false));
  return absl::OkStatus();
}

absl::Status RunHeal(const Session& session, bool dry_run) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto lock = launcher->Lock();
  if (!lock.ok()) return lock.status();
  if (absl::Status takes = launcher::CheckTakesFaults(launcher->dir()); !takes.ok()) return takes;
  const std::vector<std::string> ending = launcher::InWords(launcher::FaultsOf(launcher->dir()));
  if (!dry_run) {
    const absl::Status healed = launcher::HealFaults(*launcher);
    NoteFaults(session, *launcher);
    if (!healed.ok()) return healed;
  }
  for (const std::string& fault : ending) {
    session.Say(absl::StrCat(dry_run ? "would heal " : "healed ", fault));
  }
  if (ending.empty()) session.Say("nothing to heal: no network or disk fault is active");
  if (session.json) session.Print({{"healed", ending}, {"dry_run", dry_run}});
  return absl::OkStatus();
}

void AddConsent(CLI::App* verb, const std::shared_ptr<Consent>& consent) {
  verb->add_flag("--dry-run", consent->dry_run,
                 "Show the plan and its effect on quorums; change nothing");
  verb->add_flag("--force", consent->force, "Proceed even if a volume would lose quorum");
}

void AddCut(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("cut", "Partition the network (needs up --faults)");
  auto request = std::make_shared<launcher::CutRequest>();
  auto consent = std::make_shared<Consent>();
  verb->add_option("A", request->a, "One side, comma-separated: n1,az:b,compute,bench")->required();
  verb->add_option("B", request->b, "The other side")->required();
  verb->add_flag("--one-way", request->one_way, "Block only the traffic from A to B");
  AddConsent(verb, consent);
  verb->callback([&session, request, consent] {
    session.run = [&session, request, consent] {
      return RunPlan(
          session,
          [&](launcher::Launcher& launcher) {
            return PlanCut(launcher, *request, CatchUpTimeout(*consent));
          },
          *consent);
    };
  });
}

struct SlowFlags {
  std::string target;
  std::string disk;
  std::string net;
};

absl::StatusOr<launcher::SlowRequest> RequestOf(const SlowFlags& flags) {
  launcher::SlowRequest request{.target = flags.target, .disk_us = {}, .net_us = {}};
  if (!flags.disk.empty()) {
    const auto delay = MicrosOption("--disk", flags.disk);
    if (!delay.ok()) return delay.status();
    request.disk_us = *delay;
  }
  if (!flags.net.empty()) {
    const auto delay = MicrosOption("--net", flags.net);
    if (!delay.ok()) return delay.status();
    request.net_us = *delay;
  }
  return request;
}

void AddSlow(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("slow", "Add network or disk latency (needs up --faults)");
  auto flags = std::make_shared<SlowFlags>();
  auto consent = std::make_shared<Consent>();
  verb->add_option("TARGET", flags->target,
                   "Processes or zones, comma-separated: n3,az:b,compute,bench")
      ->required();
  verb->add_option("--disk", flags->disk,
                   "Delay added to each fsync, such as 50ms; 0ms removes it");
  verb->add_option("--net", flags->net,
                   "Delay added to all traffic to and from the target, such as 20ms");
  AddConsent(verb, consent);
  verb->callback([&session, flags, consent] {
    session.run = [&session, flags, consent]() -> absl::Status {
      const auto request = RequestOf(*flags);
      if (!request.ok()) return request.status();
      return RunPlan(
          session, [&](launcher::Launcher& launcher) { return PlanSlow(launcher, *request); },
          *consent);
    };
  });
}

}  // namespace

void AddLinks(CLI::App& app, Session& session) {
  AddCut(app, session);
  AddSlow(app, session);
  CLI::App* heal = app.add_subcommand("heal", "Remove all injected network and disk faults");
  auto dry_run = std::make_shared<bool>(false);
  heal->add_flag("--dry-run", *dry_run, "List the faults that would be removed; change nothing");
  heal->callback([&session, dry_run] {
    session.run = [&session, dry_run] { return RunHeal(session, *dry_run); };
  });
}

}  // namespace hexad::cli
