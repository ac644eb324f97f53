#include "launcher/time_travel.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "control/volume_policy.h"
#include "control/volume_view.h"
#include "launcher/look.h"
#include "launcher/mounts.h"
#include "launcher/server_files.h"
#include "launcher/volumes.h"
#include "process/backtrack_file.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "proto/release.h"
#include "servers/hosts/mount_flush.h"
#include "servers/reports/server_wait.h"

namespace hexad::launcher {
namespace {

constexpr process::Millis kOpen{20'000};
constexpr process::Millis kClose{15'000};

bool IsServerPaused(const Launcher& launcher, const std::string& volume,
                    const control::ServerSpec& spec) {
  if (!launcher.record().on_hosts()) return IsPaused(launcher.dir(), volume);
  if (spec.endpoint.pause_after_ms == 0) return false;
  const auto candidates = servers::ListCandidates(launcher.cluster(), volume);
  return candidates.ok() && servers::IsPausedEverywhere(*candidates, spec.generation);
}

// The compute opens what the folder remembers.
absl::Status Remember(Launcher& launcher, const std::string& clone, bool exists) {
  ASSIGN_OR_RETURN(const auto lock, launcher.Lock());
  ClusterRecord record = launcher.record();
  std::erase(record.clones, clone);
  if (exists) record.clones.push_back(clone);
  return launcher.dir().Save(record);
}

}  // namespace

absl::StatusOr<v1::BacktrackAnswer> Backtrack(Launcher& launcher, const std::string& volume,
                                              const v1::Target& target) {
  if (const auto mount = FindMount(launcher.dir(), volume)) {
    return process::Failed(absl::StatusCode::kFailedPrecondition,
                           {absl::StrCat("volume ", volume, " is mounted at ", mount->folder),
                            "a backtrack would change files while programs have them open",
                            process::Command({"umount", volume})});
  }
  auto answer = control::Backtrack(launcher.cluster(), volume, target);
  // Also after an error, which may have been a timeout.
  const absl::Status announced = hexad::process::AnnounceBacktrack(launcher.dir().backtrack_file());
  if (!answer.ok() || announced.ok()) return answer;
  return process::Failed(announced.code(),
                         {std::string(announced.message()), "", process::Command({"status"})});
}

void PauseExpiry(Launcher& launcher, const std::string& volume) {
  const absl::Status paused = control::PauseExpiry(launcher.cluster(), volume);
  if (paused.ok()) return;
  launcher.options().say(absl::StrCat(
      "the history of ", volume,
      " continues to expire while its server stops: ", process::ProblemOf(paused).what));
}

absl::Status SetRetention(Launcher& launcher, const std::string& volume,
                          const quorum::Retention& retention) {
  const auto server = FindServerSpec(launcher, volume);
  const bool is_served =
      server.ok() && !server->stopped && !IsServerPaused(launcher, volume, *server);
  const bool may_be_mounted = FindMount(launcher.dir(), volume) || is_served;
  absl::Status set = control::SetRetention(launcher.cluster(), volume, retention, may_be_mounted);
  if (!is_served || !absl::IsUnavailable(set)) return set;
  process::Problem story = process::ProblemOf(set);
  absl::StrAppend(&story.next, "; if the server keeps restarting, stop it first: ",
                  process::Command({server->engine, volume, "--stop"}));
  return process::Failed(set.code(), story);
}

absl::Status RequireSnapshotLevel(const Launcher& launcher, const std::string& what) {
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  if (engine->Condition().level >= proto::kSnapshotLevel) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {what + " needs the cluster's upgrade to be finished", "",
                          process::Command({"upgrade", "--finish"})});
}

absl::Status SetSizeLimit(Launcher& launcher, const std::string& volume, uint64_t bytes) {
  RETURN_IF_ERROR(RequireSnapshotLevel(launcher, "--max-size"));
  ASSIGN_OR_RETURN(const auto entry, control::FindVolume(launcher.cluster(), volume));
  const control::ClusterStatus cluster = CollectStatus(launcher);
  const auto own = std::ranges::find(cluster.volumes, volume, &control::VolumePicture::name);
  if (own == cluster.volumes.end()) return UnknownVolume(volume);
  const auto parent =
      std::ranges::find(cluster.volumes, entry.policy.parent, &control::VolumePicture::name);
  const uint64_t inherited = (parent == cluster.volumes.end() ? own : parent)->pages_seen;
  RETURN_IF_ERROR(
      control::ChangeVolumePolicy(launcher.cluster(), entry, [&](compute::VolumePolicy& policy) {
        if (policy.is_branch() && policy.inherited_pages == 0) policy.inherited_pages = inherited;
        policy.max_bytes = bytes;
      }));
  if (own->writer.empty()) return absl::OkStatus();
  // A writer reads the limit again when its retention is set.
  ASSIGN_OR_RETURN(const auto view, control::VolumeView::Of(launcher.cluster(), volume));
  const v1::History& history = view.state().history();
  return SetRetention(launcher, volume,
                      {history.retention_window_ms(), history.retention_log_bytes()});
}

absl::StatusOr<control::CloneResult> CloneVolume(Launcher& launcher,
                                                 const v1::CloneVolumeRequest& request) {
  control::MountFlush flush;
  if (!request.has_target()) {
    ASSIGN_OR_RETURN(flush, servers::FlushMount(launcher.cluster(), request.volume()));
  }
  auto clone = control::CloneVolume(launcher.cluster(), request, std::move(flush));
  if (!clone.ok()) return clone.status();
  if (!clone->holds_files) {
    RETURN_IF_ERROR(Remember(launcher, request.name(), true));
  }
  return clone;
}

absl::Status RememberClone(Launcher& launcher, const std::string& clone) {
  RETURN_IF_ERROR(Remember(launcher, clone, true));
  if (launcher.WriterState() != ProcessState::kUp) return absl::OkStatus();
  return launcher.client().OpenVolume(clone, kOpen);
}

absl::Status ForgetClone(Launcher& launcher, const std::string& clone) {
  if (launcher.WriterState() == ProcessState::kUp) {
    absl::Status closed = launcher.client().CloseVolume(clone, kClose);
    if (!closed.ok() && !absl::IsNotFound(closed)) return closed;
  }
  return Remember(launcher, clone, false);
}

}  // namespace hexad::launcher
