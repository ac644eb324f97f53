#include "quorum/writer/member_streams.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "quorum/base/marks.h"

namespace hexad::quorum {

MemberStreams::MemberStreams(const Membership& membership, bool exist) {
  for (const Member& member : membership.members) members_.emplace_back(member, exist);
  TakeRoles(membership);
}

void MemberStreams::TakeRoles(const Membership& membership) {
  epoch_ = membership.epoch;
  need_ = membership.write;
  write_ = membership.Quorums().write;
  for (int i = 0; i < static_cast<int>(members_.size()); ++i) {
    members_[i].joining = membership.Joining(i) != nullptr;
    members_[i].counts = membership.Counts(i);
  }
}

std::vector<std::optional<int>> MemberStreams::Adopt(const Membership& before,
                                                     const Membership& after) {
  const bool is_next = after.epoch.value() == before.epoch.value() + 1;
  const std::vector<MemberStream> old = std::exchange(members_, {});
  std::vector<std::optional<int>> kept;
  for (int i = 0; i < static_cast<int>(after.members.size()); ++i) {
    const Member& member = after.members[i];
    std::optional<int> was = before.IndexOf(member.node, member.incarnation);
    const bool is_named = member.incarnation != Incarnation();
    if (was && is_named && old[*was].incarnation != member.incarnation) was.reset();
    if (was && is_next && before.Counts(*was) && after.Counts(i)) {
      members_.push_back(old[*was]);
      kept.push_back(was);
      continue;
    }
    kept.emplace_back();
    MemberStream& fresh = members_.emplace_back(member, /*exists=*/true);
    fresh.since = after.epoch;
    if (!was || after.Joining(i) != nullptr) continue;
    // A member that lost data, or promised a higher epoch, is no better for a new membership.
    fresh.incarnation = old[*was].incarnation;
    fresh.distrusted = old[*was].distrusted;
    fresh.lost_log = old[*was].lost_log;
    if (fresh.lost_log) fresh.scl = old[*was].scl;
    fresh.fenced_by = old[*was].fenced_by;
    fresh.trouble = old[*was].trouble;
  }
  TakeRoles(after);
  disk_full_told_ = MemberSet();
  return kept;
}

std::optional<int> MemberStreams::IndexOf(const NodeId& node) const {
  const auto found = std::ranges::find_if(members_, [&](const MemberStream& member) {
    return member.node == node && !member.stranger;
  });
  if (found == members_.end()) return std::nullopt;
  return static_cast<int>(found - members_.begin());
}

void MemberStreams::NodeDown(int member) {
  Restart(member, MemberStream::State::kIdle);
  members_[member].up = false;
}

void MemberStreams::Fence(int member, EpochId by) {
  Restart(member, MemberStream::State::kIdle);
  members_[member].fenced_by = std::max(members_[member].fenced_by, by);
}

void MemberStreams::Restart(int member, MemberStream::State state) {
  members_[member].Stop();
  members_[member].state = state;
  changed_ = true;
}

MemberSet MemberStreams::Those(Has has) const {
  MemberSet those;
  for (size_t i = 0; i < members_.size(); ++i) {
    if (has(members_[i])) those.Add(static_cast<int>(i));
  }
  return those;
}

bool MemberStreams::CouldWrite() const {
  return write_.SatisfiedBy(Those([](const MemberStream& m) { return !m.fenced(); }));
}

bool MemberStreams::BegunAtWriteQuorum() const {
  return write_.SatisfiedBy(
      Those([](const MemberStream& m) { return m.begun_once && m.trusted(); }));
}

bool MemberStreams::ManifestAtWriteQuorum(GeometryEpoch geometry) const {
  MemberSet holders = Those([](const MemberStream& m) { return m.trusted(); });
  for (size_t i = 0; i < members_.size(); ++i) {
    if (members_[i].manifest_held < geometry) holders.Remove(static_cast<int>(i));
  }
  return write_.SatisfiedBy(holders);
}

Lsn MemberStreams::RetainedAtWriteQuorum() const {
  Lsn retained;
  for (const MemberStream& candidate : members_) {
    MemberSet holders = Those([](const MemberStream& m) { return m.trusted(); });
    for (size_t i = 0; i < members_.size(); ++i) {
      if (members_[i].retained_from < candidate.retained_from) holders.Remove(static_cast<int>(i));
    }
    if (write_.SatisfiedBy(holders)) retained = std::max(retained, candidate.retained_from);
  }
  return retained;
}

bool MemberStreams::SomebodyLacks(Lsn last) const {
  return std::ranges::any_of(members_, [&](const MemberStream& member) {
    return member.state != MemberStream::State::kIdle && member.scl < last;
  });
}

std::optional<Duration> MemberStreams::NetworkToQuorum(size_t at_most) const {
  const size_t need = at_most == 0 ? need_ : std::min<size_t>(at_most, need_);
  std::array<Duration, kMaxMembers> times;
  size_t measured = 0;
  for (const MemberStream& member : members_) {
    const std::optional<Duration> time = member.network.shortest();
    if (member.may_send() && time.has_value()) times.at(measured++) = *time;
  }
  if (measured < need) return std::nullopt;
  std::ranges::sort(std::span(times).first(measured));
  return times[need - 1];
}

Instant MemberStreams::RetryAt() const {
  Instant first = Instant::Never();
  for (const MemberStream& member : members_) first = std::min(first, member.retry_at);
  return first;
}

std::optional<WriteQuorumChanged> MemberStreams::TellWriteQuorum(PgId pg) {
  const MemberSet usable = Those([](const MemberStream& m) { return m.usable(); });
  const bool ok = write_.SatisfiedBy(usable);
  MemberSet full;
  if (!ok) full = Those([](const MemberStream& m) { return m.begun() && !m.usable(); });
  if (ok == write_quorum_ok_ && full == disk_full_told_) return std::nullopt;
  if (write_quorum_ok_ && !ok) SOMETIMES(pg_loses_its_write_quorum);
  write_quorum_ok_ = ok;
  disk_full_told_ = full;
  WriteQuorumChanged changed{
      .ok = ok, .pg = pg, .up = usable.size(), .need = static_cast<int>(need_)};
  for (size_t i = 0; i < members_.size(); ++i) {
    if (full.Has(static_cast<int>(i))) changed.disk_full.push_back(members_[i].node);
  }
  return changed;
}

std::vector<PgDescription::MemberState> MemberStreams::Describe(Lsn last_lsn) const {
  std::vector<PgDescription::MemberState> states;
  for (const MemberStream& member : members_) {
    PgDescription::MemberState& state = states.emplace_back();
    state.node = member.node;
    state.az = member.az;
    state.scl = member.scl;
    if (member.scl < last_lsn) state.lag_lsns = last_lsn.value() - member.scl.value();
    state.up = member.up;
    state.begun = member.begun();
    state.lagging = member.lagging;
    state.trusted = member.trusted();
    state.last_ack = member.last_ack;
    state.trouble = member.trouble;
    state.incarnation = member.incarnation;
    state.joining = member.joining;
  }
  return states;
}

std::vector<NodeId> MemberStreams::Strangers() const {
  std::vector<NodeId> nodes;
  for (const MemberStream& member : members_) {
    // Once for a node with two members.
    if (member.up && !IndexOf(member.node) && std::ranges::count(nodes, member.node) == 0) {
      nodes.push_back(member.node);
    }
  }
  return nodes;
}

void MemberStreams::PlanPolls(Instant at) {
  const bool can_write = write_.SatisfiedBy(Those([](const MemberStream& m) { return m.begun(); }));
  poll_at_ = can_write || Strangers().empty() ? Instant::Never() : std::min(poll_at_, at);
}

void MemberStreams::PollStrangers(const Envelope& to, Instant next,
                                  std::vector<WriterEffect>& out) {
  for (const NodeId& node : Strangers())
    out.emplace_back(Send{node, Poll{.to = to, .brief = true}});
  poll_at_ = next;
}

}  // namespace hexad::quorum
