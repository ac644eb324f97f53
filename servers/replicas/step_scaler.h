// Runs ReplicaScaler on this machine's clocks, for a local endpoint and for the active host.
#pragma once

#include <optional>
#include <string>

#include "servers/core/replica_scaler.h"

namespace hexad::servers {

// Returns a line for the log if it has made a decision.
// For tests, HEXAD_SCALING_SPEEDUP (up to 100) divides the scaler's periods.
std::optional<std::string> StepScaler(ReplicaScaler& scaler, const std::string& volume,
                                      const ReadLoad& load, control::ReplicaScaling& scaling);

}  // namespace hexad::servers
