#include "compute/io/timer_thread.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "compute/io/clocks.h"
#include "process/unique_fd.h"
#include "quorum/base/check.h"

namespace hexad::compute {

// What the thread needs, which may outlive its TimerThread.
class TimerThread::State {
 public:
  explicit State(int timer) : timer_(timer) {}

  void At(Instant when, std::function<void()> task) {
    const absl::MutexLock lock(&mutex_);
    if (stopped_) return;
    const auto added = tasks_.emplace(when, std::move(task));
    if (sleeps_ && added == tasks_.begin()) WakeAt(when);
  }

  size_t pending() const {
    const absl::MutexLock lock(&mutex_);
    return tasks_.size();
  }

  void Stop() {
    Tasks dropped;  // destroyed without the lock
    const absl::MutexLock lock(&mutex_);
    stopped_ = true;
    dropped.swap(tasks_);
    WakeAt(Instant());
  }

  void Run() {
    const absl::MutexLock lock(&mutex_);
    while (!stopped_) {
      if (tasks_.empty() || tasks_.begin()->first > MonotonicNow()) {
        Sleep();
        continue;
      }
      auto due = tasks_.extract(tasks_.begin());
      mutex_.Unlock();
      due.mapped()();
      due = {};  // what it held is released without the lock
      mutex_.Lock();
    }
  }

 private:
  using Tasks = std::multimap<Instant, std::function<void()>>;

  void WakeAt(Instant when) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    constexpr int64_t kSecond = 1'000'000'000;
    const int64_t nanos = std::max<int64_t>(when.nanos(), 1);  // 0 would stop the timer
    itimerspec setting{};
    setting.it_value = {nanos / kSecond, nanos % kSecond};
    INVARIANT(timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &setting, nullptr) == 0);
  }

  void Sleep() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (!tasks_.empty()) WakeAt(tasks_.begin()->first);
    sleeps_ = true;
    mutex_.Unlock();
    uint64_t expirations = 0;
    INVARIANT(read(timer_.get(), &expirations, sizeof expirations) > 0 || errno == EINTR);
    mutex_.Lock();
    sleeps_ = false;
  }

  const process::UniqueFd timer_;
  mutable absl::Mutex mutex_;
  Tasks tasks_ ABSL_GUARDED_BY(mutex_);
  bool sleeps_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
};

absl::StatusOr<std::shared_ptr<TimerThread>> TimerThread::Start() {
  const int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
  if (timer < 0) return absl::ErrnoToStatus(errno, "cannot make a timer (see ulimit -n)");
  return std::shared_ptr<TimerThread>(new TimerThread(timer));
}

TimerThread::TimerThread(int timer)
    : state_(std::make_shared<State>(timer)), thread_(&State::Run, state_) {}

TimerThread::~TimerThread() {
  state_->Stop();
  if (thread_.get_id() == std::this_thread::get_id()) {
    thread_.detach();
  } else {
    thread_.join();
  }
}

void TimerThread::At(Instant when, std::function<void()> task) {
  state_->At(when, std::move(task));
}

size_t TimerThread::pending() const { return state_->pending(); }

}  // namespace hexad::compute
