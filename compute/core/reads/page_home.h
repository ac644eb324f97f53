// Which segment of a PG gets its reads: its home. A reader that asked whichever is fastest would
// make all six nodes cache the same pages, and would leave too few reads per node to batch them.
//
// The candidates are the members in the reader's zone, in an order that depends on the PG, so the
// zone's nodes share the PGs. The first usable one is the home.
//
//               failed or overtaken                     much slower than another for kSlowFor
//   [avoided] <--------------------- [usable] --------------------------------------------> [slow]
//       +----------------------------->    <--------------------------------------------------+
//        after a pause, which doubles             the selector's probes find it fast again
//
// Deterministic. Not thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "quorum/base/instant.h"
#include "quorum/sets/membership.h"
#include "quorum/sets/segment_selector.h"

namespace hexad::compute {

class PageHome {
 public:
  static constexpr Duration kFirstPause = Duration::Millis(1);
  static constexpr Duration kLongestPause = Duration::Seconds(10);
  static constexpr Duration kSlowFor = Duration::Seconds(1);

  PageHome() = default;  // no candidates
  PageHome(const quorum::Membership& membership, const AzId& zone);

  // Nothing if no candidate is usable and complete.
  std::optional<int> Choose(const quorum::SegmentSelector& selector, Lsn complete_to,
                            Instant now) const;
  // Call these after the selector has observed the same.
  void OnAnswer(int member, const quorum::SegmentSelector& selector, Instant now);
  void OnFailure(int member, Instant now);

  bool IsFirstChoice(int member) const {
    return !candidates_.empty() && candidates_.front().member == member;
  }

 private:
  struct Candidate {
    int member = 0;
    Instant retry_at = {};                   // if it has failed, it gets no reads before this
    Duration pause = kFirstPause;            // after its next failure
    std::optional<Instant> slow_since = {};  // at every answer of the PG since then
  };

  std::vector<Candidate> candidates_;  // by preference
};

}  // namespace hexad::compute
