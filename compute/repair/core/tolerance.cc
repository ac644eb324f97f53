#include "compute/repair/core/tolerance.h"

#include <algorithm>
#include <map>

#include "compute/repair/core/seats.h"
#include "compute/repair/core/voters.h"
#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

quorum::MemberSet MembersLeft(const quorum::Membership& pg, const std::set<NodeId>& lost) {
  quorum::MemberSet left;
  for (int i = 0; i < std::ssize(pg.members); ++i) {
    if (pg.Counts(i) && !lost.contains(pg.members[i].node)) left.Add(i);
  }
  return left;
}

// The places that `members` hold in every set that counts.
int PlacesHeldBy(const quorum::Membership& pg, quorum::MemberSet members) {
  int held = 0;
  for (int place = 0; place < static_cast<int>(pg.copies()); ++place) {
    const quorum::Replacement* change = pg.Leaving(place);
    const bool in_new_set = change == nullptr || !change->both || members.Has(change->joining);
    if (members.Has(place) && in_new_set) ++held;
  }
  return held;
}

bool AcknowledgesWrites(const MemberHealth& member, TimelineId timeline) {
  if (member.all_copies != CopyState::kHealthy && member.all_copies != CopyState::kCutOff) {
    return false;
  }
  const auto fault = member.faults.find(timeline);
  return fault == member.faults.end() ||
         (fault->second.state == CopyState::kDamaged && !fault->second.lacks_log);
}

}  // namespace

CopyCount CountCopies(const PgHealth& pg, TimelineId timeline, const std::set<NodeId>& lost) {
  const quorum::Membership& membership = pg.membership;
  INVARIANT(pg.members.size() == membership.members.size());
  const quorum::MemberSet left = MembersLeft(membership, lost);
  quorum::MemberSet full;
  quorum::MemberSet responding;
  quorum::MemberSet acknowledging;
  for (int i = 0; i < std::ssize(pg.members); ++i) {
    const MemberHealth& member = pg.members[i];
    if (!left.Has(i) || member.all_copies == CopyState::kAbsent) continue;
    if (member.all_copies != CopyState::kFull) responding.Add(i);
    if (member.StateOf(timeline) == CopyState::kFull) full.Add(i);
    if (AcknowledgesWrites(member, timeline)) acknowledging.Add(i);
  }
  const quorum::MemberSet healthy = pg.HealthyFor(timeline) & left;
  INVARIANT((healthy - acknowledging).empty() && (acknowledging - responding).empty());
  const quorum::QuorumSet quorums = membership.Quorums();
  return {.healthy = PlacesHeldBy(membership, healthy),
          .full = PlacesHeldBy(membership, healthy | full) - PlacesHeldBy(membership, healthy),
          .write = quorum::WriteSlack(quorums, healthy, membership.AzOf()),
          .read = quorum::ReadSlack(quorums, pg.ReadableFor(timeline) & left, membership.AzOf()),
          .takes_writes = quorums.CanWrite(acknowledging),
          .quorum_responds = quorums.CanWrite(responding)};
}

std::set<TimelineId> TimelinesToCount(const PgHealth& pg) {
  std::set<TimelineId> timelines = {TimelineId()};
  for (const MemberHealth& member : pg.members) {
    for (const auto& [timeline, fault] : member.faults) timelines.insert(timeline);
  }
  return timelines;
}

quorum::Slack WorseOf(const quorum::Slack& a, const quorum::Slack& b) {
  return {std::min(a.nodes, b.nodes), std::min(a.azs, b.azs),
          std::min(a.az_plus_nodes, b.az_plus_nodes)};
}

// A node holds one seat, so each failure costs a register at most one acceptor. A register spans at
// most three zones evenly, so it never survives two.
quorum::Slack VoteSlack(const ClusterHealth& health, const std::set<NodeId>& lost, Access access) {
  if (health.founders.empty()) return {};
  const int copies = RegisterCopies(health.founders);
  const int need =
      access == Access::kWrite ? RegisterWriteQuorum(copies) : RegisterReadQuorum(copies);
  const int spare = AcceptorsLeft(health, lost) - need;
  if (spare < 0) return {};
  std::map<AzId, std::set<NodeId>> with_zone;
  for (const auto& [id, node] : health.nodes) {
    with_zone.try_emplace(node.az, lost).first->second.insert(id);
  }
  int after_zone = spare;
  for (const auto& [az, nodes] : with_zone) {
    after_zone = std::min(after_zone, AcceptorsLeft(health, nodes) - need);
  }
  INVARIANT(spare <= copies - need);
  return {spare, after_zone >= 0 ? 1 : 0, std::max(after_zone, -1)};
}

quorum::Slack SlackLeft(const ClusterHealth& health, const std::set<NodeId>& lost, Access access) {
  if (!health.vanished.empty()) return {};
  quorum::Slack slack = VoteSlack(health, lost, access);
  for (const PgHealth& pg : health.pgs) {
    for (const TimelineId timeline : TimelinesToCount(pg)) {
      const CopyCount count = CountCopies(pg, timeline, lost);
      slack = WorseOf(slack, access == Access::kWrite ? count.write : count.read);
    }
  }
  INVARIANT((slack.nodes < 0) == (slack.azs < 0));
  return slack;
}

bool Survives(const ClusterHealth& health, const std::set<NodeId>& lost, Access access) {
  return SlackLeft(health, lost, access).nodes >= 0;
}

Tolerance CanLose(const ClusterHealth& health, Access access) {
  const quorum::Slack slack = SlackLeft(health, {}, access);
  return {slack.nodes, slack.azs > 0};
}

const PgHealth* FindPg(const ClusterHealth& health, PgId pg) {
  const auto id = [](const PgHealth& one) { return one.membership.pg; };
  const auto found = std::ranges::lower_bound(health.pgs, pg, {}, id);
  return found != health.pgs.end() && id(*found) == pg ? &*found : nullptr;
}

void AssumeHealed(const std::set<CopyState>& states, ClusterHealth& health) {
  INVARIANT(!states.contains(CopyState::kAbsent));
  for (PgHealth& pg : health.pgs) {
    for (int i = 0; i < std::ssize(pg.members); ++i) {
      MemberHealth& member = pg.members[i];
      if (states.contains(member.all_copies)) {
        member.all_copies = CopyState::kHealthy;
        pg.whole.Add(i);
        pg.unchecked.Remove(i);
      }
      std::erase_if(member.faults,
                    [&](const auto& at) { return states.contains(at.second.state); });
      if (member.Worst() != CopyState::kHealthy) continue;
      pg.healthy.Add(i);
      pg.readable.Add(i);
    }
  }
}

}  // namespace hexad::compute
