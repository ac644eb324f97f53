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

}  // namespace hexad::compute
