#include "tests/sim/checkers/fill.h"

#include <algorithm>
#include <vector>

#include "quorum/base/check.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/work/plan_runner.h"
#include "tests/sim/checkers/volume_meta.h"
#include "tests/sim/sim_node.h"

namespace hexad::sim {
namespace {

// The first epoch in which both sets count for this disk's change; nothing if they do not count yet.
std::optional<MembershipEpoch> DualSince(const MembershipModel& model, NodeIndex node,
                                         const quorum::Membership& now) {
  std::optional<MembershipEpoch> since;
  for (const auto* at = &now; at != nullptr;
       at = model.At(now.pg, MembershipEpoch(at->epoch.value() - 1))) {
    const bool dual = std::ranges::any_of(at->replacing, [&](const quorum::Replacement& change) {
      return change.both && DiskOf(at->members[change.joining]) == node;
    });
    if (!dual) break;
    since = at->epoch;
  }
  return since;
}

// The newest installed epoch in which both sets count for this disk; else the newest installed one.
MembershipEpoch LastDual(const MembershipModel& model, NodeIndex node, PgId pg) {
  const MembershipEpoch installed = model.InstalledAt(node, pg);
  for (const auto* at = model.At(pg, installed); at != nullptr;
       at = model.At(pg, MembershipEpoch(at->epoch.value() - 1))) {
    if (DualSince(model, node, *at).has_value()) return at->epoch;
  }
  return installed;
}

// The last commit of the history at or below `lsn`, or where the timeline begins.
Lsn CommitUpTo(const ReferenceVolume& reference, const quorum::Path& history, Lsn lsn) {
  const auto& mtrs = reference.history().mtrs();
  for (auto at = std::make_reverse_iterator(mtrs.upper_bound(lsn)); at != mtrs.rend(); ++at) {
    if (history.Visible(history.timeline(), at->first)) return at->first;
  }
  return reference.begins_at();
}

// The PG whose served pages this write of a rebuild changes.
std::optional<PgId> RebuiltBy(const storage_node::StoreOp& op) {
  if (const auto* pages = std::get_if<storage_node::DropPage>(&op)) return pages->pg;
  const auto* meta = std::get_if<storage_node::DropMeta>(&op);
  if (meta == nullptr || !meta->key.ends_with("/partial")) return std::nullopt;
  return storage_node::ParseMetaKey(meta->key).value().pg;
}

}  // namespace

// A copy of a disk under a core that nobody else talks to. It has promised nothing beyond what has
// begun, so that it can be read.
class FillChecker::Copy {
 public:
  Copy(const WorldView& world, NodeIndex node)
      : node_(node), disk_(world.after_power_cut(node)), options_(OptionsOf(world, node)) {
    storage_node::StoreBatch unsealed;
    (void)disk_->ScanMeta("pg/", [&](std::string_view key, std::string_view value) {
      const storage_node::MetaName name = storage_node::ParseMetaKey(key).value();
      if (name.kind != storage_node::MetaKind::kPath) return;
      const quorum::PgPath& path = paths_[{name.pg, name.timeline}] =
          storage_node::DecodePath(value).value();
      unsealed.ops.emplace_back(
          storage_node::PutMeta{storage_node::PromiseKey(name.pg, name.timeline),
                                storage_node::Encode(path.path.epoch())});
    });
    INVARIANT(disk_->Write({&unsealed}, storage_node::Durability::kSynced).ok());
    Load();
  }

  NodeIndex node() const { return node_; }
  const absl::Status& loaded() const { return loaded_; }
  const storage_node::NodeCore& core() const { return *core_; }
  const quorum::PgPath& PathOf(const storage_node::SegmentDescription& segment) const {
    return paths_.at({segment.pg, segment.timeline});
  }

  absl::StatusOr<quorum::PageRead> Read(const storage_node::SegmentDescription& segment,
                                        PageNo page, Lsn at) {
    const auto serve = Ask<storage_node::ServeRead>(storage_node::ReadAsked{
        storage_node::CallId(1), {EnvelopeOf(segment), page, at, Lsn::None()}});
    if (!serve.ok()) return serve.status();
    return RunRead(*disk_, serve->plan);
  }

  absl::StatusOr<quorum::CommitFound> Find(const storage_node::SegmentDescription& segment,
                                           Lsn at) {
    const auto serve = Ask<storage_node::ServeFind>(storage_node::RequestReceived{
        storage_node::ConnId(1), quorum::FindCommit{EnvelopeOf(segment), PathOf(segment), at, at}});
    if (!serve.ok()) return serve.status();
    return RunFind(*disk_, serve->plan);
  }

 private:
  static storage_node::NodeOptions OptionsOf(const WorldView& world, NodeIndex node) {
    storage_node::NodeOptions options;
    options.node = world.node_id(node);
    options.incarnation = Incarnation(kFirstIncarnation + node);
    return options;
  }

  static bool IsCoalescing(const storage_node::NodeEffect& effect) {
    return std::holds_alternative<storage_node::Coalesce>(effect);
  }

  void Load() {
    core_ = std::make_unique<storage_node::NodeCore>(options_);
    loaded_ = LoadCore(*disk_, *core_);
  }

  static quorum::Envelope EnvelopeOf(const storage_node::SegmentDescription& segment) {
    return {segment.timeline, segment.pg, segment.begun, segment.membership_epoch};
  }

  // A segment may be busy on purpose (BUGGIFY): then it is asked again.
  template <class Serve>
  absl::StatusOr<Serve> Ask(const storage_node::NodeInput& input) {
    for (;;) {
      storage_node::NodeCore::Effects effects;
      core_->Step(input, Instant(), effects);
      // A coalescing that it plans raises its floor, and nobody carries it out here.
      if (std::ranges::any_of(effects, IsCoalescing)) Load();
      quorum::Refused refused;
      for (storage_node::NodeEffect& effect : effects) {
        if (auto* serve = std::get_if<Serve>(&effect)) return std::move(*serve);
        if (auto* call = std::get_if<storage_node::CallRefused>(&effect)) refused = call->refused;
        const auto* reply = std::get_if<storage_node::Reply>(&effect);
        if (reply != nullptr) refused = std::get<quorum::Refused>(reply->answer);
      }
      if (!refused.message.ends_with("busy")) return absl::FailedPreconditionError(refused.message);
    }
  }

  const NodeIndex node_;
  const std::unique_ptr<storage_node::SegmentStore> disk_;
  const storage_node::NodeOptions options_;
  std::unique_ptr<storage_node::NodeCore> core_;
  std::map<std::pair<PgId, TimelineId>, quorum::PgPath> paths_;
  absl::Status loaded_;
};

// ---- events -------------------------------------------------------------------------------------

void FillChecker::See(const Event& event) {
  ForEachMeta(event, [this](NodeIndex node, std::string_view key, std::string_view value) {
    OnMeta(node, key, value);
  });
  const auto* own = std::get_if<OfClone>(&event);
  ExpectSilent(own != nullptr ? *own->event : event);
  if (const auto* moved = std::get_if<VdlMoved>(&event)) {
    vdl_ = std::max(vdl_, moved->vdl);
  } else if (const auto* restored = std::get_if<DiskRestored>(&event)) {
    restored_.insert(restored->node);
  } else if (const auto* discarded = std::get_if<DiskDiscarded>(&event)) {
    restored_.erase(discarded->node);
  } else if (const auto* began = std::get_if<FillBegan>(&event)) {
    held_.erase({began->node, began->pg});
    unread_.erase({began->node, began->pg});
  } else if (const auto* ended = std::get_if<FillEnded>(&event)) {
    if (ended->whole) OnWhole(ended->node, ended->pg);
  } else if (const auto* persisted = std::get_if<BatchPersisted>(&event)) {
    for (const storage_node::StoreOp& op : persisted->batch->ops) {
      const auto pg = RebuiltBy(op);
      if (pg.has_value() && !disks_->memberships()->Fills(persisted->node, *pg))
        unread_.emplace(persisted->node, *pg);
    }
  }
}

void FillChecker::OnMeta(NodeIndex node, std::string_view key, std::string_view value) {
  if (!key.starts_with("pg/")) return;
  const storage_node::MetaName name = storage_node::ParseMetaKey(key).value();
  Held& held = held_[{node, name.pg}];
  if (const auto config = ConfigIn(key, value)) {
    held_at_[{node, name.pg}].try_emplace(config->membership.epoch, held);
    vdl_before_.try_emplace({name.pg, config->membership.epoch}, vdl_);
  } else if (name.kind == storage_node::MetaKind::kPromise) {
    held[name.timeline].promised = storage_node::DecodePromise(value).value();
  } else if (name.kind == storage_node::MetaKind::kPath) {
    held[name.timeline].begun = histories_.Of(storage_node::DecodePath(value).value().path).epoch();
  }
}

void FillChecker::ExpectSilent(const Event& event) {
  const auto* replied = std::get_if<SegmentReplied>(&event);
  if (replied == nullptr || replied->restored) return;
  if (std::holds_alternative<quorum::Refused>(*replied->answer)) return;
  // These two were admitted earlier, perhaps before the disk left the PG and joined it again.
  if (std::holds_alternative<quorum::LogPart>(*replied->answer) ||
      std::holds_alternative<quorum::CommitFound>(*replied->answer)) {
    return;
  }
  const PgId pg = std::visit([](const auto& answer) { return answer.from.pg; }, *replied->answer);
  Expect(!disks_->memberships()->Fills(replied->node, pg), "n", replied->node + 1,
         " answers for PG ", pg.value(), " before it is whole");
}

// ---- the target ---------------------------------------------------------------------------------

void FillChecker::OnWhole(NodeIndex node, PgId pg) {
  const MembershipModel& model = *disks_->memberships();
  // A copy that was taken during the fill finishes it again, perhaps after the hand-over.
  const MembershipEpoch epoch =
      restored_.contains(node) ? LastDual(model, node, pg) : model.InstalledAt(node, pg);
  const quorum::Membership& now = *model.At(pg, epoch);
  const auto dual = DualSince(model, node, now);
  if (!dual.has_value()) {
    return Fail(absl::StrCat("n", node + 1, " is whole for PG ", pg.value(),
                             " before both sets count, in membership epoch ", now.epoch.value()));
  }
  ExpectTarget(node, now, *dual);
  unread_.emplace(node, pg);
  const SeenSegment* segment = disks_->Segment(node, pg);
  if (segment == nullptr || !segment->path.has_value()) return;
  const quorum::Path& path = segment->path->path;
  const Lsn needs = disks_->TailOf(pg, path, vdl_before_[{pg, *dual}]);
  const Lsn has = disks_->SclOf(node, pg, path, Lsn::None());
  Expect(has >= needs, "n", node + 1, " is whole for PG ", pg.value(), " with SCL ", has.value(),
         ", and LSN ", needs.value(), " was durable before both sets counted");
}

// For each thing to be held: the members that held no more of it must be a read quorum.
void FillChecker::ExpectTarget(NodeIndex node, const quorum::Membership& now,
                               MembershipEpoch dual) {
  std::map<NodeIndex, const Held*> tellers;
  std::set<TimelineId> timelines;
  for (const quorum::Member& member : now.members) {
    const auto& installed = held_at_[{DiskOf(member), now.pg}];
    const auto first = installed.lower_bound(dual);
    if (DiskOf(member) == node || first == installed.end()) continue;
    tellers[DiskOf(member)] = &first->second;
    for (const auto& [timeline, epochs] : first->second) timelines.insert(timeline);
  }
  quorum::Membership without = now;
  for (quorum::Replacement& change : without.replacing) {
    change.both = change.both && DiskOf(now.members[change.joining]) != node;
  }
  const auto expect = [&](const std::string& what, const auto& held_more) {
    NodeBits satisfied = 0;
    for (const auto& [teller, held] : tellers) satisfied |= held_more(*held) ? 0 : Bit(teller);
    Expect(CanRead(without, satisfied), "n", node + 1, " is whole for PG ", now.pg.value(),
           " without ", what, " of a read quorum under membership epoch ", dual.value());
  };
  expect("the target", [](const Held&) { return false; });
  const Held& own = held_[{node, now.pg}];
  for (const TimelineId timeline : timelines) {
    if (reference_of_(timeline) == nullptr) continue;
    const auto mine = own.find(timeline);
    if (mine == own.end()) {
      expect(absl::StrCat("timeline ", absl::Hex(timeline.value())),
             [&](const Held& held) { return held.contains(timeline); });
      continue;
    }
    expect("the begun epoch", [&](const Held& held) {
      return held.contains(timeline) && held.at(timeline).begun > mine->second.begun;
    });
    expect("the promise", [&](const Held& held) {
      return held.contains(timeline) && held.at(timeline).promised > mine->second.promised;
    });
  }
}

// ---- pages --------------------------------------------------------------------------------------

void FillChecker::Look(const WorldView& world) {
  for (const auto& [node, pg] : std::exchange(unread_, {})) {
    if (world.harmed(node)) continue;
    Copy copy(world, node);
    Expect(copy.loaded().ok(), "n", node + 1, " could not start again: ", copy.loaded().ToString());
    if (!copy.loaded().ok()) return;
    // It may be out again by now.
    const MembershipModel& model = *disks_->memberships();
    const auto sets = SetsOf(*model.At(pg, model.InstalledAt(node, pg)));
    if (std::ranges::none_of(sets, [&](NodeBits set) { return Has(set, copy.node()); })) continue;
    for (const storage_node::SegmentDescription& segment : copy.core().Describe(Instant())) {
      if (segment.pg == pg && !segment.dropped) ExpectPages(copy, segment);
    }
  }
}

void FillChecker::ExpectPages(Copy& copy, const storage_node::SegmentDescription& segment) {
  const ReferenceVolume* reference = reference_of_(segment.timeline);
  if (reference == nullptr) return;
  const quorum::Path& history = histories_.Of(copy.PathOf(segment).path);
  const bool of_volume = segment.timeline == kVolume;
  const bool has_all =
      of_volume && disks_->TailOf(segment.pg, history, segment.vdl_heard) <= segment.scl;
  const Lsn newest = CommitUpTo(
      *reference, history, has_all ? segment.vdl_heard : std::min(segment.vdl_heard, segment.scl));
  for (const Lsn at : {newest, CommitUpTo(*reference, history, segment.gc_floor)}) {
    if (at.IsNone() || at < segment.gc_floor || at > newest || !history.CanForkAt(at)) continue;
    for (uint32_t i = 0; i < segment.page_count; ++i) {
      const PageNo page(segment.first_page.value() + i);
      const auto read = copy.Read(segment, page, at);
      Expect(read.ok() && read->page.view() == reference->PageAt(page, at, history), "n",
             copy.node() + 1, " is whole, and page ", page.value(), " of timeline ",
             absl::Hex(segment.timeline.value()), " at ", at.value(), " is not the reference's",
             read.ok() ? "" : ": ", read.ok() ? "" : read.status().ToString());
    }
    if (of_volume) ExpectChain(copy, segment, at);
  }
}

void FillChecker::ExpectChain(Copy& copy, const storage_node::SegmentDescription& segment, Lsn at) {
  const auto found = copy.Find(segment, at);
  const Lsn tail = disks_->TailOf(segment.pg, histories_.Of(copy.PathOf(segment).path), at);
  Expect(found.ok() && found->tail == tail, "n", copy.node() + 1,
         " is whole, and its chain index does not find LSN ", tail.value(), " of PG ",
         segment.pg.value(), ": ", found.ok() ? "another one" : found.status().ToString());
}

}  // namespace hexad::sim
