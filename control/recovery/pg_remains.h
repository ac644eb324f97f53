// What is left of each PG: which surviving disks count for it, and what they prove. Pure.
#pragma once

#include <map>
#include <vector>

#include "control/recovery/survey.h"

namespace hexad::launcher::recovery {

// Points into the survey that it was made of.
struct PgRemains {
  quorum::Membership membership;  // the newest that a surviving disk has installed
  quorum::PgShape shape;
  // Members that answer with the admitted disk, and are whole. A disk that is out, or still fills, does not.
  quorum::MemberSet left;
  // By place of the PG: the disk that keeps its segment there; nullptr if a disk must be filled.
  std::vector<const SurveyedNode*> keepers;
  bool proven = false;  // a read quorum is left, undamaged

  size_t CountKeepers() const;
  // The keepers' copies of a timeline that is not dropped there.
  std::vector<Copy> CopiesOf(TimelineId timeline) const;
};

// What a member without a segment stands for.
enum class Unmade : uint8_t {
  kMissedCreation,  // it has acknowledged nothing, and counts
  kAwaitsFill,      // an unfinished recovery may have given it a lost disk's place
};
std::map<PgId, PgRemains> RemainsOf(const Survey& survey, Unmade unmade);

}  // namespace hexad::launcher::recovery
