// When to knock at a server that is starting. Each early client costs the server a process and a line
// of its log, so knocks are rare. But a server logs that it is ready: any new line earns a knock at once.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace hexad::servers {

class KnockTimes {
 public:
  using Clock = std::chrono::steady_clock;

  explicit KnockTimes(Clock::time_point began) : began_(began), next_(began) {}

  bool IsDue(Clock::time_point now, size_t log_bytes) {
    has_news_ = log_bytes != log_bytes_;
    return has_news_ || now >= next_;
  }
  // The server is not ready yet. `log_bytes` includes its line about this knock.
  void Knocked(Clock::time_point now, size_t log_bytes) {
    log_bytes_ = log_bytes;
    const auto pause = std::clamp((now - began_) / kPausesOfWait, kShortestPause, kLongestPause);
    next_ = now + (has_news_ ? kAfterNews : pause);
  }

 private:
  // Lines come in bursts, and one that came during a knock is taken for the knock's own.
  static constexpr Clock::duration kAfterNews = std::chrono::milliseconds(20);
  static constexpr Clock::duration kShortestPause = std::chrono::milliseconds(250);
  static constexpr Clock::duration kLongestPause = std::chrono::seconds(1);
  static constexpr int kPausesOfWait = 20;

  const Clock::time_point began_;
  Clock::time_point next_;
  size_t log_bytes_ = 0;
  bool has_news_ = false;
};

}  // namespace hexad::servers
