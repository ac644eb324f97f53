#include "tests/sim/checkers/membership.h"

#include <algorithm>

#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {

void MembershipChecker::See(const Event& event) {
  if (!model_->contradiction().empty()) return Fail(model_->contradiction());
  if (const auto* restore = std::get_if<DiskRestored>(&event)) restored_.insert(restore->node);
  ForEachMeta(event, [this](NodeIndex node, std::string_view key, std::string_view value) {
    if (const auto config = ConfigIn(key, value)) OnKept(node, config->membership);
  });
  if (const auto* told = std::get_if<MembershipTold>(&event)) OnTold(*told->membership);
  const auto* own = std::get_if<OfClone>(&event);
  if (const auto* replied = std::get_if<SegmentReplied>(own != nullptr ? own->event : &event)) {
    if (!replied->restored) OnAnswer(replied->node, *replied->answer);
  }
}

void MembershipChecker::OnKept(NodeIndex node, const quorum::Membership& membership) {
  OnTold(membership);
  const MembershipEpoch highest = model_->InstalledAt(node, membership.pg);
  Expect(membership.epoch == highest || restored_.contains(node), "n", node + 1,
         " goes back from membership epoch ", highest.value(), " of PG ", membership.pg.value(),
         " to ", membership.epoch.value());
}

// A log part and a found commit are read from the disk after their request was admitted, and count
// for no quorum.
void MembershipChecker::OnAnswer(NodeIndex node, const quorum::SegmentAnswer& answer) {
  if (std::holds_alternative<quorum::Refused>(answer) ||
      std::holds_alternative<quorum::LogPart>(answer) ||
      std::holds_alternative<quorum::CommitFound>(answer)) {
    return;
  }
  const quorum::Envelope& from =
      std::visit([](const auto& a) -> const quorum::Envelope& { return a.from; }, answer);
  const MembershipEpoch installed = model_->InstalledAt(node, from.pg);
  Expect(from.membership_epoch >= installed, "n", node + 1, " answers under membership epoch ",
         from.membership_epoch.value(), " of PG ", from.pg.value(), ", and has installed ",
         installed.value());
}

void MembershipChecker::OnTold(const quorum::Membership& membership) {
  if (!judged_.emplace(membership.pg, membership.epoch).second) return;
  ExpectSpread(membership);
  if (membership.epoch == MembershipEpoch(1)) return;
  const quorum::Membership* before =
      model_->At(membership.pg, MembershipEpoch(membership.epoch.value() - 1));
  if (before == nullptr || model_->InForce(membership.pg)->epoch < before->epoch) {
    return Fail(absl::StrCat("membership epoch ", membership.epoch.value(), " of PG ",
                             membership.pg.value(), " is told before the last one is in force"));
  }
  ExpectFollows(*before, membership);
}

void MembershipChecker::ExpectSpread(const quorum::Membership& membership) {
  std::map<AzId, int> places;
  for (size_t i = 0; i < membership.copies(); ++i) ++places[membership.members[i].az];
  const bool spread = std::ranges::all_of(
      places, [&](const auto& az) { return std::cmp_equal(3 * az.second, membership.copies()); });
  const bool stays = std::ranges::all_of(membership.replacing, [&](const auto& change) {
    return membership.members[change.leaving].az == membership.members[change.joining].az;
  });
  Expect(spread && stays, "membership epoch ", membership.epoch.value(), " of PG ",
         membership.pg.value(), " does not keep a third of its members in each AZ");
}

// Two quorums miss each other if one lies in some disks, and the other one in the rest.
void MembershipChecker::ExpectFollows(const quorum::Membership& before,
                                      const quorum::Membership& next) {
  NodeBits all = 0;
  for (const auto* each : {&before, &next}) {
    for (const quorum::Member& member : each->members) all |= Bit(DiskOf(member));
  }
  for (NodeBits some = all; some != 0; some = (some - 1) & all) {
    const NodeBits rest = all & ~some;
    const bool miss = (CanWrite(before, some) && CanRead(next, rest)) ||
                      (CanRead(before, some) && CanWrite(next, rest));
    Expect(!miss, "the quorums of membership epochs ", before.epoch.value(), " and ",
           next.epoch.value(), " of PG ", next.pg.value(), " do not meet");
  }
  const NodeBits newcomers = SetsOf(next).front() & ~SetsOf(before).front();
  for (NodeIndex node = 0; node < kMostDisks; ++node) {
    if (!Has(newcomers, node)) continue;
    Expect(model_->InstalledAt(node, next.pg) > MembershipEpoch(0) && !model_->Fills(node, next.pg),
           "n", node + 1, " takes a place of PG ", next.pg.value(), " in membership epoch ",
           next.epoch.value(), " before it is whole");
  }
}

}  // namespace hexad::sim
