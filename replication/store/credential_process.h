// Runs the program that a profile names as its credential_process.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::backup {

// Splits as a POSIX shell does, with quotes and backslashes, but expands nothing.
absl::StatusOr<std::vector<std::string>> SplitCommand(const std::string& command);

// Returns its standard output. It is killed after a minute, or at 1 MiB of output. It shares this
// process's standard input and error, so that it can ask for a password.
absl::StatusOr<std::string> RunCredentialProcess(const std::string& command,
                                                 const std::stop_token& stop);

}  // namespace hexad::backup
