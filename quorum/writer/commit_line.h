// How long commits will keep coming by themselves: those who wait for their turn to write, one
// behind the other (an engine with one writer at a time has such a line).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "quorum/base/instant.h"

namespace hexad::quorum {

// Pure.
class CommitLine {
 public:
  // A commit was ordered, and so many stand in line behind it. True if the line ends here.
  bool Committed(size_t behind, Instant now) {
    const bool goes_on = behind_ > 0;
    if (goes_on) {
      const Duration gap = std::min(now - last_, kLongestGap);
      gap_ = gap_ == Duration() ? gap : (gap_ * (kGaps - 1) + gap) / kGaps;
      next_unheeded_ = std::max(next_unheeded_ / 2, 1);
    }
    if (unheeded_ > 0) {
      --unheeded_;
      behind = 0;
    }
    behind_ = behind;
    last_ = now;
    stands_ = false;
    return goes_on && behind == 0;
  }

  // Its first waits until what is ordered is durable: until it commits, nobody does. A line that
  // often stands cannot be counted on: the next 1, 2, 4, ... 64 commits are as if nobody stood
  // behind them.
  void Stands() {
    stands_ = true;
    if (behind_ == 0) return;
    behind_ = 0;
    unheeded_ = next_unheeded_;
    next_unheeded_ = std::min(2 * next_unheeded_, kMaxUnheeded);
  }
  bool stands() const { return stands_; }

  // When the last one in line is expected to have committed, at the pace that the line has had.
  Instant ends() const { return last_ + gap_ * static_cast<int64_t>(behind_); }
  Duration gap() const { return gap_; }

 private:
  // One that thinks for long in its turn says little about the next.
  static constexpr Duration kLongestGap = Duration::Millis(10);
  // A server takes requests in bursts, within which the pace is three times the mean.
  static constexpr int64_t kGaps = 32;
  static constexpr int kMaxUnheeded = 64;

  size_t behind_ = 0;
  Instant last_;
  Duration gap_;  // from one commit of the line to the next, smoothed
  bool stands_ = false;
  int unheeded_ = 0;       // commits to come whose line does not count
  int next_unheeded_ = 1;  // when it stands the next time
};

}  // namespace hexad::quorum
