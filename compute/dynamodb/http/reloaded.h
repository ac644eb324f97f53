// A value from files that people replace while the process runs.
#pragma once

#include <spdlog/spdlog.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"

namespace hexad::dynamodb {

// Thread-safe.
template <class T>
class Reloaded {
 public:
  using Loader = std::function<absl::StatusOr<std::shared_ptr<T>>()>;

  // `fallback` stands in until the files are valid. REQUIRES: nothing has called Get.
  absl::Status Start(Loader load, std::shared_ptr<T> fallback = nullptr) {
    const absl::MutexLock lock(&mutex_);
    load_ = std::move(load);
    const auto loaded = load_();
    value_ = loaded.value_or(std::move(fallback));
    return outcome_ = loaded.status();
  }

  // At most a second old, unless the files are invalid now. Null if it was not started.
  std::shared_ptr<T> Get() {
    const absl::MutexLock lock(&mutex_);
    if (value_ == nullptr || Clock::now() < next_load_) return value_;
    next_load_ = Clock::now() + std::chrono::seconds(1);
    auto loaded = load_();
    if (std::exchange(outcome_, loaded.status()) != loaded.status() && !loaded.ok()) {
      spdlog::warn("{}; DynamoDB continues with the last valid contents",
                   std::string(outcome_.message()));
    }
    if (loaded.ok()) value_ = *std::move(loaded);
    return value_;
  }

  // Of the last load.
  absl::Status outcome() {
    const absl::MutexLock lock(&mutex_);
    return outcome_;
  }

 private:
  using Clock = std::chrono::steady_clock;

  absl::Mutex mutex_;
  Loader load_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<T> value_ ABSL_GUARDED_BY(mutex_);
  absl::Status outcome_ ABSL_GUARDED_BY(mutex_);
  Clock::time_point next_load_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace hexad::dynamodb
