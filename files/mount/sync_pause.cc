#include "files/mount/sync_pause.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "absl/strings/numbers.h"
#include "compute/io/clocks.h"
#include "compute/io/timer_thread.h"

namespace hexad::compute::files {
namespace {

// With fewer, the processors run dry before the released threads have work again.
constexpr int kRunnablePerProcessor = 3;
constexpr Duration kLookAtMachineEvery = Duration::Micros(500);

// "0.20 0.18 0.12 1/80 11206": one of 80 threads.
int RunnableThreads() {
  static std::atomic<int> file = -1;  // stays open: each sync asks
  if (file < 0) file = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
  std::array<char, 128> bytes{};
  const ssize_t length = pread(file, bytes.data(), bytes.size(), 0);
  absl::string_view text(bytes.data(), length < 0 ? 0 : static_cast<size_t>(length));
  text = text.substr(0, text.find('/'));
  int runnable = 0;
  return absl::SimpleAtoi(text.substr(text.rfind(' ') + 1), &runnable) ? runnable : 0;
}

}  // namespace

// Both numbers are of the whole machine, also in a container.
absl::StatusOr<SyncPause::Machine> SyncPause::ThisMachine() {
  auto timer = TimerThread::Start();
  if (!timer.ok()) return timer.status();
  return Machine{.processors = std::max(1, static_cast<int>(sysconf(_SC_NPROCESSORS_ONLN))),
                 .runnable = RunnableThreads,
                 .now = MonotonicNow,
                 .at = std::bind_front(&TimerThread::At, *std::move(timer))};
}

bool SyncPause::IsCrowded() const {
  return machine_.runnable() > kRunnablePerProcessor * machine_.processors;
}

void SyncPause::Run(pid_t thread, const Sync& sync, Synced answer) {
  if (thread == 0 || last_thread_.exchange(thread) == thread || is_pausing_.exchange(true)) {
    return sync(std::move(answer));
  }
  sync([this, answer = std::move(answer)](int error) {
    Hold(machine_.now() + kLongest, error, answer);
  });
}

void SyncPause::Hold(Instant until, int error, const Synced& answer) {
  const Instant now = machine_.now();
  if (now < until && IsCrowded()) {
    return machine_.at(now + kLookAtMachineEvery,
                       [this, until, error, answer] { Hold(until, error, answer); });
  }
  is_pausing_ = false;
  answer(error);
}

}  // namespace hexad::compute::files
