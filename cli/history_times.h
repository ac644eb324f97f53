// A volume's history with its times, for `hexad history` and the console alike.
//
// A state is dated by its last commit. The times of epochs do not serve: a backtrack or a server's
// start comes at any time after the data that it shows.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/history_tree.h"
#include "control/volume_view.h"

namespace hexad::cli {

struct DatedHistory {
  EpochNode root;
  std::vector<HiddenBranch> branches;
  bool complete = true;  // false: a lookup failed, so another attempt may find more times
};

// The commits around an LSN, along the visible history or the branch that has it.
using LocateCommits = std::function<absl::StatusOr<v1::LocateAnswer>(uint64_t lsn)>;

// Dates only the newest epochs and branches. An epoch that the compute did not see begin gets the
// time of its first commit. REQUIRES: the state's history has its steps.
DatedHistory DateHistory(const v1::VolumeState& state, LocateCommits locate);
DatedHistory DateHistory(control::VolumeView& view);

// BranchLeftBy, with its times.
HiddenBranch DateBranchLeftBy(const v1::VolumeState& state, LocateCommits locate, uint64_t lsn);
HiddenBranch DateBranchLeftBy(control::VolumeView& view, uint64_t lsn);

// The time of the commit with this LSN, visible or hidden. 0: unknown.
int64_t TimeAt(control::VolumeView& view, uint64_t lsn);

}  // namespace hexad::cli
