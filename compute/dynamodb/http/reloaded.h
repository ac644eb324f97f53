// A value from files or a register, which people change while the process runs.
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

  // The same, but the first Get loads it.
  void StartLazily(Loader load, std::shared_ptr<T> fallback) {
    const absl::MutexLock lock(&mutex_);
    load_ = std::move(load);
    value_ = std::move(fallback);
    outcome_ = absl::UnavailableError("it is being loaded");
  }

  // At most a second old, unless the files are invalid now. Null if it was not started. Only the caller
  // that loads it waits.
  std::shared_ptr<T> Get() {
    absl::ReleasableMutexLock before(&mutex_);
    if (value_ == nullptr || Clock::now() < next_load_) return value_;
    const Clock::time_point began = Clock::now();
    next_load_ = Clock::time_point::max();
    const Loader load = load_;
    before.Release();
    auto loaded = load();
    const absl::MutexLock after(&mutex_);
    next_load_ = began + std::chrono::seconds(1);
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
