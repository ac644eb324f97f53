#include "backtrack/asked_segments.h"

#include "absl/strings/str_cat.h"
#include "quorum/told_membership.h"

namespace hexad::backtrack {

using quorum::MemberSet;

bool AskedMember::Note(const quorum::Membership& pg, const quorum::SegmentAnswer& answer) {
  const auto* refused = std::get_if<quorum::Refused>(&answer);
  filling = refused != nullptr && refused->reason == quorum::RefusalReason::kFilling;
  const quorum::Membership* told = quorum::ToldMembership(answer);
  const bool was_behind = std::exchange(behind, told != nullptr && told->epoch < pg.epoch);
  // At once only the first time: a segment that cannot install is asked again after retry_after.
  if (behind && !was_behind) waiting = false;
  return !behind;
}

void KnownMemberships::Remember(const quorum::Membership& pg) {
  const auto known = newest_.try_emplace(pg.pg, pg).first;
  if (pg.epoch > known->second.epoch) known->second = pg;
}

const quorum::Membership* KnownMemberships::Hear(const quorum::SegmentAnswer& answer) {
  const quorum::Membership* told = quorum::ToldMembership(answer);
  if (told != nullptr) Remember(*told);
  return told;
}

std::vector<NodeId> StrangersToPoll(const quorum::Membership& pg,
                                    const std::map<NodeId, Incarnation>& up) {
  MemberSet members;
  std::vector<NodeId> strangers;
  for (const auto& [node, disk] : up) {
    if (const auto member = MemberThatIsUp(pg, node, up)) {
      members.Add(*member);
    } else {
      strangers.push_back(node);
    }
  }
  if (!strangers.empty() && pg.Quorums().CanWrite(members)) strangers.clear();
  return strangers;
}

std::vector<NodeId> StrangerPolls::Due(const quorum::Membership& pg,
                                       const std::map<NodeId, Incarnation>& up, Pace pace,
                                       Instant now) {
  std::vector<NodeId> strangers = StrangersToPoll(pg, up);
  if (strangers.empty()) {
    at_ = Instant::Never();
  } else if (at_ == Instant::Never()) {
    at_ = now + pace.grace;
  }
  if (at_ > now) return {};
  at_ = now + pace.retry_after;
  return strangers;
}

bool CanBeAsked(const quorum::Membership& pg, int index, const std::map<NodeId, Incarnation>& up) {
  const quorum::Member& member = pg.members[index];
  const auto found = up.find(member.node);
  if (found == up.end() || !pg.Counts(index)) return false;
  return member.incarnation == Incarnation() || member.incarnation == found->second;
}

std::optional<int> MemberThatIsUp(const quorum::Membership& pg, const NodeId& node,
                                  const std::map<NodeId, Incarnation>& up) {
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    if (pg.members[i].node == node && CanBeAsked(pg, i, up)) return i;
  }
  return std::nullopt;
}

quorum::Install InstallBefore(const quorum::SegmentRequest& request, const quorum::Membership& pg) {
  return {std::visit([](const auto& asked) { return asked.to; }, request), pg};
}

namespace {

std::string NodesOf(const quorum::Membership& pg, MemberSet members) {
  std::string nodes;
  for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
    if (!members.Has(i)) continue;
    absl::StrAppend(&nodes, nodes.empty() ? "" : " ", pg.members[i].node.value());
  }
  return nodes;
}

}  // namespace

std::string DescribeAnswers(const quorum::Membership& pg, bool writing, MemberSet answered,
                            MemberSet down) {
  const size_t need = writing ? pg.write : pg.copies() - pg.write + 1;
  std::string text = absl::StrCat(answered.size(), " of ", need, " answers");
  if (std::ranges::any_of(pg.replacing, &quorum::Replacement::both)) {
    absl::StrAppend(&text, " among the old and among the new members");
  }
  for (const quorum::Replacement& change : pg.replacing) {
    if (!change.both) down.Remove(change.joining);
  }
  if (!answered.empty()) absl::StrAppend(&text, " (", NodesOf(pg, answered), ")");
  if (!down.empty()) absl::StrAppend(&text, ", down or another disk: ", NodesOf(pg, down));
  return text;
}

}  // namespace hexad::backtrack
