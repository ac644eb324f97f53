// Sizes as people type them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"

namespace hexad::process {

// "512MiB", "4 GB", or a bare number of bytes.
inline std::optional<uint64_t> ParseByteSize(std::string_view text) {
  constexpr std::pair<const char*, uint64_t> kUnits[] = {
      {"KiB", 1ULL << 10}, {"MiB", 1ULL << 20}, {"GiB", 1ULL << 30},   {"TiB", 1ULL << 40},
      {"kB", 1'000},       {"MB", 1'000'000},   {"GB", 1'000'000'000}, {"TB", 1'000'000'000'000}};
  uint64_t unit = 1;
  for (const auto& [name, bytes] : kUnits) {
    if (!text.ends_with(name)) continue;
    text.remove_suffix(std::string_view(name).size());
    unit = bytes;
    break;
  }
  uint64_t count = 0;
  if (!absl::SimpleAtoi(std::string(text), &count) || count > UINT64_MAX / unit)
    return std::nullopt;
  return count * unit;
}

}  // namespace hexad::process
