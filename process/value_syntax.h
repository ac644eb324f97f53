// Durations, sizes and lists as people type them, and as Hexad prints them (docs/reference/cli.md).
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"

namespace hexad::process {
namespace value_syntax {

// Removes the characters of `set` from the start of `text`, and the blanks after them.
inline std::string TakeWhile(std::string_view& text, std::string_view set) {
  std::string taken(text.substr(0, text.find_first_not_of(set)));
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(' ', taken.size())));
  return taken;
}

// "12", "1.5", ".5" or "1,024". Long doubles hold every 64-bit integer exactly.
inline std::optional<long double> TakeNumber(std::string_view& text) {
  const std::string typed = TakeWhile(text, "0123456789.,");
  const size_t point = std::min(typed.find('.'), typed.size());
  long double number = 0;
  long double scale = 1;
  for (size_t i = 0; i < typed.size(); ++i) {
    const bool groups_thousands = typed[i] == ',' && 0 < i && i < point && (point - i) % 4 == 0;
    if (i == point || groups_thousands) continue;
    if (typed[i] == ',' || typed[i] == '.') return std::nullopt;  // "1,5" may mean 1.5
    number = number * 10 + (typed[i] - '0');
    if (i > point) scale *= 10;
  }
  if (typed.empty() || typed == "." || !std::isfinite(number / scale)) return std::nullopt;
  return number / scale;
}

inline std::optional<int64_t> NanosOfUnit(std::string unit) {
  constexpr int64_t kSecond = 1'000'000'000;
  constexpr int64_t kDay = 86'400 * kSecond;
  constexpr std::array<std::pair<std::string_view, int64_t>, 8> kUnits = {{
      {" ns ", 1},
      {" us µs ", 1'000},
      {" ms ", 1'000'000},
      {" s sec secs second seconds ", kSecond},
      {" m min mins minute minutes ", 60 * kSecond},
      {" h hour hours ", 3'600 * kSecond},
      {" d day days ", kDay},
      {" w week weeks ", 7 * kDay},
  }};
  unit = " " + unit + " ";
  for (const auto& [names, nanos] : kUnits) {
    if (names.find(unit) != std::string_view::npos) return nanos;
  }
  return std::nullopt;
}

// k, Ki and KiB are 1,024; kB and KB are 1,000.
inline std::optional<long double> BytesOfUnit(const std::string& unit) {
  if (unit.empty() || unit == "b") return 1;
  const size_t power = std::string_view("kmgt").find(unit[0]);
  const std::string rest = unit.substr(1);
  if (power == std::string_view::npos) return std::nullopt;
  if (!rest.empty() && rest != "i" && rest != "ib" && rest != "b") return std::nullopt;
  long double bytes = 1;
  for (size_t i = 0; i <= power; ++i) bytes *= rest == "b" ? 1'000 : 1'024;
  return bytes;
}

inline std::string_view WithoutPadding(std::string_view text) {
  TakeWhile(text, " ");
  if (text.starts_with('+')) text.remove_prefix(1);
  return text;
}

}  // namespace value_syntax

// "0.5ms", "90s", "1h30m", "7d", "1 min 35 s" or "0". Never negative, and under 292 years.
inline std::optional<absl::Duration> ParseDuration(std::string_view text) {
  text = value_syntax::WithoutPadding(text);
  if (text == "0") return absl::ZeroDuration();
  long double nanos = 0;
  do {
    const auto number = value_syntax::TakeNumber(text);
    const auto unit =
        value_syntax::NanosOfUnit(value_syntax::TakeWhile(text, "abcdefghijklmnopqrstuvwxyzµ"));
    if (!number || !unit) return std::nullopt;
    nanos += *number * static_cast<long double>(*unit);
  } while (!text.empty());
  if (nanos >= static_cast<long double>(INT64_MAX)) return std::nullopt;
  return absl::Nanoseconds(std::llround(nanos));
}

// "512MiB", "1.1 GB", "8G", or a bare number of bytes.
inline std::optional<uint64_t> ParseByteSize(std::string_view text) {
  text = value_syntax::WithoutPadding(text);
  const auto number = value_syntax::TakeNumber(text);
  const auto unit = value_syntax::BytesOfUnit(absl::AsciiStrToLower(std::string(text)));
  if (!number || !unit || (*unit == 1 && *number != std::floor(*number))) return std::nullopt;
  const long double bytes = std::round(*number * *unit);
  if (bytes > static_cast<long double>(UINT64_MAX)) return std::nullopt;
  return static_cast<uint64_t>(bytes);
}

// Bytes per second: "10MB/s", or a size alone.
inline std::optional<uint64_t> ParseByteRate(std::string_view text) {
  if (text.ends_with("/s")) text.remove_suffix(2);
  return ParseByteSize(text);
}

// Items between commas, blanks or line ends. The list may end with a comma, as a shell loop leaves it.
// Nothing before a comma is an empty item, which callers refuse: it is what an unset variable leaves.
inline std::vector<std::string> SplitList(const std::string& text) {
  std::vector<std::string> items;
  for (const absl::string_view part : absl::StrSplit(text, ',')) {
    const std::vector<std::string> words =
        absl::StrSplit(part, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty());
    items.insert(items.end(), words.begin(), words.end());
    if (words.empty()) items.emplace_back();
  }
  if (items.size() > 1 && items.back().empty()) items.pop_back();
  return items;
}

}  // namespace hexad::process
