// Tells a mount's command whether its volume was cloned or backtracked. The files cannot show that,
// and only the opened volume knows it without a race.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "compute/engine.h"

namespace hexad::compute::files {

// One line: "TIMELINE IS_CLONE JUST_BACKTRACKED LSN...", with "true" or "false" for the flags.
//
// Each LSN is the first one after a backtrack of this timeline, in ascending order. Restarts and path
// folding do not change it. Abandoned backtracks are listed if anything was written after them: they
// are then retained for as long as any earlier target is. Those up to `replayed_to` are left
// out: a replayer undid only its own unpublished commits. By default, the history tells a clone.
std::string DescribeLineage(const quorum::PgPath& history, Lsn vdl, Lsn replayed_to = Lsn(),
                            std::optional<bool> is_copy = std::nullopt);
// The last LSN of that line; None() if it has none.
Lsn LastBacktrack(const quorum::PgPath& history, Lsn vdl, Lsn replayed_to);

// Whether the volume began as a clone or restore. After a move, its history no longer shows that.
bool IsCopy(const VolumeStatus& status, const VolumePolicy& policy);

// Writes that line; a second one with the volume's family, or its timeline if it was never a mirror; and
// "ID REWINDS HAS_MOVED" (VolumePolicy). REQUIRES: the volume was just opened for writing.
absl::Status WriteLineage(const Volume& volume, const VolumeEntry& entry, const std::string& path);

}  // namespace hexad::compute::files
