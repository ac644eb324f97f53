// A segment's side of the writer lease of one timeline (docs/internals/recovery.md). Nothing here is stored:
// it only shortens a successor's wait, so forgetting it is safe.
#pragma once

#include "quorum/base/instant.h"
#include "quorum/messages.h"

namespace hexad::storage_node {

class SegmentLease {
 public:
  // A successor that has neither sealed nor polled for this long is gone.
  static constexpr Duration kSuccessorTimeout = Duration::Millis(250);

  struct Context {
    EpochId promised;
    EpochId in_use;  // the last one whose writer sent log or a heartbeat
    // Earlier renewals may be forgotten, or may have gone to other members.
    Instant member_since;
  };

  // Records a renewal or a waiting successor, and completes the response.
  void OnPoll(const quorum::Poll& poll, const Context& segment, Instant now,
              quorum::Polled& response);
  void OnSeal(EpochId epoch, Instant now);
  void Return(EpochId epoch, EpochId promised);

 private:
  Instant renewed_at_;  // by any epoch
  EpochId returned_;    // the newest
  EpochId successor_;   // the last one that waited, or sealed with a lease; Root() if none did
  Instant successor_heard_at_;
};

}  // namespace hexad::storage_node
