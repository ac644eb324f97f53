#include "launcher/time_travel.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "launcher/mounts.h"
#include "launcher/server_files.h"
#include "launcher/volumes.h"
#include "process/backtrack_file.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/hosts/mount_flush.h"
#include "servers/reports/server_wait.h"

namespace hexad::launcher {
namespace {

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

absl::Status ForgetClone(Launcher& launcher, const std::string& clone) {
  if (launcher.WriterState() == ProcessState::kUp) {
    absl::Status closed = launcher.client().CloseVolume(clone, kClose);
    if (!closed.ok() && !absl::IsNotFound(closed)) return closed;
  }
  return Remember(launcher, clone, false);
}

}  // namespace hexad::launcher
