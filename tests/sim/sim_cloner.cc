#include "tests/sim/sim_cloner.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "tests/sim/heal/sim_catalog.h"

namespace hexad::sim {

using backtrack::OpenMode;

namespace {

constexpr uint64_t kFirstTimeline = 0xC1000;
// What nobody named is dropped a while after its maker is gone (the product waits a minute).
constexpr Duration kOrphanAge = Duration::Seconds(3);
constexpr Duration kDropSpread = Duration::Millis(400);
constexpr storage_node::CallId kNoCall(0);
constexpr size_t kOwnMachines = 2;

}  // namespace

SimCloner::SimCloner(Fabric& fabric, size_t slot, ComputeOptions parent, CloneLoad load,
                     Fabric::Tell tell, DrawTarget draw, uint64_t seed)
    : fabric_(fabric),
      slot_(slot),
      parent_(std::move(parent)),
      load_(load),
      tell_(std::move(tell)),
      draw_(std::move(draw)),
      prng_(seed),
      process_(fabric.scheduler()) {
  if (load_.write_for == Duration()) return;
  writers_ = std::make_unique<SimCloneWriters>(fabric_, slot_ + kOwnMachines, parent_, clones_,
                                               load_.write_for, tell_, prng_.Next());
}

SimCloner::~SimCloner() = default;

size_t SimCloner::Machines(const CloneLoad& load) {
  if (load.every == Duration()) return 0;
  return kOwnMachines + (load.write_for > Duration() ? SimCloneWriters::kMachines : 0);
}

Duration SimCloner::Around(Duration mean) {
  return Duration::Nanos(
      static_cast<int64_t>(prng_.Below(2 * static_cast<uint64_t>(mean.nanos()) + 1)));
}

void SimCloner::Start(SimCatalog* catalog) {
  catalog_ = catalog;
  MakeLater();
  ReadLater();
  if (writers_ != nullptr) writers_->Start();
}

void SimCloner::Quiesce() {
  quiet_ = true;
  End();
  StopReading();
  if (writers_ != nullptr) writers_->Quiesce();
}

// ---- for faults ---------------------------------------------------------------------------------

void SimCloner::CreateVolume() {
  catalog_->Create(parent_.named, [this](const quorum::Manifest& volume) {
    clones_.push_back({volume, Lsn::None()});
    if (prng_.OneIn(4)) return;
    // Stopping the previous writer resumes its fibers, which the catalog's fiber may not do.
    fabric_.scheduler().After(Duration(),
                              [this, index = clones_.size() - 1] { WriteVolume(index); });
  });
}

void SimCloner::CloneVolume() {
  if (core_ == nullptr) Make();
}

void SimCloner::WriteVolume(uint64_t draw) {
  if (!clones_.empty()) writers_->WriteBriefly(clones_[draw % clones_.size()]);
}

// Prefers a parent, whose clone the zone may have missed as well.
void SimCloner::DropVolume(uint64_t draw) {
  if (clones_.empty()) return;
  const bool parent = last_parent_ != kVolume && catalog_->volumes().contains(last_parent_);
  const TimelineId timeline = parent ? last_parent_ : clones_[draw % clones_.size()].named.timeline;
  if (prng_.OneIn(5)) return catalog_->AbandonDrop(timeline);
  if (!MayDrop(timeline)) return;
  StopReading();
  Drop(timeline, {});
}

// ---- making -------------------------------------------------------------------------------------

void SimCloner::MakeLater() {
  fabric_.scheduler().After(Around(load_.every), [this] {
    if (quiet_ || started_ >= load_.at_most) return;
    if (core_ == nullptr) Make();
    MakeLater();
  });
}

// Of the volume, or of a clone that somebody writes to.
std::optional<SimCloner::Origin> SimCloner::DrawOrigin() {
  if (writers_ != nullptr && !clones_.empty() && prng_.OneIn(2)) {
    const quorum::Manifest& named = clones_[prng_.Below(clones_.size())].named;
    if (prng_.OneIn(2)) return Origin{named, backtrack::CloneNow()};
    const auto at = writers_->DrawTarget(named.timeline);
    if (!at.has_value()) return std::nullopt;
    return Origin{named, std::visit([](const auto& a) { return backtrack::CloneTarget(a); }, *at)};
  }
  const auto at = draw_();
  if (!at.has_value()) return std::nullopt;
  return Origin{parent_.named, *at};
}

void SimCloner::Make() {
  const auto origin = DrawOrigin();
  if (!origin.has_value()) return;
  making_ = backtrack::CloneOptions();
  making_.parent = origin->named;
  making_.at = origin->at;
  making_.timeline = TimelineId(kFirstTimeline + started_++);
  making_.name = absl::StrCat("clone-", started_);
  making_.seed = prng_.Next();
  making_.give_up_after = Duration::Seconds(10);
  making_.freshness = parent_.freshness;
  TellParentOfNewest(NewestAsked{making_.timeline.value()});
  core_ = std::make_unique<backtrack::Clone>(making_);
  process_.Start();
  Step(backtrack::CloneStart{});
  fabric_.Dial(fabric_.EndpointOf(slot_), process_, *this);
  if (!prng_.OneIn(3)) return;
  // Its maker dies on the way.
  process_.After(Around(Duration::Millis(4)), [this] {
    if (core_ == nullptr) return;
    fabric_.scheduler().After(kOrphanAge, [this, orphan = making_.timeline] { Drop(orphan, {}); });
    End();
  });
}

void SimCloner::TellParentOfNewest(const Event& event) {
  if (making_.freshness == backtrack::Freshness::kAnnounced) return;
  if (!std::holds_alternative<backtrack::CloneNow>(making_.at)) return;
  const TimelineId parent = making_.parent.timeline;
  parent == kVolume ? tell_(event) : tell_(OfClone{parent, &event});
}

void SimCloner::Step(const backtrack::CloneInput& input) {
  if (core_ == nullptr) return;
  std::vector<backtrack::CloneEffect> effects;
  core_->Step(input, process_.now(), effects);
  core_->CheckInvariants();
  for (const auto& effect : effects) Take(effect);
  ArmTick();
}

void SimCloner::Take(const backtrack::CloneEffect& effect) {
  if (const auto* send = std::get_if<quorum::Send>(&effect)) {
    for (NodeIndex node = 0; node < fabric_.nodes(); ++node) {
      if (NameOf(node) == send->node) fabric_.Send(fabric_.EndpointOf(slot_), node, send->request);
    }
  } else if (const auto* cloned = std::get_if<backtrack::Cloned>(&effect)) {
    Made(*cloned);
  } else {
    const auto& failed = std::get<backtrack::CloneFailed>(effect);
    tell_(CloneFailed{making_.timeline, failed.status});
    if (failed.remains.has_value()) Drop(making_.timeline, failed.remains->pgs);
    fabric_.scheduler().After(Duration::Nanos(0), [this] { End(); });
  }
}

void SimCloner::Made(const backtrack::Cloned& cloned) {
  const LiveClone clone{AsNamed(cloned.manifest), cloned.forked_at.lsn};
  tell_(
      CloneMade{making_.timeline, making_.parent.timeline, &cloned.manifest, cloned.forked_at.lsn});
  TellParentOfNewest(NewestShown{making_.timeline.value(), cloned.forked_at.lsn});
  last_parent_ = making_.parent.timeline;
  const auto use = [this, clone](const quorum::Manifest&) {
    if (!clone.forked_at.IsNone()) clones_.push_back(clone);
  };
  catalog_ != nullptr ? catalog_->Register(cloned.manifest, use) : use(cloned.manifest);
  fabric_.scheduler().After(Duration::Nanos(0), [this] { End(); });
}

// The core is not touched while it steps.
void SimCloner::End() {
  if (core_ == nullptr) return;
  process_.Stop();
  fabric_.Hangup(fabric_.EndpointOf(slot_));
  core_.reset();
  tick_at_ = Instant::Never();
}

void SimCloner::ArmTick() {
  if (core_ == nullptr) return;
  const Instant next = core_->NextDeadline();
  if (next >= tick_at_) return;
  tick_at_ = next;
  process_.AtLocal(next, [this, next] {
    if (tick_at_ != next) return;
    tick_at_ = Instant::Never();
    Step(backtrack::CloneTick{});
  });
}

void SimCloner::OnUp(NodeIndex node, Incarnation incarnation) {
  Step(quorum::NodeUp{NameOf(node), incarnation});
}

void SimCloner::OnDown(NodeIndex node) { Step(quorum::NodeDown{NameOf(node)}); }

void SimCloner::OnAnswer(NodeIndex node, quorum::SegmentAnswer answer) {
  Step(quorum::NodeAnswered{NameOf(node), std::move(answer)});
}

// A segment that has missed a clone does not know what it must keep of the parent for it: a parent
// is dropped while every node is there to say that it has the clones (docs/internals/forks.md, Dropping).
bool SimCloner::MayDrop(TimelineId timeline) const {
  if (writers_ == nullptr) return true;  // there are no clones of clones
  if (core_ != nullptr && making_.parent.timeline == timeline) return false;
  if (catalog_ != nullptr) return true;  // the repairer rebuilds what a segment has missed
  std::map<PgId, std::set<NodeIndex>> with;
  std::map<std::pair<TimelineId, PgId>, std::set<NodeIndex>> clones;
  for (NodeIndex node = 0; node < fabric_.nodes(); ++node) {
    const storage_node::NodeCore* core = fabric_.node(node).core();
    if (core == nullptr) return false;
    for (const auto& segment : core->Describe(fabric_.node(node).process().now())) {
      if (segment.timeline == timeline) with[segment.pg].insert(node);
      const bool continues = std::ranges::count(segment.ancestors, timeline) > 0;
      if (continues && !segment.dropped) clones[{segment.timeline, segment.pg}].insert(node);
    }
  }
  return std::ranges::all_of(clones, [&](const auto& clone) {
    return std::ranges::includes(clone.second, with[clone.first.second]);
  });
}

void SimCloner::Drop(TimelineId timeline, const std::vector<quorum::Membership>& pgs) {
  if (writers_ != nullptr) writers_->Leave(timeline);
  tell_(CloneDropped{timeline});
  dropped_.push_back(timeline);
  std::erase_if(clones_, [&](const LiveClone& clone) { return clone.named.timeline == timeline; });
  if (catalog_ != nullptr) return catalog_->Drop(timeline);
  for (NodeIndex node = 0; node < fabric_.nodes(); ++node) {
    storage_node::DropSegmentsAsked drop{kNoCall, kClusterId, timeline, {}};
    for (const quorum::Membership& pg : pgs) drop.pgs.push_back(pg.pg);
    fabric_.scheduler().After(Around(kDropSpread), [this, node, drop] { DropAt(node, drop); });
  }
}

void SimCloner::DropAt(NodeIndex node, storage_node::DropSegmentsAsked drop) {
  const storage_node::NodeCore* core = fabric_.node(node).core();
  if (core == nullptr) return;
  for (const auto& segment : core->Describe(fabric_.node(node).process().now())) {
    if (segment.timeline == drop.timeline) drop.pgs.push_back(segment.pg);
  }
  std::ranges::sort(drop.pgs);
  drop.pgs.erase(std::unique(drop.pgs.begin(), drop.pgs.end()), drop.pgs.end());
  if (!drop.pgs.empty()) fabric_.node(node).Give(drop);
}

void SimCloner::RepeatDrops() {
  for (const TimelineId timeline : dropped_) {
    for (NodeIndex node = 0; node < fabric_.nodes(); ++node) {
      DropAt(node, {kNoCall, kClusterId, timeline, {}});
    }
  }
  fabric_.scheduler().After(kDropSpread, [this] { RepeatDrops(); });
}

// ---- reading ------------------------------------------------------------------------------------

void SimCloner::ReadLater() {
  fabric_.scheduler().After(Around(load_.read_for), [this] {
    if (quiet_) return;
    ReadSome();
    ReadLater();
  });
}

// Another clone, from the start: what its segments say is all that a reader knows of it.
void SimCloner::ReadSome() {
  if (clones_.empty()) return;
  const size_t which = prng_.Below(clones_.size());
  if (prng_.OneIn(8)) {
    const LiveClone dropped = clones_[which];
    if (!MayDrop(dropped.named.timeline)) return;
    StopReading();
    return Drop(dropped.named.timeline, dropped.named.pgs);
  }
  ReadThrough(clones_[which]);
}

const uint64_t& SimCloner::ReadThrough(const LiveClone& clone) {
  StopReading();
  pages_read_ = 0;
  ComputeOptions options = parent_;
  options.named = clone.named;
  options.load.read_every = Duration::Millis(15);
  const auto tell = [this, timeline = clone.named.timeline](const Event& event) {
    pages_read_ += std::holds_alternative<PageAnswered>(event) ? 1 : 0;
    tell_(OfClone{timeline, &event});
  };
  readers_.push_back(std::make_unique<SimCompute>(fabric_, fabric_.EndpointOf(slot_ + 1), options,
                                                  tell, prng_.Next()));
  readers_.back()->Start(next_process_++, {OpenMode::kSnapshot});
  return pages_read_;
}

void SimCloner::StopReading() {
  if (!readers_.empty()) readers_.back()->Stop();
}

}  // namespace hexad::sim
