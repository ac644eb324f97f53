// Turns a client's LSN into a read point. It may be in a commit, whose pages agree only at its end.
#pragma once

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "compute/engine.h"

namespace hexad::compute {

// Asks the segments unless it is the VDL, and fails as PinReadPointAt and Locate do.
inline absl::StatusOr<Lsn> LastCommitUpTo(Volume& volume, Lsn lsn) {
  if (lsn == Volume::kNewest) return absl::OutOfRangeError("that read point lies above every VDL");
  const auto retained = volume.PinReadPointAt(lsn);
  if (!retained.ok()) return retained.status();
  if (lsn == volume.vdl() && !lsn.IsNone()) return lsn;
  const auto around = volume.Locate(lsn);
  if (!around.ok()) return around.status();
  if (around->before.has_value()) return around->before->lsn;
  return absl::OutOfRangeError(absl::StrCat("it has no commit at or before LSN ", lsn.value()));
}

}  // namespace hexad::compute
