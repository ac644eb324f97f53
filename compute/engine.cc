#include "compute/engine.h"

#include <ctime>

#include "quorum/base/check.h"

namespace hexad::compute {

Instant LeaseClockNow() {
  timespec now = {};
  const int result = clock_gettime(CLOCK_BOOTTIME, &now);
  INVARIANT(result == 0);
  return Instant(now.tv_nsec) + Duration::Seconds(now.tv_sec);
}

std::string_view NameOf(VolumeMode mode) {
  switch (mode) {
    case VolumeMode::kOpening:
      return "opening";
    case VolumeMode::kReadWrite:
      return "read-write";
    case VolumeMode::kReadOnly:
      return "read-only";
    case VolumeMode::kFenced:
      return "fenced";
  }
  return "?";
}

std::string_view StateOf(const quorum::PgDescription::MemberState& segment) {
  if (!segment.up) return "down";
  if (!segment.trusted) return "untrusted";
  if (segment.joining) return "joining";
  return segment.lagging ? "lagging" : "up";
}

std::optional<Duration> VolumeStatus::ShortenedWindow() const {
  if (manifest.marks.empty() || manifest.marks.front().lsn != manifest.retained_from)
    return std::nullopt;
  const quorum::RetentionMark& oldest = manifest.marks.front();
  const quorum::RetentionMark& newest = manifest.marks.back();
  const Duration window = Duration::Micros(newest.time.value() - oldest.time.value());
  // The newest mark trails the log. This allows for two of RetentionMarks::kSteps.
  const uint64_t least_bytes = log_limit_bytes - log_limit_bytes / 16;
  const bool is_limited = window.millis() < manifest.retention.window_ms &&
                          newest.log_bytes - oldest.log_bytes >= least_bytes;
  return is_limited ? std::optional(window) : std::nullopt;
}

}  // namespace hexad::compute
