#include "backtrack/opening_evidence.h"

#include <vector>

#include "backtrack/commit_search.h"
#include "quorum/base/check.h"

namespace hexad::backtrack {

absl::StatusOr<quorum::Recovered> RecoverFromInventories(const AskedSegments<OpeningPg>& pgs,
                                                         const std::set<NodeId>& distrusted) {
  std::vector<quorum::PgInventory> inventories;
  for (const OpeningPg& pg : pgs) {
    quorum::MemberSet use = pgs.Those(pg, HasInventory);
    quorum::MemberSet trusted = use;
    for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
      if (distrusted.contains(pg.membership.members[i].node)) trusted.Remove(i);
    }
    if (pg.membership.Quorums().CanRead(trusted)) use = trusted;
    quorum::PgInventory& inventory = inventories.emplace_back();
    inventory.membership = &pg.membership;
    for (int i = 0; i < static_cast<int>(pg.members.size()); ++i) {
      inventory.answers.push_back(use.Has(i) ? pg.members[i].inventory : std::nullopt);
    }
  }
  return quorum::Recover(inventories);
}

bool ResponsesConfirm(const AskedSegments<OpeningPg>& pgs, const std::set<NodeId>& distrusted,
                      const quorum::Manifest& manifest, const NewEpoch& provisional) {
  INVARIANT(pgs.WriteQuorums(HasInventory));
  INVARIANT(provisional.is_recovered() && !provisional.branch_left_by().has_value());
  for (const OpeningMember& member : pgs.front().members) {
    if (!member.promised.has_value() || !member.promised->manifest.has_value()) continue;
    if (member.promised->manifest->IsNewerThan(manifest)) return false;
  }
  const auto histories = NewestCommonHistory(pgs.Collect([](const OpeningMember& member) {
    return member.promised.has_value() ? &member.promised->begun : nullptr;
  }));
  if (!histories.ok()) return false;
  if (histories->front().path.epoch() > provisional.head(0).path.epoch()) return false;
  const auto recovered = RecoverFromInventories(pgs, distrusted);
  return recovered.ok() && recovered->vdl <= provisional.recovered().vdl;
}

}  // namespace hexad::backtrack
