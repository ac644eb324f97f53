// What a read quorum's inventories prove (docs/internals/recovery.md, section 3; Verbitski
// 2018, section 2.4).
// Pure: inventories in, recovered points and the refill plan out.
//
//   PGCL' = highest SCL per PG among the answers: any 3 of 6 meet the 4 that made a record durable
//   VCL'  = walk the volume chain up from the highest VDL heard while each next record lies within
//           its PG's PGCL'
//   VDL'  = the last CPL of that walk. Every acknowledged commit is at or below it.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/base/types.h"
#include "quorum/messages.h"
#include "quorum/sets/membership.h"

namespace hexad::quorum {

// One PG's answers, indexed by member; nothing = no answer (yet).
struct PgInventory {
  const Membership* membership = nullptr;
  std::vector<std::optional<SegmentInventory>> answers;
};

struct RecoveredPg {
  Lsn tail;            // the PG's last record at or below the recovered VDL; None() if it has none
  MemberSet complete;  // members that answered with scl >= tail
  bool write_quorum_complete = false;
};

struct Recovered {
  Lsn vcl;
  Lsn vdl;
  std::vector<RecoveredPg> pgs;
};

// FAILED_PRECONDITION while some PG has no read quorum of answers. DATA_LOSS if the answers
// contradict themselves or each other in a way that no intact quorum can (two different records at
// one LSN; a record at or below a VDL that was heard, and no answer whole up to it).
// REQUIRES: one answer slot per member; every membership passed its Check().
absl::StatusOr<Recovered> Recover(const std::vector<PgInventory>& pgs);

}  // namespace hexad::quorum
