// ScratchPages in a sparse temporary file, which has no name and so never outlives the process.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "replication/backup/verify.h"

namespace hexad::backup {

// It grows to the volume's size, and has room if that is at most `percent` of the free space.
// RESOURCE_EXHAUSTED from a call names the directory.
absl::StatusOr<std::unique_ptr<ScratchPages>> CreateScratchFile(const std::string& directory,
                                                                uint64_t percent = 100);

}  // namespace hexad::backup
