// A node's synced writes of the last seconds: the figure by which `hexad status` tells a slow disk.
// Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <vector>

#include "quorum/base/instant.h"

namespace hexad::storage_node {

class RecentWrites {
 public:
  static constexpr Duration kWindow = Duration::Seconds(10);

  struct Summary {
    size_t count = 0;
    Duration median;
    Duration longest;
    Duration waiting;  // the write that is under way, so far
  };

  void Began(Instant now) { began_ = now; }
  void Ended(Instant now) {
    last_[next_++ % last_.size()] = {now, now - began_};
    began_ = Instant::Never();
  }

  Summary Summarise(Instant now) const {
    std::vector<Duration> took;
    for (size_t i = 0; i < std::min(next_, last_.size()); ++i) {
      if (now - last_[i].ended <= kWindow) took.push_back(last_[i].took);
    }
    std::ranges::sort(took);
    const Duration waiting = began_ == Instant::Never() ? Duration() : now - began_;
    if (took.empty()) return {0, Duration(), Duration(), waiting};
    return {took.size(), took[took.size() / 2], took.back(), waiting};
  }

 private:
  static constexpr size_t kKept = 64;
  struct Write {
    Instant ended;
    Duration took;
  };
  std::array<Write, kKept> last_;
  size_t next_ = 0;
  Instant began_ = Instant::Never();
};

}  // namespace hexad::storage_node
