#include "cli/target.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "cli/format.h"
#include "compute/place_text.h"
#include "process/messages/explain.h"
#include "process/value_syntax.h"

namespace hexad::cli {

using process::WrongUsage;

absl::StatusOr<v1::Target> ParseTarget(const std::string& text, int64_t now_us) {
  const auto place = compute::PlaceFromText(text, now_us);
  if (!place.ok()) {
    return WrongUsage({absl::StrCat("'", text, "' is not an LSN or a time"),
                       "expected an LSN, a timestamp (UTC unless it has a zone), now, a relative "
                       "time, or a snapshot that exists",
                       "12,345   2026-01-31 12:00   now   -30s   -1d"});
  }
  v1::Target target;
  if (const Lsn* lsn = std::get_if<Lsn>(&*place)) {
    target.set_lsn(lsn->value());
  } else {
    target.set_time_us(std::get<CommitTime>(*place).value());
  }
  return target;
}

absl::StatusOr<int64_t> ParseWindow(const std::string& text) {
  if (const auto window = process::ParseDuration(text)) return absl::ToInt64Milliseconds(*window);
  return WrongUsage({absl::StrCat("'", text, "' is not a duration"), "", "90s   15min   24h   7d"});
}

absl::StatusOr<absl::Duration> ParseDurationOption(const std::string& flag, const std::string& text,
                                                   absl::Duration least, absl::Duration most) {
  const auto duration = process::ParseDuration(text);
  if (!duration) {
    return WrongUsage({absl::StrCat(flag, " cannot be '", text, "'"),
                       "a duration is a number and a unit: us, ms, s, min, h, d or w",
                       "0.5ms   30s   1h30min   7d"});
  }
  if (least <= *duration && *duration <= most) return *duration;
  return WrongUsage(
      {absl::StrCat(flag, " cannot be '", text, "'"),
       absl::StrCat("it must be a duration from ", DurationText(least), " to ", DurationText(most)),
       ""});
}

absl::StatusOr<int64_t> ParseRepairAfter(const std::string& text) {
  constexpr int64_t kLongestRepairAfterMs = int64_t{720} * 60 * 60 * 1'000;
  auto ms = ParseWindow(text);
  if (!ms.ok() || (*ms >= 1'000 && *ms <= kLongestRepairAfterMs)) return ms;
  return WrongUsage({absl::StrCat("--repair-after cannot be ", text),
                     "it must be between 1s and 720h", "--repair-after 10m"});
}

absl::StatusOr<uint64_t> ParseLogSize(const std::string& text) {
  constexpr uint64_t kLeastBareBytes = uint64_t{1} << 20;
  const std::optional<uint64_t> bytes = process::ParseByteSize(text);
  if (!bytes.has_value()) {
    return WrongUsage({absl::StrCat("'", text, "' is not a size in bytes"), "", "512MiB   4GiB"});
  }
  if (absl::ascii_isalpha(static_cast<unsigned char>(text.back())) || *bytes >= kLeastBareBytes)
    return *bytes;
  return WrongUsage({absl::StrCat("the log size '", text, "' needs a unit"),
                     "a bare number is bytes, and so little log would discard the history",
                     "512MiB   4GiB"});
}

absl::StatusOr<std::optional<uint64_t>> ParseMaxSize(const std::string& text) {
  constexpr uint64_t kLeastBytes = uint64_t{1} << 20;
  constexpr uint64_t kMostBytes = uint64_t{1} << 50;
  if (text.empty()) return std::nullopt;
  if (text == "none") return std::optional<uint64_t>(0);
  const std::optional<uint64_t> bytes = process::ParseByteSize(text);
  if (bytes >= kLeastBytes && bytes <= kMostBytes) return bytes;
  return WrongUsage({absl::StrCat("--max-size cannot be '", text, "'"),
                     "it is a size from 1 MiB to 1 PiB, or none", "500MiB   10GiB   none"});
}

absl::StatusOr<int64_t> ParseRetentionWindow(const std::string& text) {
  if (int bare = 0; !absl::SimpleAtoi(text, &bare)) return ParseWindow(text);
  return WrongUsage({absl::StrCat("the retention '", text, "' needs a unit"),
                     "0 does not mean unlimited: 0s discards the history", "90s   15m   24h"});
}

std::string CommitText(const v1::Commit& commit) {
  const std::string lsn = absl::StrCat("LSN ", Thousands(commit.lsn()));
  return commit.time_us() == 0 ? lsn : absl::StrCat(lsn, " (", TimeText(commit.time_us()), ")");
}

}  // namespace hexad::cli
