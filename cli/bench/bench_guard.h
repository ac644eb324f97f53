// Keeps benchmarks away from volumes that are in use or hold a user's data (docs/guides/benchmarks.md).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "launcher/launcher.h"

namespace hexad::cli {

// FAILED_PRECONDITION while another process runs a benchmark in this cluster directory.
absl::Status CheckNoOtherBench(const launcher::Launcher& launcher);

// Refuses a volume whose writer this directory knows, or that holds anything but benchmark pages.
// Fences nobody, and reads a bounded number of pages. OK if the volume does not exist; an error if
// it cannot be read.
absl::Status CheckBenchVolume(const launcher::Launcher& launcher, compute::Cluster& cluster,
                              const std::string& name);

// CheckNoOtherBench, and unless `force`, CheckBenchVolume for each name.
absl::Status CheckBenchVolumes(const launcher::Launcher& launcher,
                               const std::vector<std::string>& names, bool force);

// Opens a volume for writing. Unless `force`, refuses it while the nodes hear any writer.
absl::StatusOr<std::shared_ptr<compute::Volume>> OpenUnlessInUse(compute::Cluster& cluster,
                                                                 const std::string& name,
                                                                 compute::OpenOptions options,
                                                                 bool force);

// Drops what a killed run has left, after CheckBenchVolumes. Unless `force`, refuses a volume while
// the nodes hear any writer.
absl::Status DropLeftoverVolumes(const launcher::Launcher& launcher,
                                 const std::vector<std::string>& names, bool force);

// Drops those of the volumes that exist. REQUIRES: this run created them.
absl::Status DropOwnVolumes(const launcher::Launcher& launcher,
                            const std::vector<std::string>& names);

}  // namespace hexad::cli
