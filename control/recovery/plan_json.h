// A plan as JSON: what `hexad recover --json` prints, what its report holds, and what a run that
// was killed finds in the folder.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "control/recovery/plan.h"

namespace hexad::control {

nlohmann::ordered_json PlanJson(const Plan& plan);
// DATA_LOSS says what is wrong with the text.
absl::StatusOr<Plan> ParsePlan(const std::string& text);

}  // namespace hexad::control
