// What a backtrack took away from a volume's history.
#pragma once

#include "quorum/log/pg_path.h"

namespace hexad::cli {

// Was this LSN, which was acknowledged once, left behind by a backtrack? It lies on a branch, in the
// epoch of `claimant` (0: unknown); LSNs alone repeat on other volumes and after a restore. Branches
// expire below the retention floor, so there any LSN in a gap that a backtrack made counts.
bool IsUndone(const quorum::PgPath& history, Lsn lsn, uint64_t claimant = 0,
              Lsn retained_from = Lsn::Max());

}  // namespace hexad::cli
