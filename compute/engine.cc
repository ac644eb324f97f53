#include "compute/engine.h"

namespace hexad::compute {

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
