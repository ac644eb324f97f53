#include "files/mount/housekeeping.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <utility>

#include "files/mount/caller_threads.h"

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

void Housekeeping::TidySoon() {
  *tidy_again_ = true;
  const absl::MutexLock lock(&mutex_);
  is_due_ = true;
  changed_.Signal();
}

void Housekeeping::Run() {
  const auto stores_times = std::make_shared<std::atomic<bool>>(false);
  Clock::time_point ask_at = Clock::now();
  Clock::time_point tidy_at = ask_at + kTidyEvery;
  for (;;) {
    const Clock::time_point next = SteadyTime(files_.Tick(files_.Now()));
    if (Clock::now() >= tidy_at) {
      tidy_at = Clock::now() + kTidyEvery;
      files_.Change([](MountState& state) { return state.files.Tidy(); },
                    [tidy_again = tidy_again_](const Answer<bool>& has_more) {
                      *tidy_again = has_more.ok() && has_more.value;
                    });
    }
    if (tidy_again_->exchange(false)) tidy_at = Clock::now() + kTidyAgain;
    if (Clock::now() >= ask_at) {
      ask_at = Clock::now() + kAskWhoWritesEvery;
      files_.EndIfFenced();
      files_.Interrupt(HasFatalSignal);
      if (!stores_times->exchange(true)) {
        // A time that cannot be stored stays in memory, and the file's next fsync reports the error.
        files_.Change([](MountState& state) { return state.files.KeepTimes(); },
                      [stores_times](const Answer<Done>&) { *stores_times = false; });
      }
    }
    const Clock::time_point until = std::min({next, tidy_at, ask_at});
    const absl::MutexLock lock(&mutex_);
    while (!ends_ && !is_due_ && Clock::now() < until) changed_.WaitUntil(&mutex_, until);
    is_due_ = false;
    if (ends_) return;
  }
}

void SyncWithTimes(MountedFiles& files, MountedFiles::Synced done) {
  // As a read, which neither waits for room nor is refused during an unmount.
  files.Read([](MountState& state) { return state.files.KeepTimes(); },
             [&files, done = std::move(done)](const Answer<Done>& kept) {
               files.Sync([done, kept](int error) { done(error != 0 ? error : kept.error); });
             });
}

}  // namespace hexad::compute::files
