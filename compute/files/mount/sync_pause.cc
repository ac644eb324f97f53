#include "compute/files/mount/sync_pause.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <string>
#include <thread>

#include "compute/files/mount/mounted_files.h"

namespace hexad::compute::files {
namespace {

// With fewer, the processors run dry before the sync is done.
constexpr int kRunnablePerProcessor = 3;
constexpr Duration kLookAtMachineEvery = Duration::Micros(500);

// "0.20 0.18 0.12 1/80 11206": one of 80 threads.
int RunnableThreads() {
  std::ifstream load("/proc/loadavg");
  std::string average;
  int runnable = 0;
  load >> average >> average >> average >> runnable;
  return runnable;
}

}  // namespace

// Both numbers are of the whole machine, also in a container.
SyncPause::Machine SyncPause::ThisMachine() {
  return {.processors = std::max(1, static_cast<int>(sysconf(_SC_NPROCESSORS_ONLN))),
          .runnable = RunnableThreads,
          .now = SteadyNow,
          .sleep = [](Duration pause) {
            std::this_thread::sleep_for(std::chrono::microseconds(pause.micros()));
          }};
}

void SyncPause::Before(pid_t thread) {
  if (last_thread_.exchange(thread) == thread || is_pausing_.exchange(true)) return;
  const Instant until = machine_.now() + kLongest;
  while (machine_.now() < until &&
         machine_.runnable() > kRunnablePerProcessor * machine_.processors) {
    machine_.sleep(kLookAtMachineEvery);
  }
  is_pausing_ = false;
}

}  // namespace hexad::compute::files
