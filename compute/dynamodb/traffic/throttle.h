// AWS's limits on throughput, for `hexad dynamodb --throttle`: token buckets per table, global index
// and partition key. Each holds one second's units. A request that finds any left may overdraw them.
#pragma once

#include <span>
#include <string>
#include <unordered_map>

#include "absl/status/statusor.h"
#include "compute/dynamodb/tables/consumption.h"
#include "quorum/base/instant.h"

namespace hexad::dynamodb {

// Not thread-safe.
class Throttle {
 public:
  // `pending` is what the request has consumed so far.
  absl::Status Admit(const std::string& volume, const Consumption& wanted,
                     std::span<const Consumption> pending, Instant now) const;
  void Charge(const std::string& volume, const Consumption& consumed, Instant now);

 private:
  // When each bucket will be full again. Those that are full are removed once a second.
  std::unordered_map<std::string, Instant> full_at_;
  Instant next_sweep_;
};

}  // namespace hexad::dynamodb
