#include "tests/sim/heal/restore_faults.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/core/stamps/stamp_record.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

storage_node::StampRecord StampsOn(const storage_node::SegmentStore& disk) {
  storage_node::StampRecord record;
  const auto decode = [&](std::string_view /*key*/, std::string_view value) {
    record = storage_node::DecodeStampRecord(value).value();
  };
  INVARIANT(disk.ScanMeta(storage_node::kStampsKey, decode).ok());
  return record;
}

// Has a peer synced a stamp of this node that `copy` lacks?
bool HasWitness(World& world, NodeIndex node, const storage_node::SegmentStore& copy) {
  const quorum::StampHistory own = StampsOn(copy).own;
  const Incarnation disk = world.fabric().node(node).options().incarnation;
  for (NodeIndex peer = 0; peer < world.nodes(); ++peer) {
    if (peer == node || world.core(peer) == nullptr) continue;
    const auto synced = world.fabric().node(peer).disk().AfterPowerCut();
    for (const quorum::DiskStamps& known : StampsOn(*synced).peers) {
      if (known.disk == disk && !storage_node::IncludesStamp(own, known.history.back()))
        return true;
    }
  }
  return false;
}

}  // namespace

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
    const bool must_be_detected = world.options().spare_copies() < 2;
    if (must_be_detected && !HasWitness(world, index, *copy)) return;
    world.Say(absl::StrCat("n", index + 1, " is restored from an old copy"));
    world.HoldNode(index);
    world.StopNode(index, /*power=*/true);
    world.compute(World::kWriters).Stop();  // it takes snapshots: see HasUndetectedRollback
    world.fabric().RollBack(index, *copy);
    if (!must_be_detected) return world.ReleaseNode(index);
    // Only after the faults is it sure to reach its witness before it serves.
    world.fabric().scheduler().At(Instant() + world.options().safety + Duration::Seconds(1),
                                  [&world, index] { world.ReleaseNode(index); });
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
