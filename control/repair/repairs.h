// Runs the cluster's repairs in this process, until a goal is reached (docs/internals/repair.md). A compute
// may run the same repairs at the same time, and goes on if this process ends.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/repair/repairer.h"
#include "control/cluster.h"
#include "control/repair/repair_goal.h"

namespace hexad::control {

// Hears how many bytes of all unfinished PGs are copied. It is called several times a second.
using HearCopied = std::function<void(uint64_t done, uint64_t of)>;

// These nodes are up, those with a seat vote, and no PG lacks a copy because of them.
RepairGoal NodesAreWhole(const ProcessNames& nodes);

class Repairs {
 public:
  // With the cluster's --repair-after. UNAVAILABLE if no node of the cluster answers.
  static absl::StatusOr<Repairs> Connect(const Cluster& cluster,
                                         compute::RepairOptions options = {});

  compute::Repairer& repairer() { return *repairer_; }
  const std::shared_ptr<compute::NodeCalls>& calls() const { return calls_; }

  // CANCELLED when interrupted; DEADLINE_EXCEEDED, with the reasons,
  // after a minute without progress.
  absl::Status RunUntil(const RepairGoal& goal, const HearCopied& hear = {});
  std::string InterruptedText() const;

 private:
  Repairs(Cluster cluster, std::shared_ptr<compute::NodeCalls> calls,
          compute::RepairOptions options)
      : cluster_(std::move(cluster)),
        calls_(std::move(calls)),
        repairer_(std::make_unique<compute::Repairer>(calls_, options)) {}

  Cluster cluster_;
  std::shared_ptr<compute::NodeCalls> calls_;
  std::unique_ptr<compute::Repairer> repairer_;
};

// Runs the repairs until every node that runs is whole. Errors as above.
absl::Status RepairAll(const Cluster& cluster, const HearCopied& hear = {});

}  // namespace hexad::control
