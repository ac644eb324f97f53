// Names and states of a cluster's processes. A storage node's name is its id.
#pragma once

#include <string>
#include <vector>

namespace hexad::control {

inline constexpr char kCompute[] = "compute";
inline constexpr char kBench[] = "bench";
inline constexpr char kRunner[] = "job:runner";  // no volume or node can have this name

using ProcessNames = std::vector<std::string>;

enum class ProcessState { kDown, kUp, kPaused };

}  // namespace hexad::control
