// A scenario file: a line "seed N", and one fault per line. ScenarioHelp() has the grammar.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "process/line_file.h"
#include "tests/sim/fault.h"
#include "tests/sim/options.h"

namespace hexad::sim {

struct Scenario {
  SimOptions options;
  FaultPlan plan;
  std::string replay_arguments;  // for hexad-sim, quoted for a shell
};

// `options_of` gives the cluster and workload of a seed. INVALID_ARGUMENT names the file and line
// of a syntax error, of a fault that the run could not inject, or of more data loss than a volume
// can survive.
absl::StatusOr<Scenario> ParseScenario(const process::LineFile& file,
                                       const std::function<SimOptions(uint64_t)>& options_of);

// The grammar and all fault kinds, for --help.
std::string ScenarioHelp();

}  // namespace hexad::sim
