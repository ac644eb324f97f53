#include "tests/sim/heal/restore_faults.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "tests/sim/world.h"

namespace hexad::sim {

void RestoreNodeLater(World& world, const Fault& fault) {
  const NodeIndex index = fault.target;
  SimNode& node = world.fabric().node(index);
  Scheduler& scheduler = world.fabric().scheduler();
  const Instant at = scheduler.now() + fault.lasts;
  if (at >= Instant() + world.options().safety) return;
  const std::shared_ptr<storage_node::MemorySegmentStore> copy = node.disk().AfterPowerCut();
  if (fault.draw % 2 == 1) {
    world.HoldNode(index);
    world.StopNode(index, /*power=*/false);
    world.ReleaseNode(index);
  }
  scheduler.At(at, [&world, &node, index, copy, disk = node.disk_number()] {
    // An undetected rollback is survived only if no other disk has lost data.
    SimRepairs& repairs = *world.repairs();
    if (node.disk_number() != disk || !repairs.Hurt().empty() || !repairs.MayHurt(index)) return;
    world.Say(absl::StrCat("n", index + 1, " is restored from an old copy"));
    world.HoldNode(index);
    world.StopNode(index, /*power=*/true);
    world.compute(World::kWriters).Stop();  // it takes snapshots: see HasUndetectedRollback
    world.fabric().RollBack(index, *copy);
    world.ReleaseNode(index);
  });
}

std::function<void()> RestoreAllNodes(World& world) {
  for (NodeIndex index = 0; index < world.nodes(); ++index) {
    world.HoldNode(index);
    SimNode& node = world.fabric().node(index);
    const bool copied = node.core() != nullptr && !world.harmed(index);  // a copy would undo harm
    world.StopNode(index, /*power=*/false);
    if (copied) node.Restore(node.disk());
  }
  return [&world] {
    for (NodeIndex index = 0; index < world.nodes(); ++index) world.ReleaseNode(index);
  };
}

}  // namespace hexad::sim
