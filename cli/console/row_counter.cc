#include "cli/console/row_counter.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

namespace hexad::console {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kAskEvery{1'000};
constexpr int kRestPerWork = 49;

}  // namespace

std::chrono::milliseconds RowCounter::RestAfter(std::chrono::milliseconds took,
                                                std::chrono::milliseconds last_rest) {
  return std::max(kAskEvery, std::min(took * kRestPerWork, 2 * last_rest));
}

void RowCounter::Run() {
  std::chrono::milliseconds rest = kAskEvery;
  for (uint64_t asked = 0; hub_.WaitForPages();) {
    const auto begin = Clock::now();
    if (const uint64_t lsn = newest_; lsn != asked && prober_.applies()) {
      const auto found = prober_.AsOf(lsn);
      asked = found.ok() ? lsn : 0;
      absl::MutexLock lock(&mutex_);
      rows_ = found.ok() ? std::optional((*found)["rows"].get<int64_t>()) : std::nullopt;
    }
    rest = RestAfter(std::chrono::ceil<std::chrono::milliseconds>(Clock::now() - begin), rest);
    std::this_thread::sleep_for(rest);
  }
}

std::optional<int64_t> RowCounter::rows() const {
  absl::MutexLock lock(&mutex_);
  return rows_;
}

}  // namespace hexad::console
