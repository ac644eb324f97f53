// Where an epoch's LSNs begin, so that none is ever used twice on a timeline (docs/internals/forks.md).
#pragma once

#include <cstdint>

#include "quorum/log/pg_path.h"
#include "quorum/writer/lsn_allocator.h"

namespace hexad::backtrack {

// The first LSN of the epoch that follows `parent` on its own timeline after VDL' was recovered:
// above every LSN that was ever issued there, because no epoch passes max(VDL, first_lsn - 1) +
// LAL. An epoch that wrote lies on the parent's path, or on a branch that a backtrack left.
Lsn NextFirstLsn(const quorum::PgPath& parent, Lsn recovered_vdl, uint64_t lal);

}  // namespace hexad::backtrack
