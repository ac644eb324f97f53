#include "tests/sim/checkers/copies.h"

#include <algorithm>

#include "tests/sim/checkers/volume_meta.h"

namespace hexad::sim {

void CopiesChecker::See(const Event& event) {
  const auto* own = std::get_if<OfClone>(&event);
  if (const auto* opened = std::get_if<EpochOpened>(own != nullptr ? own->event : &event)) {
    AddLive(opened->start->manifest);
  } else if (const auto* made = std::get_if<CloneMade>(&event)) {
    AddLive(*made->manifest);
  } else if (const auto* dropped = std::get_if<CloneDropped>(&event)) {
    dropped_.insert(dropped->timeline);
  } else if (const auto* persisted = std::get_if<BatchPersisted>(&event)) {
    OnPersisted(*persisted);
  } else if (const auto* told = std::get_if<MembershipTold>(&event)) {
    OnMembership(*told->membership);
  } else if (const auto* restored = std::get_if<DiskRestored>(&event)) {
    restored_.insert(restored->node);
  } else if (const auto* began = std::get_if<FillBegan>(&event)) {
    if (restored_.contains(began->node)) filling_after_restore_.emplace(began->node, began->pg);
  } else if (const auto* ended = std::get_if<FillEnded>(&event)) {
    filling_after_restore_.erase({ended->node, ended->pg});
  } else if (const auto* started = std::get_if<NodeStarted>(&event)) {
    restored_.erase(started->node);  // its stored fills began just before this event
    std::erase_if(stored_, [&](const auto& entry) { return entry.first.first == started->node; });
    ForEachMeta(
        event, [this](auto disk, const auto& key, const auto& value) { OnMeta(disk, key, value); });
  }
}

void CopiesChecker::AddLive(const quorum::Manifest& manifest) {
  for (const quorum::Membership& pg : manifest.pgs) users_[pg.pg].insert(manifest.timeline);
}

bool CopiesChecker::IsLive(PgId pg, TimelineId timeline) {
  return users_[pg].contains(timeline) && !dropped_.contains(timeline);
}

bool CopiesChecker::IsMember(NodeIndex disk, PgId pg) const {
  if (filling_after_restore_.contains({disk, pg})) return false;
  const quorum::Membership* membership = model_->InForce(pg);
  return membership != nullptr && Has(SetsOf(*membership).front(), disk);
}

void CopiesChecker::OnPersisted(const BatchPersisted& persisted) {
  for (const storage_node::StoreOp& op : persisted.batch->ops) {
    if (const auto* put = std::get_if<storage_node::PutMeta>(&op)) {
      OnMeta(persisted.node, put->key, put->value);
    } else if (const auto* one = std::get_if<storage_node::DropTimeline>(&op)) {
      OnDeleted(persisted.node, one->pg, one->timeline);
    } else if (const auto* all = std::get_if<storage_node::DropSegment>(&op)) {
      const auto& stored = stored_[{persisted.node, all->pg}];
      while (!stored.empty()) OnDeleted(persisted.node, all->pg, stored.begin()->first);
    }
  }
}

void CopiesChecker::OnMeta(NodeIndex disk, std::string_view key, std::string_view value) {
  if (!key.ends_with("/path") && !key.ends_with("/dropped")) return;
  const storage_node::MetaName name = storage_node::ParseMetaKey(key).value();
  if (name.kind == storage_node::MetaKind::kDropped) {
    return Expect(!IsLive(name.pg, name.timeline), "n", disk + 1, " marks the live timeline ",
                  absl::Hex(name.timeline.value()), " as dropped");
  }
  const auto [copy, is_new] = stored_[{disk, name.pg}].try_emplace(name.timeline);
  if (!is_new) return;
  for (const auto& from : quorum::InheritedBy(storage_node::DecodePath(value).value())) {
    copy->second.insert(from.timeline());
  }
}

void CopiesChecker::OnDeleted(NodeIndex disk, PgId pg, TimelineId deleted) {
  auto& stored = stored_[{disk, pg}];
  if (!stored.contains(deleted)) return;
  for (const auto& [timeline, ancestors] : stored) {
    const bool needs_it = timeline == deleted || ancestors.contains(deleted);
    Expect(!needs_it || !IsLive(pg, timeline) || !IsMember(disk, pg), "n", disk + 1,
           " deletes timeline ", absl::Hex(deleted.value()), " in PG ", pg.value(),
           ", and so loses its copy of the live timeline ", absl::Hex(timeline.value()));
  }
  stored.erase(deleted);
}

void CopiesChecker::OnMembership(const quorum::Membership& next) {
  if (!users_at_.try_emplace({next.pg, next.epoch}, users_[next.pg]).second) return;
  const quorum::Membership* before = model_->At(next.pg, MembershipEpoch(next.epoch.value() - 1));
  if (before == nullptr) return;
  for (const quorum::Replacement& change : before->replacing) {
    const NodeIndex leaving = DiskOf(before->members[change.leaving]);
    const NodeIndex joining = DiskOf(before->members[change.joining]);
    if (!Has(SetsOf(next).front(), joining)) continue;
    for (const TimelineId timeline : users_at_[{next.pg, change.since}]) {
      const bool lost = stored_[{leaving, next.pg}].contains(timeline) &&
                        !stored_[{joining, next.pg}].contains(timeline);
      Expect(!lost || !IsLive(next.pg, timeline), "n", joining + 1, " replaces n", leaving + 1,
             " in PG ", next.pg.value(), " without timeline ", absl::Hex(timeline.value()));
    }
  }
}

}  // namespace hexad::sim
