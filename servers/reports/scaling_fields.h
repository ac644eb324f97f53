// A ReplicaScaling as JSON, in a local cluster's scaling.json and in a candidate's caller metadata.
#pragma once

#include "control/servers/replica_scaling.h"
#include "process/json/fields.h"

namespace hexad::servers {

inline void ScalingDecisionFields(process::JsonValue json, control::ScalingDecision& decision) {
  json.Field("time_ms", decision.time_ms, process::Unsigned(INT64_MAX));
  json.Field("cause", decision.cause, process::NamesUpTo(control::ScalingCause::kUnused));
  json.Field("replicas", decision.replicas, process::Unsigned(control::kMaxReplicas));
  json.Field("load", decision.load, process::Unsigned(UINT32_MAX));
}

inline void ScalingFields(process::JsonValue json, control::ReplicaScaling& scaling) {
  json.Field("wanted", scaling.wanted, process::Unsigned(control::kMaxReplicas));
  json.OmittedIfEmpty("decisions", scaling.decisions, process::ListOf(ScalingDecisionFields));
  json.RequireValid(scaling.decisions.size() <= control::ReplicaScaling::kMaxDecisions);
}

}  // namespace hexad::servers
