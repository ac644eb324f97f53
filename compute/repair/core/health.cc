#include "compute/repair/core/health.h"

#include <algorithm>
#include <functional>
#include <set>

#include "compute/repair/core/clone_release.h"
#include "compute/repair/core/copy_health.h"
#include "compute/repair/core/seats.h"

namespace hexad::compute {
namespace {

using quorum::DiskReport;
using quorum::Membership;
using quorum::SegmentReport;

// The reports of this cluster's nodes.
using OwnReports = std::map<NodeId, const DiskReport*>;

bool HoldsData(const SegmentReport& segment) {
  return segment.timelines > 0 || segment.fill.has_value();
}

MemberHealth AssessMember(const Membership& pg, int index, const DiskReport& disk,
                          const SegmentReport* segment) {
  MemberHealth member;
  member.state = MemberState::kOtherDisk;
  if (pg.IndexOf(disk.node, disk.incarnation) != index) return member;
  member.state = MemberState::kEmpty;
  if (segment == nullptr) return member;
  member.installed = segment->membership.epoch == pg.epoch;
  // A disk may have been a member before. Its data of that time is void.
  const quorum::Replacement* change = pg.Joining(index);
  if (change != nullptr && segment->membership.epoch < change->since) return member;
  if (!segment->membership.IndexOf(disk.node, disk.incarnation).has_value()) return member;
  if (segment->fill.has_value()) {
    member.state = MemberState::kFilling;
    member.fill = *segment->fill;
  } else if (segment->timelines > 0) {
    member.state = MemberState::kWhole;
  }
  return member;
}

std::optional<Duration> SilenceOf(const NodeId& node, const PgHealth& pg, const OwnReports& own) {
  std::vector<Duration> missed;
  for (size_t i = 0; i < pg.members.size(); ++i) {
    if (!pg.up.Has(static_cast<int>(i))) continue;
    const auto& silent = own.at(pg.membership.members[i].node)->silent;
    const auto peer = std::ranges::find(silent, node, &quorum::SilentPeer::node);
    if (peer != silent.end()) missed.push_back(peer->silent);
  }
  const size_t witnesses = std::min<size_t>(pg.membership.write, pg.membership.copies() - 1);
  if (witnesses == 0 || missed.size() < witnesses) return std::nullopt;
  std::ranges::sort(missed, std::greater());
  return missed[witnesses - 1];
}

// A joining disk that is not whole has acknowledged nothing, so the old set can be read without it.
bool IsLost(const PgHealth& pg) {
  Membership readable = pg.membership;
  for (quorum::Replacement& change : readable.replacing) {
    change.both = change.both && pg.whole.Has(change.joining);
  }
  return !readable.Quorums().CanRead(pg.whole);
}

PgHealth AssessPg(const SegmentsOfPg& segments, const OwnReports& own) {
  PgHealth pg;
  const SegmentReport* newest = segments.begin()->second;
  for (const auto& [node, segment] : segments) {
    if (segment->membership.epoch > newest->membership.epoch) newest = segment;
    pg.bytes = std::max(pg.bytes, segment->bytes);
  }
  pg.membership = newest->membership;
  pg.shape = newest->shape;
  pg.members.resize(pg.membership.members.size());
  quorum::MemberSet installed;
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    const NodeId& node = pg.membership.members[i].node;
    if (!own.contains(node)) continue;
    const SegmentReport* segment = segments.contains(node) ? segments.at(node) : nullptr;
    const MemberHealth& member = pg.members[i] =
        AssessMember(pg.membership, i, *own.at(node), segment);
    if (member.state != MemberState::kOtherDisk) pg.up.Add(i);
    if (member.state == MemberState::kWhole) pg.whole.Add(i);
    if (member.installed) installed.Add(i);
  }
  for (const auto& [node, segment] : segments) {
    if (pg.membership.IndexOf(node, own.at(node)->incarnation).has_value()) continue;
    pg.out.push_back({node, segment->membership.epoch == pg.membership.epoch, HoldsData(*segment)});
  }
  pg.in_force = pg.membership.epoch.value() == 1 || pg.membership.Quorums().CanWrite(installed);
  pg.lost = IsLost(pg);
  return pg;
}

// A node that answers is not silent: a fresh or quarantined disk is another disk.
void AssessAbsentMembers(const ClusterHealth& health, const OwnReports& own, PgHealth& pg) {
  for (size_t i = 0; i < pg.members.size(); ++i) {
    if (pg.members[i].state != MemberState::kSilent) continue;
    const quorum::Member& member = pg.membership.members[i];
    const auto node = health.nodes.find(member.node);
    const NodeState state = node == health.nodes.end() ? NodeState::kSilent : node->second.state;
    if (state == NodeState::kQuarantined ||
        (state == NodeState::kFresh && node->second.disk != member.incarnation)) {
      pg.members[i].state = MemberState::kOtherDisk;
    } else {
      pg.members[i].silent = SilenceOf(member.node, pg, own);
    }
  }
}

NodeState StateOf(const ClusterView& view, const NodeId& node, const AzId& az) {
  const auto found = view.reports.find(node);
  if (found == view.reports.end()) return NodeState::kSilent;
  const DiskReport& report = found->second;
  if (report.cluster == ClusterId()) {
    return report.node == node && report.az == az ? NodeState::kFresh : NodeState::kMisplaced;
  }
  if (report.cluster != view.cluster || report.node != node) return NodeState::kForeign;
  return report.quarantined ? NodeState::kQuarantined : NodeState::kUp;
}

void AssessNodes(const ClusterView& view, ClusterHealth& health) {
  std::map<NodeId, AzId> az_of = view.nodes;
  for (const PgHealth& pg : health.pgs) {
    for (const quorum::Member& member : pg.membership.members) az_of[member.node] = member.az;
  }
  for (const quorum::RosterNode& founder : view.founders) az_of[founder.node] = founder.az;
  std::set<AzId> heard;
  for (const auto& [id, listed_az] : view.nodes) {
    NodeHealth& node = health.nodes[id];
    node.az = az_of.at(id);
    node.state = StateOf(view, id, node.az);
    if (view.orders.has_value() && view.orders->contains(id)) node.order = view.orders->at(id);
    if (node.order.held_until > view.time) {
      node.held = Duration::Micros(node.order.held_until.value() - view.time.value());
    }
    if (node.state == NodeState::kSilent) continue;
    const DiskReport& report = view.reports.at(id);
    heard.insert(node.az);
    node.disk = report.incarnation;
  }
  for (auto& [id, node] : health.nodes) node.az_silent = !heard.contains(node.az);
  AssessSeats(view, health);
}

}  // namespace

CopyState MemberHealth::StateOf(TimelineId timeline) const {
  const auto fault = faults.find(timeline);
  return fault == faults.end() ? all_copies : std::max(all_copies, fault->second.state);
}

CopyState MemberHealth::Worst() const {
  CopyState worst = all_copies;
  for (const auto& [timeline, fault] : faults) worst = std::max(worst, fault.state);
  return worst;
}

bool PgHealth::IsWhole() const {
  return membership.replacing.empty() && healthy.size() == static_cast<int>(members.size());
}

quorum::MemberSet PgHealth::HealthyFor(TimelineId timeline) const {
  quorum::MemberSet set;
  for (int i = 0; i < static_cast<int>(members.size()); ++i) {
    if (members[i].StateOf(timeline) == CopyState::kHealthy) set.Add(i);
  }
  return set;
}

quorum::MemberSet PgHealth::ReadableFor(TimelineId timeline) const {
  quorum::MemberSet set = whole - unchecked;
  for (int i = 0; i < static_cast<int>(members.size()); ++i) {
    const auto fault = members[i].faults.find(timeline);
    if (fault != members[i].faults.end() && !fault->second.readable) set.Remove(i);
  }
  return set;
}

size_t ClusterHealth::PgsNotWhole() const {
  return pgs.size() - static_cast<size_t>(std::ranges::count_if(pgs, &PgHealth::IsWhole));
}

ClusterHealth AssessHealth(const ClusterView& view) {
  ClusterHealth health;
  health.founders = view.founders;
  OwnReports own;
  ReportedPgs segments;
  for (const auto& [node, report] : view.reports) {
    if (report.cluster != view.cluster || report.node != node || report.quarantined) continue;
    own[node] = &report;
    quorum::MergeVoters(health.voters, report.voters);
    for (const SegmentReport& segment : report.segments) {
      segments[segment.membership.pg][node] = &segment;
    }
  }
  const TimelineIndex timelines(segments, view.catalog);
  timelines.ListMismatches(health);
  for (const auto& [id, of_pg] : segments) {
    if (!timelines.IsInUse(id)) continue;
    AssessCopies(view, timelines, of_pg, health.pgs.emplace_back(AssessPg(of_pg, own)));
  }
  if (view.catalog.has_value()) FindReleasableClones(segments, timelines, health);
  AssessNodes(view, health);
  for (PgHealth& pg : health.pgs) AssessAbsentMembers(health, own, pg);
  return health;
}

}  // namespace hexad::compute
