// Waits for a condition that nothing announces.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

namespace hexad::unit {

// Calls `condition` until it is true. Only a hang reaches the deadline, which returns false.
inline bool Eventually(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::yield();
  }
  return true;
}

}  // namespace hexad::unit
