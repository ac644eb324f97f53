// Bounds the log files of a local cluster, which no system service rotates.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace hexad::process {

// The launcher names the file that a process's stderr appends to.
inline constexpr char kLogFileVariable[] = "HEXAD_LOG_FILE";

// Once the log exceeds 32 MiB, moves its last 8 MiB to LOG.1 and truncates it. Its writers keep
// their descriptors, so it cannot be renamed.
absl::Status RotateLog(const std::string& log);

// From now on the default logger rotates that file. REQUIRES: no other thread logs yet.
void RotateWhileLogging(std::string log);

}  // namespace hexad::process
