// The commits around a target on one history, over all PGs: what a preview of a backtrack, a read
// in the past or a clone needs to know (docs/internals/forks.md). Segments are asked; one answer of each PG
// that is whole up to the history's VDL is exact.
#pragma once

#include <optional>
#include <vector>

#include "backtrack/asked_segments.h"
#include "backtrack/opening.h"
#include "quorum/messages.h"
#include "quorum/writer/volume_writer.h"

namespace hexad::backtrack {

class CommitLookup {
 public:
  struct Pg {
    quorum::Membership membership;
    quorum::PgPath history;
    Lsn tail;  // its last record at or below `up_to`, or higher
  };
  struct Question {
    TimelineId timeline;
    EpochId epoch;  // that may read there
    Lsn up_to;      // the history's VDL
    ForkTarget target;
  };

  CommitLookup(Question question, std::vector<Pg> pgs);

  // What to ask a node, when it is there (again).
  void Ask(const NodeId& node, std::vector<quorum::Send>& out) const;
  // The PG has a newer membership: ask again.
  void Adopt(const quorum::Membership& membership);
  void Take(const quorum::CommitFound& found);
  // Once every PG has answered.
  std::optional<CommitsAround> Result() const;

 private:
  struct Asked : AskedPg<AskedMember> {
    quorum::PgPath history;
    Lsn tail;
    std::optional<quorum::CommitFound> exact;
  };
  Question question_;
  AskedSegments<Asked> pgs_;
};

}  // namespace hexad::backtrack
