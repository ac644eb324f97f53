// Assesses a backup, a mirror or a table's replication from its last report.
#pragma once

#include <string>
#include <vector>

#include "control/status/picture.h"

namespace hexad::control {

struct JobHealth {
  // A report's phase; or "stalled", "down" (no current report) or "damaged" (the spec).
  std::string state = {};   // only for printing
  bool is_current = false;  // its last report describes it now
  // "Backup of pg: 0.6 s behind, back to TIME, no gaps, verified 3 h ago"
  std::string summary = {};
  std::vector<process::Problem> problems = {};  // empty if it is healthy
  std::vector<process::Problem> notes = {};
};
// Of `jobs` it uses everything but the list.
JobHealth DescribeJob(const JobStatus& job, const JobsPicture& jobs);

}  // namespace hexad::control
