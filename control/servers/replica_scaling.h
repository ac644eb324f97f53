// How many replicas a server with `--replicas MIN..MAX` should have now, and why
// (docs/guides/replicas.md). servers/core/replica_scaler.h decides that.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/servers/server_spec.h"

namespace hexad::control {

// A load is the mean number of queries in progress, times this.
inline constexpr uint32_t kLoadOfOneQuery = 100;

enum class ScalingCause : uint8_t { kFirstReader, kBusy, kUnderused, kUnused };

inline const char* NameOf(ScalingCause cause) {
  constexpr std::array kNames = {"first_reader", "busy", "underused", "unused"};
  return kNames.at(static_cast<size_t>(cause));
}

// It adds or retires the replica with the highest index.
struct ScalingDecision {
  int64_t time_ms = 0;  // Unix time
  ScalingCause cause = ScalingCause::kFirstReader;
  int replicas = 0;   // wanted afterwards
  uint32_t load = 0;  // of all replicas

  bool operator==(const ScalingDecision&) const = default;
  bool adds() const { return cause <= ScalingCause::kBusy; }
};

struct ReplicaScaling {
  static constexpr size_t kMaxDecisions = 4;  // they must fit in a candidate's caller metadata

  int min = 0;  // of the spec, and not stored
  int max = 0;
  int wanted = 0;  // from min to max. A replica with a higher index is retired.
  std::vector<ScalingDecision> decisions = {};  // the latest, newest first

  bool operator==(const ReplicaScaling&) const = default;
};

// `last`, moved into the spec's range. Nothing for a fixed number of replicas.
inline std::optional<ReplicaScaling> ScalingWithin(const EndpointSpec& spec,
                                                   const std::optional<ReplicaScaling>& last) {
  if (spec.elastic_replicas == 0) return std::nullopt;
  ReplicaScaling scaling = last.value_or(ReplicaScaling());
  scaling.min = spec.min_replicas();
  scaling.max = spec.replicas;
  scaling.wanted = std::clamp(scaling.wanted, scaling.min, scaling.max);
  return scaling;
}

inline int WantedReplicas(const EndpointSpec& spec, const std::optional<ReplicaScaling>& scaling) {
  return scaling ? scaling->wanted : spec.replicas;
}

// As "added replica 2, because ...".
inline std::string DescribeDecision(const ScalingDecision& decision) {
  const uint32_t tenths = decision.load / (kLoadOfOneQuery / 10);
  const std::string queries = absl::StrCat(tenths / 10, ".", tenths % 10, " queries");
  const std::array<std::string, 4> reasons = {
      "a reader connected", "each replica was busy for 10 s, with " + queries + " in progress",
      "at most " + queries + " were in progress for 5 minutes",
      "no reader was connected for 5 minutes"};
  return absl::StrCat(decision.adds() ? "added" : "retired", " replica ",
                      decision.replicas + (decision.adds() ? 0 : 1), ", because ",
                      reasons.at(static_cast<size_t>(decision.cause)));
}

}  // namespace hexad::control
