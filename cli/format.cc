#include "cli/format.h"

#include <array>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"

namespace hexad::cli {

std::string DurationText(absl::Duration duration) {
  constexpr absl::Duration kDay = absl::Hours(24);
  if (duration < kDay || duration % kDay != absl::ZeroDuration()) {
    return absl::FormatDuration(duration);
  }
  return absl::StrCat(duration / kDay, "d");
}

std::string SizeText(uint64_t bytes) {
  for (const auto& [shift, unit] : {std::pair(40, "TiB"), {30, "GiB"}, {20, "MiB"}}) {
    const uint64_t count = bytes >> shift;
    if (count > 0 && count << shift == bytes) return absl::StrCat(Thousands(count), " ", unit);
  }
  return Bytes(bytes);
}

std::string TwoDecimals(double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.2f", value);
  return text;
}

std::string InWords(int n) {
  constexpr std::array<const char*, 10> kWords = {"no",   "one", "two",   "three", "four",
                                                  "five", "six", "seven", "eight", "nine"};
  if (n >= 0 && n < static_cast<int>(kWords.size())) return kWords[static_cast<size_t>(n)];
  return absl::StrCat(n);
}

}  // namespace hexad::cli
