// Puts the sweep's distance on its cluster, and begins and ends its faults.
//
// The writer lies in the first zone. Each fault hits where it costs a commit most: a single node
// is one of the writer's own zone, and the dead zone is another one.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/bench/sweep/sweep_plan.h"
#include "launcher/launcher.h"

namespace hexad::sweep {

class FaultInjector {
 public:
  FaultInjector(launcher::Launcher& launcher, const SweepOptions& options);

  // Delays every link between two zones by `distance` each way, and every node's fsync.
  absl::Status SetDistance(Duration distance);

  // A refill has begun when the new disk copies, or is whole already.
  absl::Status Begin(Fault fault);
  // Dead nodes serve again when it returns, but may lag. A refill ends by itself, and is awaited.
  absl::Status End(Fault fault);
  bool IsCopying();
  // Later refills copy at a quarter of the rate. False if they are at the lowest rate already.
  absl::StatusOr<bool> SlowRefills();

  static uint32_t NodesThatAck(Fault fault);
  std::string Describe(Fault fault) const;
  const std::string& writer_zone() const { return writer_zone_; }

 private:
  enum class Refill : uint8_t { kWaiting, kCopying, kEnding, kWhole };

  Refill LookAtRefill();
  absl::Status AwaitRefill(Refill at_least, const std::string& what_for);
  absl::Status DelayFsyncs(const std::string& node, Duration delay);
  std::string ZoneOf(const std::string& process) const;
  launcher::ProcessNames NodesOfDeadZone() const;
  uint32_t FillRate() const;

  launcher::Launcher& launcher_;
  const SweepOptions options_;
  const std::string writer_zone_;
  const std::string dead_zone_;
  const std::string node_;  // the slow one, the dead one, and the refilled one
};

}  // namespace hexad::sweep
