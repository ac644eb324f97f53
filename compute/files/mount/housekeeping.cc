#include "compute/files/mount/housekeeping.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "compute/files/mount/caller_threads.h"

namespace hexad::compute::files {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kTidyEvery{10};
constexpr std::chrono::milliseconds kTidyAgain{20};  // others want the files meanwhile
constexpr std::chrono::seconds kAskWhoWritesEvery{1};

Clock::time_point SteadyTime(Instant instant) {
  return Clock::time_point(std::chrono::nanoseconds(instant.nanos()));
}

}  // namespace

Housekeeping::Housekeeping(MountedFiles& files) : files_(files) {
  files_.set_wake([this] {
    const absl::MutexLock lock(&mutex_);
    is_due_ = true;
    changed_.Signal();
  });
  thread_ = std::thread([this] { Run(); });
}

Housekeeping::~Housekeeping() {
  files_.set_wake(nullptr);
  {
    const absl::MutexLock lock(&mutex_);
    ends_ = true;
    changed_.Signal();
  }
  thread_.join();
}

void Housekeeping::Run() {
  const auto tidy_again = std::make_shared<std::atomic<bool>>(false);
  Clock::time_point tidy_at = Clock::now();
  Clock::time_point ask_at = tidy_at;
  for (;;) {
    const Clock::time_point next = SteadyTime(files_.Tick(files_.Now()));
    if (Clock::now() >= tidy_at) {
      tidy_at = Clock::now() + (tidy_again->exchange(false) ? kTidyAgain : kTidyEvery);
      files_.Change([](MountState& state) { return state.files.Tidy(); },
                    [tidy_again](const Answer<bool>& has_more) {
                      *tidy_again = has_more.ok() && has_more.value;
                    });
      if (*tidy_again) tidy_at = Clock::now() + kTidyAgain;
    }
    if (Clock::now() >= ask_at) {
      ask_at = Clock::now() + kAskWhoWritesEvery;
      files_.EndIfFenced();
      files_.Interrupt(HasFatalSignal);
    }
    const Clock::time_point until = std::min({next, tidy_at, ask_at});
    const absl::MutexLock lock(&mutex_);
    while (!ends_ && !is_due_ && Clock::now() < until) changed_.WaitUntil(&mutex_, until);
    is_due_ = false;
    if (ends_) return;
  }
}

void KeepTimes(MountedFiles& files, std::function<void()> done) {
  struct Left {
    std::vector<Ino> files;
    bool is_known = false;
  };
  const auto left = std::make_shared<Left>();
  // As a read, which neither waits for room nor is refused at the end: the caller syncs next.
  files.Read(
      [left](MountState& state) -> Answer<Done> {
        if (!std::exchange(left->is_known, true)) left->files = state.lookups.All();
        while (!left->files.empty()) {
          // One that is gone has no time to keep.
          if (state.files.KeepTime(left->files.back()).error == kWantsPages) return {kWantsPages};
          left->files.pop_back();
        }
        return {};
      },
      [done = std::move(done)](const Answer<Done>&) { done(); });
}

}  // namespace hexad::compute::files
