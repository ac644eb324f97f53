// Decodes hexadecimal text. Debian 12's Abseil has only an unchecked function for this, which
// Debian 13's deprecates.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hexad {

// Empty unless `digits` consists of pairs of hex digits, in either case.
inline std::optional<std::string> BytesOfHex(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  bytes.reserve(digits.size() / 2);
  for (; !digits.empty(); digits.remove_prefix(2)) {
    const char* const end = digits.data() + 2;
    uint8_t byte = 0;
    if (std::from_chars(digits.data(), end, byte, 16).ptr != end) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace hexad
