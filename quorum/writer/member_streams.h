// All segments of one PG as its writer sees them, and what they make of its write quorum.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "quorum/sets/membership.h"
#include "quorum/writer/member_stream.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::quorum {

class MemberStreams {
 public:
  // `exist`: false for a new PG, whose segments are created first.
  MemberStreams(const Membership& membership, bool exist);

  auto begin() { return members_.begin(); }
  auto end() { return members_.end(); }
  auto begin() const { return members_.begin(); }
  auto end() const { return members_.end(); }
  size_t size() const { return members_.size(); }
  MemberStream& operator[](size_t i) { return members_[i]; }
  const MemberStream& operator[](size_t i) const { return members_[i]; }
  MembershipEpoch epoch() const { return epoch_; }
  // The member whose disk answers at this node.
  std::optional<int> IndexOf(const NodeId& node) const;

  // Numbers the streams by a newer membership. A stream goes on only if its disk counts in both, and
  // no epoch lies between them: meanwhile the disk may have left, let go of its data, and joined
  // again. All other streams are new, and not connected. Returns each stream's number before, if it
  // goes on.
  std::vector<std::optional<int>> Adopt(const Membership& before, const Membership& after);

  void NodeDown(int member);
  // The member promised a higher epoch: it accepts nothing any more.
  void Fence(int member, EpochId by);
  // The member's stream starts again, in this state.
  void Restart(int member, MemberStream::State state);
  // A stream changed in a way that may matter for the write quorum, or for the timers.
  void MarkChanged() { changed_ = true; }
  bool TakeChanged() { return std::exchange(changed_, false); }

  // False once the members that are not fenced are too few, for ever.
  bool CouldWrite() const;
  // Those that hold the epoch / a manifest of this geometry or a later one, durably, and count.
  bool BegunAtWriteQuorum() const;
  bool ManifestAtWriteQuorum(GeometryEpoch geometry) const;
  // The highest R that a write quorum keeps, durably. REQUIRES: the first PG.
  Lsn RetainedAtWriteQuorum() const;
  // Is a segment connected that lacks something up to there?
  bool SomebodyLacks(Lsn last) const;
  // The round trip to the nearest members that make a write quorum, or to `at_most` of them unless that
  // is 0. Nothing if too few are measured.
  std::optional<Duration> NetworkToQuorum(size_t at_most) const;
  // When the first of them is to be asked again.
  Instant RetryAt() const;

  // Can this PG be written now? Nothing if that was told already. REQUIRES: the PG is in use.
  std::optional<WriteQuorumChanged> TellWriteQuorum(PgId pg);
  std::vector<PgDescription::MemberState> Describe(Lsn last_lsn) const;

  // Without a write quorum, other disks at the members' nodes are polled: they may have replaced the
  // members, and their refusal tells the membership. Plans the next poll, unless one is planned.
  void PlanPolls(Instant at);
  void PollStrangers(const Envelope& to, Instant next, std::vector<WriterEffect>& out);
  Instant poll_at() const { return poll_at_; }

 private:
  using Has = bool (*)(const MemberStream&);
  MemberSet Those(Has has) const;
  void TakeRoles(const Membership& membership);
  std::vector<NodeId> Strangers() const;

  std::vector<MemberStream> members_;
  MembershipEpoch epoch_;
  bool changed_ = false;
  uint32_t need_ = 0;
  QuorumExpr write_;
  bool write_quorum_ok_ = false;
  MemberSet disk_full_told_;  // with the write quorum's last loss
  Instant poll_at_ = Instant::Never();
};

}  // namespace hexad::quorum
