#include "cli/snapshots/replace_data.h"

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/guards/backup_guard.h"
#include "cli/history/record_event.h"
#include "cli/history/snapshot_text.h"
#include "cli/past.h"
#include "cli/servers/access_watch.h"
#include "cli/servers/groups.h"
#include "cli/servers/server_effects.h"
#include "cli/snapshots/take_snapshot.h"
#include "control/jobs/job_registers.h"
#include "control/snapshots.h"
#include "control/time_travel.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/look.h"
#include "launcher/servers/branch_lock.h"
#include "launcher/snapshots/move_volume.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using compute::SnapshotInfo;

std::string NewUndoName() {
  return GeneratedSnapshotName(compute::SnapshotKind::kUndo, NowMicros() / 1'000);
}

absl::Status CheckMayMoveAll(const launcher::Launcher& launcher, const VolumeSet& set,
                             const ReplaceOptions& options) {
  if (set.group && !set.group->clone_at.empty()) return launcher::CheckGroupComplete(*set.group);
  for (const compute::VolumeEntry& volume : set.volumes)
    RETURN_IF_ERROR(launcher::CheckMayMove(launcher, volume.name, options.overrides));
  return absl::OkStatus();
}

absl::Status ShowMove(const Session& session, launcher::Launcher& launcher, const VolumeSet& set,
                      const std::string& state) {
  const compute::VolumeEntry& first = set.volumes.front();
  ASSIGN_OR_RETURN(const control::ServerSpec server, ServerOrNone(launcher, first.name));
  Effects effects = {"keep the current state as a snapshot, but not the commits before it"};
  for (std::string& effect : EffectsOfBacktrack(server)) effects.push_back(std::move(effect));
  const control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  for (const control::JobStatus& job : cluster.jobs.all) {
    if (job.id.volume != first.name || !job.spec.ok()) continue;
    const auto usage = cluster.usage.find(first.timeline.value());
    effects.push_back(
        "begin a new series of its backup, which uploads the whole volume" +
        (usage == cluster.usage.end() ? "" : ", about " + Bytes(usage->second.live_bytes)));
  }
  const nlohmann::ordered_json cost = {
      {"text", "it hides all commits since " + state}, {"bad", true}, {"breaks", nullptr}};
  if (session.json) session.Print({{"volume", set.name}, {"dry_run", true}, {"cost", cost}});
  session.Say(absl::StrCat("would give volume ", set.name, " the data of ", state));
  PrintEffects(session, effects);
  return absl::OkStatus();
}

// A backup that is behind does not stop the move, because the undo keeps what it lacks.
void FinishBackupSeries(const Session& session, const launcher::Launcher& launcher,
                        const compute::VolumeEntry& volume) {
  auto backup = BackupGuard::Of(launcher, volume);
  const absl::Status finished =
      backup.ok() && *backup ? (*backup)->CatchUpAndCheck() : backup.status();
  if (!finished.ok())
    session.Say("its backup will lack the last commits: " + process::ProblemOf(finished).what);
}

// `event` is for the history. REQUIRES: LockBranch.
absl::Status MoveToSnapshot(const Session& session, launcher::Launcher& launcher,
                            const VolumeSet& set, const std::string& snapshot,
                            const std::string& event) {
  const std::string& first = set.volumes.front().name;
  const std::string undo = NewUndoName();
  const AccessWatch watch(launcher, first);
  ASSIGN_OR_RETURN(const control::ServerSpec server, ServerOrNone(launcher, first));
  const bool resumes = set.group && !set.group->backtrack_to.empty();
  for (const compute::VolumeEntry& volume : set.volumes)
    FinishBackupSeries(session, launcher, volume);
  if (!resumes) session.Say("keeping its current state as the snapshot " + undo);
  if (set.group) {
    RETURN_IF_ERROR(launcher::MoveGroup(launcher, *set.group, snapshot, undo));
    if (resumes || !server.stopped)
      RETURN_IF_ERROR(
          RunGroupServer(session, launcher, {.engine = "redis", .volume = set.name}, 0));
    session.Take();
  } else {
    ASSIGN_OR_RETURN(const auto went, launcher::MoveVolume(launcher, set.name, snapshot, undo));
    if (went.server) session.Say(absl::StrCat(server.engine, " restarted at ", went.address));
  }
  RecordEvent(launcher, first, event);
  if (session.json) session.Print({{"volume", set.name}, {"undo", undo}});
  watch.ReportBacktrack(session);
  // After an interruption, it has some shards of each state.
  if (!resumes) session.Say("Undo:  " + process::Command({"backtrack", set.name, "--to", undo}));
  return absl::OkStatus();
}

// Empty if it holds nothing.
absl::StatusOr<std::string> ContentsOf(const launcher::Launcher& launcher,
                                       const std::string& volume) {
  ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), volume));
  ASSIGN_OR_RETURN(const Lsn newest, view.ConfirmNewest());
  if (newest.IsNone()) return "";
  ASSIGN_OR_RETURN(const bool has_files, control::HoldsFiles(launcher.cluster(), volume));
  if (has_files) return "files";
  return launcher::HoldsTables(launcher, volume) ? "DynamoDB tables" : "SQL tables or raw pages";
}

absl::Status CheckAlike(const launcher::Launcher& launcher, const VolumeSet& source,
                        const VolumeSet& target, bool is_of_now) {
  ASSIGN_OR_RETURN(const auto theirs, ServerOrNone(launcher, source.volumes.front().name));
  ASSIGN_OR_RETURN(const auto ours, ServerOrNone(launcher, target.volumes.front().name));
  std::string why;
  if (theirs.has_init_sql && !ours.has_init_sql && (theirs.stopped || !is_of_now))
    why = "its --init-sql may not have run; start its server, and omit --at";
  const quorum::Membership& from = source.volumes[0].first_pg;
  const quorum::Membership& to = target.volumes[0].first_pg;
  if (from.write != to.write) why = "their write quorums differ";
  if (source.name == target.name) why = "they are one volume";
  if (theirs.engine != ours.engine) why = "they do not have the same kind of server";
  if (theirs.engine.empty() && ours.engine.empty()) {
    ASSIGN_OR_RETURN(const std::string given, ContentsOf(launcher, source.name));
    ASSIGN_OR_RETURN(const std::string held, ContentsOf(launcher, target.name));
    if (given != held && !given.empty() && !held.empty())
      why = absl::StrCat(source.name, " holds ", given, ", and ", target.name, " holds ", held);
  }
  if (source.volumes.size() != target.volumes.size()) why = "their numbers of shards differ";
  if (source.volumes[0].page_size != target.volumes[0].page_size) why = "their page sizes differ";
  if (why.empty()) return absl::OkStatus();
  return process::Refused({absl::StrCat(source.name, " cannot replace ", target.name), why,
                           process::Command({"volume", "list"})});
}

}  // namespace

absl::StatusOr<std::optional<SnapshotInfo>> SnapshotToReturnTo(const launcher::Launcher& launcher,
                                                               const std::string& volume,
                                                               const std::string& text) {
  ASSIGN_OR_RETURN(const auto group, launcher::FindWholeGroup(launcher, volume));
  if (!group || group->backtrack_to.empty() || control::IsSnapshotName(text))
    return control::FindSnapshot(launcher.cluster(), group ? group->VolumeOf(1) : volume, text);
  ASSIGN_OR_RETURN(const VolumeSet set, VolumeSet::Find(launcher, volume));
  ASSIGN_OR_RETURN(const auto all, control::SnapshotsOf(launcher.cluster(), set.volumes[0].id()));
  for (auto snapshot = all.rbegin(); snapshot != all.rend(); ++snapshot) {
    launcher::Lsns lsns;
    for (const compute::VolumeEntry& shard : set.volumes) {
      ASSIGN_OR_RETURN(const auto own,
                       control::FindSnapshot(launcher.cluster(), shard.name, snapshot->name));
      if (!own || own->lsn.value() != group->backtrack_to.at(lsns.size())) break;
      lsns.push_back(own->lsn.value());
    }
    if (lsns == group->backtrack_to) return *snapshot;
  }
  return std::nullopt;
}

absl::StatusOr<std::string> RetainedLsnsOf(const launcher::Launcher& launcher,
                                           const std::string& volume, const std::string& snapshot) {
  ASSIGN_OR_RETURN(const VolumeSet set, VolumeSet::Find(launcher, volume));
  launcher::Lsns lsns;
  for (const compute::VolumeEntry& shard : set.volumes) {
    ASSIGN_OR_RETURN(const auto own,
                     control::FindSnapshot(launcher.cluster(), shard.name, snapshot));
    if (!own || own->timeline != shard.timeline) return "";
    ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), shard.name));
    v1::Target target;
    target.set_lsn(lsns.emplace_back(own->lsn.value()));
    const absl::Status retained = CheckTarget(view, target, snapshot, PastOf::kBranches);
    if (absl::IsOutOfRange(retained)) return "";
    RETURN_IF_ERROR(retained);
  }
  return absl::StrJoin(lsns, "/");
}

absl::Status RunBacktrackToSnapshot(const Session& session, launcher::Launcher& launcher,
                                    const std::string& volume, const SnapshotInfo& target,
                                    const ReplaceOptions& options) {
  ASSIGN_OR_RETURN(const auto lock, launcher::LockBranch(launcher, volume));
  ASSIGN_OR_RETURN(const VolumeSet set, VolumeSet::Find(launcher, volume));
  RETURN_IF_ERROR(CheckMayMoveAll(launcher, set, options));
  if (options.dry_run) return ShowMove(session, launcher, set, "snapshot " + SnapshotText(target));
  session.Say(absl::StrCat("returning volume ", volume, " to snapshot ", SnapshotText(target)));
  return MoveToSnapshot(session, launcher, set, target.name, "backtrack to " + target.name);
}

// The source's state becomes a snapshot of the volume first, so that all shards get one moment.
absl::Status RunReplace(const Session& session, const Replacement& replacement,
                        const ReplaceOptions& options) {
  constexpr int64_t kStagedLifetimeMs = int64_t{24} * 3'600'000;
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  ASSIGN_OR_RETURN(const VolumeSet source, VolumeSet::Find(launcher, replacement.source));
  ASSIGN_OR_RETURN(const auto lock, launcher::LockBranch(launcher, replacement.volume));
  ASSIGN_OR_RETURN(const VolumeSet target, VolumeSet::Find(launcher, replacement.volume));
  RETURN_IF_ERROR(CheckAlike(launcher, source, target, replacement.at.empty()));
  RETURN_IF_ERROR(CheckMayMoveAll(launcher, target, options));
  const std::string state = source.name + (replacement.at.empty() ? "" : "@" + replacement.at);
  if (options.dry_run) return ShowMove(session, launcher, target, state);
  const SnapshotInfo staged{.kind = compute::SnapshotKind::kUndo,
                            .name = NewUndoName() + "-new",
                            .expires_ms = NowMicros() / 1'000 + kStagedLifetimeMs};
  RETURN_IF_ERROR(TakeSnapshots(launcher, source, replacement.at, target, staged).status());
  session.Say(absl::StrCat("giving volume ", target.name, " the data of ", state));
  RETURN_IF_ERROR(MoveToSnapshot(session, launcher, target, staged.name, "replace by " + state));
  return DropSnapshots(launcher, target, staged.name);
}

}  // namespace hexad::cli
