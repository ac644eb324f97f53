// Plans a recovery for the cluster of a folder, and carries it out (plan.h).
//
//   writers stopped -> plan written down -> lost folders moved aside, empty disks started
//   -> new cluster id -> new memberships -> empty disks filled -> volumes cut -> registers decided
//   -> volumes opened once -> report written, plan removed
//
// Every step may be repeated. While the plan is in the folder no compute and no mount starts.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "control/recovery/plan.h"
#include "launcher/launcher.h"

namespace hexad::launcher::recovery {

// Changes nothing.
absl::StatusOr<Plan> PlanRecovery(Launcher& launcher, const std::optional<Plan>& unfinished);

struct Outcome {
  Plan plan;
  std::map<std::string, Lsn> opened_at;         // the VDL of each volume that may lack commits
  std::map<std::string, std::string> troubles;  // by volume: what failed although it was planned
  std::string report_file;
};

using ShowProgress = std::function<void(uint64_t segments_whole, uint64_t segments)>;

// The caller of the following three holds the folder's lock.

// Stops all writers, plans again, and writes the plan down. Refused if it is worse than `agreed`.
absl::StatusOr<Plan> BeginRecovery(Launcher& launcher, const Plan& agreed,
                                   const std::optional<Plan>& unfinished);
// Starts the nodes of an unfinished plan. False if one of its disks is gone: it needs a new plan.
absl::StatusOr<bool> CanGoOn(Launcher& launcher, const Plan& unfinished);
absl::StatusOr<Outcome> CarryOut(Launcher& launcher, Plan plan, const ShowProgress& progress);

}  // namespace hexad::launcher::recovery
