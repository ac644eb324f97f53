#include "cli/backup/options.h"

#include "absl/time/time.h"
#include "cli/format.h"
#include "cli/target.h"
#include "process/status_macros.h"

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
  ASSIGN_OR_RETURN(const auto parsed,
                   ParseDurationOption(flag, text, absl::Nanoseconds(least.nanos()),
                                       absl::Nanoseconds(most.nanos())));
  return Duration::Nanos(absl::ToInt64Nanoseconds(parsed));
}

absl::StatusOr<Duration> ParseKeep(const std::string& text, const std::string& flag) {
  return ParseBackupDuration(flag, text, Duration::Seconds(1), kOneDay * 3650);
}

std::string BackupDurationText(Duration duration) {
  return DurationText(absl::Nanoseconds(duration.nanos()));
}

}  // namespace hexad::cli
