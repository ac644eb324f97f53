// What a joining disk must hold, from what the members told of themselves. Under the dual membership
// this is the target; under the one before it is a head start.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/fill_messages.h"
#include "storage-node/core/segment_timelines.h"

namespace hexad::storage_node {

// A member that has a timeline.
struct Holder {
  int member = 0;
  NodeId node;
  quorum::TimelineSurvey told;
  CoalescedMark mark;
  bool keeps_forks = true;  // of all wanted clones; otherwise it can only give log
};

// The answers of one round.
struct Survey {
  quorum::MemberSet answered;
  quorum::MemberSet undamaged;  // of those: only their SCLs say all that they have acknowledged
  std::map<TimelineId, std::vector<Holder>> holders;

  // INVALID_ARGUMENT, and nothing is added, if no member could have told that.
  absl::Status Add(int member, const NodeId& node, std::vector<quorum::TimelineSurvey> timelines);
  // A holder's log with that member's clones, and without boxcars: it tells which forks are kept.
  TimelineLog LogOf(const Holder& holder) const;
};

struct WantedTimeline {
  TimelineId id;
  quorum::PgPath path;  // the newest
  EpochId promised;     // the highest
  std::optional<quorum::Manifest> manifest;
  bool dropped = false;
  bool minority = false;  // a read quorum lacks it: it may be half created, or half dropped
  Lsn scl;                // along `path`
  Lsn vdl;
  // Some member that stays may need the log above this, which the joining disk must be able to give.
  Lsn lacked_after;
  std::vector<quorum::Inherited> clones;  // what they see of it
  std::vector<Holder> holders;            // most coalesced first; a dropped one may have none
};

struct TargetRules {
  // Every write quorum has a member in each set that satisfies this. Nothing after a lost quorum.
  std::optional<quorum::QuorumExpr> tellers;
  std::set<TimelineId> struck;  // dropped, whatever members say
  // These could not be copied. With tellers, that excuses only a minority timeline.
  std::map<TimelineId, PartialCopy> left_out;
};

// The newest of what the holders and this disk have; without `clones`. REQUIRES: a holder.
WantedTimeline MergeHolders(TimelineId id, const std::vector<Holder>& holders,
                            const SegmentTimelines& here, const TargetRules& rules);

// Ancestors before their clones. Left out are `rules.left_out`, dropped timelines that no clone
// continues, and clones whose history the sources of their ancestors may not keep, if they are a
// minority or a quorum was lost. A rebuild adds those that have a name.
std::vector<WantedTimeline> WantedBy(const Survey& survey, const SegmentTimelines& here,
                                     const TargetRules& rules);

}  // namespace hexad::storage_node
