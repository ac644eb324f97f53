#include "tests/sim/world.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "quorum/base/check.h"
#include "quorum/base/checksum.h"
#include "tests/sim/checkers/segments_at_rest.h"

namespace hexad::sim {

using backtrack::OpenMode;

namespace {

constexpr Duration kLookEvery = Duration::Millis(250);
constexpr Duration kStampPeriod = Duration::Millis(500);
constexpr Duration kSuperviseEvery = Duration::Millis(300);

}  // namespace

std::string_view NameOf(FailureClass failure) {
  switch (failure) {
    case FailureClass::kNone:
      return "ok";
    case FailureClass::kSafety:
      return "safety";
    case FailureClass::kLiveness:
      return "liveness";
    case FailureClass::kConvergence:
      return "convergence";
    case FailureClass::kStandstill:
      return "standstill";
  }
  return "?";
}

// ---- the cluster --------------------------------------------------------------------------------

World::World(SimOptions options, Checkers checkers, Narrate narrate)
    : options_(std::move(options)),
      checkers_(std::move(checkers)),
      narrate_(std::move(narrate)),
      prng_(options_.seed) {
  MakeCluster();
}

// Before anything that they tell of what they were at.
World::~World() {
  for (const auto& compute : computes_) compute->Stop();
  if (cloner_ != nullptr) cloner_->Quiesce();
  repairs_.reset();
}

void World::MakeCluster() {
  std::vector<storage_node::NodeOptions> nodes;
  for (size_t i = 0; i < options_.nodes; ++i) {
    storage_node::NodeOptions node;
    node.node = NodeId(absl::StrCat("n", i + 1));
    node.az = AzId(std::string(1, static_cast<char>('a' + AzOf(i))));
    node.incarnation = Incarnation(kFirstIncarnation + i);
    node.seed = prng_.Next();
    node.coalesce_at_bytes = options_.coalesce_at_bytes;
    node.hot_log_limit_bytes = options_.hot_log_limit_bytes;
    node.sweep_every = kSweepPeriod;
    node.gossip_every = options_.gossip_every;
    node.hold_grace = options_.hold_grace;
    node.scrub_every = options_.scrub_every;
    node.scrub_pages = options_.scrub_pages;
    node.scrub_rest = node.scrub_rest_under_load = 9;  // more turns meet more faults
    node.fill = options_.repair.fill;
    node.stamps.period = kStampPeriod;
    for (size_t peer = 0; options_.repair.heal && peer < options_.nodes; ++peer) {
      node.stamps.peers.emplace_back(absl::StrCat("n", peer + 1));
    }
    const bool founder = !options_.repair.added_nodes || i % (options_.nodes / 3) < 2;
    if (founder) roster_.push_back({node.node, node.az, node.incarnation});
    nodes.push_back(std::move(node));
  }
  const auto tell = [this](const Event& event) { Tell(event); };
  const size_t machines = kComputes + SimCloner::Machines(options_.clones) +
                          options_.spare_machines +
                          (options_.repair.on ? SimRepairs::kMachines : 0);
  fabric_ = std::make_unique<Fabric>(scheduler_, std::move(nodes), machines, options_.fabric, tell);
  disks_ = std::make_unique<SimDisks>(*fabric_);
  for (Endpoint a = 0; a < fabric_->network().endpoints(); ++a) {
    for (Endpoint b = 0; b < fabric_->network().endpoints(); ++b) {
      fabric_->network().link(a, b) = options_.link;
    }
  }
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    fabric_->node(node).speed() = options_.disk;
  }
  named_.timeline = kVolume;
  named_.name = "main";
  named_.page_size = 4096;
  named_.pages_per_pg = options_.pages_per_pg;
  named_.retention = options_.retention;
  quorum::Membership first;
  first.pg = quorum::MakePgId(named_.timeline, 0);
  auto members =
      quorum::PlaceSegments(first.pg.value(), roster_, static_cast<int>(options_.copies));
  INVARIANT(members.ok());
  first.write = options_.write;
  first.members = *std::move(members);
  named_.pgs.push_back(std::move(first));
  ComputeOptions compute = MakeComputeOptions();
  compute.leases = options_.leases;  // not for clones and probes
  for (size_t slot = 0; slot < kComputes; ++slot) {
    computes_.push_back(std::make_unique<SimCompute>(*fabric_, fabric_->EndpointOf(slot), compute,
                                                     tell, prng_.Next()));
  }
}

ComputeOptions World::MakeComputeOptions() const {
  ComputeOptions compute;
  compute.named = named_;
  compute.roster = roster_;
  compute.writer = options_.writer;
  compute.load = options_.load;
  compute.sql = options_.sql;
  compute.files = options_.files;
  compute.files.mounts = mounts_;
  compute.cache_bytes = options_.cache_pages * named_.page_size;
  compute.lal = options_.lal;
  compute.has_cache_file = options_.has_cache_file;
  compute.mark_every = options_.mark_every;
  compute.min_outage = options_.min_outage;
  compute.freshness = options_.freshness;
  return compute;
}

void World::MakeCloner() {
  const auto draw = [this]() -> std::optional<backtrack::CloneTarget> {
    if (prng_.OneIn(2)) return backtrack::CloneNow();
    const auto target = computes_[prng_.Below(kWriters)]->DrawTarget();
    if (!target.has_value()) return std::nullopt;
    return std::visit([](const auto& at) { return backtrack::CloneTarget(at); }, *target);
  };
  cloner_ = std::make_unique<SimCloner>(
      *fabric_, kComputes, MakeComputeOptions(), options_.clones,
      [this](const Event& event) { Tell(event); }, draw, prng_.Next());
}

// What `hexad up` and `hexad volume create` do, with everybody there.
void World::Form() {
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    INVARIANT(fabric_->StartNode(node));
    if (std::ranges::count(roster_, node_id(node), &quorum::RosterNode::node) == 0) continue;
    fabric_->node(node).Give(storage_node::FormAsked{storage_node::CallId(0), kClusterId, roster_});
  }
  RunUntil(scheduler_.now() + Duration::Millis(60));
  const quorum::Membership& first = named_.pgs.front();
  quorum::CreateSegment create;
  create.to = {named_.timeline, first.pg, EpochId::Root(), first.epoch};
  create.membership = first;
  create.page_size = named_.page_size;
  create.page_count = named_.pages_per_pg;
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    if (!first.IndexOf(node_id(node)).has_value()) continue;
    fabric_->node(node).Give(storage_node::RequestReceived{storage_node::ConnId(0), create});
  }
  RunUntil(scheduler_.now() + Duration::Millis(60));
}

// ---- what the faults do to it -------------------------------------------------------------------

void World::StopNode(NodeIndex node, bool power) { fabric_->StopNode(node, power); }

void World::ReleaseNode(NodeIndex node) {
  INVARIANT(held_[node] > 0);
  if (--held_[node] > 0 || core(node) != nullptr) return;
  if (fabric_->StartNode(node)) ++verdict_.restarts;
}

void World::Harm(NodeIndex node) { Tell(DiskHarmed{fabric_->node(node).disk_number()}); }

void World::WipeNode(NodeIndex node) { fabric_->node(node).Wipe(Incarnation(next_incarnation_++)); }

void World::StartCompute(size_t slot, OpenMode mode) {
  compute::OpenVolume open{mode};
  const bool backtracks =
      supervised_ && options_.files.backtrack_every > Duration() && mode == OpenMode::kOperator;
  if (backtracks) open.backtrack = computes_[prng_.Below(kWriters)]->DrawTarget();
  Launch(slot, open);
}

// The new process replaces the current mount if it gets the same slot, and fences it otherwise.
void World::MaybeBacktrackFiles() {
  const auto mean = static_cast<uint64_t>(options_.files.backtrack_every.nanos());
  if (mean == 0 || prng_.Below(mean) >= static_cast<uint64_t>(kSuperviseEvery.nanos())) return;
  const size_t slot = prng_.Below(kWriters);
  computes_[slot]->Stop();
  StartCompute(slot, OpenMode::kOperator);
}

void World::Launch(size_t slot, compute::OpenVolume open) {
  Say(absl::StrCat("compute", slot + 1, " starts, process ", next_process_,
                   open.backtrack.has_value() ? ", going back" : ""));
  computes_[slot]->Start(next_process_++, std::move(open));
}

// Somebody always tries to have a writer: who was fenced or died is followed by another process.
void World::Supervise() {
  if (!supervised_) return;
  scheduler_.After(kSuperviseEvery, [this] { Supervise(); });
  MaybeBacktrackFiles();
  size_t tries = 0;
  for (size_t slot = 0; slot < kComputes; ++slot) {
    SimCompute& compute = *computes_[slot];
    if (compute.over() && !compute.process().paused()) compute.Stop();
    const bool down = compute.down();
    if (slot == kWriters) {
      const bool may_be_stale = repairs_ != nullptr && repairs_->HasUndetectedRollback();
      if (down && !may_be_stale) StartCompute(slot, OpenMode::kSnapshot);
    } else if (!down) {
      ++tries;
    }
  }
  if (tries > 0 || prng_.OneIn(3)) return;
  // One draw a statement, here and everywhere: compilers differ in which argument they take first.
  const size_t slot = prng_.Below(kWriters);
  compute::OpenVolume open{prng_.OneIn(2) ? OpenMode::kOperator : OpenMode::kAutomatic};
  const bool goes_back = options_.load.backtrack_every > Duration() &&
                         open.mode == OpenMode::kOperator && prng_.OneIn(4);
  if (goes_back) open.backtrack = computes_[slot]->DrawTarget();
  Launch(slot, std::move(open));
}

// ---- events -------------------------------------------------------------------------------------

namespace {

// Nodes answer for every timeline: which one this is about.
TimelineId TimelineOf(const Event& event) {
  const auto* replied = std::get_if<SegmentReplied>(&event);
  if (replied == nullptr) return kVolume;
  return std::visit([](const auto& answer) { return answer.from.timeline; }, *replied->answer);
}

}  // namespace

void World::Fail(FailureClass failure, std::string message) {
  if (failed()) return;
  verdict_.failure = failure;
  verdict_.message = std::move(message);
  verdict_.at = scheduler_.now();
  Say(absl::StrCat("FAILED ", std::string(NameOf(failure)), ": ", verdict_.message));
}

void World::Show(const Event& event) {
  const Event& full = histories_.Tell(event);
  for (const auto& checker : checkers_) {
    checker->See(full);
    if (checker->failure().has_value()) {
      Fail(FailureClass::kSafety, absl::StrCat(checker->name(), ": ", *checker->failure()));
    }
  }
}

void World::Tell(const Event& event) {
  const auto* replied = std::get_if<SegmentReplied>(&event);
  if (replied != nullptr && !replied->restored && disks_->restored(replied->node)) {
    return Tell(SegmentReplied{replied->node, replied->answer, /*restored=*/true});
  }
  ++verdict_.events;
  scheduler_.Trace(event.index());
  if (const auto* discarded = std::get_if<DiskDiscarded>(&event))
    repairs_->Discard(discarded->node);
  if (const TimelineId timeline = TimelineOf(event); timeline != kVolume) {
    return Show(OfClone{timeline, &event});
  }
  disks_->Tell(event, [this](const Event& each) { TellOfVolume(each); });
}

void World::TellOfVolume(const Event& event) {
  Show(event);
  if (const auto* moved = std::get_if<VdlMoved>(&event)) scheduler_.Trace(moved->vdl.value());
  Count(event);
  TellOfSql(event);
  TellOfFiles(kVolume, event);
  if (narrate_ == nullptr) return;
  if (const std::string line = Describe(event); !line.empty()) Say(line);
}

void World::Count(const Event& event) {
  Verdict& v = verdict_;
  v.mtrs_acked += std::holds_alternative<MtrAcked>(event) ? 1 : 0;
  v.mtrs_unknown += std::holds_alternative<MtrUnknown>(event) ? 1 : 0;
  v.openings += std::holds_alternative<EpochOpened>(event) ? 1 : 0;
  v.fenced += std::holds_alternative<WriterFenced>(event) ? 1 : 0;
  v.pages_read += std::holds_alternative<PageAnswered>(event) ? 1 : 0;
  v.backtracks += std::holds_alternative<BacktrackEnded>(event) ? 1 : 0;
  v.clones += std::holds_alternative<CloneMade>(event) ? 1 : 0;
  v.names_told += std::holds_alternative<NameTold>(event) ? 1 : 0;
  if (const auto* ended = std::get_if<FillEnded>(&event)) v.fills += ended->whole ? 1 : 0;
  if (const auto* own = std::get_if<OfClone>(&event)) {
    v.clone_mtrs_acked += std::holds_alternative<MtrAcked>(*own->event) ? 1 : 0;
    v.clone_pages_read += std::holds_alternative<PageAnswered>(*own->event) ? 1 : 0;
  }
}

// The trace holds what SQLite answered: it is the same for the same seed.
void World::TellOfSql(const Event& event) {
  if (const auto* ended = std::get_if<SqlEnded>(&event)) {
    scheduler_.Trace(Checksum(*ended->answer));
    verdict_.sql_committed += ended->fate == SqlFate::kCommitted ? 1 : 0;
  } else if (const auto* seen = std::get_if<SqlDatabaseSeen>(&event)) {
    scheduler_.Trace(Checksum(seen->image));
    ++verdict_.sql_looks;
    Say(absl::StrCat("process ", seen->process, " finds ", seen->ledger->size(),
                     " transactions in ", seen->image.size(), " bytes"));
  }
}

void World::TellOfFiles(TimelineId timeline, const Event& event) {
  if (const auto* own = std::get_if<OfClone>(&event)) {
    if (std::holds_alternative<FileDone>(*own->event)) ++verdict_.clone_files_changed;
    if (std::holds_alternative<FilesSeen>(*own->event)) ++verdict_.clone_files_looks;
    return TellOfFiles(own->timeline, *own->event);
  }
  if (const auto* ended = std::get_if<BacktrackEnded>(&event)) {
    if (ended->status.ok() && ended->first_left.has_value()) backtracked_.insert(ended->process);
  }
  if (std::holds_alternative<FilesSynced>(event)) ++verdict_.files_synced;
  if (std::holds_alternative<FileDone>(event)) ++verdict_.files_changed;
  const auto* seen = std::get_if<FilesSeen>(&event);
  if (seen == nullptr) return;
  uint64_t bytes = 0;
  for (const FileSeen& file : *seen->files) {
    scheduler_.Trace(Checksum(file.bytes));
    bytes += file.bytes.size();
  }
  ++verdict_.files_looks;
  ++file_comparisons_[timeline];
  if (timeline == kVolume) verdict_.backtracked_mounts += backtracked_.erase(seen->process);
  const std::string clone =
      timeline == kVolume ? "" : absl::StrCat(" of clone ", absl::Hex(timeline.value()));
  Say(absl::StrCat("process ", seen->process, " finds ", seen->files->size(), " files of ", bytes,
                   " bytes at LSN ", seen->read_point.value(), clone,
                   seen->problem->empty() ? "" : ": ", *seen->problem));
}

void World::LookAround() {
  scheduler_.After(kLookEvery, [this] { LookAround(); });
  for (const auto& checker : checkers_) {
    checker->Look(*disks_);
    if (checker->failure().has_value()) {
      Fail(FailureClass::kSafety, absl::StrCat(checker->name(), ": ", *checker->failure()));
    }
  }
}

}  // namespace hexad::sim
