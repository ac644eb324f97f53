#include "compute/runners/runners.h"

namespace hexad::compute {

Runners::Runners(int threads) : io_(threads) {
  for (int i = 0; i < threads; ++i) threads_.emplace_back([this] { Run(); });
}

void Runners::Run() {
  const absl::MutexLock lock(&mutex_);
  for (;;) {
    while (held_ && !over_) free_.Wait(&mutex_);
    if (over_) return;
    held_ = true;
    mutex_.Unlock();
    process::held_baton = this;
    bool more = true;
    while (more && process::held_baton != nullptr) more = io_.run_one() > 0;
    const bool passed = process::held_baton == nullptr;
    process::held_baton = nullptr;
    // What its last handler left to this thread is nobody's concern yet: the one that runs is told.
    if (passed) asio::post(io_, [] {});
    mutex_.Lock();
    if (!passed) held_ = false;
    if (more) continue;
    over_ = true;
    free_.SignalAll();
  }
}

void Runners::Pass() {
  process::held_baton = nullptr;
  {
    const absl::MutexLock lock(&mutex_);
    held_ = false;
  }
  free_.Signal();
}

void Runners::Join() {
  work_.reset();
  for (std::thread& thread : threads_) {
    if (thread.joinable()) thread.join();
  }
}

}  // namespace hexad::compute
