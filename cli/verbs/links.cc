// hexad cut, slow and disk: the links and disks of a test cluster (hexad up --faults).
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/faults/corrupt.h"
#include "cli/faults/fault_timer.h"
#include "cli/format.h"
#include "cli/status/fault_marks.h"
#include "cli/status_view.h"
#include "cli/target.h"
#include "cli/verbs/costs.h"
#include "cli/verbs/verbs.h"
#include "launcher/link_plan.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/value_syntax.h"

namespace hexad::cli {
namespace {

using launcher::LinkPlan;
using Planner = std::function<absl::StatusOr<LinkPlan>(launcher::Launcher&)>;

struct Consent {
  bool dry_run = false;
  bool force = false;
  std::string length;  // --for
};

absl::StatusOr<std::optional<uint64_t>> MicrosOption(const std::string& flag,
                                                     const std::string& text) {
  if (text.empty()) return std::nullopt;
  ASSIGN_OR_RETURN(const absl::Duration delay,
                   ParseDurationOption(flag, text, absl::ZeroDuration(), absl::Minutes(1)));
  return absl::ToInt64Microseconds(delay);
}

absl::StatusOr<std::optional<uint64_t>> BandwidthOption(const std::string& text) {
  if (text.empty()) return std::nullopt;
  const auto rate = process::ParseByteRate(text);
  if (rate && (*rate == 0 || (*rate >= 1'000 && *rate <= 1'000'000'000'000))) return rate;
  return process::WrongUsage({"--bandwidth cannot be '" + text + "'",
                              "it must be from 1kB/s to 1TB/s, or 0 for no limit",
                              "--bandwidth 1MB/s"});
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
  ASSIGN_OR_RETURN(const auto length, ParseFaultLength(consent.length));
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
  launcher::FaultEntry fault = FaultNow(session, *plan);
  if (length) RETURN_IF_ERROR(StartFaultTimer(*launcher, fault, *length));
  const absl::Status done = launcher::Execute(*launcher, *plan);
  NoteFaults(session, *launcher, fault);
  if (!done.ok()) return done;
  // The console has a button for it.
  const bool only_removes = fault.what == "slow" &&
                            fault.disk_us + fault.net_us + fault.jitter_us + fault.bytes_per_s == 0;
  if (!session.hear && !only_removes) {
    session.Say(absl::StrCat(
        length ? "it ends in " + DurationText(*length) + ", or with:  " : "end it with:  ",
        process::Command({"heal"})));
  }
  if (session.json) session.Print(PlanJson(*plan, false));
  return absl::OkStatus();
}

void AddConsent(CLI::App* verb, const std::shared_ptr<Consent>& consent) {
  AddForOption(*verb, consent->length);
  verb->add_flag("--dry-run", consent->dry_run,
                 "Show the plan and its effect on quorums; change nothing");
  verb->add_flag("--force", consent->force, "Proceed even if a volume would lose quorum");
}

void AddCut(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("cut", "Partition the network (needs up --faults)");
  auto request = std::make_shared<launcher::CutRequest>();
  auto consent = std::make_shared<Consent>();
  verb->add_option("A", request->a, "One side, comma-separated: n1,az:b,compute,bench")->required();
  verb->add_option("B", request->b, "The other side (default: everything else)");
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
  std::string jitter;
  std::string bandwidth;
};

absl::StatusOr<launcher::SlowRequest> RequestOf(const SlowFlags& flags) {
  launcher::SlowRequest request{.target = flags.target, .disk_us = {}, .net_us = {}};
  ASSIGN_OR_RETURN(request.disk_us, MicrosOption("--disk", flags.disk));
  ASSIGN_OR_RETURN(request.net_us, MicrosOption("--net", flags.net));
  ASSIGN_OR_RETURN(request.jitter_us, MicrosOption("--jitter", flags.jitter));
  ASSIGN_OR_RETURN(request.bytes_per_s, BandwidthOption(flags.bandwidth));
  return request;
}

void AddSlow(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("slow", "Slow down a disk or the network (needs up --faults)");
  auto flags = std::make_shared<SlowFlags>();
  auto consent = std::make_shared<Consent>();
  verb->add_option("TARGET", flags->target,
                   "Processes, zones or a server's volume, comma-separated: n3,az:b,compute,shop; "
                   "all mounts share the links of bench")
      ->required();
  verb->add_option("--disk", flags->disk,
                   "Delay added to each fsync, such as 50ms; 0ms removes it");
  verb->add_option("--net", flags->net,
                   "Delay added to all traffic to and from the target, each way, such as 20ms");
  verb->add_option("--jitter", flags->jitter,
                   "A further delay of that traffic, at random up to this");
  verb->add_option("--bandwidth", flags->bandwidth,
                   "Limit of each of the target's links, each way, such as 1MB/s; 0 removes it");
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

void AddDiskFault(CLI::App* verb, Session& session, const char* what) {
  auto target = std::make_shared<std::string>();
  auto consent = std::make_shared<Consent>();
  verb->add_option("TARGET", *target, "Nodes or zones, comma-separated: n3,az:b")->required();
  AddConsent(verb, consent);
  verb->callback([=, &session] {
    session.run = [=, &session] {
      const auto plan = [&](launcher::Launcher& launcher) {
        return PlanDiskFault(launcher, what, *target, CatchUpTimeout(*consent));
      };
      return RunPlan(session, plan, *consent);
    };
  });
}

void AddCorrupt(CLI::App& disk, Session& session) {
  CLI::App* verb =
      disk.add_subcommand("corrupt", "Flip bits in a node's data, and watch it being repaired");
  auto options = std::make_shared<CorruptOptions>();
  verb->add_option("TARGET", options->target, "Nodes or zones, comma-separated: n3,az:b")
      ->required();
  verb->add_option("--bits", options->bits, "How many, spread over one file")
      ->check(CLI::Range(1, 4'096))
      ->capture_default_str();
  verb->add_flag("--no-wait", options->no_wait, "Leave the damage to reads and the scrubber");
  verb->add_flag("--dry-run", options->dry_run, "Name the files; change nothing");
  verb->add_flag("--force", options->force, "Proceed even if too few intact copies would remain");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunCorrupt(session, *options); };
  });
}

}  // namespace

void AddLinks(CLI::App& app, Session& session) {
  AddCut(app, session);
  AddSlow(app, session);
  CLI::App* disk = app.add_subcommand("disk", "Break, fill or corrupt a disk (needs up --faults)");
  disk->require_subcommand(1);
  AddDiskFault(disk->add_subcommand("fail", "Make every fsync fail, which stops the node"), session,
               launcher::kDiskFail);
  AddDiskFault(disk->add_subcommand("full", "Make every write fail for lack of space"), session,
               launcher::kDiskFull);
  AddCorrupt(*disk, session);
}

}  // namespace hexad::cli
