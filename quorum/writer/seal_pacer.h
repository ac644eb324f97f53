// When an open boxcar leaves although it is not full.
//
// Nothing in flight: at once, so an idle volume adds no latency. Something in flight: not before it
// has its quorum, or the Pipeline has a slot. And then not in that very moment either: those whose commits have just become
// durable are about to come again, and whoever leaves without them makes them wait for a whole
// round, so that for ever one half of the clients waits while the other is on its way. So the pacer
// waits for most of what has just arrived, for as long as the last round took at the longest; where
// that was in vain, or brought no more than come in such a time anyway, it does not try for a while
// (decision 0005, with what was measured).
//
// Where commits come one behind the other, from those who wait for their turn to write, whoever is
// answered only joins the end of that line. So while the line lasts for longer than a round takes,
// the boxcar waits for it (decision 0013). Where the line stands, nobody comes: nothing waits.
//
//   [at once] --QuorumReached, others wait--> [waiting] --enough came, or the time is over--> seal
//       ^                                                                                       |
//       +---------------------------------------------------------------------------------------+
#pragma once

#include <cstddef>

#include "quorum/base/instant.h"
#include "quorum/writer/commit_line.h"

namespace hexad::quorum {

// Pure, and of one lane. What waits and what arrived is counted in MTRs, each once per client.
class SealPacer {
 public:
  // `longest_wait`: of one round; zero: never waits.
  explicit SealPacer(Duration longest_wait) : longest_wait_(longest_wait) {}

  // Boxcars of `arrived` MTRs got their quorum, the last of them sealed at `sealed_at`. Nothing
  // else is in flight, and `open` MTRs wait.
  void QuorumReached(size_t arrived, size_t open, Instant sealed_at, Instant now);

  // May a boxcar of `open` MTRs leave, if nothing is in flight? To be asked again at deadline(),
  // even if nothing waits then, when it has grown, and when the line stands or has ended.
  bool MayLeave(size_t open, const CommitLine& line, Instant now);
  // It left, for whatever reason.
  void Left() {
    until_ = line_until_ = Instant::Never();
    arrived_ = 0;
  }

  Instant deadline() const {  // Never(): it does not wait
    return line_until_ == Instant::Never() ? until_ : line_until_;
  }

 private:
  Instant EndOf(const CommitLine& line, size_t open) const;
  bool WaitsForLine(Instant line_ends, Instant now);
  bool CameByChance(size_t open, Instant now) const;

  Duration longest_wait_;
  Instant since_;                          // nothing is in flight
  Duration round_;                         // how long the last one took
  size_t arrived_ = 0;                     // MTRs, at since_
  size_t open_ = 0;                        // at since_
  bool left_a_line_ = false;               // the last boxcar did
  Instant line_until_ = Instant::Never();  // it waits for the line

  Instant until_ = Instant::Never();  // it waits for those who have just been answered
  size_t enough_ = 0;                 // open MTRs for which it does not wait any longer
  size_t worth_it_ = 0;               // with fewer, the wait was in vain
  int rounds_without_ = 0;            // rounds to come that do not wait
  int next_without_ = 1;              // after the next wait in vain
};

}  // namespace hexad::quorum
