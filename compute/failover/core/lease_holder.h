// The writer's side of its lease (docs/internals/recovery.md).
//
// A renewal is a poll of the first PG whose round is the time at which it was sent. A member echoes
// it by responding with this epoch as its highest promise. The lease runs from the newest send time
// that a quorum has echoed, so delays and pauses can only shorten it.
//
// `now` must come from a clock that keeps running while the machine is suspended.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "compute/core/volume_core.h"
#include "compute/failover/core/lease_terms.h"
#include "quorum/messages.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::compute {

// The epoch under which the writer reads. Given after each ReadsRestart and MembershipChanged.
struct LeaseEpoch {
  TimelineId timeline;
  EpochId epoch;
  // Promised and not begun. No successor waits for such an epoch, so each read needs its own round.
  bool sealed = false;
  quorum::Membership first_pg;
};
// REQUIRES: the volume has been opened.
LeaseEpoch LeaseEpochOf(const VolumeCore& core);

// The lease is in use: renews it if less than half is left.
struct UseLease {};

// `done` is called once. OK: at the time of this input, no other writer had begun a later epoch.
struct ConfirmLease {
  Duration timeout;
  std::function<void(const absl::Status&)> done;
};

struct EndLease {
  absl::Status reason;  // not OK
};

struct LeaseTick {};

class LeaseHolder {
 public:
  using Input = std::variant<quorum::NodeUp, quorum::NodeDown, quorum::NodeAnswered, LeaseEpoch,
                             UseLease, ConfirmLease, EndLease, LeaseTick>;
  struct Effects {
    std::vector<quorum::Send> sends;
    std::vector<std::function<void()>> callbacks;  // to be called with no lock held
  };

  // REQUIRES: a valid length above zero.
  LeaseHolder(std::string volume, LeaseOptions options);

  void Step(const Input& input, Instant now, Effects& out);
  Instant NextDeadline() const;
  const LeaseState& state() const { return state_; }

 private:
  struct Waiter {
    Instant since;
    ConfirmLease request;
  };

  void On(const quorum::NodeUp& up, Instant now);
  void On(const quorum::NodeDown& down, Instant now);
  void On(const quorum::NodeAnswered& answered, Instant now);
  void On(const LeaseEpoch& next, Instant now);
  void On(const UseLease& use, Instant now);
  void On(const ConfirmLease& confirm, Instant now);
  void On(const EndLease& end, Instant now);
  void On(const LeaseTick& /*tick*/, Instant /*now*/) {}

  void Adopt(const quorum::Membership& first_pg);
  void ForgetEchoes();
  void CountEchoes();
  void AnswerWaiters(Instant now, Effects& out);
  absl::Status TimedOut(const Waiter& waiter) const;
  Instant NextRenewal() const;
  void Renew(Instant now, Effects& out);
  bool continuous() const { return options_.renewal == LeaseRenewal::kContinuous; }

  const std::string volume_;
  const LeaseOptions options_;
  std::map<NodeId, Incarnation> connected_;
  std::optional<LeaseEpoch> current_;
  LeaseState state_;
  absl::Status end_reason_;
  std::vector<Waiter> waiters_;

  // Send times, which identify rounds. obsolete_ <= echoed_ <= sent_.
  Instant sent_;                  // the newest round
  Instant echoed_;                // the newest round that needs no further echo
  Instant obsolete_;              // rounds up to here were for another epoch or membership
  std::vector<Instant> echoes_;   // by member
  Instant confirmed_{-1};         // no successor began up to this instant
  bool renew_early_ = false;      // UseLease asked for a round
  bool members_changed_ = false;  // since the last round: the next one need not wait for it
};

}  // namespace hexad::compute
