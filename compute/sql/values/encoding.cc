#include "compute/sql/values/encoding.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "compute/sql/values/sql_state.h"
#include "quorum/base/check.h"
#include "quorum/base/hex.h"

namespace hexad::compute::sql {
namespace {

// How many bytes a character has that begins so; 1 also where none does.
size_t LengthBy(uint8_t first) {
  if (first >= 0xc0 && first < 0xe0) return 2;
  if (first >= 0xe0 && first < 0xf0) return 3;
  return first >= 0xf0 && first < 0xf8 ? 4 : 1;
}

// Of the character at the beginning; 0: there is none (Unicode 15, table 3-7).
size_t LengthOfFirst(std::string_view text) {
  const auto at = [&](size_t i) { return static_cast<uint8_t>(text[i]); };
  const uint8_t first = at(0);
  if (first < 0x80) return first == 0 ? 0 : 1;
  const size_t length = LengthBy(first);
  if (length == 1 || length > text.size()) return 0;
  // Neither longer than it need be, nor half of a pair, nor above U+10FFFF.
  uint8_t low = 0x80;
  uint8_t high = 0xbf;
  if (first == 0xe0) low = 0xa0;
  if (first == 0xed) high = 0x9f;
  if (first == 0xf0) low = 0x90;
  if (first == 0xf4) high = 0x8f;
  if (first < 0xc2 || first > 0xf4 || at(1) < low || at(1) > high) return 0;
  const auto continues = [](char byte) { return (static_cast<uint8_t>(byte) & 0xc0) == 0x80; };
  return std::ranges::all_of(text.substr(2, length - 2), continues) ? length : 0;
}

// Eight bytes of ASCII, none of them zero: as nearly everything that comes.
bool IsPlain(const char* bytes) {
  constexpr uint64_t kHighBits = 0x8080'8080'8080'8080;
  constexpr uint64_t kOnes = 0x0101'0101'0101'0101;
  uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return ((word | (word - kOnes)) & kHighBits) == 0;
}

}  // namespace

size_t Utf8Length(std::string_view text) {
  size_t at = 0;
  while (at < text.size()) {
    if (at + 8 <= text.size() && IsPlain(text.data() + at)) {
      at += 8;
      continue;
    }
    const size_t length = LengthOfFirst(text.substr(at));
    if (length == 0) break;
    at += length;
  }
  return at;
}

Report NotUtf8(std::string_view text) {
  const std::string_view rest = text.substr(Utf8Length(text));
  INVARIANT(!rest.empty());
  std::string bytes;
  for (const char byte : rest.substr(0, LengthBy(static_cast<uint8_t>(rest[0])))) {
    absl::StrAppend(&bytes, " 0x", absl::Hex(static_cast<uint8_t>(byte), absl::kZeroPad2));
  }
  return {.sqlstate = kNotUtf8,
          .message = absl::StrCat("invalid byte sequence for encoding \"UTF8\":", bytes),
          .hint = "text is UTF-8 here: convert it first, as with iconv"};
}

std::optional<std::string> BytesOfText(std::string_view text) {
  if (text.starts_with("\\x")) return BytesOfHex(text.substr(2));
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\') {
      bytes.push_back(text[at]);
      continue;
    }
    const std::string_view digits = text.substr(at + 1, 3);
    if (digits.starts_with('\\')) {
      bytes.push_back(text[++at]);
      continue;
    }
    const bool octal = digits.size() == 3 && digits[0] <= '3' &&
                       digits.find_first_not_of("01234567") == std::string_view::npos;
    if (!octal) return std::nullopt;
    bytes.push_back(
        static_cast<char>((digits[0] - '0') * 64 + (digits[1] - '0') * 8 + (digits[2] - '0')));
    at += digits.size();
  }
  return bytes;
}

}  // namespace hexad::compute::sql
