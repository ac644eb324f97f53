// A plan as JSON: what `hexad recover --json` prints, what its report holds, and what a run that
// was killed finds in the folder.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "control/recovery/plan.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher::recovery {

nlohmann::ordered_json PlanJson(const Plan& plan);
// DATA_LOSS says what is wrong with the text.
absl::StatusOr<Plan> ParsePlan(const std::string& text);

// The plan of a recovery that has begun and not ended; nothing if there is none.
absl::StatusOr<std::optional<Plan>> ReadUnfinished(const ClusterDir& dir);
absl::Status WriteUnfinished(const ClusterDir& dir, const Plan& plan);

}  // namespace hexad::launcher::recovery
