// hexad dynamodb replicate --stop and --remove. The region that leaves keeps its items.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "cli/session.h"

namespace hexad::cli {

// Without a table, from all. Without a label, this cluster leaves, and first hands over its last changes.
absl::Status RemoveRegion(const Session& session, const std::string& volume,
                          const std::string& table, std::string label);

// For a command that is about to take the volume back.
void WarnOfUnpairing(const launcher::Launcher& launcher, const std::string& volume);

}  // namespace hexad::cli
