#include "tests/sim/lease/lease_workload.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/prng.h"
#include "tests/sim/lease/sim_failover.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

constexpr int64_t kMaxDriftPerMille = 50;

// Cuts the writer off from most nodes, so that it cannot learn that it is fenced. If the streams are
// reset too, the nodes believe that it has exited.
void CutOffWriter(World& world, Endpoint writer, Prng& prng) {
  Fabric& fabric = world.fabric();
  const bool reset = prng.OneIn(2);
  const Duration lasts = Duration::Millis(static_cast<int64_t>(200 + prng.Below(3000)));
  const Instant end =
      std::min(fabric.scheduler().now() + lasts, Instant() + world.options().safety);
  for (NodeIndex node = 0; node < world.nodes(); ++node) {
    if (prng.OneIn(4)) continue;
    fabric.Block(node, writer);
    if (reset) fabric.Break(writer, node);
    fabric.scheduler().At(end, [&fabric, node, writer] { fabric.Unblock(node, writer); });
  }
}

void ReplaceLiveWriter(World& world, uint64_t seed, bool has_standby) {
  Prng prng(seed);
  size_t slot = prng.Below(World::kWriters);
  if (!world.compute(slot).Is(SimCompute::Phase::kWriting)) slot = (slot + 1) % World::kWriters;
  const size_t other = (slot + 1) % World::kWriters;
  world.Say(absl::StrCat("TAKEOVER from compute", slot + 1));
  if (has_standby && prng.OneIn(3)) return world.compute(slot).Stop();  // the failover core decides
  if (!prng.OneIn(4)) CutOffWriter(world, world.compute(slot).endpoint(), prng);
  compute::OpenVolume open{prng.OneIn(4) ? backtrack::OpenMode::kAutomatic
                                         : backtrack::OpenMode::kOperator};
  const bool backtracks = world.options().load.backtrack_every > Duration();
  if (backtracks && open.mode == backtrack::OpenMode::kOperator && prng.OneIn(4)) {
    open.backtrack = world.compute(slot).DrawTarget();
  }
  world.compute(other).Stop();
  world.Launch(other, open);
}

}  // namespace

SimOptions DrawLeaseOptions(uint64_t seed) {
  SimOptions options = seed % 3 == 0 ? DrawHealOptions(seed) : DrawOptions(seed);
  const bool on_demand = seed % 2 == 0;
  options.leases =
      on_demand ? compute::LeaseRenewal::kOnDemand : compute::LeaseRenewal::kContinuous;
  options.safety = Duration::Seconds(10);
  const auto weight = [&options](FaultKind kind) -> uint32_t& {
    return options.fault_weights[static_cast<size_t>(kind)];
  };
  weight(FaultKind::kPauseWriter) += 8;
  weight(FaultKind::kKillNode) += 4;
  // Outside the lease's assumptions (docs/internals/recovery.md, Limits).
  weight(FaultKind::kJumpNode) = weight(FaultKind::kJumpWriter) = 0;
  if (on_demand) weight(FaultKind::kRestoreNode) = 0;
  return options;
}

void StartLeaseWorkload(World& world) {
  Prng prng(world.options().seed ^ 0x6c65617365ULL);
  const auto drift = [&prng] {
    return (static_cast<int64_t>(prng.Below(3)) - 1) * kMaxDriftPerMille;
  };
  for (NodeIndex node = 0; node < world.nodes(); ++node)
    world.fabric().node(node).process().SetDrift(drift());
  for (size_t slot = 0; slot < World::kWriters; ++slot)
    world.compute(slot).process().SetDrift(drift());
  const bool has_standby = prng.OneIn(2);
  // Short gaps make chains of epochs that never serve.
  for (Duration at = Duration::Seconds(1); at < world.options().safety;) {
    const uint64_t seed = prng.Next();
    world.fabric().scheduler().After(
        at, [&world, seed, has_standby] { ReplaceLiveWriter(world, seed, has_standby); });
    const uint64_t gap_ms = 5 + prng.Below(prng.OneIn(3) ? 100 : 3000);
    at = at + Duration::Millis(static_cast<int64_t>(gap_ms));
  }
  if (has_standby) StartFailover(world, prng.Next());
}

}  // namespace hexad::sim
