// The times that a writer gives to its commits: what the machine's clock says, unless that is wrong
// for a moment.
//
// Within an epoch commit times rise, each by a microsecond at least. So a time names one commit, and
// segments find it by halving. From one epoch to the next they may fall: a look-up by time goes
// through the epochs, newest first (storage-node/log/chain_index.h).
//
// A clock that jumps ahead is followed at once: machines sleep. One that jumps back is followed when
// it returns to where it was before it jumped ahead, or has gone on from there for kMoment; until
// then the time goes on as it did. It takes a new epoch to follow it back.
#pragma once

#include <cstdint>
#include <optional>

#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::compute {

class CommitClock {
 public:
  static constexpr Duration kMoment = Duration::Seconds(10);
  static constexpr Duration kSlack = Duration::Seconds(1);  // a smaller difference is no jump

  // An epoch begins. `oldest` and `newest`: the times that the volume remembers. A clock that says
  // less than the oldest one has jumped back.
  void Begin(CommitTime oldest, CommitTime newest);
  // The next commit's time. `clock`: what the machine's clock says.
  CommitTime Next(CommitTime clock, Instant now);
  // The clock went back behind commits of this epoch, and is followed: the next one should begin.
  bool must_go_back() const { return must_go_back_; }
  // For how long there was no jump.
  Duration Steady(Instant now) const;

 private:
  // Between the machine's clock and the monotonic one, in microseconds.
  using Offset = int64_t;
  struct Seen {
    Offset offset;
    Instant since;
  };
  static bool IsNear(Offset a, const std::optional<Seen>& b);
  bool IsBelieved(const Seen& seen, CommitTime clock) const;
  void Look(const Seen& seen, CommitTime clock);

  std::optional<Seen> followed_;
  std::optional<Seen> before_;       // followed until the last jump
  std::optional<Seen> jumped_back_;  // to there, not followed yet
  CommitTime oldest_;
  CommitTime last_;  // given out; before the first one: the newest that the volume remembers
  bool epoch_began_ = true;  // and has no commit yet
  bool must_go_back_ = false;
};

}  // namespace hexad::compute
