// How far a volume's log is whole when some PG has fewer copies left than a read quorum. Pure.
//
// An ordinary opening starts from the highest VDL heard, H, and takes everything below for granted.
// Here a PG may lack records below H, and its own chain does not show that: it just ends. But an
// epoch uses every LSN. So the log is whole up to the first LSN that no PG holds:
//
//   PG 0   1 2 . . 5 . . 8 9      heard VDL 9
//   PG 1   . . 3 4 . ? ? . .      whole up to 5; the volume keeps the last commit at or below 5
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/recovery/survey.h"

namespace hexad::control {

struct PgCopies {
  std::vector<Copy> copies;  // never empty
  bool proven = false;       // a read quorum is left: the PG has every acknowledged record
};

struct WholeLog {
  quorum::CommitPoint commit;  // the last commit that is whole in every PG; time 0: not known
  // The copies hold, or have heard of, a later state that is not whole. An ordinary opening would
  // fail, or show half a commit.
  bool must_cut = false;
  // Not None(): a PG has no record since before this LSN, and the disks have forgotten who had the
  // older ones. Its copy has heard of this LSN and shows no gap, so it is taken for idle.
  Lsn unchecked_below;
  std::string unusable;  // not empty: why no commit can be served
  bool can_cut = false;  // `commit` exists, and the disks retain it
};

// The highest LSN that some copy knows to have been durable.
Lsn HighestHeard(const std::vector<PgCopies>& pgs);

// `pgs`: in the manifest's order. `retained_from`: the highest R of the manifests. Fails only if
// `read` does, or if a copy's mark is damaged.
absl::StatusOr<WholeLog> FindWholeLog(const std::vector<PgCopies>& pgs, Lsn retained_from,
                                      const ReadRecords& read);

}  // namespace hexad::control
