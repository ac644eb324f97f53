#include "compute/core/reads/read_bounds.h"

#include "absl/strings/str_cat.h"

namespace hexad::compute {

absl::Status CheckOnHistory(const VolumeCore& core, Lsn read_point) {
  if (read_point > core.vdl()) {
    return absl::OutOfRangeError(
        absl::StrCat("read point ", read_point.value(), " lies above the VDL of ", core.Where()));
  }
  if (!core.IsOnHistory(read_point)) {
    return absl::OutOfRangeError(
        absl::StrCat("read point ", read_point.value(), " is not on the history of ", core.Where(),
                     ": the volume went back below it, or it never was there"));
  }
  return absl::OkStatus();
}

absl::Status CheckInVolume(const VolumeCore& core, PageNo page) {
  const quorum::Manifest& manifest = core.manifest();
  if (manifest.PgIndexOf(page) < manifest.pgs.size()) return absl::OkStatus();
  return absl::OutOfRangeError(
      absl::StrCat("page ", page.value(), " lies beyond the end of ", core.Where(), ": it has ",
                   manifest.pgs.size() * uint64_t{manifest.pages_per_pg}, " pages"));
}

}  // namespace hexad::compute
