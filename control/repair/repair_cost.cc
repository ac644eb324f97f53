#include "control/repair/repair_cost.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/repair/core/seat_planner.h"
#include "compute/repair/core/seats.h"
#include "compute/repair/core/tolerance.h"
#include "compute/repair/core/voters.h"
#include "control/status/slack.h"
#include "process/messages/explain.h"

namespace hexad::control {
namespace {

constexpr uint64_t kUsualMegabytesPerSecond = 50;  // of six nodes on one machine
constexpr int64_t kDecisionsMs = 1'000;

quorum::MemberSet MembersOn(const compute::PgHealth& pg, const ProcessNames& nodes) {
  quorum::MemberSet members;
  for (int i = 0; i < std::ssize(pg.membership.members); ++i) {
    if (std::ranges::count(nodes, pg.membership.members[i].node.value()) != 0) members.Add(i);
  }
  return members;
}

// Empty if each PG of the node can decide a change. Unhealthy copies take part in that.
std::string LackOfMembers(const compute::ClusterHealth& health, const std::string& node) {
  for (const compute::PgHealth& pg : health.pgs) {
    if (MembersOn(pg, {node}).empty() || pg.membership.Quorums().CanWrite(pg.whole)) continue;
    const int places = static_cast<int>(pg.membership.copies());
    return absl::StrCat("PG ", absl::Hex(pg.membership.pg.value()), " would have ",
                        (pg.whole & quorum::MemberSet::FirstN(places)).size(), " of ", places,
                        " copies up and complete, and needs ", pg.membership.write, " to write");
  }
  return "";
}

// The nodes need some seconds to notice an injected partition.
std::set<std::string> WithNodesCutOff(const ClusterStatus& cluster, const std::string& writer,
                                      const ProcessNames& nodes) {
  std::set<std::string> lost(nodes.begin(), nodes.end());
  for (const NodePicture& node : cluster.nodes) {
    if (cluster.faults.links.Of(writer, node.id).cut) lost.insert(node.id);
  }
  return lost;
}

// Names the volume that would have the fewest healthy copies, unless all keep a write quorum.
std::string LackOfHealthyCopies(const ClusterStatus& cluster, const ProcessNames& wiped) {
  if (!cluster.health.vanished.empty()) {
    return absl::StrCat("it may hold the last copy of volume ", cluster.health.vanished.front(),
                        ", which was not found");
  }
  std::string lack = cluster.names_checked ? "" : "the volume names cannot be read";
  int fewest = quorum::kMaxMembers;
  const auto check = [&](const compute::PgHealth& pg, TimelineId timeline, const std::string& what,
                         const std::string& writer) {
    if (MembersOn(pg, wiped).empty()) return;
    const compute::CopyCount left =
        compute::CountCopies(pg, timeline, NodeIdsOf(WithNodesCutOff(cluster, writer, wiped)));
    if (left.write.nodes >= 0 || left.healthy >= fewest) return;
    fewest = left.healthy;
    lack = fewest == 0 ? what + " would have no healthy copy, and could be lost permanently"
                       : absl::StrCat(what, " would have ", fewest, " of ", pg.membership.copies(),
                                      " copies up and healthy, and needs ", pg.membership.write,
                                      " to write");
  };
  for (const VolumePicture& volume : cluster.volumes) {
    for (const PgPicture& pg : volume.pgs) {
      const compute::PgHealth* health = compute::FindPg(cluster.health, pg.membership.pg);
      if (health == nullptr) continue;
      check(*health, TimelineId(volume.timeline), "volume " + volume.name, volume.writer);
    }
  }
  for (const compute::PgHealth& pg : cluster.health.pgs) {
    for (const TimelineId timeline : compute::TimelinesToCount(pg)) {
      check(pg, timeline, absl::StrCat("PG ", absl::Hex(pg.membership.pg.value())), "");
    }
  }
  return lack;
}

// Empty if every register keeps a write quorum without the votes of `lost`.
std::string LackOfVoters(const compute::ClusterHealth& health, const ProcessNames& lost) {
  std::set<NodeId> without;
  for (const std::string& id : lost) without.emplace(id);
  const int have = compute::AcceptorsLeft(health, without);
  const int need = compute::RegisterWriteQuorum(compute::RegisterCopies(health.founders));
  if (have >= need) return "";
  return absl::StrCat("the cluster metadata would have ", have, " voters up, and need ", need);
}

RepairCost CostOfCopying(const compute::ClusterHealth& health, const ProcessNames& nodes) {
  RepairCost cost;
  for (const compute::PgHealth& pg : health.pgs) {
    std::set<NodeId> holders;  // two disks of one node are one copy
    for (const quorum::Member& member : pg.membership.members) {
      if (std::ranges::count(nodes, member.node.value()) != 0) holders.insert(member.node);
    }
    if (holders.empty()) continue;
    ++cost.pgs;
    cost.bytes += pg.bytes * holders.size();
  }
  return cost;
}

// OK if all of `lacks` are empty.
absl::Status CheckQuorums(std::vector<std::string> command, const char* verb,
                          std::vector<std::string> lacks) {
  std::erase(lacks, "");
  if (lacks.empty()) return absl::OkStatus();
  const std::string what = absl::StrCat(absl::StrJoin(command, " "), " would ", verb, " a quorum");
  command.emplace_back("--force");
  return process::Refused(
      {what, absl::StrJoin(lacks, "; "),
       absl::StrCat("bring nodes back, and let repairs finish: ", process::Command({"up"}), ", ",
                    process::Command({"doctor"}), "; or override: ", process::Command(command))});
}

// Why `id` cannot take a place of the moving node; empty if it can.
std::string WhyUnfit(const compute::ClusterHealth& health, const NodeId& id, const Move& move) {
  const compute::NodeHealth& from = health.nodes.at(NodeId(move.node));
  const compute::NodeHealth& to = health.nodes.at(id);
  if (id.value() == move.node) return "a node cannot replace itself";
  if (to.az != from.az) {
    return absl::StrCat(id.value(), " is in AZ ", to.az.value(), ", and the copies of ", move.node,
                        " must stay in AZ ", from.az.value());
  }
  if (to.state != compute::NodeState::kUp) return id.value() + " is not up";
  if (to.order.drained || to.order.replaced == to.disk) {
    return id.value() + " is being drained or replaced";
  }
  return "";
}

// It holds no place of the PG, or is already filled for the moving node.
bool IsFreeFor(const compute::PgHealth& pg, const NodeId& id, const Move& move) {
  const auto index = pg.membership.IndexOf(id);
  if (!index) return true;
  const quorum::Replacement* change = pg.membership.Joining(*index);
  return change != nullptr && pg.membership.members[change->leaving].node.value() == move.node;
}

bool HoldsPlace(const compute::PgHealth& pg, const std::string& node) {
  const auto places = quorum::MemberSet::FirstN(static_cast<int>(pg.membership.copies()));
  return !(MembersOn(pg, {node}) & places).empty();
}

absl::Status FindTakers(const compute::ClusterHealth& health, const Move& move,
                        std::set<std::string>& takers) {
  const std::string& az = health.nodes.at(NodeId(move.node)).az.value();
  process::Problem none{
      absl::StrCat("no node can take the segments of ", move.node),
      move.by.empty() ? "" : WhyUnfit(health, NodeId(move.by), move),
      absl::StrCat("add one: ", process::Command({"node", "add", "ID", "--az", az}))};
  if (move.kind == Move::Kind::kReplace) {
    absl::StrAppend(&none.next, "; or rebuild it: ", process::Command({"wipe", move.node}));
  }
  if (!none.why.empty()) return process::Refused(none);
  for (const compute::PgHealth& pg : health.pgs) {
    if (!HoldsPlace(pg, move.node)) continue;
    bool found = false;
    for (const auto& [id, node] : health.nodes) {
      if (!move.by.empty() && id.value() != move.by) continue;
      if (!WhyUnfit(health, id, move).empty() || !IsFreeFor(pg, id, move)) continue;
      takers.insert(id.value());
      found = true;
    }
    if (found) continue;
    const std::string of_pg = absl::StrCat(" copy of PG ", absl::Hex(pg.membership.pg.value()));
    none.why = move.by.empty()
                   ? absl::StrCat("AZ ", az, " has no other node that is up and has no", of_pg)
                   : absl::StrCat(move.by, " already has a", of_pg);
    return process::Refused(none);
  }
  return absl::OkStatus();
}

bool IsHealthy(const compute::RepairState& now, const std::string& node) {
  const auto report = now.view.reports.find(NodeId(node));
  if (report == now.view.reports.end() || report->second.disk_full) return false;
  return std::ranges::all_of(now.health.pgs, [&](const compute::PgHealth& pg) {
    return (MembersOn(pg, {node}) - pg.healthy).empty();
  });
}

}  // namespace

int64_t RepairCost::ExpectedMs(uint32_t fill_rate) const {
  const uint64_t rate = fill_rate == 0 ? kUsualMegabytesPerSecond
                                       : std::min<uint64_t>(fill_rate, kUsualMegabytesPerSecond);
  return kDecisionsMs + static_cast<int64_t>(bytes / (rate * 1'000));
}

RepairCost CostOfWipe(const ClusterStatus& cluster, const ProcessNames& nodes,
                      const std::string& target) {
  RepairCost cost = CostOfCopying(cluster.health, nodes);
  const std::string votes = LackOfVoters(cluster.health, nodes);
  cost.unwise =
      CheckQuorums({"wipe", target}, "break", {LackOfHealthyCopies(cluster, nodes), votes});
  cost.stuck = !cost.unwise.ok();
  return cost;
}

RepairCost CostOfMove(const compute::RepairState& now, const Move& move) {
  const bool replace = move.kind == Move::Kind::kReplace;
  // The leaving disk counts until the joining one is whole, so a move takes no copy away.
  RepairCost cost = CostOfCopying(now.health, {move.node});
  cost.unwise =
      CheckQuorums(replace ? std::vector<std::string>{"replace", move.node}
                           : std::vector<std::string>{"node", "drain", move.node},
                   "lack", {LackOfMembers(now.health, move.node), LackOfVoters(now.health, {})});
  cost.stuck = !cost.unwise.ok();
  const compute::NodeHealth& node = now.health.nodes.at(NodeId(move.node));
  const bool ordered_before = node.order.replaced == node.disk;
  cost.moves_vote = compute::HasMovableSeat(now.view, now.health, NodeId(move.node));
  if (replace && cost.unwise.ok() && (cost.pgs > 0 || cost.moves_vote) && !ordered_before &&
      IsHealthy(now, move.node)) {
    cost.unwise = process::Refused(
        {move.node + " is healthy", "it is up, and all its copies are complete",
         absl::StrCat("to retire it: ", process::Command({"node", "drain", move.node}),
                      "; or override: ", process::Command({"replace", move.node, "--force"}))});
  }
  cost.impossible = FindTakers(now.health, move, cost.to);
  return cost;
}

Incarnation DiskOf(const compute::ClusterHealth& health, const std::string& node) {
  Incarnation disk = health.nodes.at(NodeId(node)).disk;
  for (const compute::PgHealth& pg : health.pgs) {
    const auto index = pg.membership.IndexOf(NodeId(node));
    if (disk == Incarnation() && index) disk = pg.membership.members[*index].incarnation;
  }
  const NodeId& seat = health.nodes.at(NodeId(node)).seat;
  if (disk == Incarnation() && seat != NodeId()) return compute::HolderOf(health, seat).incarnation;
  return disk;
}

}  // namespace hexad::control
