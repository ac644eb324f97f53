#include "cli/guards/drop_guards.h"

#include <string>

#include "backtrack/live_writer.h"
#include "cli/guards/guard_flags.h"
#include "control/volume_policy.h"
#include "launcher/servers/guard_checks.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "quorum/sets/replication.h"

namespace hexad::cli {

absl::StatusOr<DropGuards> DropGuards::Check(const launcher::Launcher& launcher,
                                             const compute::VolumeEntry& volume,
                                             servers::GuardOverrides overrides) {
  DropGuards guards(volume);
  RETURN_IF_ERROR(guards.Ask(launcher, overrides, /*waits=*/true));
  return guards;
}

void DropGuards::Warn(const launcher::Launcher& launcher, const compute::VolumeEntry& volume,
                      servers::GuardOverrides overrides) {
  WarnOfRefusal(DropGuards(volume).Ask(launcher, overrides, /*waits=*/false));
}

absl::Status DropGuards::Ask(const launcher::Launcher& launcher, servers::GuardOverrides overrides,
                             bool waits) {
  if (volume_.policy.is_protected)
    RETURN_IF_ERROR(control::RefuseIfProtected(launcher.cluster(), volume_.name));
  launcher::GuardChecks checks;
  if (!overrides.backup) {
    const auto found = BackupGuard::Of(launcher, volume_);
    checks.backup = found.status();
    backup_ = found.value_or(std::nullopt);
  }
  if (backup_) checks.backup = waits ? backup_->CatchUpAndCheck() : backup_->Check();
  if (!overrides.mirror) {
    const auto found = MirrorGuard::Of(launcher, volume_);
    checks.mirror = found.status();
    mirror_ = found.value_or(std::nullopt);
  }
  if (mirror_) checks.mirror = waits ? mirror_->CatchUpAndCheck() : mirror_->Check();
  if (!overrides.readers) {
    checks.readers =
        servers::VolumeReaders::Find(launcher.cluster(), launcher::ReadersIn(&launcher.dir()))
            .CheckNone(volume_);
  }
  return launcher::RefuseIfGuarded("cannot drop volume " + volume_.name, checks, overrides);
}

absl::Status DropGuards::KeepWritersOff(const launcher::Launcher& launcher, bool force) {
  if (!backup_ && !mirror_) return absl::OkStatus();
  absl::Status held = OpenForWriting(launcher, force);
  if (backtrack::IsLiveWriter(held)) {
    return process::Refused(
        {"volume " + volume_.name + " is in use", std::string(held.message()),
         "to override: " + process::Command({"volume", "drop", volume_.name, "--force"})});
  }
  launcher::GuardChecks checks;
  if (writer_) {
    if (backup_) checks.backup = backup_->CatchUpAndCheck(writer_->vdl());
    if (mirror_) checks.mirror = mirror_->CatchUpAndCheck(writer_->vdl());
    if (writer_->Status().mode == compute::VolumeMode::kFenced) {
      held = process::Refused(
          {"another writer has opened it, whose commits a backup or mirror may lack", "",
           "stop that writer"});
    }
  }
  if (backup_) checks.backup.Update(held);
  if (mirror_) checks.mirror.Update(held);
  const char* fenced = force && is_writer() ? ", whose writer is fenced now" : "";
  return launcher::RefuseIfGuarded("cannot drop volume " + volume_.name + fenced, checks, {});
}

absl::Status DropGuards::OpenForWriting(const launcher::Launcher& launcher, bool force) {
  ASSIGN_OR_RETURN(const auto engine, launcher.cluster().ConnectEngine());
  compute::OpenOptions options;
  options.automatic = !force;
  const auto opened = engine->Open(volume_.name, options);
  // A volume that is no primary has no commits of its own to come.
  if (opened.status().GetPayload(quorum::kVolumeRolePayload).has_value()) return absl::OkStatus();
  if (opened.ok()) writer_ = *opened;
  if (opened.ok() || backtrack::IsLiveWriter(opened.status())) return opened.status();
  return process::Failed(opened.status().code(),
                         {"writers cannot be kept off, so a backup or mirror may miss commits",
                          std::string(opened.status().message()), process::Command({"status"})});
}

}  // namespace hexad::cli
