// Backups and mirrors in `hexad status`.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <ostream>

#include "control/status/picture.h"

namespace hexad::cli {

// Fills `copy_commands`, which depend on this machine's files.
void AddCopyCommands(control::JobsPicture& jobs);

void PrintJobs(const control::JobsPicture& jobs, std::ostream& out);
// null if they could not be read.
nlohmann::ordered_json JobsJson(const control::JobsPicture& jobs);

}  // namespace hexad::cli
