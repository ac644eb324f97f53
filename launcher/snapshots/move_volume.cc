#include "launcher/snapshots/move_volume.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "control/admin_client.h"
#include "control/jobs/job_registers.h"
#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "control/volume_role.h"
#include "control/volume_view.h"
#include "files/mount/lineage.h"
#include "launcher/hosts/plan_hosts.h"
#include "launcher/mounts.h"
#include "launcher/servers/guard_checks.h"
#include "launcher/servers/shards/shard_group.h"
#include "launcher/servers/site_control.h"
#include "process/backtrack_file.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

using compute::SnapshotInfo;
using compute::VolumeEntry;

constexpr process::Millis kComputeCall{20'000};
constexpr int64_t kUndoLifetimeMs = int64_t{7} * 24 * 3'600'000;

struct Move {
  VolumeEntry volume;
  SnapshotInfo target;
  bool is_in_compute = false;
  std::shared_ptr<compute::Volume> writer = nullptr;
  EpochId epoch = {};  // of `writer`, in which it took the undo
};

// The backup continues in a new series, which records the old one as its origin.
absl::Status LetBackupFollow(const Launcher& launcher, const std::string& name) {
  ASSIGN_OR_RETURN(const VolumeEntry volume, control::FindVolume(launcher.cluster(), name));
  ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
  const control::JobRegisters jobs(nodes);
  auto job = jobs.Read({control::JobKind::kBackup, name});
  if (!job.ok()) return absl::IsNotFound(job.status()) ? absl::OkStatus() : job.status();
  if (job->timeline != volume.policy.moved_from || volume.timeline != volume.policy.moved_to)
    return absl::OkStatus();
  std::string& series = std::get<control::BackupSpec>(job->work).series;
  RETURN_IF_ERROR(jobs.NoteRestored(name, {volume.timeline, series, job->timeline}));
  series = control::NewSeriesId(compute::WallClockNow(), RandomId());
  job->timeline = volume.timeline;
  return jobs.Write(*job).status();
}

absl::StatusOr<Move> PlanMove(const Launcher& launcher, const std::string& volume,
                              const std::string& snapshot) {
  RETURN_IF_ERROR(LetBackupFollow(launcher, volume));  // an earlier move may have been killed
  ASSIGN_OR_RETURN(VolumeEntry entry, control::FindVolume(launcher.cluster(), volume));
  ASSIGN_OR_RETURN(const auto target, control::FindSnapshot(launcher.cluster(), volume, snapshot));
  if (!target) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {absl::StrCat("volume ", volume, " has no snapshot ", snapshot), "",
                            process::Command({"snapshot", "list", volume})});
  }
  return Move{std::move(entry), *target, control::OpenInCompute(launcher.cluster(), volume).ok()};
}

absl::Status KeepLastState(Launcher& launcher, Move& move, const std::string& undo) {
  const std::string& name = move.volume.name;
  ASSIGN_OR_RETURN(move.writer, FenceWriters(launcher, name));
  move.epoch = move.writer->Status().epoch;
  const int64_t now_ms = compute::WallClockNow().value() / 1'000;
  const SnapshotInfo last{compute::SnapshotKind::kUndo, undo, move.volume.id(), name, now_ms,
                          now_ms + kUndoLifetimeMs};
  return control::TakeSnapshot(launcher.cluster(), {name, "", {}, move.writer->vdl()},
                               {.snapshot = last})
      .status();
}

absl::Status SwapTimeline(Launcher& launcher, const Move& move) {
  const compute::VolumeStatus old = move.writer->Status();
  compute::CloneSpec spec{control::VolumeNameOf(move.target), old.name, {}, Lsn()};
  ASSIGN_OR_RETURN(spec.policy, control::BeginMove(launcher.cluster(), move.volume, move.epoch));
  spec.policy->is_copy = compute::files::IsCopy(old, move.volume.policy);
  spec.retention = old.manifest.retention;
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  RETURN_IF_ERROR(engine->Clone(spec).status());
  if (!launcher.record().on_hosts())
    RETURN_IF_ERROR(process::AnnounceBacktrack(launcher.dir().backtrack_file()));
  return LetBackupFollow(launcher, old.name);
}

// Every undo is complete before the first name moves.
absl::Status MoveAll(Launcher& launcher, std::vector<Move>& moves, const std::string& undo) {
  absl::Status done;
  for (Move& move : moves) {
    if (done.ok()) done = KeepLastState(launcher, move, undo);
  }
  for (const Move& move : moves) {
    if (done.ok()) done = SwapTimeline(launcher, move);
  }
  for (Move& move : moves) {
    move.writer.reset();
    if (!move.is_in_compute) continue;
    // A client may have made it open the old timeline again.
    const absl::Status closed = launcher.client().CloseVolume(move.volume.name, kComputeCall);
    if (!absl::IsNotFound(closed)) done.Update(closed);
    done.Update(launcher.client().OpenVolume(move.volume.name, kComputeCall));
  }
  return done;
}

}  // namespace

absl::Status CheckMayMove(const Launcher& launcher, const std::string& volume,
                          servers::GuardOverrides overrides) {
  ASSIGN_OR_RETURN(const VolumeEntry entry, control::FindVolume(launcher.cluster(), volume));
  RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), volume));
  RETURN_IF_ERROR(control::CheckPrimary(launcher.cluster(), volume));
  const std::string what = "cannot replace the data of volume " + volume;
  if (const auto mount = FindMount(launcher.dir(), volume); mount && mount->serves.empty())
    return process::Refused(
        {what, "it is mounted at " + mount->folder, process::Command({"umount", volume})});
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  if (engine->Condition().is_disk_scarce) {
    return process::Refused({what, "disk space is too scarce to keep its current state for an undo",
                             "free some space; see " + process::Command({"volume", "list"})});
  }
  ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
  ASSIGN_OR_RETURN(const auto jobs, control::JobRegisters(nodes).List());
  for (const control::JobStatus& job : jobs) {
    if (job.id.volume != volume || job.id.kind == control::JobKind::kBackup ||
        absl::IsNotFound(job.spec.status()))
      continue;
    return process::Refused(
        {what, absl::StrCat("its ", NameOf(job.id.kind), " cannot follow, and must begin anew"),
         process::Command(job.id.StopWords()) + "; then repeat this command" +
             (job.id.kind == control::JobKind::kMirror
                  ? ", drop the volume in the mirror's cluster, and start the mirror again"
                  : "")});
  }
  GuardChecks checks;
  checks.readers =
      servers::VolumeReaders::Find(launcher.cluster(), ReadersIn(&launcher.dir())).CheckNone(entry);
  return RefuseIfGuarded(what, checks, overrides);
}

absl::StatusOr<std::shared_ptr<compute::Volume>> FenceWriters(Launcher& launcher,
                                                              const std::string& volume) {
  // A compute that is fenced would step down for all its volumes.
  if (control::OpenInCompute(launcher.cluster(), volume).ok()) {
    const absl::Status closed = launcher.client().CloseVolume(volume, kComputeCall);
    if (!absl::IsNotFound(closed)) RETURN_IF_ERROR(closed);
  }
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  return engine->Open(volume, {});
}

absl::StatusOr<servers::BacktrackResult> MoveVolume(Launcher& launcher, const std::string& volume,
                                                    const std::string& snapshot,
                                                    const std::string& undo) {
  ASSIGN_OR_RETURN(Move move, PlanMove(launcher, volume, snapshot));
  std::vector<Move> moves = {std::move(move)};
  return BacktrackWithServer(ContextOf(launcher, *ControlOf(launcher, volume)), volume,
                             [&]() -> absl::StatusOr<v1::BacktrackAnswer> {
                               RETURN_IF_ERROR(MoveAll(launcher, moves, undo));
                               return v1::BacktrackAnswer();
                             });
}

absl::Status MoveGroup(Launcher& launcher, const control::ShardSpec& group,
                       const std::string& snapshot, const std::string& undo) {
  std::vector<Move> moves;
  Lsns targets;
  // The first shard's snapshot completes the undo, so it comes last.
  for (int index = group.count; index >= 1; --index) {
    ASSIGN_OR_RETURN(Move move, PlanMove(launcher, group.VolumeOf(index), snapshot));
    targets.insert(targets.begin(), move.target.lsn.value());
    moves.push_back(std::move(move));
  }
  return RewindGroup(launcher, group, targets, [&] { return MoveAll(launcher, moves, undo); });
}

}  // namespace hexad::launcher
