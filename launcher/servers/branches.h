// Branches: clones that a CI job finds again, resets and lets expire (docs/guides/branches.md), at any
// site. Each step can be repeated after an interruption.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/time_travel.h"
#include "launcher/servers/stopped_servers.h"
#include "servers/core/deletion_guards.h"

namespace hexad::launcher {

// A valid volume name for any bytes. It must never change, or jobs would lose their branches.
std::string BranchVolumeName(const std::string& parent, const std::string& git_name);

struct BranchRequest {
  v1::CloneVolumeRequest clone;
  bool if_missing = false;
  bool reset = false;
  std::optional<int64_t> expire_ms = {};   // 0: never. Default: as before
  OwnSettings own = {};                    // without SQL, the branch keeps what it has
  servers::GuardOverrides overrides = {};  // of a reset
  std::optional<uint64_t> max_bytes = {};  // 0: no limit. Default: as before
};

struct BranchPlan {
  compute::VolumeEntry parent = {};
  std::optional<compute::VolumeEntry> existing = {};
  std::optional<control::ServerSpec> server = {};  // without a volume, of a reset that is continued
};
// Only a reset accepts a clone of an earlier volume with the parent's name.
absl::Status CheckIsCloneOf(const Launcher& launcher, const compute::VolumeEntry& volume,
                            const compute::VolumeEntry& parent, bool resets);
// Changes nothing, and refuses what EnsureBranch would.
absl::StatusOr<BranchPlan> PlanBranch(const Launcher& launcher, const BranchRequest& request);

struct Branch {
  std::optional<control::CloneResult> made = {};  // nothing: it existed, and keeps its data
  bool was_reset = false;
  bool was_serving = false;  // so the caller should start its server again
};
// Leaves the server stopped if data or SQL have changed. ABORTED if a command on another machine was
// faster; then repeat it. REQUIRES: LockBranch.
absl::StatusOr<Branch> EnsureBranch(Launcher& launcher, BranchRequest request);

// The first start takes the endpoint and caches of the parent, except for `endpoint`.
absl::StatusOr<servers::RunningServer> ServeBranch(Launcher& launcher,
                                                   const v1::CloneVolumeRequest& branch,
                                                   const servers::EndpointChange& endpoint);

// Only a server that pauses is known to have no client. So this gives one that should expire a default.
void PauseIfExpiring(const Launcher& launcher, servers::ServerRequest& request);

}  // namespace hexad::launcher
