// hexad heal [TARGET]: ends network and disk faults.
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/faults/end_fault.h"
#include "cli/faults/fault_timer.h"
#include "cli/format.h"
#include "cli/status/fault_marks.h"
#include "cli/verbs/verbs.h"
#include "launcher/link_plan.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

struct HealOptions {
  std::string target;  // empty: all
  bool dry_run = false;
  uint64_t expire = 0;  // the id of a fault, for its timer
  std::string after;
};

// "n2: fsync +50 ms, 18 links". Cutting one zone off takes that many.
std::string SummaryOf(launcher::FaultsInForce faults) {
  const size_t all = launcher::InWords(faults).size();
  faults.links = {};
  std::vector<std::string> parts = launcher::InWords(faults);
  if (all > parts.size()) parts.push_back(Count(all - parts.size(), "link"));
  return absl::StrJoin(parts, ", ");
}

absl::Status RunHeal(const Session& session, const HealOptions& options) {
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const launcher::DirLock lock, launcher.Lock());
  RETURN_IF_ERROR(launcher::CheckTakesFaults(launcher.dir()));
  launcher::FaultsInForce faults = launcher::FaultsOf(launcher.dir());
  launcher::ProcessNames ends;
  if (!options.target.empty()) {
    ASSIGN_OR_RETURN(ends, launcher::ResolveEndpoints(launcher.dir(), options.target));
    faults = FaultsTouching(faults, ends);
  }
  if (!options.dry_run) {
    absl::Status healed = RemoveFaults(launcher, faults);
    if (options.target.empty()) healed.Update(launcher::HealFaults(launcher));
    NoteFaults(session, launcher);
    RETURN_IF_ERROR(healed);
    NoteHealed(launcher, ends);
  }
  const std::vector<std::string> ended = launcher::InWords(faults);
  for (const std::string& fault : ended) {
    session.Say(absl::StrCat(options.dry_run ? "would heal " : "healed ", fault));
  }
  if (ended.empty()) {
    session.Say(absl::StrCat("nothing to heal: no network or disk fault is active",
                             options.target.empty() ? "" : " on " + options.target));
  }
  if (session.json) {
    session.Print(
        {{"healed", ended}, {"summary", SummaryOf(faults)}, {"dry_run", options.dry_run}});
  }
  return absl::OkStatus();
}

}  // namespace

void AddHeal(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("heal", "Remove injected network and disk faults");
  auto options = std::make_shared<HealOptions>();
  verb->add_option("TARGET", options->target,
                   "Only the faults of these processes or zones: n3,az:b (default: all)");
  verb->add_flag("--dry-run", options->dry_run,
                 "List the faults that would be removed; change nothing");
  verb->add_option("--expire", options->expire, "Used by --for")->group("");
  verb->add_option("--after", options->after, "Used by --for")->group("");
  verb->callback([&session, options] {
    session.run = [&session, options]() -> absl::Status {
      if (options->expire == 0) return RunHeal(session, *options);
      ASSIGN_OR_RETURN(const auto length, ParseFaultLength(options->after));
      return RunFaultTimer(session, options->expire, length.value_or(absl::ZeroDuration()));
    };
  });
}

}  // namespace hexad::cli
