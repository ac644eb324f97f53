#include "tests/sim/sim_compute.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/repair/node_list.h"
#include "quorum/base/check.h"
#include "tests/sim/cache/sim_cache_file.h"
#include "tests/sim/file_clients.h"
#include "tests/sim/sim_node_calls.h"
#include "tests/sim/sql_clients.h"

namespace hexad::sim {

using backtrack::OpenMode;

namespace {

constexpr Duration kSnapshotPause = Duration::Millis(150);
// The core's invariants walk its queues: every so often is enough to stop close to the cause.
constexpr uint64_t kCheckComputeOneIn = 8;

const char* NameOf(SimCompute::Phase phase) {
  switch (phase) {
    case SimCompute::Phase::kOpening:
      return "opening";
    case SimCompute::Phase::kReadOnly:
      return "read-only";
    case SimCompute::Phase::kWriting:
      return "writing";
    case SimCompute::Phase::kDraining:
      return "draining";
    case SimCompute::Phase::kSucceeding:
      return "succeeding";
    case SimCompute::Phase::kFenced:
      return "fenced";
  }
  return "?";
}

}  // namespace

SimCompute::SimCompute(Fabric& fabric, Endpoint self, ComputeOptions options, Fabric::Tell tell,
                       uint64_t seed)
    : fabric_(fabric),
      self_(self),
      options_(std::move(options)),
      tell_(std::move(tell)),
      prng_(seed),
      process_(fabric.scheduler()) {}

SimCompute::~SimCompute() {
  if (calls_ != nullptr) calls_->fibers().End();
}

// ---- life ---------------------------------------------------------------------------------------

void SimCompute::Start(ProcessId id, compute::OpenVolume open) {
  INVARIANT(down());
  process_.Start();
  id_ = id;
  compute::VolumeCoreOptions core;
  core.named = options_.named;
  core.writer = options_.writer;
  core.lal = options_.lal;
  core.commit_timeout = options_.load.commit_timeout;
  core.mark_every = options_.mark_every;
  core.min_outage = options_.min_outage;
  core.hold_ttl = kSimHoldTtl;
  core.freshness = options_.freshness;
  core.seed = prng_.Next();
  if (options_.leases.has_value() && open.mode != OpenMode::kSnapshot) {
    lease_ = std::make_unique<SimLease>(fabric_, *this, *options_.leases, prng_.Next());
    core.lease_length = lease_->length();
  }
  volume_ = std::make_unique<compute::PagedVolume>(std::move(core), options_.cache_bytes);
  if (options_.has_cache_file) {
    SimCacheFile::Host host{std::bind_front(&Process::After, &process_),
                            std::bind_front(&SimCompute::Visit, this)};
    cache_file_ = std::make_unique<SimCacheFile>(std::move(host), prng_.Next());
    volume_->pages().UseCacheFile(cache_file_->tuning());
  }
  if (open.backtrack.has_value()) tell_(BacktrackAsked{id_, *open.backtrack});
  if (open.mode == OpenMode::kSnapshot && !only_announced()) tell_(NewestAsked{id_});
  Step(open);
  fabric_.Dial(self_, process_, *this);
  StartClients(open.mode);
  if (open.mode != OpenMode::kSnapshot) StartGoingBack();
  StartReaders();
}

// Everything that a process forgets when it dies.
void SimCompute::Stop() {
  if (down()) return;
  process_.Stop();
  if (lease_ != nullptr) lease_->OnProcessEnded();
  lease_.reset();
  sql_.reset();
  files_.reset();
  if (calls_ != nullptr) calls_->fibers().End();
  calls_.reset();
  fabric_.Hangup(self_);
  volume_.reset();
  held_ = Lsn::None();
  begins_ = EpochId::Root();
  tick_at_ = Instant::Never();
  in_hand_ = 0;
  views_.clear();
}

bool SimCompute::over() const {
  // hexad-mount exits if it cannot open the volume, for example after a refused backtrack.
  const bool open_failed = Is(Phase::kOpening) && core().opening() == nullptr;
  if (open_failed && options_.files.clients > 0) return true;
  return Is(Phase::kFenced) || (files_ != nullptr && files_->over());
}

void SimCompute::Quiesce() {
  quiet_ = true;
  if (files_ != nullptr) files_->Quiesce();
  if (sql_ != nullptr) sql_->Quiesce();
}

void SimCompute::JumpAhead(Duration by) {
  process_.JumpAhead(by);
  tick_at_ = Instant::Never();
  ArmTick();
}

std::string SimCompute::Describe() const {
  std::string text = absl::StrCat("compute ", self_ - fabric_.nodes() + 1, " ");
  if (down()) return text + "down";
  absl::StrAppend(&text, NameOf(core().phase()), " epoch ", core().epoch().number, " VDL ",
                  core().vdl().value());
  if (core().opening() != nullptr) absl::StrAppend(&text, ": ", core().DescribeOpening());
  return text;
}

// ---- inputs -------------------------------------------------------------------------------------

void SimCompute::Step(const compute::VolumeInput& input) {
  Visit([&](compute::PagedVolume& volume, Instant now, compute::PagedVolume::Effects& out) {
    volume.Step(input, now, out);
  });
}

void SimCompute::Visit(Visitor visitor) {
  compute::PagedVolume::Effects effects;
  visitor(*volume_, process_.now(), effects);
  const bool opens = core().opening() != nullptr;
  if (opens || ++steps_ % kCheckComputeOneIn == 0) volume_->CheckInvariants();
  CarryOut(effects);
}

void SimCompute::CarryOut(const compute::PagedVolume::Effects& effects) {
  TellPins();
  if (cache_file_ != nullptr) cache_file_->CarryOut(*volume_, effects);
  size_t ordered = 0;
  for (const auto& effect : effects.volume) {
    if (const auto* issued = std::get_if<quorum::MtrIssued>(&effect)) {
      Issued(*issued, effects.ordered[ordered++]);
    } else {
      std::visit([this](const auto& e) { On(e); }, effect);
      if (lease_ != nullptr) lease_->OnEffect(effect);
    }
  }
  for (const auto& ask : effects.asks) Ask(ask);
  for (const auto& tell : effects.told) tell();
  ArmTick();
}

void SimCompute::TellPins() {
  const Lsn lowest = core().pins().lowest();
  if (std::exchange(held_, lowest) != lowest) tell_(ReadPointsHeld{id_, lowest});
}

void SimCompute::TellOpening(const quorum::Send& send) {
  const auto* begin = std::get_if<quorum::Begin>(&send.request);
  if (begin != nullptr && begin->to.epoch != begins_) {
    begins_ = begin->to.epoch;
    const std::vector<backtrack::OpeningCount> counts = core().opening()->Count();
    tell_(OpeningBegins{id_, begins_, &counts});
  }
  tell_(OpeningAsked{id_, DiskOf(send.node), &send.request});
}

void SimCompute::OnUp(NodeIndex node, Incarnation incarnation) {
  if (Is(Phase::kFenced)) return;
  disks_[fabric_.node(node).options().node] = fabric_.node(node).disk_number();
  Step(quorum::NodeUp{fabric_.node(node).options().node, incarnation});
  if (lease_ != nullptr)
    lease_->Step(quorum::NodeUp{fabric_.node(node).options().node, incarnation});
}

void SimCompute::OnDown(NodeIndex node) {
  if (!down()) Step(quorum::NodeDown{fabric_.node(node).options().node});
  if (lease_ != nullptr) lease_->Step(quorum::NodeDown{fabric_.node(node).options().node});
}

void SimCompute::OnAnswer(NodeIndex node, quorum::SegmentAnswer answer) {
  const NodeId& id = fabric_.node(node).options().node;
  if (core().opening() != nullptr) tell_(OpeningHeard{id_, DiskOf(id), &answer});
  if (lease_ != nullptr) lease_->Step(quorum::NodeAnswered{id, answer});
  Step(quorum::NodeAnswered{id, std::move(answer)});
}

// ---- time ---------------------------------------------------------------------------------------

void SimCompute::ArmTick() {
  if (down()) return;
  const Instant next = core().NextDeadline(process_.now());
  if (next >= tick_at_) return;
  tick_at_ = next;
  process_.AtLocal(next, [this, next] {
    if (tick_at_ != next) return;  // an earlier one was armed meanwhile
    tick_at_ = Instant::Never();
    Step(compute::VolumeTick{});
  });
}

// ---- effects ------------------------------------------------------------------------------------

void SimCompute::On(const quorum::Send& send) {
  const NodeIndex node = fabric_.IndexOf(send.node);
  if (node < fabric_.nodes()) fabric_.Send(self_, node, send.request);
}

void SimCompute::On(const compute::OpeningSend& opening) {
  TellOpening(opening.send);
  On(opening.send);
}

void SimCompute::On(const quorum::VdlMoved& moved) {
  tell_(VdlMoved{id_, core().epoch(), moved.vdl});
}

void SimCompute::On(const compute::TenureBegan& began) { tell_(EpochOpened{id_, &began.start}); }

void SimCompute::On(const compute::ReadsRestart& restart) {
  if (restart.scls.empty()) return;
  const bool snapshot = core().mode() == OpenMode::kSnapshot;
  tell_(ReadPointOffered{id_, restart.epoch, restart.vdl, snapshot, &core().history()->path,
                         only_announced()});
  if (!snapshot) return;
  if (!only_announced()) {
    if (core().unconfirmed_to().IsNone()) tell_(NewestShown{id_, restart.vdl});
    tell_(NewestAsked{id_});  // the next poll begins later
  }
  process_.After(kSnapshotPause, [this] { Step(compute::AskAgain{}); });
}

void SimCompute::On(const compute::CommitsEnded& ended) {
  for (const auto& waiter : ended.waiters) waiter.done(ended.status);
}

void SimCompute::On(const compute::OpenEnded& ended) {
  if (ended.status.ok() && options_.sql.clients > 0 && core().mode() != OpenMode::kSnapshot) {
    sql_ = std::make_unique<SqlClients>(*this, options_.sql, tell_, prng_.Next());
  }
  if (ended.status.ok() && options_.files.clients > 0) {
    files_ = std::make_unique<FileClients>(*this, options_.files, tell_, prng_.Next());
  }
  if (ended.status.ok()) return;
  tell_(OpeningGivenUp{id_, ended.status});  // it says so to its user and ends
  process_.After(Duration(), [this] { fabric_.Hangup(self_); });
}

void SimCompute::On(const compute::OpeningGaveUp& gave_up) {
  tell_(OpeningGivenUp{id_, gave_up.status});
}

void SimCompute::On(const compute::BacktrackEnded& ended) {
  std::optional<Lsn> first_left;
  if (ended.first_left.has_value()) first_left = ended.first_left->lsn;
  tell_(BacktrackEnded{id_, core().epoch(), ended.status, ended.forked_at.lsn, first_left});
}

void SimCompute::On(const quorum::NodesWanted&) {
  if (calls_ == nullptr) {
    calls_ = std::make_shared<SimNodeCalls>(
        Machine{&fabric_, self_, options_.roster, tell_, options_.cluster}, process_, id_);
  }
  calls_->fibers().Run([this] {
    const quorum::NodesListed listed =
        compute::ListNodes(calls_, options_.named.pgs.front().copies());
    if (!calls_->stopped()) process_.After(Duration(), [this, listed] { Step(listed); });
  });
}

void SimCompute::On(const compute::BecameFenced&) {
  tell_(WriterFenced{id_, core().epoch()});
  process_.After(Duration(), [this] { fabric_.Hangup(self_); });
}

}  // namespace hexad::sim
