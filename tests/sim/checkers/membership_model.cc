#include "tests/sim/checkers/membership_model.h"

#include <algorithm>
#include <bit>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {
namespace {

bool EachSetHas(const quorum::Membership& pg, NodeBits disks, size_t least) {
  return std::ranges::all_of(SetsOf(pg), [&](NodeBits set) {
    return static_cast<size_t>(std::popcount(set & disks)) >= least;
  });
}

}  // namespace

NodeId NameOfNode(NodeIndex node) { return NodeId(absl::StrCat("n", node + 1)); }

NodeIndex DiskOf(const quorum::Member& member) {
  const uint64_t disk = member.incarnation.value() - kFirstIncarnation;
  if (disk < kMostDisks) return disk;
  // A wiped disk in a run without repairs keeps its node's number.
  NodeIndex node = 0;
  while (node < kMostDisks && NameOfNode(node) != member.node) ++node;
  INVARIANT(node < kMostDisks);
  return node;
}

NodeBits DisksOf(const quorum::Membership& pg, quorum::MemberSet members) {
  NodeBits disks = 0;
  for (size_t i = 0; i < pg.members.size(); ++i) {
    if (members.Has(static_cast<int>(i))) disks |= Bit(DiskOf(pg.members[i]));
  }
  return disks;
}

std::vector<NodeBits> SetsOf(const quorum::Membership& pg) {
  std::vector<NodeBits> sets = {0};
  for (size_t i = 0; i < pg.copies(); ++i) sets.front() |= Bit(DiskOf(pg.members[i]));
  for (const quorum::Replacement& change : pg.replacing) {
    if (!change.both) continue;
    const NodeBits leaving = Bit(DiskOf(pg.members[change.leaving]));
    const NodeBits joining = Bit(DiskOf(pg.members[change.joining]));
    for (const NodeBits set : std::vector(sets)) sets.push_back((set & ~leaving) | joining);
  }
  return sets;
}

bool CanWrite(const quorum::Membership& pg, NodeBits disks) {
  return EachSetHas(pg, disks, pg.write);
}

bool CanRead(const quorum::Membership& pg, NodeBits disks) {
  return EachSetHas(pg, disks, pg.copies() - pg.write + 1);
}

void Witnesses::Add(NodeIndex node, MembershipEpoch under) {
  all_ |= Bit(node);
  for (auto& [epoch, disks] : by_epoch_) {
    if (epoch != under) continue;
    disks |= Bit(node);
    return;
  }
  by_epoch_.emplace_back(under, Bit(node));
}

NodeBits Witnesses::UpTo(MembershipEpoch epoch) const {
  NodeBits found = 0;
  for (const auto& [under, disks] : by_epoch_) found |= under <= epoch ? disks : 0;
  return found;
}

// ---- events -------------------------------------------------------------------------------------

void MembershipModel::See(const Event& event) {
  ForEachMeta(event, [this](NodeIndex node, std::string_view key, std::string_view value) {
    OnMeta(node, key, value);
  });
  if (const auto* opened = std::get_if<EpochOpened>(&event)) {
    for (const quorum::Membership& pg : opened->start->manifest.pgs) Learn(pg);
  } else if (const auto* told = std::get_if<MembershipTold>(&event)) {
    Learn(*told->membership);
  } else if (const auto* began = std::get_if<FillBegan>(&event)) {
    filling_.emplace(began->node, began->pg);
  } else if (const auto* ended = std::get_if<FillEnded>(&event)) {
    filling_.erase({ended->node, ended->pg});
  }
}

void MembershipModel::OnMeta(NodeIndex node, std::string_view key, std::string_view value) {
  const auto config = ConfigIn(key, value);
  if (!config.has_value()) return;
  Learn(config->membership);
  MembershipEpoch& installed = installed_[{node, config->membership.pg}];
  installed = std::max(installed, config->membership.epoch);
}

void MembershipModel::Learn(const quorum::Membership& membership) {
  const auto known = memberships_[membership.pg].try_emplace(membership.epoch, membership).first;
  if (known->second == membership || !contradiction_.empty()) return;
  contradiction_ = absl::StrCat("PG ", membership.pg.value(), " has two memberships of epoch ",
                                membership.epoch.value());
}

// ---- questions ----------------------------------------------------------------------------------

const quorum::Membership* MembershipModel::At(PgId pg, MembershipEpoch epoch) const {
  const auto of_pg = memberships_.find(pg);
  if (of_pg == memberships_.end()) return nullptr;
  const auto found = of_pg->second.find(epoch);
  return found == of_pg->second.end() ? nullptr : &found->second;
}

const quorum::Membership* MembershipModel::InForce(PgId pg) const {
  const auto of_pg = memberships_.find(pg);
  if (of_pg == memberships_.end()) return nullptr;
  for (auto at = of_pg->second.rbegin(); at != of_pg->second.rend(); ++at) {
    NodeBits reached = 0;
    for (const quorum::Member& member : at->second.members) {
      if (InstalledAt(DiskOf(member), pg) >= at->first) reached |= Bit(DiskOf(member));
    }
    if (CanWrite(at->second, reached)) return &at->second;
  }
  return &of_pg->second.begin()->second;
}

MembershipEpoch MembershipModel::InstalledAt(NodeIndex node, PgId pg) const {
  const auto found = installed_.find({node, pg});
  return found == installed_.end() ? MembershipEpoch(0) : found->second;
}

bool MembershipModel::IsWriteQuorum(PgId pg, const Witnesses& witnesses) const {
  const auto of_pg = memberships_.find(pg);
  return of_pg != memberships_.end() && std::ranges::any_of(of_pg->second, [&](const auto& each) {
           return CanWrite(each.second, witnesses.UpTo(each.first));
         });
}

}  // namespace hexad::sim
