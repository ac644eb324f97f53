#include "cli/guards/drop_guards.h"

#include <optional>

#include "cli/guards/backup_guard.h"
#include "cli/guards/guard_flags.h"
#include "control/base/explain.h"
#include "control/volume_policy.h"
#include "launcher/servers/guard_checks.h"
#include "process/status_macros.h"
#include "quorum/sets/replication.h"

namespace hexad::cli {
namespace {

// Leaves `fence` empty if the volume is no primary, and so has no commits of its own to come.
absl::Status FenceAndCheckBackup(const launcher::Launcher& launcher, const std::string& name,
                                 BackupGuard& backup, std::shared_ptr<compute::Volume>& fence) {
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  const auto opened = engine->Open(name, {});
  if (opened.status().GetPayload(quorum::kVolumeRolePayload).has_value()) return absl::OkStatus();
  if (!opened.ok()) {
    return control::Failed(opened.status().code(),
                           {"its writer cannot be fenced, so the backup may miss commits",
                            std::string(opened.status().message()), control::Command({"status"})});
  }
  fence = *opened;
  RETURN_IF_ERROR(backup.CatchUpAndCheck(fence->vdl()));
  if (fence->Status().mode != compute::VolumeMode::kFenced) return absl::OkStatus();
  return control::Refused(
      {"another writer has opened it, whose commits the backup may lack", "", "stop that writer"});
}

}  // namespace

absl::StatusOr<std::shared_ptr<compute::Volume>> AskDropGuards(const launcher::Launcher& launcher,
                                                               const std::string& name,
                                                               servers::GuardOverrides overrides,
                                                               DropStage stage) {
  const std::string what = "cannot drop volume " + name;
  std::shared_ptr<compute::Volume> fence;
  const auto volume = control::FindVolume(launcher.cluster(), name);
  if (absl::IsNotFound(volume.status())) return fence;
  RETURN_IF_ERROR(volume.status());
  if (volume->policy.is_protected)
    RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), name));

  launcher::GuardChecks checks;
  std::optional<BackupGuard> backup;
  if (!overrides.backup) {
    const auto found = BackupGuard::Of(launcher, *volume);
    checks.backup = found.status();
    backup = found.value_or(std::nullopt);
  }
  if (backup)
    checks.backup = stage == DropStage::kDryRun ? backup->Check() : backup->CatchUpAndCheck();
  if (!overrides.readers) {
    checks.readers =
        launcher::VolumeReaders::Find(launcher.cluster(), &launcher.dir()).CheckNone(*volume);
  }
  RETURN_IF_ERROR(launcher::RefuseIfGuarded(what, checks, overrides));
  if (!backup || stage != DropStage::kFence) return fence;
  checks.backup = FenceAndCheckBackup(launcher, name, *backup, fence);
  RETURN_IF_ERROR(launcher::RefuseIfGuarded(what, checks, overrides));
  return fence;
}

void WarnOfDropGuards(const launcher::Launcher& launcher, const std::string& name,
                      servers::GuardOverrides overrides) {
  WarnOfRefusal(AskDropGuards(launcher, name, overrides, DropStage::kDryRun).status());
}

}  // namespace hexad::cli
