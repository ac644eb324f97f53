// What the promises and inventories of a volume recovery show.
//
// Three responses contain every acknowledged commit, unless one of those disks was restored from an
// old copy. Two write quorums share two disks, so four responses tolerate one such disk. A result
// from three is therefore provisional: it can be read, but it is checked before the epoch begins.
#pragma once

#include <set>

#include "absl/status/statusor.h"
#include "backtrack/opening_run.h"

namespace hexad::backtrack {

// Uses only members that are up, because they must be able to supply the log that they listed.
// Leaves out `distrusted` nodes wherever the others are a read quorum.
absl::StatusOr<quorum::Recovered> RecoverFromInventories(const AskedSegments<OpeningPg>& pgs,
                                                         const std::set<NodeId>& distrusted);

// True if the responses show no newer manifest, no newer parent epoch and no higher VDL' than the
// provisional result, and do not contradict each other.
// REQUIRES: a write quorum of every PG has sent its inventory of the head.
bool ResponsesConfirm(const AskedSegments<OpeningPg>& pgs, const std::set<NodeId>& distrusted,
                      const quorum::Manifest& manifest, const NewEpoch& provisional);

}  // namespace hexad::backtrack
