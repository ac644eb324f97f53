// hexad backtrack VOLUME --to LSN|TIME|-30s [--dry-run]: go back in place, in milliseconds; what is
// left behind stays a branch that can be returned to (docs/internals/forks.md).
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/dynamodb/remove_region.h"
#include "cli/format.h"
#include "cli/guards/guard_flags.h"
#include "cli/history/record_event.h"
#include "cli/history_times.h"
#include "cli/past.h"
#include "cli/servers/access_watch.h"
#include "cli/servers/groups.h"
#include "cli/servers/server_effects.h"
#include "cli/snapshots/replace_data.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "cli/verbs/costs.h"
#include "cli/verbs/verbs.h"
#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "control/volume_role.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/servers.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using process::Failed;

struct BacktrackOptions {
  std::string volume;
  std::string to;
  bool dry_run = false;
  servers::GuardOverrides overrides;
};

nlohmann::ordered_json CommitJson(const v1::Commit& commit) {
  nlohmann::ordered_json json{{"lsn", commit.lsn()}};
  if (commit.time_us() != 0) json["time"] = TimeText(commit.time_us());
  return json;
}

absl::Status CannotGoBack(const BacktrackOptions& options, const absl::Status& why) {
  return Failed(why.code(),
                {absl::StrCat("cannot backtrack volume ", options.volume, " to ", options.to),
                 std::string(why.message()), process::Command({"history", options.volume})});
}

// "33.0 s of commits (5,500 log records)"
std::string AmountOf(const HiddenBranch& hidden) {
  if (hidden.records == 0) return "nothing";
  std::string records = Count(hidden.records, "log record");
  if (hidden.first_us == 0 || hidden.last_us <= hidden.first_us) return records;
  return absl::StrCat(Seconds(static_cast<double>(hidden.last_us - hidden.first_us) / 1e6),
                      " of commits (", records, ")");
}

// The branch is returned to; what is visible now is left.
void PrintReturn(const Session& session, const BacktrackOptions& options, uint64_t lsn,
                 const v1::VolumeState& state, const v1::HistoryBranch& branch) {
  if (session.json) {
    session.Print({{"volume", options.volume},
                   {"dry_run", true},
                   {"would_return_to", lsn},
                   {"left_by_epoch", branch.left_by()},
                   {"vdl", state.vdl()}});
  } else {
    std::cout << "would return to LSN " << Thousands(lsn) << ", on the branch that epoch "
              << branch.left_by() << " left; the current state would be kept as a branch\n";
  }
}

// What would become invisible, and how to look at it first.
absl::Status RunDry(const Session& session, control::VolumeView& view,
                    const BacktrackOptions& options, const v1::Target& target,
                    const control::ServerSpec& server) {
  const Effects effects = EffectsOfBacktrack(server);
  const v1::VolumeState& state = view.state();
  const auto found = view.Locate(target);
  if (!found.ok()) return CannotGoBack(options, found.status());
  const v1::Commit& before = found->before();
  const std::string amount = AmountOf(DateBranchLeftBy(view, before.lsn()));
  const nlohmann::ordered_json cost =
      ToJson(CostInShort{.text = "it hides " + amount, .bad = true});
  if (const auto* branch = BranchWith(state, before.lsn())) {
    PrintReturn(session, options, before.lsn(), state, *branch);
    session.Say("would hide " + amount);
    if (session.json) session.Add("cost", cost);
    PrintEffects(session, effects);
    return absl::OkStatus();
  }
  if (session.json) {
    nlohmann::ordered_json json{{"volume", options.volume},
                                {"dry_run", true},
                                {"would_fork_at", CommitJson(before)},
                                {"vdl", state.vdl()},
                                {"can_go_back_to", state.history().retained_from()},
                                {"cost", cost}};
    if (found->has_after()) json["first_invisible"] = CommitJson(found->after());
    session.Print(json);
    PrintEffects(session, effects);
    return absl::OkStatus();
  }
  std::cout << "would backtrack to  " << CommitText(before) << "\n";
  if (found->has_after()) {
    std::cout << "would hide          " << CommitText(found->after()) << " to LSN "
              << Thousands(state.vdl()) << ": " << amount << "; kept as a branch\n";
  } else {
    std::cout << "would hide          nothing: that is the newest commit\n";
  }
  const std::string lsn = absl::StrCat(before.lsn());
  PrintEffects(session, effects);
  std::cout << "Preview:  "
            << (server.engine.empty() ? process::Command({"page", options.volume, "0", "--at", lsn})
                                      : process::Command({"clone", options.volume, "preview",
                                                          "--at", lsn, "--serve"}))
            << "    Apply:  " << process::Command({"backtrack", options.volume, "--to", lsn})
            << "\n";
  return absl::OkStatus();
}

// What it took a server that works on the volume.
void PrintServer(const servers::SavedServer& server, const servers::BacktrackResult& went) {
  if (went.waited.value_or(0) > 0) std::cout << Count(*went.waited, "client") << " waited\n";
  if (went.aborted > 0) {
    std::cout << Count(went.aborted, "open transaction") << " did not end in time and failed\n";
  }
  std::cout << server.spec.engine << " stopped in " << Micros(went.stop_us) << ", restarted at "
            << went.address << " in " << Micros(went.start_us) << "\n";
  if (went.replicas > 0) std::cout << Count(went.replicas, "replica") << " restarted\n";
}

// Within the retention window. REQUIRES: `options.to` names no snapshot.
absl::Status RunRewind(const Session& session, launcher::Launcher& launcher,
                       const BacktrackOptions& options, int64_t typed_us) {
  ASSIGN_OR_RETURN(const auto group, launcher::FindWholeGroup(launcher, options.volume));
  if (group)
    return RunGroupBacktrack(session, launcher, *group, {options.to, typed_us, options.dry_run});
  auto view = control::VolumeView::Of(launcher.cluster(), options.volume);
  if (!view.ok()) return view.status();
  absl::Status primary = control::CheckPrimary(view->replication(), options.volume);
  if (!primary.ok()) return primary;
  const auto target = ParseTargetAt(*view, options.to, typed_us);
  if (!target.ok()) return target.status();
  const absl::Status possible = CheckTarget(*view, *target, options.to, PastOf::kBranches);
  if (!possible.ok()) return CannotGoBack(options, possible);
  RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), options.volume));
  WarnOfUnpairing(launcher, options.volume);
  if (options.dry_run) {
    ASSIGN_OR_RETURN(const auto server, ServerOrNone(launcher, options.volume));
    return RunDry(session, *view, options, *target, server);
  }
  const AccessWatch watch(launcher, options.volume);
  const auto went = launcher::BacktrackWithServer(launcher, options.volume, *target);
  // A server that does not start has its own story: the volume did go back.
  if (!went.ok() && !process::ProblemOf(went.status()).next.empty()) return went.status();
  if (!went.ok()) return CannotGoBack(options, went.status());
  const v1::BacktrackAnswer* const done = &went->volume;
  RecordEvent(launcher, options.volume, absl::StrCat("backtrack to LSN ", done->forked_at().lsn()));
  if (session.json) {
    nlohmann::ordered_json json{{"volume", options.volume},
                                {"forked_at", CommitJson(done->forked_at())},
                                {"backtrack_us", done->backtrack_us()}};
    if (done->has_first_left()) json["first_invisible"] = CommitJson(done->first_left());
    if (done->newest_left() > 0) json["newest_invisible"] = done->newest_left();
    if (went->server) {
      if (went->waited) json["clients_waited"] = *went->waited;
      json["server_stop_us"] = went->stop_us;
      json["server_start_us"] = went->start_us;
      json["replicas_restarted"] = went->replicas;
    }
    session.Print(json);
    watch.ReportBacktrack(session);
    return absl::OkStatus();
  }
  std::cout << "volume " << options.volume << " backtracked to " << CommitText(done->forked_at())
            << " in " << Micros(done->backtrack_us()) << "\n";
  if (went->server) PrintServer(*went->server, *went);
  if (done->has_first_left()) {
    std::cout << "now hidden: " << CommitText(done->first_left()) << " and later\n";
  }
  watch.ReportBacktrack(session);
  if (done->newest_left() > 0) {
    std::cout << "Undo:  "
              << process::Command(
                     {"backtrack", options.volume, "--to", absl::StrCat(done->newest_left())})
              << "    History:  " << process::Command({"history", options.volume}) << "\n";
  }
  return absl::OkStatus();
}

absl::Status RunBacktrack(const Session& session, BacktrackOptions options) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(options.volume));
  const int64_t typed_us = NowMicros();
  const absl::Status parsed =
      IsLsnList(options.to) ? absl::OkStatus() : ParseTarget(options.to, typed_us).status();
  if (!control::IsSnapshotName(options.to)) RETURN_IF_ERROR(parsed);
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return parsed.ok() ? launcher.status() : parsed;
  ASSIGN_OR_RETURN(const auto snapshot, SnapshotToReturnTo(*launcher, options.volume, options.to));
  if (!snapshot) {
    RETURN_IF_ERROR(parsed);
    return RunRewind(session, *launcher, options, typed_us);
  }
  ASSIGN_OR_RETURN(options.to, RetainedLsnsOf(*launcher, options.volume, snapshot->name));
  if (!options.to.empty()) return RunRewind(session, *launcher, options, typed_us);
  return RunBacktrackToSnapshot(session, *launcher, options.volume, *snapshot,
                                {options.dry_run, options.overrides});
}

}  // namespace

void AddBacktrack(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand(
      "backtrack", "Rewind a volume in place to an earlier LSN, time or snapshot");
  auto options = std::make_shared<BacktrackOptions>();
  verb->add_option("VOLUME", options->volume, "Volume name")->required();
  AddTimeOption(*verb, options->to,
                "An LSN, a timestamp (2026-01-31T12:00:00Z), a relative time (-30s) or a snapshot",
                "--to,--at");
  verb->add_flag("--dry-run", options->dry_run,
                 "Show the target commit and every effect; change nothing");
  AddGuardFlags(*verb, {servers::Guard::kReaders}, options->overrides);
  verb->callback([&session, options] {
    if (options->to.empty()) throw CLI::RequiredError("--to");
    session.run = [&session, options] { return RunBacktrack(session, *options); };
  });
}

}  // namespace hexad::cli
