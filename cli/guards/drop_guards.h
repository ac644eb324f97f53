// The guards of one volume that is to be dropped. Its protection has no override here.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "cli/guards/backup_guard.h"
#include "cli/guards/mirror_guard.h"
#include "compute/engine.h"
#include "launcher/launcher.h"
#include "servers/core/deletion_guards.h"

namespace hexad::cli {

class DropGuards {
 public:
  // Waits some seconds for a healthy backup or mirror, and disturbs no writer.
  static absl::StatusOr<DropGuards> Check(const launcher::Launcher& launcher,
                                          const compute::VolumeEntry& volume,
                                          servers::GuardOverrides overrides);
  // For a dry run: prints to stderr why Check would refuse now, if it would.
  static void Warn(const launcher::Launcher& launcher, const compute::VolumeEntry& volume,
                   servers::GuardOverrides overrides);

  // A backup or mirror would lose whatever is committed after Check. So if there is one, this opens
  // the volume for writing, and checks again. Only `force` fences a live writer.
  absl::Status KeepWritersOff(const launcher::Launcher& launcher, bool force);
  // Keep this object until the volume is dropped. The drop then has to ignore its writer.
  bool is_writer() const { return writer_ != nullptr; }

 private:
  explicit DropGuards(compute::VolumeEntry volume) : volume_(std::move(volume)) {}

  absl::Status Ask(const launcher::Launcher& launcher, servers::GuardOverrides overrides,
                   bool waits);
  absl::Status OpenForWriting(const launcher::Launcher& launcher, bool force);

  compute::VolumeEntry volume_;
  std::optional<BackupGuard> backup_;  // unless there is none, or it is ignored
  std::optional<MirrorGuard> mirror_;  // likewise
  std::shared_ptr<compute::Volume> writer_;
};

}  // namespace hexad::cli
