#include "compute/place_text.h"

#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "process/value_syntax.h"

namespace hexad::compute {
namespace {

bool BeginsWithDigit(const std::string& text) {
  return !text.empty() && absl::ascii_isdigit(static_cast<unsigned char>(text.front()));
}

std::optional<CommitTime> TimeAgo(const std::string& text, int64_t now_us) {
  if (absl::EqualsIgnoreCase(text, "now")) return CommitTime(now_us);
  if (!text.starts_with('-')) return std::nullopt;
  const auto ago = process::ParseDuration(text.substr(1));
  if (!BeginsWithDigit(text.substr(1)) || !ago || *ago == absl::ZeroDuration()) return std::nullopt;
  return CommitTime(absl::ToUnixMicros(absl::FromUnixMicros(now_us) - *ago));
}

std::optional<CommitTime> TimeOfDay(std::string text) {
  constexpr size_t kDate = sizeof "2026-01-31" - 1;
  if (text.size() <= kDate || !BeginsWithDigit(text)) return std::nullopt;
  if (text[kDate] == 't' || text[kDate] == ' ') text[kDate] = 'T';
  text = absl::StrReplaceAll(text, {{" ", ""}, {"UTC", "Z"}});  // "12:00:00 +0000", "12:00 UTC"
  for (const char* const format :
       {"%Y-%m-%dT%H:%M:%E*S%Ez", "%Y-%m-%dT%H:%M%Ez", "%Y-%m-%dT%H:%M:%E*S", "%Y-%m-%dT%H:%M"}) {
    absl::Time time;
    if (absl::ParseTime(format, text, &time, nullptr)) {
      return CommitTime(absl::ToUnixMicros(time));
    }
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<backtrack::ForkTarget> PlaceFromText(const std::string& text, int64_t now_us) {
  const std::string place(absl::StripAsciiWhitespace(text));
  uint64_t lsn = 0;
  if (absl::SimpleAtoi(absl::StrReplaceAll(place, {{",", ""}}), &lsn) && lsn > 0) return Lsn(lsn);
  if (const auto time = TimeAgo(place, now_us)) return *time;
  if (const auto time = TimeOfDay(place)) return *time;
  return absl::InvalidArgumentError(
      absl::StrCat("'", text,
                   "' is no place in a volume's past: an LSN (12,345), a time in UTC "
                   "(2026-01-31 12:00), now, or a time ago (-30s, -1h30m, -1d)"));
}

std::string TimeText(int64_t unix_us) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ", absl::FromUnixMicros(unix_us),
                          absl::UTCTimeZone());
}

}  // namespace hexad::compute
