#include "tests/sim/checkers/clones.h"

#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/log/segment_state.h"
#include "tests/sim/checkers/ack_quorum.h"
#include "tests/sim/checkers/allocation.h"
#include "tests/sim/checkers/annulled.h"
#include "tests/sim/checkers/backtracks.h"
#include "tests/sim/checkers/disk_model.h"
#include "tests/sim/checkers/durability.h"
#include "tests/sim/checkers/fence.h"
#include "tests/sim/checkers/freshness.h"
#include "tests/sim/checkers/gave_up.h"
#include "tests/sim/checkers/gc_floor.h"
#include "tests/sim/checkers/newest.h"
#include "tests/sim/checkers/one_writer.h"
#include "tests/sim/checkers/pages.h"
#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {
namespace {

// What concerns every timeline: the nodes' lives, and what their disks keep.
bool IsOfNodes(const Event& event) {
  return std::holds_alternative<BatchPersisted>(event) ||
         std::holds_alternative<NodeStarted>(event) || std::holds_alternative<DiskHarmed>(event) ||
         std::holds_alternative<FillBegan>(event) || std::holds_alternative<ExpiryOrdered>(event) ||
         std::holds_alternative<HoldsWaived>(event);
}

}  // namespace

ClonesChecker::ClonesChecker(uint32_t page_size, uint64_t lal,
                             std::shared_ptr<const MembershipModel> memberships)
    : lal_(lal), memberships_(std::move(memberships)) {
  references_[kVolume] = std::make_shared<ReferenceVolume>(page_size);
  references_[TimelineId()] = std::make_shared<ReferenceVolume>(page_size);  // stays empty
}

const ReferenceVolume* ClonesChecker::ReferenceOf(TimelineId timeline) const {
  const bool lives = timeline == kVolume || clones_.contains(timeline);
  return lives ? references_.at(timeline).get() : nullptr;
}

// Those that follow a chain of records back to its beginning are missing (SCLs, read quorums): a
// clone's chain begins in its parent's log.
ClonesChecker::Checkers ClonesChecker::CheckersOf(
    const TimelineRoot& root, std::shared_ptr<ReferenceVolume> reference) const {
  Checkers all;
  const auto disks = std::make_shared<DiskModel>(root, memberships_);
  all.push_back(std::make_unique<DiskModelChecker>(disks));
  all.push_back(std::make_unique<FenceChecker>(disks));
  all.push_back(std::make_unique<AckQuorumChecker>(disks));
  all.push_back(std::make_unique<OneWriterChecker>());
  all.push_back(std::make_unique<AllocationChecker>(lal_));
  all.push_back(std::make_unique<AnnulledChecker>(disks));
  all.push_back(std::make_unique<DurabilityChecker>(root));
  all.push_back(std::make_unique<BacktracksChecker>(root));
  all.push_back(std::make_unique<FreshnessChecker>(disks));
  all.push_back(std::make_unique<NewestChecker>());
  all.push_back(std::make_unique<PageChecker>(std::move(reference)));
  all.push_back(std::make_unique<GcFloorChecker>(root));
  all.push_back(std::make_unique<GaveUpChecker>());
  return all;
}

// ---- events -------------------------------------------------------------------------------------

void ClonesChecker::See(const Event& event) {
  references_[kVolume]->See(event);
  ForEachMeta(
      event, [this](NodeIndex node, std::string_view key, std::string_view) { OnMeta(node, key); });
  if (const auto* made = std::get_if<CloneMade>(&event)) On(*made);
  if (const auto* dropped = std::get_if<CloneDropped>(&event)) clones_.erase(dropped->timeline);
  if (const auto* own = std::get_if<OfClone>(&event)) Tell(own->timeline, *own->event);
  if (!IsOfNodes(event)) return;
  for (const auto& [clone, checkers] : clones_) Tell(clone, event);
}

void ClonesChecker::Tell(TimelineId clone, const Event& event) {
  const auto found = clones_.find(clone);
  if (found == clones_.end()) return;  // dropped, or nobody's: what was on its way ends here
  for (const auto& checker : found->second) {
    checker->See(event);
    Adopt(clone, *checker);
  }
}

void ClonesChecker::Look(const WorldView& world) {
  for (const auto& [clone, checkers] : clones_) {
    for (const auto& checker : checkers) {
      checker->Look(world);
      Adopt(clone, *checker);
    }
  }
}

void ClonesChecker::Adopt(TimelineId clone, const Checker& checker) {
  if (!checker.failure().has_value()) return;
  Fail(absl::StrCat("clone ", absl::Hex(clone.value()), ", ", checker.name(), ": ",
                    *checker.failure()));
}

// ---- beginnings ---------------------------------------------------------------------------------

void ClonesChecker::OnMeta(NodeIndex node, std::string_view key) {
  const auto name = storage_node::ParseMetaKey(key);
  if (!name.ok() || name->kind != storage_node::MetaKind::kPath || name->timeline == kVolume)
    return;
  kept_[{name->timeline, name->pg}].Add(node, memberships_->InstalledAt(node, name->pg));
}

// It begins at a commit of its parent, or where the parent itself began.
void ClonesChecker::On(const CloneMade& made) {
  for (const quorum::Membership& pg : made.manifest->pgs) {
    const Witnesses& kept = kept_[{made.timeline, pg.pg}];
    Expect(memberships_->IsWriteQuorum(pg.pg, kept), "a clone of ", made.forked_at.value(),
           " is made, and only ", std::popcount(kept.all()), " disks have it in PG ",
           pg.pg.value());
  }
  const std::shared_ptr<ReferenceVolume> parent = references_.at(made.parent);
  if (made.forked_at != parent->begins_at()) {
    const MtrHistory::Mtr* mtr = parent->history().Holding(made.forked_at);
    Expect(mtr != nullptr && mtr->commit == made.forked_at, "a clone begins at ",
           made.forked_at.value(), ", which is no commit");
    Expect(mtr == nullptr || mtr->fate != MtrHistory::Fate::kAnnulled, "a clone begins at ",
           made.forked_at.value(), ", which was annulled");
  }
  auto reference = std::make_shared<ReferenceVolume>(parent, made.forked_at);
  references_[made.timeline] = reference;
  clones_[made.timeline] = CheckersOf({made.timeline, made.forked_at}, std::move(reference));
}

}  // namespace hexad::sim
