#pragma once

#include <chrono>
#include <cstdint>

namespace hexad::process {

inline uint64_t MicrosSince(std::chrono::steady_clock::time_point began) {
  const auto passed = std::chrono::steady_clock::now() - began;
  return static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(passed).count());
}

}  // namespace hexad::process
