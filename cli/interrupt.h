// Ctrl-C (SIGINT), SIGTERM and a terminal that closes (SIGHUP) as a question that long waits ask, and
// as a deadline for a verb that does not ask.
#pragma once

#include <functional>

namespace hexad::cli {

// The first signal is only noted; a second one ends the process as usual.
void WatchForInterrupt();
bool Interrupted();

// For a verb, instead of WatchForInterrupt: signals are noted, however many come (timeout(1) sends
// two). A verb that has not ended kPatience after the first one is ended by `end`, on a thread of
// its own, which must not return.
void EndWhenInterrupted(std::function<void()> end);

// While it lives, `clean_up` is called before that `end`, on the same thread. The verb's own thread
// still runs then. REQUIRES: one at a time.
class BeforeForcedEnd {
 public:
  explicit BeforeForcedEnd(std::function<void()> clean_up);
  ~BeforeForcedEnd();  // waits for a call that is under way
  BeforeForcedEnd(const BeforeForcedEnd&) = delete;
  BeforeForcedEnd& operator=(const BeforeForcedEnd&) = delete;

 private:
  const std::function<void()> clean_up_;
};

}  // namespace hexad::cli
