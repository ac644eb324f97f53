// Going back and cloning, with the volume's writer if the compute process has it open, without one
// otherwise.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/admin_client.h"
#include "launcher/launcher.h"

namespace hexad::control {

// The volume as the compute process has it open, with its histories step by step if they are asked
// for. FAILED_PRECONDITION explains that it has not. UNAVAILABLE: nobody can tell now, and it may
// be the volume's writer.
enum class Histories : uint8_t { kLeaveOut, kTell };
absl::StatusOr<v1::VolumeState> OpenInCompute(Launcher& launcher, const std::string& volume,
                                              Histories histories = Histories::kLeaveOut);

// What the engine calls it.
backtrack::ForkTarget TargetOf(const v1::Target& target);

// Makes everything after the target invisible. By the compute process if it has the volume open. If
// it is known that it has not, this process opens the volume for the moment, as whoever writes next
// will have to.
absl::StatusOr<v1::BacktrackAnswer> Backtrack(Launcher& launcher, const std::string& volume,
                                              const v1::Target& target);

// How long the volume can go back from now on. By whom Backtrack does it.
absl::Status SetRetention(Launcher& launcher, const std::string& volume,
                          const quorum::Retention& retention);

// Makes a clone. If the compute process runs it opens the clone too, now and with every later start
// (the folder remembers it); otherwise the answer is without a volume. It opens no clone that holds
// files: that is for a mount.
absl::StatusOr<v1::CloneVolumeAnswer> CloneVolume(Launcher& launcher,
                                                  const v1::CloneVolumeRequest& request);

// The volume is, or was, mounted: its first page begins a file system.
absl::StatusOr<bool> HoldsFiles(Launcher& launcher, const std::string& volume);

// Closes a clone that the compute process has open, and lets the folder forget it.
absl::Status ForgetClone(Launcher& launcher, const std::string& clone);

}  // namespace hexad::control
