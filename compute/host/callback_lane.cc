#include "compute/host/callback_lane.h"

#include <utility>

namespace hexad::compute {

void CallbackLane::Push(std::function<void()> callback) {
  const absl::MutexLock lock(&mutex_);
  callbacks_.push_back(std::move(callback));
}

void CallbackLane::Drain() {
  const absl::MutexLock lock(&mutex_);
  if (draining_ || callbacks_.empty()) return;
  draining_ = true;
  std::vector<std::function<void()>> batch;
  while (!callbacks_.empty()) {
    batch.swap(callbacks_);
    mutex_.Unlock();
    for (auto& callback : batch) callback();
    batch.clear();
    mutex_.Lock();
  }
  draining_ = false;
}

}  // namespace hexad::compute
