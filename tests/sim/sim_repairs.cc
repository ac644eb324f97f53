#include "tests/sim/sim_repairs.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "tests/sim/heal/heal_faults.h"
#include "tests/sim/heal/restore_faults.h"
#include "tests/sim/world.h"

namespace hexad::sim {
namespace {

constexpr Duration kTurnEvery = Duration::Millis(150);
constexpr uint64_t kMessagesOfAStep = 40;  // about as many as a healing's first ballots
constexpr size_t kMostAimed = 4;
constexpr size_t kDisksForTheEnd = 2;

}  // namespace

SimRepairs::SimRepairs(World& world, std::vector<quorum::RosterNode> founders,
                       const Fabric::Tell& tell)
    : world_(world), founders_(std::move(founders)) {
  Prng prng(world.options().seed ^ 0x64656369646572ULL);
  Fabric& fabric = world.fabric();
  const auto watch = [this, tell](const Event& event) {
    tell(event);
    if (const auto* told = std::get_if<MembershipTold>(&event)) OnTold(*told->membership);
  };
  for (size_t i = 0; i < kMachines; ++i) {
    const Machine machine{&fabric, fabric.network().endpoints() - kMachines + i, founders_, watch};
    const auto say = [&world, i](const std::string& what) {
      world.Say(absl::StrCat("decider", i + 1, " ", what));
    };
    processes_.push_back(
        std::make_unique<SimDecider>(machine, world.options().repair, say, prng.Next()));
  }
  processes_.front()->StartDeciding();
  person().StartAsPerson();
  inspector().StartAsClient();
  processes_[2]->StartAsClient();
  catalog_ = std::make_unique<SimCatalog>(*processes_[2], prng.Next());
}

// ---- faults -------------------------------------------------------------------------------------

bool SimRepairs::Aim(const Fault& fault, std::function<void(const Fault&)> fall) {
  const bool starts_a_change = IsOfRepairs(fault.kind) || fault.kind == FaultKind::kWipe;
  if (!world_.options().repair.aimed || aimed_.size() == kMostAimed ||
      Mix64(fault.draw) % 4 < (starts_a_change ? 3 : 1)) {
    return false;
  }
  aimed_.emplace_back(fault, std::move(fall));
  return true;
}

// At most two fall at one step, and mostly at one in which both sets count.
void SimRepairs::OnTold(const quorum::Membership& membership) {
  if (!told_.emplace(membership.pg, membership.epoch).second) return;
  const bool dual = std::ranges::any_of(membership.replacing, &quorum::Replacement::both);
  for (int fallen = 0; fallen < 2 && !aimed_.empty(); ++fallen) {
    auto [fault, fall] = aimed_.front();
    Prng prng(fault.draw ^ told_.size());
    if (!dual && fault.kind != FaultKind::kContender && !prng.OneIn(3)) return;
    aimed_.pop_front();
    if (HitsANode(fault.kind) && prng.OneIn(2)) {
      fault.target = static_cast<uint32_t>(world_.fabric().IndexOf(membership.members.back().node));
    }
    const uint64_t within_micros = prng.OneIn(2) ? 3000 : 60'000;
    const Duration delay = Duration::Micros(static_cast<int64_t>(prng.Below(within_micros)));
    world_.fabric().scheduler().After(delay, [fault = fault, fall = fall] { fall(fault); });
  }
}

SimRepairs::Undo SimRepairs::Begin(const Fault& fault) {
  switch (fault.kind) {
    case FaultKind::kWipe:
      return Swap(fault.target, Disk::kNew);
    case FaultKind::kReturnDisk:
      for (NodeIndex i = 0; i < world_.nodes(); ++i) {
        const NodeIndex node = (fault.target + i) % world_.nodes();
        if (world_.disks().HadAnother(node)) return Swap(node, Disk::kLast);
      }
      return nullptr;
    case FaultKind::kWipeInTurn: {
      const auto goes_on = std::make_shared<bool>(true);
      WipeInTurn(fault.draw % world_.nodes(), goes_on);
      return [goes_on] { *goes_on = false; };
    }
    case FaultKind::kMissCreate:
    case FaultKind::kMissClone:
    case FaultKind::kMissWrites:
    case FaultKind::kMissDrop:
      return ChangeVolumeDuringOutage(world_, fault);
    case FaultKind::kTrimLog:
      return LeaveBehindPeersLog(world_, fault);
    case FaultKind::kLoseLog:
    case FaultKind::kRotPages:
    case FaultKind::kBadBlock:
      return MayHurt(fault.target) ? DamageSegment(world_, fault) : nullptr;
    case FaultKind::kLoseNode:
      Destroy(fault.target);
      return nullptr;
    case FaultKind::kRestoreNode:
      RestoreNodeLater(world_, fault);
      return nullptr;
    case FaultKind::kRestoreAll:
      return RestoreAllNodes(world_);
    case FaultKind::kSuspectNode:
    case FaultKind::kReplaceNode:
      return Replace(fault);
    case FaultKind::kTwoDeciders:
      AddSecondRepairer();
      return [this] {
        if (--second_wanted_ == 0) processes_[1]->Stop();
      };
    default:
      INVARIANT(fault.kind == FaultKind::kKillDecider);
      return StopDecider(fault);
  }
}

void SimRepairs::AddSecondRepairer() {
  ++second_wanted_;
  processes_[1]->StartDeciding();
}

SimRepairs::Undo SimRepairs::Swap(NodeIndex node, Disk disk) {
  const bool spare = world_.disks().nodes() + (settled_ ? 0 : kDisksForTheEnd) < kMostDisks;
  if (!spare || !MayHurt(node)) return nullptr;
  world_.HoldNode(node);
  world_.StopNode(node, /*power=*/true);
  disk == Disk::kNew ? world_.disks().InsertNew(node) : world_.disks().InsertLast(node);
  swapped_.insert(node);
  world_.Say(absl::StrCat("n", node + 1, " gets the disk n",
                          world_.fabric().node(node).disk_number() + 1));
  return [this, node] { world_.ReleaseNode(node); };
}

void SimRepairs::WipeInTurn(NodeIndex node, const std::shared_ptr<bool>& goes_on) {
  if (!*goes_on) return;
  std::set<NodeIndex> hurt = Hurt();
  if (swapped_.empty() && !hurt.empty()) node = *hurt.begin();
  const Undo start = swapped_.empty() ? Swap(node, Disk::kNew) : nullptr;
  if (start != nullptr) start();
  const NodeIndex next = start != nullptr ? (node + 1) % world_.nodes() : node;
  world_.fabric().scheduler().After(kTurnEvery,
                                    [this, next, goes_on] { WipeInTurn(next, goes_on); });
}

void SimRepairs::Discard(NodeIndex disk) {
  const NodeIndex node = world_.fabric().IndexOf(world_.disks().node_id(disk));
  world_.fabric().node(node).process().After(Duration::Millis(1), [this, node] {
    // Without a free disk number, it stays down until Settle.
    const Undo start = Swap(node, Disk::kNew);
    start != nullptr ? start() : world_.StopNode(node, /*power=*/false);
  });
}

bool SimRepairs::IsQuarantined(NodeIndex node) const {
  return world_.core(node) != nullptr && world_.core(node)->stamps().rollback().has_value();
}

bool SimRepairs::HasSpare(NodeIndex node) const {
  return world_.nodes() > 6 && std::ranges::none_of(destroyed_, [&](NodeIndex other) {
           return world_.AzOf(other) == world_.AzOf(node);
         });
}

// The spare must be no voter, so that it can take over this node's vote.
void SimRepairs::Destroy(NodeIndex node) {
  if (!world_.options().repair.added_nodes || !HasSpare(node)) return;
  if (Swap(node, Disk::kNew) != nullptr) destroyed_.insert(node);  // and it is never released
}

void SimRepairs::WipeIfNoSpare(NodeIndex node) {
  const Undo start = world_.harmed(node) && !HasSpare(node) ? Swap(node, Disk::kNew) : nullptr;
  if (start != nullptr) start();
}

SimRepairs::Undo SimRepairs::Replace(const Fault& fault) {
  const storage_node::NodeOptions& node = world_.fabric().node(fault.target).options();
  compute::NodeOrder order;
  if (fault.draw % 3 == 0) {
    order.drained = true;
  } else {
    order.replaced = node.incarnation;
  }
  person().Order([id = node.node, order](compute::NodeOrders& orders) { orders[id] = order; });
  return [this, id = node.node] {
    person().Order([id](compute::NodeOrders& orders) { orders.erase(id); });
  };
}

// A decider that sleeps through a step of the other one goes on with what it knew before.
SimRepairs::Undo SimRepairs::StopDecider(const Fault& fault) {
  SimDecider& first = *processes_.front();
  const uint64_t messages = fault.draw / 3 % kMessagesOfAStep;
  fault.draw % 3 == 0 ? first.SleepAfter(messages) : first.DieAfter(messages);
  return [&first] {
    first.Spare();
    first.StartDeciding();
  };
}

// ---- what may be lost ---------------------------------------------------------------------------

std::set<NodeIndex> SimRepairs::Hurt() {
  if (!swapped_.empty() && world_.disks().WhatIsNotWhole(founders_).empty()) swapped_.clear();
  std::set<NodeIndex> hurt = swapped_;
  for (NodeIndex node = 0; node < world_.nodes(); ++node) {
    if (world_.harmed(node)) hurt.insert(node);
  }
  if (destroyed_.empty()) return hurt;
  // During an outage, a new PG may be placed on a node that was destroyed long ago.
  for (const auto& [id, pg] : world_.disks().NewestMemberships()) {
    for (const NodeIndex node : destroyed_) {
      if (pg.IndexOf(world_.node_id(node)).has_value()) hurt.insert(node);
    }
  }
  return hurt;
}

bool SimRepairs::HasUndetectedRollback() const {
  for (NodeIndex node = 0; node < world_.nodes(); ++node) {
    const bool restored = world_.disks().restored(world_.fabric().node(node).disk_number());
    if (restored && !IsQuarantined(node)) return true;
  }
  return false;
}

bool SimRepairs::MayHurt(NodeIndex node) {
  if (destroyed_.contains(node)) return false;
  std::set<NodeIndex> hurt = Hurt();
  // An undetected rollback counts twice: the disk has lost data, and still votes.
  if (HasUndetectedRollback() && !hurt.contains(node)) return false;
  hurt.insert(node);
  // A seat has no vote while it moves, and the registers can do without two.
  std::set<NodeIndex> without_vote = world_.disks().HoldersWithoutVote(founders_);
  without_vote.insert(hurt.begin(), hurt.end());
  return without_vote.size() <= 2 && hurt.size() <= world_.options().repair.lost_at_once;
}

// ---- the end ------------------------------------------------------------------------------------

void SimRepairs::Settle() {
  if (!std::exchange(settled_, true)) {
    person().Order([](compute::NodeOrders& orders) { orders.clear(); });
  }
  for (NodeIndex node = 0; node < world_.nodes(); ++node) {
    const auto* core = world_.core(node);
    if (core == nullptr) {
      if (const Undo start = Swap(node, Disk::kNew)) start();
    } else if (core->Report(world_.disks().now(), /*with_segments=*/false).corrupts_writes) {
      WipeIfNoSpare(node);  // as `hexad doctor` advises
    }
  }
}

std::string SimRepairs::WhatIsLeft() const {
  for (NodeIndex node = 0; node < world_.nodes(); ++node) {
    if (!IsQuarantined(node)) continue;
    return absl::StrCat("n", node + 1, " is quarantined (", processes_.front()->last_turn(), ")");
  }
  std::string left = world_.disks().WhatIsNotWhole(founders_);
  if (left.empty() && !processes_.back()->idle()) left = "the orders cannot be changed";
  return left.empty() ? "" : absl::StrCat(left, " (", processes_.front()->last_turn(), ")");
}

}  // namespace hexad::sim
