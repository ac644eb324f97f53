// Deletes tombstones, drop records and empty registers, by the steps in core/register_compaction.h.
// Several may run at once, and any may stop: another compaction then begins with a higher floor.
//
// Blocking; one caller at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/io/node_calls.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/register_compaction.h"

namespace hexad::compute {

class RegisterCompactor {
 public:
  RegisterCompactor(std::shared_ptr<NodeCalls> calls, CompactionOptions options);

  // Takes the step that is due, if any. After an error, it starts over a period later.
  // REQUIRES: `view` was taken since the last call, and `health` is AssessHealth(view).
  absl::Status Turn(const ClusterView& view, const ClusterHealth& health);

 private:
  struct Idle {};
  struct Aging {
    uint32_t floor = 0;
  };
  struct Deciding {
    uint32_t floor = 0;
    std::vector<std::string> keys;  // that remain
  };
  using State = std::variant<Idle, Aging, Deciding>;

  struct Cluster {
    std::vector<NodeId> voters;  // the nodes
    std::optional<std::set<TimelineId>> stored;
  };

  absl::StatusOr<State> Advance(Idle idle, const Cluster& cluster);
  absl::StatusOr<State> Advance(Aging aging, const Cluster& cluster);
  absl::StatusOr<State> Advance(Deciding deciding, const Cluster& cluster);
  absl::Status RaiseFloors(const Cluster& cluster, quorum::RegisterFloors floors);

  const std::shared_ptr<NodeCalls> calls_;
  const CompactionOptions options_;
  RegisterClient registers_;
  State state_;
  std::optional<Instant> due_;  // nothing before the first turn
};

}  // namespace hexad::compute
