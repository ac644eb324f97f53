// hexad runner, and what other subcommands do about backups and mirrors.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "cli/session.h"

namespace hexad::cli {

void AddRunner(CLI::App& app, Session& session);

// Stops the jobs of a volume that was dropped. With `dry_run` it says what would stop.
absl::Status StopJobsOf(const Session& session, const std::string& volume, bool dry_run);

}  // namespace hexad::cli
