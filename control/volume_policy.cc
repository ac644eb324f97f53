#include "control/volume_policy.h"

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "compute/repair/catalog.h"
#include "compute/repair/drops.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::control {

absl::StatusOr<compute::VolumeEntry> FindVolume(const Connections& cluster,
                                                const std::string& name) {
  ASSIGN_OR_RETURN(const auto engine, cluster.ConnectEngine());
  auto volume = engine->Find(name);
  if (!absl::IsNotFound(volume.status())) return volume;
  return process::Failed(absl::StatusCode::kNotFound,
                         {"there is no volume " + name, "", process::Command({"volume", "list"})});
}

absl::Status ChangeVolumePolicy(const Connections& cluster, const compute::VolumeEntry& volume,
                                absl::FunctionRef<void(compute::VolumePolicy&)> change) {
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  compute::RegisterClient registers(nodes);
  return compute::ChangePolicy(registers, volume.name, volume.timeline,
                               [&](compute::VolumePolicy& policy) {
                                 change(policy);
                                 if (policy.expire_ms > 0)
                                   policy.NoteUse(compute::WallClockNow().value() / 1'000);
                               });
}

absl::Status ProtectVolume(const Connections& cluster, const std::string& name) {
  ASSIGN_OR_RETURN(const compute::VolumeEntry volume, FindVolume(cluster, name));
  if (volume.policy.is_protected) return absl::OkStatus();
  return ChangeVolumePolicy(cluster, volume,
                            [](compute::VolumePolicy& policy) { policy.is_protected = true; });
}

absl::Status RecordVolumeUse(const Connections& cluster, const compute::VolumeEntry& volume) {
  if (volume.policy.expire_ms == 0) return absl::OkStatus();
  return ChangeVolumePolicy(cluster, volume, [](compute::VolumePolicy&) {});
}

absl::Status CheckOwnsSettings(const Connections& cluster, const std::string& name,
                               compute::VolumeId owner) {
  ASSIGN_OR_RETURN(const compute::VolumeEntry volume, FindVolume(cluster, name));
  return volume.policy.Owns(owner) ? absl::OkStatus()
                                   : absl::NotFoundError("volume " + name + " has no server");
}

absl::Status DropFoundVolume(const Connections& cluster, const compute::VolumeEntry& volume,
                             bool force) {
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  compute::RegisterClient registers(nodes);
  RETURN_IF_ERROR(compute::ConfirmName(registers, volume.name, volume.timeline));
  absl::Status dropped =
      compute::DropVolume(nodes, volume.timeline, {volume.name, volume.first_pg.pg}, force);
  // That is also the code if the name is taken.
  if (absl::IsFailedPrecondition(dropped))
    RETURN_IF_ERROR(compute::ConfirmName(registers, volume.name, volume.timeline));
  return dropped;
}

absl::Status RefuseIfProtected(const Connections& cluster, const std::string& name) {
  const auto volume = FindVolume(cluster, name);
  if (!volume.ok() || !volume->policy.is_protected) return absl::OkStatus();
  return process::Refused({absl::StrCat("volume ", name, " is protected"),
                           "it cannot be dropped, reset or backtracked, even with --force",
                           process::Command({"volume", "unprotect", name})});
}

}  // namespace hexad::control
