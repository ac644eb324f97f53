#include "tests/sim/heal/tolerance_check.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/repair/core/tolerance.h"
#include "storage-node/log/meta_keys.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

constexpr Duration kHealthEvery = Duration::Millis(500);
constexpr Duration kMessagesSettle = Duration::Millis(450);  // the fabric's longest delay
constexpr uint64_t kLongestDegradedMillis = 6000;

using StoredCopies = std::map<std::pair<PgId, TimelineId>, quorum::PgPath>;

StoredCopies CopiesOn(const storage_node::SegmentStore& disk) {
  StoredCopies copies;
  const auto visit = [&](std::string_view key, std::string_view value) {
    const storage_node::MetaName name = storage_node::ParseMetaKey(key).value();
    if (name.kind != storage_node::MetaKind::kPath) return;
    copies[{name.pg, name.timeline}] = storage_node::DecodePath(value).value();
  };
  INVARIANT(disk.ScanMeta("pg/", visit).ok());
  return copies;
}

// A dropped timeline may stay only for a live clone in the same segment.
std::string FindDroppedCopy(const StoredCopies& copies, const std::set<TimelineId>& dropped) {
  std::set<std::pair<PgId, TimelineId>> inherited;
  for (const auto& [copy, path] : copies) {
    if (dropped.contains(copy.second)) continue;
    for (const auto& from : quorum::InheritedBy(path))
      inherited.emplace(copy.first, from.timeline());
  }
  for (const auto& [copy, path] : copies) {
    if (!dropped.contains(copy.second) || inherited.contains(copy)) continue;
    return absl::StrCat("stores the dropped timeline ", absl::Hex(copy.second.value()), " in PG ",
                        copy.first.value());
  }
  return "";
}

std::set<NodeId> PermanentlyDamaged(const compute::ClusterHealth& health) {
  std::set<NodeId> nodes;
  const auto permanent = [](const auto& fault) {
    return fault.second.damage == quorum::CopyDamage::kPermanent;
  };
  for (const compute::PgHealth& pg : health.pgs) {
    for (size_t i = 0; i < pg.members.size(); ++i) {
      if (std::ranges::none_of(pg.members[i].faults, permanent)) continue;
      nodes.insert(pg.membership.members[i].node);
    }
  }
  return nodes;
}

}  // namespace

ToleranceCheck::ToleranceCheck(World& world, ComputeOptions like, Fabric::Tell tell)
    : world_(world),
      like_(std::move(like)),
      tell_(std::move(tell)),
      prng_(world.options().seed ^ 0x746f6c6572ULL) {}

// ---- resting ------------------------------------------------------------------------------------

std::string ToleranceCheck::WhileDegraded() {
  if (prng_.OneIn(2)) StopComputes();
  ExposeLatentDamage();
  world_.RunFor(Duration::Millis(static_cast<int64_t>(prng_.Below(kLongestDegradedMillis))));
  return LoseNodesAndProbe();
}

std::string ToleranceCheck::AtRest() {
  if (!prng_.OneIn(4)) StopComputes();
  ExposeLatentDamage();
  const Instant deadline = world_.disks().now() + World::kRepairBound;
  for (std::string left = WhatIsUnrepaired(); !left.empty(); left = WhatIsUnrepaired()) {
    if (world_.disks().now() < deadline && world_.RunFor(kHealthEvery)) continue;
    return absl::StrCat("at rest, ", left, " (", world_.repairs()->repairer().last_turn(), ")");
  }
  return LoseNodesAndProbe();
}

void ToleranceCheck::StopComputes() {
  for (size_t slot = 0; slot < World::kComputes; ++slot) world_.compute(slot).Stop();
}

// No report can predict a failing write, or see unreadable log that the node still has in memory.
void ToleranceCheck::ExposeLatentDamage() {
  for (NodeIndex node = 0; node < world_.nodes(); ++node) {
    if (!world_.harmed(node) || world_.core(node) == nullptr) continue;
    world_.HoldNode(node);
    world_.StopNode(node, /*power=*/false);
    const storage_node::StoreBatch empty;
    const absl::Status written =
        world_.fabric().node(node).disk().Write({&empty}, storage_node::Durability::kSynced);
    if (!written.ok()) world_.Say(absl::StrCat("n", node + 1, ": ", written.ToString()));
    world_.ReleaseNode(node);
  }
}

compute::ClusterHealth ToleranceCheck::Look() {
  SimDecider& client = world_.repairs()->inspector();
  const auto health = std::make_shared<compute::ClusterHealth>();
  client.Do([&client, health] {
    *health = compute::Repairer(client.calls()).Look().health;
    return true;
  });
  const bool ended = world_.RunUntilDone(World::kRepairBound, [&] { return client.idle(); });
  INVARIANT(ended || world_.failed());
  return *health;
}

std::string ToleranceCheck::WhatIsUnrepaired() {
  SimRepairs& repairs = *world_.repairs();
  repairs.Settle();
  if (!repairs.catalog().idle()) return "a volume cannot be named or dropped";
  const compute::ClusterHealth health = Look();
  for (const NodeId& node : PermanentlyDamaged(health)) {
    repairs.WipeIfNoSpare(world_.fabric().IndexOf(node));
  }
  const compute::Tolerance tolerance = compute::CanLose(health, compute::Access::kWrite);
  if (std::cmp_less(tolerance.nodes, world_.options().spare_copies()) || !tolerance.az) {
    return absl::StrCat("can_lose is ", tolerance.nodes, tolerance.az ? " or a zone" : ", no zone");
  }
  for (NodeIndex node = 0; node < world_.nodes(); ++node) {
    if (world_.core(node) == nullptr) continue;
    const std::string found =
        FindDroppedCopy(CopiesOn(world_.fabric().node(node).disk()), repairs.catalog().dropped());
    if (!found.empty()) return absl::StrCat("n", node + 1, " ", found);
  }
  return repairs.WhatIsLeft();
}

// ---- losing nodes -------------------------------------------------------------------------------

std::string ToleranceCheck::LoseNodesAndProbe() {
  SimRepairs& repairs = *world_.repairs();
  repairs.repairer().Stop();
  world_.RunFor(kMessagesSettle);
  Volumes volumes = repairs.catalog().volumes();
  const compute::ClusterHealth health = Look();
  StopComputes();
  if (compute::CanLose(health, compute::Access::kWrite).nodes < 0) {
    world_.Say("a write quorum is already lost");
    volumes.clear();
  }
  std::string violation = FindOvercountedCopy(health, volumes);
  const std::vector<NodeIndex> victims = DrawVictims(health);
  std::string names;
  for (const NodeIndex node : victims) {
    absl::StrAppend(&names, " n", node + 1);
    world_.HoldNode(node);
    world_.StopNode(node, /*power=*/true);
  }
  for (const auto& [timeline, volume] : volumes) {
    const std::string problem = violation.empty() ? Probe(volume) : "";
    if (problem.empty()) continue;
    violation = absl::StrCat("after losing", names.empty() ? " no more nodes" : names,
                             ", as can_lose allows, ", volume.name, " ", problem);
  }
  for (const NodeIndex node : victims) world_.ReleaseNode(node);
  repairs.repairer().StartDeciding();
  return violation;
}

// The probe alone would often miss this, because volume recovery creates a missing copy.
std::string ToleranceCheck::FindOvercountedCopy(const compute::ClusterHealth& health,
                                                const Volumes& volumes) {
  for (NodeIndex node = 0; node < world_.nodes(); ++node) {
    if (world_.core(node) == nullptr) continue;
    const StoredCopies copies = CopiesOn(world_.fabric().node(node).disk());
    for (const compute::PgHealth& pg : health.pgs) {
      const PgId id = pg.membership.pg;
      const auto member =
          pg.membership.IndexOf(world_.node_id(node), world_.core(node)->incarnation());
      if (!member.has_value() || !pg.healthy.Has(*member)) continue;
      for (const auto& [timeline, volume] : volumes) {
        const bool needed = std::ranges::count(volume.pgs, id, &quorum::Membership::pg) > 0;
        if (!needed || copies.contains({id, timeline})) continue;
        return absl::StrCat("n", node + 1, " counts as healthy, but lacks ", volume.name, " in PG ",
                            id.value());
      }
    }
  }
  return "";
}

std::vector<NodeIndex> ToleranceCheck::DrawVictims(const compute::ClusterHealth& health) {
  const compute::Tolerance tolerance = compute::CanLose(health, compute::Access::kWrite);
  std::vector<NodeIndex> victims;
  for (NodeIndex node = 0; node < world_.nodes(); ++node) {
    if (world_.core(node) != nullptr) victims.push_back(node);
  }
  if (tolerance.az && prng_.OneIn(2)) {
    const uint64_t zone = prng_.Below(3);
    std::erase_if(victims, [&](NodeIndex node) { return world_.AzOf(node) != zone; });
    return victims;
  }
  while (std::ssize(victims) > std::max(tolerance.nodes, 0)) {
    victims.erase(victims.begin() + static_cast<std::ptrdiff_t>(prng_.Below(victims.size())));
  }
  return victims;
}

std::string ToleranceCheck::Probe(const quorum::Manifest& volume) {
  SimDecider& client = world_.repairs()->inspector();
  const auto named = std::make_shared<absl::StatusOr<bool>>();
  client.Do([&client, named, volume] {
    *named = HasItsName(client, volume);
    return named->ok();
  });
  world_.RunUntilDone(World::kLivenessBound, [&] { return client.idle(); });
  if (!named->ok()) return "has no quorum of voters: " + named->status().ToString();
  if (!**named) return "has lost its name";

  ComputeOptions options = like_;
  options.named = AsNamed(volume);
  const auto tell = [this, timeline = volume.timeline](const Event& event) {
    timeline == kVolume ? tell_(event) : tell_(OfClone{timeline, &event});
  };
  VolumeProbe& probe =
      probes_.emplace_back(world_.fabric(), std::move(options), tell, next_process_);
  const bool works = world_.RunUntilDone(World::kLivenessBound, [&] { return probe.Advance(); });
  std::string problem = works ? "" : probe.Describe();
  probe.Stop();
  return problem;
}

}  // namespace hexad::sim
