// Going back and cloning, with the volume's writer if the compute process has it open, without one
// otherwise.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/cluster.h"
#include "proto/compute.pb.h"

namespace hexad::control {

// Makes everything after the target invisible. By the compute process if it has the volume open. If
// it is known that it has not, this process opens the volume for the moment, as whoever writes next
// will have to.
absl::StatusOr<v1::BacktrackAnswer> Backtrack(const Cluster& cluster, const std::string& volume,
                                              const v1::Target& target);

// Call it before stopping the volume's server for a backtrack: the stop takes time and writes log, which
// could push the target out of the retention window. OK if no mount writes.
absl::Status PauseExpiry(const Cluster& cluster, const std::string& volume);

// How long the volume can go back from now on. By whom Backtrack does it.
// Goes through the volume's mount if it has one. With `may_be_mounted` it never opens the volume itself.
absl::Status SetRetention(const Cluster& cluster, const std::string& volume,
                          const quorum::Retention& retention, bool may_be_mounted = false);

struct MountFlush {
  std::optional<Lsn> vdl = std::nullopt;  // covers the mount's writes; nothing if none was flushed
  std::string skipped = {};               // describes a mount that may still hold unsynced writes
};

struct CloneResult {
  v1::CloneVolumeAnswer answer;  // has a volume only if the compute opened the clone
  bool holds_files = false;
  std::optional<MountFlush> flush = std::nullopt;  // for files, if the request has no target
};
// A running compute also opens the clone, unless it holds files. For a request without a target,
// the caller first flushes the volume's mount.
absl::StatusOr<CloneResult> CloneVolume(const Cluster& cluster,
                                        const v1::CloneVolumeRequest& request, MountFlush flush);

// The volume is, or was, mounted: its first page begins a file system.
absl::StatusOr<bool> HoldsFiles(const Cluster& cluster, const std::string& volume);

}  // namespace hexad::control
