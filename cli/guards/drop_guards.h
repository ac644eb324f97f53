// Asks the guards of one volume before it is dropped. Its protection has no override here.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "launcher/launcher.h"
#include "servers/core/deletion_guards.h"

namespace hexad::cli {

enum class DropStage : uint8_t {
  kDryRun,  // it changes nothing, and does not wait for a backup
  kCheck,   // no writer is disturbed
  // For a drop that ignores a writer, whose next commits the backup would lose. So if the guards are
  // clear and there is a backup, it fences the writer, and checks the backup again.
  kFence,
};

// Keep the result until the volume is dropped: it may be the handle that keeps other writers off. OK
// without such a volume, which the drop reports.
absl::StatusOr<std::shared_ptr<compute::Volume>> AskDropGuards(const launcher::Launcher& launcher,
                                                               const std::string& name,
                                                               servers::GuardOverrides overrides,
                                                               DropStage stage);

// For a dry run: prints to stderr why the drop would be refused now, if it would.
void WarnOfDropGuards(const launcher::Launcher& launcher, const std::string& name,
                      servers::GuardOverrides overrides);

}  // namespace hexad::cli
