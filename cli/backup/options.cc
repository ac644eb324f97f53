#include "cli/backup/options.h"

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "control/base/explain.h"

namespace hexad::cli {
namespace {

constexpr Duration kOneDay = Duration::Seconds(int64_t{24} * 3600);

}  // namespace

backup::ArchiveLocation BackupOptions::TypedLocation() const {
  backup::ArchiveLocation typed = location;
  typed.parallel = parallel.value_or(typed.parallel);
  typed.may_delete = may_delete.value_or(typed.may_delete);
  return typed;
}

absl::StatusOr<Duration> ParseBackupDuration(const std::string& flag, const std::string& text,
                                             Duration least, Duration most) {
  const bool in_days = text.ends_with('d');
  absl::Duration parsed;
  if (absl::ParseDuration(in_days ? text.substr(0, text.size() - 1) + "h" : text, &parsed)) {
    const Duration duration =
        Duration::Nanos(absl::ToInt64Nanoseconds(parsed * (in_days ? 24 : 1)));
    if (least <= duration && duration <= most) return duration;
  }
  return control::WrongUsage({absl::StrCat(flag, " cannot be '", text, "'"),
                              absl::StrCat("it must be a duration from ", BackupDurationText(least),
                                           " to ", BackupDurationText(most)),
                              ""});
}

absl::StatusOr<Duration> ParseKeep(const std::string& text, const std::string& flag) {
  return ParseBackupDuration(flag, text, Duration::Seconds(1), kOneDay * 3650);
}

std::string BackupDurationText(Duration duration) {
  if (duration >= kOneDay && duration.nanos() % kOneDay.nanos() == 0) {
    return absl::StrCat(duration.nanos() / kOneDay.nanos(), "d");
  }
  return absl::FormatDuration(absl::Nanoseconds(duration.nanos()));
}

}  // namespace hexad::cli
