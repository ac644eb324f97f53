#include "compute/core/snapshot_info.h"

#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "quorum/base/check.h"
#include "quorum/base/checksum.h"

namespace hexad::compute {
namespace {

constexpr std::string_view kSnapshotPrefix = "snapshot-";
constexpr size_t kSnapshotDigits = 32;

}  // namespace

const char* NameOf(SnapshotKind kind) {
  if (kind == SnapshotKind::kNamed) return "named";
  if (kind == SnapshotKind::kAutomatic) return "automatic";
  return kind == SnapshotKind::kUndo ? "undo" : "dropped";
}

std::string SnapshotVolumeName(VolumeId owner, std::string_view name) {
  return absl::StrCat(std::string(kSnapshotPrefix), absl::Hex(owner.value(), absl::kZeroPad16),
                      absl::Hex(Checksum(name), absl::kZeroPad16));
}

bool IsSnapshotVolumeName(std::string_view volume) {
  return volume.size() == kSnapshotPrefix.size() + kSnapshotDigits &&
         volume.starts_with(kSnapshotPrefix) &&
         volume.find_first_not_of("0123456789abcdef", kSnapshotPrefix.size()) ==
             std::string_view::npos;
}

std::string GeneratedSnapshotName(SnapshotKind kind, int64_t time_ms) {
  INVARIANT(kind != SnapshotKind::kNamed);
  const absl::CivilSecond time = absl::CivilSecond(1970) + time_ms / 1'000;
  const int64_t day = time.year() * 10'000 + int64_t{time.month()} * 100 + time.day();
  const int second = time.hour() * 10'000 + time.minute() * 100 + time.second();
  const std::string text = absl::StrCat("-", day, "-", absl::Dec(second, absl::kZeroPad6));
  if (kind == SnapshotKind::kAutomatic) return "auto" + text;
  return absl::StrCat(NameOf(kind), text, "-", absl::Dec(time_ms % 1'000, absl::kZeroPad3));
}

}  // namespace hexad::compute
