#include "cli/interrupt.h"

#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace hexad::cli {
namespace {

// A verb ends within a second of Ctrl-C; some of that goes for the ending itself.
constexpr std::chrono::milliseconds kPatience{500};

std::atomic<bool> interrupted{false};
static_assert(std::atomic<bool>::is_always_lock_free, "set from a signal handler");

int noted = -1;  // an eventfd: the thread that waits for a signal sleeps on it

ABSL_CONST_INIT absl::Mutex last_clean_up_mutex(absl::kConstInit);
const std::function<void()>* last_clean_up ABSL_GUARDED_BY(last_clean_up_mutex) = nullptr;

void RunLastCleanUp() {
  const absl::MutexLock lock(&last_clean_up_mutex);
  if (last_clean_up != nullptr) (*last_clean_up)();
}

void Note(int) {
  interrupted = true;
  const int error = errno;
  if (noted >= 0) eventfd_write(noted, 1);
  errno = error;
}

void Watch(int flags) {
  struct sigaction action{};
  action.sa_handler = Note;
  action.sa_flags = flags;
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
  struct sigaction hang_up{};
  sigaction(SIGHUP, nullptr, &hang_up);
  if (hang_up.sa_handler != SIG_IGN)
    sigaction(SIGHUP, &action, nullptr);  // nohup(1) keeps its word
}

}  // namespace

void WatchForInterrupt() { Watch(static_cast<int>(SA_RESETHAND)); }

bool Interrupted() { return interrupted; }

void EndWhenInterrupted(std::function<void()> end) {
  noted = eventfd(0, EFD_CLOEXEC);
  if (noted < 0) return WatchForInterrupt();  // no descriptor is left: the second signal ends it
  std::thread([end = std::move(end)] {
    eventfd_t signals = 0;
    while (eventfd_read(noted, &signals) != 0) {
    }
    std::this_thread::sleep_for(kPatience);
    RunLastCleanUp();
    end();
  }).detach();
  Watch(0);
}

BeforeForcedEnd::BeforeForcedEnd(std::function<void()> clean_up) : clean_up_(std::move(clean_up)) {
  const absl::MutexLock lock(&last_clean_up_mutex);
  last_clean_up = &clean_up_;
}

BeforeForcedEnd::~BeforeForcedEnd() {
  const absl::MutexLock lock(&last_clean_up_mutex);
  last_clean_up = nullptr;
}

}  // namespace hexad::cli
