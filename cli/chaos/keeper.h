// Makes sure that nothing of a chaos run outlives it, however it ends. There are three processes:
//
//   the command   starts the keeper in a session of its own, and waits for it
//   the keeper    makes a temporary directory, starts the run, and adopts its orphans. When the run or
//                 the command ends, it removes the cluster, every descendant and the directory
//   the run       does the work in that directory
//
// Each starts the next with its own words and one more option. The run's exit code is passed up.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::chaos {

inline constexpr char kKeeperFlag[] = "--keeper";
inline constexpr char kInsideFlag[] = "--inside";  // takes the directory

inline std::string ClusterIn(const std::string& directory) { return directory + "/cluster"; }

// `words` begin with "chaos". Each returns the exit code of a run that has printed its own report.
absl::StatusOr<int> StartKeeper(std::vector<std::string> words);
absl::StatusOr<int> Keep(std::vector<std::string> words);

}  // namespace hexad::chaos
