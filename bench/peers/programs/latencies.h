// Every latency of one measurement, and their percentiles.
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <vector>

namespace hexad::peers {

using Clock = std::chrono::steady_clock;

class Latencies {
 public:
  void AddSince(Clock::time_point began) {
    ms_.push_back(std::chrono::duration<double, std::milli>(Clock::now() - began).count());
  }
  size_t count() const { return ms_.size(); }

  // By nearest rank. REQUIRES: count() > 0 and 0 < share <= 1.
  double PercentileMs(double share) {
    std::sort(ms_.begin(), ms_.end());
    return ms_[static_cast<size_t>(std::ceil(share * static_cast<double>(ms_.size()))) - 1];
  }

 private:
  std::vector<double> ms_;
};

}  // namespace hexad::peers
