#include "compute/sql/values/time_values.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"

namespace hexad::compute::sql {
namespace {

constexpr int64_t kMicros = 1'000'000;
constexpr int64_t kMicrosOfDay = 24 * 60 * 60 * kMicros;
constexpr int64_t kZero = 946'684'800 * kMicros;  // 2000-01-01, in Unix's microseconds
constexpr size_t kDateBytes = 10;                 // "2026-01-31"

// "+02:00", "-0330", "+02", "Z" in minutes.
std::optional<int64_t> ReadZone(std::string_view zone) {
  if (zone == "Z" || zone == "z" || zone.empty()) return 0;
  std::string digits;
  for (const char c : zone.substr(1)) {
    if (c != ':') digits += c;
  }
  const bool numbers = std::ranges::all_of(
      digits, [](char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); });
  if (!numbers || (digits.size() != 2 && digits.size() != 4)) return std::nullopt;
  digits.resize(4, '0');
  const int number = std::stoi(digits);
  if (number / 100 > 15 || number % 100 > 59) return std::nullopt;
  const int minutes = number / 100 * 60 + number % 100;
  return zone.front() == '-' ? -minutes : minutes;
}

}  // namespace

std::optional<int64_t> ReadTimestamp(std::string_view text, bool zoned) {
  std::string when(absl::StripAsciiWhitespace(std::string(text)));
  if (when.size() < kDateBytes || !absl::ascii_isdigit(static_cast<unsigned char>(when[0]))) {
    return std::nullopt;  // nor "infinity"
  }
  if (when.size() > kDateBytes && (when[kDateBytes] == 'T' || when[kDateBytes] == 't')) {
    when[kDateBytes] = ' ';
  }
  for (const char* const utc : {" UTC", " GMT"}) {
    if (when.ends_with(utc)) when.resize(when.size() - 4);
  }
  const size_t at = std::min(when.find_first_of("+-Zz", kDateBytes), when.size());
  const auto minutes = ReadZone(std::string_view(when).substr(at));
  if (!minutes.has_value()) return std::nullopt;
  when.resize(at);
  absl::Time time;
  for (const char* const format : {"%Y-%m-%d %H:%M:%E*S", "%Y-%m-%d", "%Y-%m-%d %H:%M"}) {
    if (!absl::ParseTime(format, when, &time, nullptr)) continue;
    time += absl::Nanoseconds(500);  // further digits are rounded
    return absl::ToUnixMicros(time) - kZero - (zoned ? *minutes * 60 * kMicros : 0);
  }
  return std::nullopt;
}

bool LacksZone(std::string_view text) {
  const std::string when(absl::StripAsciiWhitespace(std::string(text)));
  return when.find_first_of("+-Zz", kDateBytes) == std::string::npos && !when.ends_with(" UTC") &&
         !when.ends_with(" GMT") && ReadTimestamp(when, /*zoned=*/true).has_value();
}

std::optional<int64_t> ReadTimeOfDay(std::string_view text) {
  const std::string time(absl::StripAsciiWhitespace(std::string(text)));
  if (time == "24:00:00" || time == "24:00") return kMicrosOfDay;
  return ReadTimestamp(absl::StrCat("2000-01-01 ", time), /*zoned=*/false);
}

int64_t DayOf(int64_t micros) {
  return micros / kMicrosOfDay - (micros % kMicrosOfDay < 0 ? 1 : 0);
}

std::string WithZone(std::string_view kept) {
  const auto micros = ReadTimestamp(kept, /*zoned=*/true);
  const auto text = micros.has_value() ? WriteTimestamp(*micros) : std::nullopt;
  return text.has_value() ? *text + "+00" : std::string(kept);
}

std::optional<std::string> WriteDate(int64_t days) {
  const absl::CivilDay day = absl::CivilDay(2000, 1, 1) + days;
  if (day.year() < 0 || day.year() > 9999) return std::nullopt;
  return absl::StrFormat("%04d-%02d-%02d", day.year(), day.month(), day.day());
}

std::string WriteTimeOfDay(int64_t micros) {
  const int64_t seconds = micros / kMicros;
  std::string text =
      absl::StrFormat("%02d:%02d:%02d", seconds / 3600, seconds / 60 % 60, seconds % 60);
  if (micros % kMicros == 0) return text;
  absl::StrAppendFormat(&text, ".%06d", micros % kMicros);
  return text.substr(0, text.find_last_not_of('0') + 1);
}

std::optional<std::string> WriteTimestamp(int64_t micros) {
  const auto date = WriteDate(DayOf(micros));
  if (!date.has_value()) return std::nullopt;
  return absl::StrCat(*date, " ", WriteTimeOfDay(micros - DayOf(micros) * kMicrosOfDay));
}

}  // namespace hexad::compute::sql
