// A writer may die while it adds a PG, and leave empty segments behind. The next writer adds the same
// PG, perhaps on other disks. One id must never have two first memberships, so the id of an added PG
// depends on its members, too.
#pragma once

#include <cstdint>
#include <vector>

#include "quorum/base/prng.h"
#include "quorum/sets/membership.h"

namespace hexad::quorum {

// The upper half of MakePgId's id stays; the members change the lower half.
inline PgId PlacedPgId(PgId plain, const std::vector<Member>& members) {
  uint64_t hash = 0;
  for (const Member& member : members) hash = Mix64(hash ^ member.incarnation.value());
  return PgId(plain.value() ^ (hash >> 32));
}

// Did this timeline add the PG, as its number `index`? A clone inherits the others.
inline bool IsOwnPg(PgId pg, TimelineId timeline, uint32_t index) {
  return pg.value() >> 32 == MakePgId(timeline, index).value() >> 32;
}

}  // namespace hexad::quorum
