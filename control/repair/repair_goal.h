// The state that a command waits for while it runs repairs.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "compute/repair/repairer.h"

namespace hexad::control {

struct RepairGoal {
  std::string what_for;  // "n4 to be whole"
  std::function<bool(const compute::PgHealth&)> pg_is_done;
  // What must hold besides. An error ends the wait.
  std::function<absl::StatusOr<bool>(const compute::RepairState&)> rest_is_done;
};

}  // namespace hexad::control
