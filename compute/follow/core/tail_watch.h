// Tells a follower when the log above the VDL needs a survey (backtrack/newest_commit.h).
//
// A writer announces each VDL within milliseconds. So log that stays above the VDL belongs to a writer
// that is stalled or dead, and in the second case it may hold acknowledged commits.
#pragma once

#include <cstdint>

#include "backtrack/opening.h"
#include "quorum/base/instant.h"
#include "quorum/base/types.h"

namespace hexad::follow {

class TailWatch {
 public:
  static constexpr Duration kGrace = Duration::Millis(250);
  static constexpr Duration kRecheck = Duration::Seconds(5);

  // `last`: a record of the newest epoch that a segment has sent.
  void OnLog(Lsn last, Instant now);
  void OnVdl(Lsn vdl, Instant now);
  // `epoch_is_new`: what was seen of an earlier history does not count any more.
  void OnSurvey(const backtrack::OpenedReadOnly& snapshot, bool epoch_is_new, Instant now);

  // Never() if no survey is needed.
  Instant survey_at() const;
  // The follower has all commits that were acknowledged up to this time; Never() if the tail does
  // not limit that. REQUIRES: !is_in_doubt().
  Instant complete_until() const { return is_complete() ? Instant::Never() : complete_until_; }
  // No writer is heard, and the last survey could not confirm a commit.
  bool is_in_doubt() const { return state_ == State::kInDoubt; }
  Lsn highest() const { return highest_; }

 private:
  enum class State : uint8_t {
    kNone,  // there is no log above the VDL
    // It has no acknowledged commit. But gossip may spread one that readers then confirm, and a backup
    // that lacks it would keep its volume from being dropped.
    kRuledOut,
    kUnchecked,  // no survey has seen it
    kWriterHeard,
    kInDoubt,
  };

  bool is_complete() const { return state_ == State::kNone || state_ == State::kRuledOut; }

  State state_ = State::kNone;
  Instant since_;  // the state began, or the VDL last moved
  Instant complete_until_;
  Lsn highest_;  // above `vdl_`, unless the state is kNone
  Lsn vdl_;
};

}  // namespace hexad::follow
