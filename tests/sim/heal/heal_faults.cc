#include "tests/sim/heal/heal_faults.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

std::function<void()> KillNodes(World& world, const std::vector<NodeIndex>& nodes) {
  for (const NodeIndex node : nodes) {
    world.HoldNode(node);
    world.StopNode(node, /*power=*/false);
  }
  return [&world, nodes] {
    for (const NodeIndex node : nodes) world.ReleaseNode(node);
  };
}

// Peers delete the log that every member has confirmed, so they may be unable to resend it.
void LoseLogOfOnePg(storage_node::MemorySegmentStore& disk, uint64_t draw) {
  const auto boxcars = disk.LogPlaces();
  for (const storage_node::LogPlace& at : boxcars) {
    if (at.pg != boxcars[draw % boxcars.size()].pg) continue;
    disk.CorruptBoxcar(at.pg, at.timeline, at.first_lsn);
  }
}

void TrimLogOfPeers(World& world, NodeIndex absent) {
  std::map<std::pair<PgId, TimelineId>, std::vector<std::pair<Lsn, NodeIndex>>> coalesced;
  for (NodeIndex node = 0; node < world.nodes(); ++node) {
    if (node == absent || world.core(node) == nullptr || world.harmed(node)) continue;
    for (const auto& copy : world.core(node)->Describe(world.fabric().node(node).process().now())) {
      coalesced[{copy.pg, copy.timeline}].emplace_back(copy.coalesced, node);
    }
  }
  for (const auto& [copy, peers] : coalesced) {
    if (peers.size() + 1 != world.options().copies) continue;
    const auto& [pg, timeline] = copy;
    for (const auto& [mark, node] : peers) {
      storage_node::SegmentStore& disk = world.fabric().node(node).disk();
      const Lsn below = disk.FloorBoxcar(pg, timeline, std::ranges::min(peers).first).value();
      const storage_node::StoreBatch trim{{storage_node::DropLog{pg, timeline, below}}};
      INVARIANT(disk.Write({&trim}, storage_node::Durability::kOrdered).ok());
    }
  }
}

}  // namespace

std::function<void()> LeaveBehindPeersLog(World& world, const Fault& fault) {
  world.cloner()->WriteVolume(fault.draw);
  return [&world, node = fault.target, restart = KillNodes(world, {fault.target})] {
    TrimLogOfPeers(world, node);
    restart();
  };
}

std::function<void()> ChangeVolumeDuringOutage(World& world, const Fault& fault) {
  std::vector<NodeIndex> zone;
  for (NodeIndex node = 0; node < world.nodes(); ++node) {
    if (world.AzOf(node) == fault.target) zone.push_back(node);
  }
  auto undo = KillNodes(world, zone);
  SimCloner& user = *world.cloner();
  if (fault.kind == FaultKind::kMissCreate) user.CreateVolume();
  if (fault.kind == FaultKind::kMissClone) user.CloneVolume();
  if (fault.kind == FaultKind::kMissWrites) user.WriteVolume(fault.draw);
  if (fault.kind == FaultKind::kMissDrop) user.DropVolume(fault.draw);
  return undo;
}

std::function<void()> DamageSegment(World& world, const Fault& fault) {
  world.Harm(fault.target);
  storage_node::MemorySegmentStore& disk = world.fabric().node(fault.target).disk();
  if (fault.kind == FaultKind::kLoseLog) {
    LoseLogOfOnePg(disk, fault.draw);
    return KillNodes(world, {fault.target});
  }
  const auto versions = disk.VersionPlaces();
  if (versions.empty()) return nullptr;
  const storage_node::VersionPlace& chosen = versions[fault.draw % versions.size()];
  const bool permanent = fault.kind == FaultKind::kBadBlock;
  if (permanent) disk.CorruptFutureVersions(chosen.pg, chosen.page);
  for (const storage_node::VersionPlace& at : versions) {
    if (at.pg != chosen.pg || (permanent && at.page != chosen.page)) continue;
    disk.CorruptVersion(at.pg, at.page, at.timeline, at.lsn);
  }
  return nullptr;
}

}  // namespace hexad::sim
