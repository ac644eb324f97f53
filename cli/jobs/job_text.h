// Backups and mirrors in `status`, `doctor` and the console.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>
#include <vector>

#include "control/status/picture.h"

namespace hexad::cli {

struct JobText {
  // A report's phase; or "stalled", "down" (no current report) or "damaged" (the spec).
  std::string state = {};
  std::string summary =
      {};  // "Backup of pg: 0.6 s behind, back to TIME, no gaps, verified 3 h ago"
  std::vector<process::Problem> problems = {};  // empty if it is healthy
  std::vector<process::Problem> notes = {};
};
// Of `jobs` it uses only the time and the runner.
JobText DescribeJob(const control::JobStatus& job, const control::JobsPicture& jobs);

void PrintJobs(const control::JobsPicture& jobs, bool colour, std::ostream& out);
// null if they could not be read.
nlohmann::ordered_json JobsJson(const control::JobsPicture& jobs);

}  // namespace hexad::cli
