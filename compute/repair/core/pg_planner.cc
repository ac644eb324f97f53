#include "compute/repair/core/pg_planner.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "compute/repair/core/repair_watch.h"
#include "quorum/base/check.h"
#include "quorum/sets/membership_change.h"

namespace hexad::compute {

using quorum::Member;
using quorum::Membership;
using quorum::Replacement;

namespace {

bool HasPermanentDamage(const MemberHealth& member) {
  return std::ranges::any_of(member.faults, [](const auto& at) {
    return at.second.damage == quorum::CopyDamage::kPermanent;
  });
}

// In place of an absent member, the new disk needs every volume that can be copied.
bool IsWorseThan(const MemberHealth& leaving, const PgHealth& pg, TimelineId id,
                 const CopyFault& fault) {
  const CopyState old = leaving.StateOf(id);
  if (old == CopyState::kMissing) return false;
  if (fault.state == CopyState::kMissing)
    return old != CopyState::kAbsent || !pg.HealthyFor(id).empty();
  if (old == CopyState::kAbsent) return false;
  const auto own = leaving.faults.find(id);
  const bool had_log = own == leaving.faults.end() || !own->second.lacks_log;
  return fault.state > old || (fault.lacks_log && had_log);
}

// Would some volume have a worse copy after the handover?
bool WouldLoseACopy(const PgHealth& pg, const Replacement& change) {
  return pg.unchecked.Has(change.joining) || pg.unchecked.Has(change.leaving) ||
         std::ranges::any_of(pg.members[change.joining].faults, [&](const auto& at) {
           return IsWorseThan(pg.members[change.leaving], pg, at.first, at.second);
         });
}

}  // namespace

void PgPlanner::Run() {
  const int copies = static_cast<int>(now_.copies());
  if (pg_.lost) {
    return WaitForCount(Reason::kLost, pg_.whole.size(), copies - static_cast<int>(now_.write) + 1);
  }
  Spread();
  for (const Replacement& change : now_.replacing) Continue(change);
  // Members that are gone come before members that only move.
  for (const bool up : {false, true}) {
    for (int place = 0; place < copies; ++place) {
      if (pg_.up.Has(place) != up || now_.Leaving(place) != nullptr) continue;
      if (const auto cause = CauseToGo(place); cause.has_value()) {
        Begin(place, *cause);
      } else {
        TellWhyItStays(place);
      }
    }
  }
}

void PgPlanner::Spread() {
  if (now_.epoch.value() == 1) return;
  const auto install = [&](const NodeId& node, bool let_go) {
    all_.plan.steps.emplace_back(InstallStep{node, {all_.view.cluster, now_, pg_.shape, let_go}});
  };
  for (int i = 0; i < static_cast<int>(pg_.members.size()); ++i) {
    if (pg_.up.Has(i) && !pg_.members[i].installed) install(now_.members[i].node, false);
  }
  for (const OutDisk& disk : pg_.out) {
    const bool let_go = disk.holds_data && pg_.in_force;
    if (let_go || !disk.installed) install(disk.node, let_go);
  }
}

void PgPlanner::Continue(const Replacement& change) {
  const MemberHealth& joining = pg_.members[change.joining];
  const NodeId by = OrderOf(change.leaving).by;
  const bool misdirected = by != NodeId() && by != now_.members[change.joining].node;
  const bool complete = joining.state == MemberState::kWhole && !WouldLoseACopy(pg_, change);
  const bool out_of_room = pg_.up.Has(change.joining) && !complete &&
                           all_.view.reports.at(now_.members[change.joining].node).disk_full;
  if (misdirected || out_of_room || CauseToGo(change.joining).has_value()) return Abandon(change);
  if (!complete && HasBetterDisk(change)) return Abandon(change);
  if (change.both && complete && joining.installed) {
    if (!MayDecide()) return;
    return Decide(Kind::kHandOver, Cause::kProgress, change.leaving,
                  quorum::HandOver(now_, change.leaving));
  }
  const bool may_stay = !CauseToGo(change.leaving).has_value();
  if (may_stay && limits_.cancel.Has(change.leaving)) {
    if (!MayDecide()) return;
    return Decide(Kind::kTakeBack, Cause::kReturned, change.leaving,
                  quorum::TakeBack(now_, change.leaving));
  }
  if (joining.state == MemberState::kSilent) return TellWhyItStays(change.joining);
  const bool delayed = may_stay && limits_.delay_joint.Has(change.leaving);
  if (!change.both && joining.fill.caught_up && !delayed) CountBoth(change);
  RepairWait& wait = Wait(Reason::kFilling, now_.members[change.leaving].node);
  wait.other = now_.members[change.joining].node;
  wait.fill = joining.fill;
  wait.bytes = pg_.bytes;
}

void PgPlanner::Abandon(const Replacement& change) {
  if (!MayDecide()) return;
  const int place = change.leaving;
  const auto disk = CauseToGo(place).has_value() ? FindDisk(place) : std::nullopt;
  if (!disk.has_value()) {
    return Decide(Kind::kTakeBack, Cause::kJoiningLost, place, quorum::TakeBack(now_, place));
  }
  auto next = quorum::Redirect(now_, place, *disk);
  INVARIANT(next.ok());
  Decide(Kind::kRedirect, Cause::kJoiningLost, place, *std::move(next));
}

// A dual membership that cannot come into force can be neither finished nor taken back.
void PgPlanner::CountBoth(const Replacement& change) {
  if (!MayDecide()) return;
  Membership next = quorum::CountBoth(now_, change.leaving);
  if (!next.Quorums().CanWrite(pg_.up)) {
    return WaitForCount(Reason::kNoWriteQuorum, pg_.up.size(), static_cast<int>(now_.write));
  }
  Decide(Kind::kCountBoth, Cause::kProgress, change.leaving, std::move(next));
}

void PgPlanner::Begin(int place, Cause cause) {
  if (now_.replacing.size() == quorum::kMaxReplacements) {
    Wait(Reason::kThirdChange, now_.members[place].node);
    return;
  }
  if (now_.members.size() == quorum::kMaxMembers) {
    Wait(Reason::kMostMembers, now_.members[place].node);
    return;
  }
  const auto disk = FindDisk(place);
  if (!disk.has_value() || !MayDecide()) return;
  auto next = quorum::StartFilling(now_, place, *disk);
  INVARIANT(next.ok());
  Decide(Kind::kStartFilling, cause, place, *std::move(next));
}

void PgPlanner::BeginMove(const SegmentMove& move) {
  INVARIANT(pg_.IsWhole() && now_.pg == move.pg && now_.epoch == move.epoch);
  const std::optional<int> place = now_.IndexOf(move.from);
  INVARIANT(place.has_value() && !now_.IndexOf(move.to).has_value());
  if (now_.members.size() == quorum::kMaxMembers) {
    Wait(Reason::kMostMembers, move.from);
    return;
  }
  if (!MayDecide()) return;
  const NodeHealth& target = all_.health.nodes.at(move.to);
  auto next = quorum::StartFilling(now_, *place, {move.to, target.az, target.disk});
  INVARIANT(next.ok());
  Decide(Kind::kStartFilling, Cause::kSpread, *place, *std::move(next));
}

void PgPlanner::TellWhyItStays(int member) {
  const MemberHealth& health = pg_.members[member];
  const NodeId& node = now_.members[member].node;
  if (health.state == MemberState::kFilling) {
    RepairWait& wait = Wait(Reason::kFilling, node);
    wait.other = node;
    wait.fill = health.fill;
    wait.bytes = pg_.bytes;
  }
  if (health.state != MemberState::kSilent) return;
  const auto known = all_.health.nodes.find(node);
  RepairWait& wait = Wait(Reason::kUnconfirmed, node);
  wait.silent = health.silent.value_or(Duration());
  if (known != all_.health.nodes.end() && known->second.held > Duration()) {
    wait.reason = Reason::kHeld;
    wait.left = known->second.held;
  } else if (health.silent.has_value()) {
    wait.reason = Reason::kSilent;
    wait.left = Patience(node) - wait.silent;
  }
}

std::optional<DecideStep::Cause> PgPlanner::CauseToGo(int member) const {
  const MemberHealth& health = pg_.members[member];
  if (health.state == MemberState::kOtherDisk) return Cause::kOtherDisk;
  const NodeOrder order = OrderOf(member);
  if (order.replaced != Incarnation()) return Cause::kReplaced;
  if (order.drained) return Cause::kDrained;
  if (HasPermanentDamage(health)) return Cause::kDamaged;
  if (!health.silent.has_value() || order.held_until > all_.view.time) return std::nullopt;
  if (*health.silent < Patience(now_.members[member].node)) return std::nullopt;
  return Cause::kSilent;
}

Duration PgPlanner::Patience(const NodeId& node) const {
  const auto known = all_.health.nodes.find(node);
  const bool az_silent = known != all_.health.nodes.end() && known->second.az_silent;
  return all_.repair_after * (az_silent ? kSilentAzFactor : 1);
}

NodeOrder PgPlanner::OrderOf(int member) const {
  const Member& disk = now_.members[member];
  const std::optional<NodeOrders>& orders = all_.view.orders;
  if (!orders.has_value() || !orders->contains(disk.node)) return {};
  NodeOrder order = orders->at(disk.node);
  if (order.replaced != disk.incarnation) {
    order.replaced = {};
    if (!order.drained) order.by = {};
  }
  return order;
}

bool PgPlanner::IsFit(const NodeId& node, int place) const {
  const NodeHealth& health = all_.health.nodes.at(node);
  const Member& leaving = now_.members[place];
  if (health.state != NodeState::kUp || health.az != leaving.az) return false;
  if (health.order.drained || health.order.replaced == health.disk) return false;
  if (now_.IndexOf(node, health.disk).has_value()) return false;
  // A node holds one place of a PG. Its new disk may follow its old one there.
  for (int i = 0; i < static_cast<int>(now_.members.size()); ++i) {
    const Replacement* change = now_.Joining(i);
    const int at = change == nullptr ? i : change->leaving;
    if (now_.members[i].node == node && at != place) return false;
  }
  const quorum::DiskReport& report = all_.view.reports.at(node);
  const uint64_t needed = pg_.bytes + all_.load[node].bytes;
  return !report.disk_full && report.free_bytes.value_or(needed) >= needed;
}

bool PgPlanner::CorruptsWrites(const NodeId& node) const {
  return all_.view.reports.at(node).corrupts_writes;
}

// A disk that corrupts writes is the last resort: it may still store this PG intact.
std::vector<NodeId> PgPlanner::FitNodes(int place) const {
  const NodeId by = OrderOf(place).by;
  std::vector<NodeId> fit;
  for (const auto& [node, health] : all_.health.nodes) {
    if ((by == NodeId() || by == node) && IsFit(node, place)) fit.push_back(node);
  }
  const auto corrupts = [this](const NodeId& node) { return CorruptsWrites(node); };
  if (!std::ranges::all_of(fit, corrupts)) std::erase_if(fit, corrupts);
  return fit;
}

bool PgPlanner::HasBetterDisk(const Replacement& change) const {
  if (!pg_.up.Has(change.joining) || !CorruptsWrites(now_.members[change.joining].node)) {
    return false;
  }
  const std::vector<NodeId> fit = FitNodes(change.leaving);
  return !fit.empty() && !CorruptsWrites(fit.front());
}

std::optional<Member> PgPlanner::FindDisk(int place) {
  const Member& leaving = now_.members[place];
  std::vector<NodeId> fit = FitNodes(place);
  if (fit.size() > 1) std::erase(fit, leaving.node);
  if (fit.empty()) {
    const auto own = all_.health.nodes.find(leaving.node);
    // The node's fresh disk joins the cluster in this turn, and the PG in the next one.
    if (own != all_.health.nodes.end() && own->second.state == NodeState::kFresh) return {};
    // A quarantined disk becomes a fresh one, and has a wait of its own until then.
    if (own != all_.health.nodes.end() && own->second.state == NodeState::kQuarantined) return {};
    RepairWait& wait = Wait(Reason::kNoDisk, leaving.node);
    wait.az = leaving.az;
    wait.bytes = pg_.bytes;
    wait.other = OrderOf(place).by;
    return std::nullopt;
  }
  const NodeId node = quorum::PreferredNode(now_.pg.value(), fit);
  if (const int changes = all_.load[node].changes; changes >= kMaxChangesPerDisk) {
    RepairWait& wait = Wait(Reason::kQueued, leaving.node);
    wait.other = node;
    wait.have = changes;
    wait.bytes = pg_.bytes;
    return std::nullopt;
  }
  return Member{node, leaving.az, all_.health.nodes.at(node).disk};
}

bool PgPlanner::MayDecide() {
  if (std::exchange(closed_, true)) return false;
  const int write = static_cast<int>(now_.write);
  int counting = 0;
  int installed = 0;
  for (int i = 0; i < static_cast<int>(pg_.members.size()); ++i) {
    if (!pg_.up.Has(i)) continue;
    counting += now_.Counts(i) ? 1 : 0;
    installed += now_.Counts(i) && pg_.members[i].installed ? 1 : 0;
  }
  if (!now_.Quorums().CanWrite(pg_.up)) {
    WaitForCount(Reason::kNoWriteQuorum, counting, write);
  } else if (!pg_.in_force) {
    WaitForCount(Reason::kNotInForce, installed, write);
  } else {
    closed_ = !all_.view.orders.has_value();  // the watch tells that once, for all PGs
  }
  return !closed_;
}

void PgPlanner::Decide(Kind kind, Cause cause, int place, Membership next) {
  INVARIANT(!closed_ && pg_.in_force && !pg_.lost);
  closed_ = true;
  const bool begins = kind == Kind::kStartFilling || kind == Kind::kRedirect;
  const Member joining = begins ? next.members.back() : now_.members[now_.Leaving(place)->joining];
  std::set<NodeId> tell;
  for (int i = 0; i < static_cast<int>(now_.members.size()); ++i) {
    if (pg_.up.Has(i)) tell.insert(now_.members[i].node);
  }
  if (begins) {
    tell.insert(joining.node);
    ++all_.load[joining.node].changes;
    all_.load[joining.node].bytes += pg_.bytes;
  }
  all_.plan.steps.emplace_back(DecideStep{kind, cause, now_.members[place], joining,
                                          std::move(next), pg_.shape, pg_.bytes,
                                          std::vector(tell.begin(), tell.end())});
}

RepairWait& PgPlanner::Wait(Reason reason, const NodeId& node) {
  return all_.plan.waits.emplace_back(RepairWait{.reason = reason, .pg = now_.pg, .node = node});
}

void PgPlanner::WaitForCount(Reason reason, int have, int need) {
  RepairWait& wait = Wait(reason);
  wait.have = have;
  wait.need = std::max(need, have + 1);
}

}  // namespace hexad::compute
