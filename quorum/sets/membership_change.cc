#include "quorum/sets/membership_change.h"

#include <algorithm>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::quorum {
namespace {

Membership AtNextEpoch(Membership pg) {
  pg.epoch = MembershipEpoch(pg.epoch.value() + 1);
  return pg;
}

Replacement& ChangeOfPlace(Membership& pg, int leaving) {
  const auto change = std::ranges::find(pg.replacing, leaving, &Replacement::leaving);
  INVARIANT(change != pg.replacing.end());
  return *change;
}

// Removes the change of this place, with its joining disk.
void EraseChange(Membership& pg, int leaving) {
  const uint8_t joining = ChangeOfPlace(pg, leaving).joining;
  pg.members.erase(pg.members.begin() + joining);
  std::erase_if(pg.replacing, [&](const Replacement& other) { return other.joining == joining; });
  for (Replacement& other : pg.replacing) {
    if (other.joining > joining) --other.joining;
  }
}

}  // namespace

absl::StatusOr<Membership> StartFilling(Membership pg, int leaving, Member joining) {
  pg = AtNextEpoch(std::move(pg));
  pg.replacing.push_back({.leaving = static_cast<uint8_t>(leaving),
                          .joining = static_cast<uint8_t>(pg.members.size()),
                          .since = pg.epoch});
  pg.members.push_back(std::move(joining));
  if (absl::Status status = pg.Check(); !status.ok()) return status;
  return pg;
}

absl::StatusOr<Membership> Redirect(Membership pg, int leaving, Member joining) {
  EraseChange(pg, leaving);
  return StartFilling(std::move(pg), leaving, std::move(joining));
}

Membership CountBoth(Membership pg, int leaving) {
  ChangeOfPlace(pg, leaving).both = true;
  return AtNextEpoch(std::move(pg));
}

Membership HandOver(Membership pg, int leaving) {
  const Replacement change = ChangeOfPlace(pg, leaving);
  INVARIANT(change.both);
  pg.members[change.leaving] = pg.members[change.joining];
  return TakeBack(std::move(pg), leaving);
}

Membership TakeBack(Membership pg, int leaving) {
  EraseChange(pg, leaving);
  return AtNextEpoch(std::move(pg));
}

QuorumExpr TellersOfTarget(Membership pg, int member) {
  for (Replacement& change : pg.replacing) change.both = change.both && change.joining != member;
  return pg.Quorums().read;
}

}  // namespace hexad::quorum
