// Names and states of a cluster's processes. A storage node's name is its id.
#pragma once

#include <string>
#include <vector>

#include "process/machine/process_state.h"

namespace hexad::control {

inline constexpr char kCompute[] = "compute";
inline constexpr char kBench[] = "bench";
inline constexpr char kRunner[] = "job:runner";  // no volume or node can have this name

// In a test cluster with standbys, the name under which a zone's database servers reach the nodes.
inline std::string ServersIn(const std::string& az) { return "servers-" + az; }

using ProcessNames = std::vector<std::string>;

using process::ProcessState;

}  // namespace hexad::control
