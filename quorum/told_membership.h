// A refusal tells the segment's membership. Writers, openings and readers learn it there.
#pragma once

#include <variant>

#include "quorum/messages.h"

namespace hexad::quorum {

// nullptr unless the refusal carries a well-formed membership of the PG that was asked.
inline const Membership* ToldMembership(const Refused& refused) {
  if (refused.reason != RefusalReason::kStaleMembership || !refused.membership) return nullptr;
  const Membership& told = *refused.membership;
  return told.pg == refused.from.pg && told.Check().ok() ? &told : nullptr;
}

inline const Membership* ToldMembership(const SegmentAnswer& answer) {
  const auto* refused = std::get_if<Refused>(&answer);
  return refused == nullptr ? nullptr : ToldMembership(*refused);
}

}  // namespace hexad::quorum
