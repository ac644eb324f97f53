#include "tests/sim/recover/recovery_run.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/host/volume_names.h"
#include "compute/repair/catalog.h"
#include "compute/repair/repairer.h"
#include "quorum/base/check.h"
#include "tests/sim/checkers/durability.h"
#include "tests/sim/checkers/pages.h"
#include "tests/sim/recover/sim_operator.h"

namespace hexad::sim {
namespace {

class RecoveryRun {
 public:
  RecoveryRun(const SimOptions& options, const World::Narrate& narrate);
  ~RecoveryRun() {
    operator_.reset();
    StopCompute();
  }
  Verdict Run();

 private:
  enum Slot : size_t { kWriter, kRepairer, kOperator, kSlots };

  void MakeNodes();
  void CreateVolume();
  void StartWriter();
  void StopCompute();
  void LoseDisks();
  void RecoverWithKills();
  void HurtNodes();
  void StartComputeEarly();
  void CheckNewDisks();
  void CheckService();

  // Fails the run unless `done` becomes true within two virtual minutes.
  void Await(const char* what, const std::function<bool()>& done);
  // Long enough for a disk write, and a random time more.
  void Sleep(uint64_t most_ms);
  void Tell(const Event& event);
  void Say(const std::string& line) const;
  void Fail(FailureClass failure, const std::string& message);
  bool failed() const { return verdict_.failure != FailureClass::kNone; }
  Machine MachineAt(Slot slot) {
    return {fabric_.get(), fabric_->EndpointOf(slot), compute_.roster, tell_, compute_.cluster};
  }

  const SimOptions& options_;
  const World::Narrate& narrate_;
  const Fabric::Tell tell_ = [this](const Event& event) { Tell(event); };
  Prng prng_;
  Verdict verdict_;
  FullHistories histories_;
  World::Checkers checkers_;
  Scheduler scheduler_;
  std::unique_ptr<Fabric> fabric_;
  ComputeOptions compute_;
  std::vector<std::unique_ptr<SimCompute>> writers_;  // the last one may run
  Process repairer_{scheduler_};
  std::shared_ptr<SimNodeCalls> repairer_calls_;  // nullptr: it is down
  std::unique_ptr<SimOperator> operator_;
  std::vector<NodeIndex> lost_;
  std::map<PgId, Lsn> acknowledged_;  // before the loss
};

RecoveryRun::RecoveryRun(const SimOptions& options, const World::Narrate& narrate)
    : options_(options), narrate_(narrate), prng_(options.seed) {
  checkers_.push_back(std::make_unique<DurabilityChecker>());
  checkers_.push_back(std::make_unique<PageChecker>(std::make_shared<ReferenceVolume>(4096)));
  compute_.writer = options.writer;
  compute_.load = options.load;
  compute_.lal = options.lal;
  compute_.mark_every = options.mark_every;
  compute_.min_outage = options.min_outage;
}

// Of nine nodes, the last three are spares.
void RecoveryRun::MakeNodes() {
  std::vector<storage_node::NodeOptions> nodes(options_.nodes);
  for (size_t i = 0; i < nodes.size(); ++i) {
    storage_node::NodeOptions& node = nodes[i];
    node.node = NodeId(absl::StrCat("n", i + 1));
    node.az = AzId(std::string(1, "aabbccabc"[i]));
    node.incarnation = Incarnation(kFirstIncarnation + i);
    node.seed = prng_.Next();
    node.coalesce_at_bytes = options_.coalesce_at_bytes;
    node.gossip_every = options_.gossip_every;
    if (i < 6) compute_.roster.push_back({node.node, node.az, node.incarnation});
  }
  fabric_ = std::make_unique<Fabric>(scheduler_, std::move(nodes), kSlots, options_.fabric, tell_);
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    fabric_->node(node).speed() = options_.disk;
    INVARIANT(fabric_->StartNode(node));
    fabric_->node(node).Give(
        storage_node::FormAsked{{}, kClusterId, compute_.roster, /*joins=*/true});
  }
  Sleep(0);
}

void RecoveryRun::CreateVolume() {
  quorum::Manifest& named = compute_.named;
  named.timeline = kVolume;
  named.name = "main";
  named.page_size = 4096;
  named.pages_per_pg = options_.pages_per_pg;
  named.retention = options_.retention;
  quorum::Membership& first = named.pgs.emplace_back();
  first.pg = quorum::MakePgId(kVolume, 0);
  first.members = quorum::PlaceSegments(first.pg.value(), compute_.roster, 6).value();
  quorum::CreateSegment create;
  create.to = {kVolume, first.pg, EpochId::Root(), first.epoch};
  create.membership = first;
  create.page_size = named.page_size;
  create.page_count = named.pages_per_pg;
  const std::string name = compute::EncodeEntry(
      {named.name, kVolume, named.page_size, named.pages_per_pg, named.retention, first});
  for (NodeIndex node = 0; node < compute_.roster.size(); ++node) {
    fabric_->node(node).Give(storage_node::RequestReceived{{}, create});
    fabric_->node(node).Give(
        storage_node::RegisterAsked{{}, kClusterId, compute::NameKey(named.name), {1, 1}, name});
  }
  Sleep(0);
}

void RecoveryRun::StartWriter() {
  if (!writers_.empty()) writers_.back()->Stop();
  writers_.push_back(std::make_unique<SimCompute>(*fabric_, fabric_->EndpointOf(kWriter), compute_,
                                                  tell_, prng_.Next()));
  writers_.back()->Start(writers_.size(), {backtrack::OpenMode::kOperator});
}

void RecoveryRun::StopCompute() {
  if (!writers_.empty()) writers_.back()->Stop();
  repairer_.Stop();
  if (repairer_calls_ != nullptr) repairer_calls_->fibers().End();
  repairer_calls_.reset();
}

void RecoveryRun::LoseDisks() {
  std::vector<NodeIndex> order = {0, 1, 2, 3, 4, 5};
  for (size_t i = order.size(); i > 1; --i) std::swap(order[i - 1], order[prng_.Below(i)]);
  lost_.assign(order.begin(), order.begin() + 3);
  const std::vector<NodeIndex> lagging(order.end() - static_cast<int>(prng_.Below(3)), order.end());
  for (const NodeIndex node : lagging) fabric_->StopNode(node, /*power=*/true);
  const uint64_t wanted = verdict_.mtrs_acked + 1 + prng_.Below(30);
  Await("commits before the loss", [&] { return verdict_.mtrs_acked >= wanted; });
  for (const NodeIndex node : lost_) fabric_->StopNode(node, /*power=*/true);
  for (const NodeIndex node : lagging) INVARIANT(fabric_->StartNode(node));
  // For a while no node reaches the one survivor that is sure to have every commit.
  const Duration partition = Duration::Millis(static_cast<int64_t>(prng_.Below(1500)));
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    fabric_->Block(node, order[3]);
    scheduler_.After(partition, [this, node, to = order[3]] { fabric_->Unblock(node, to); });
  }

  SimOperator::Options command;
  const auto dead = static_cast<int>(prng_.Below(options_.nodes > 6 ? 4 : 3));
  command.dead.insert(lost_.begin(), lost_.begin() + dead);
  const compute::VolumeCore& core = writers_.back()->core();
  control::WriterPosition& writer = command.writers[kVolume] = {core.epoch(), core.vdl()};
  for (const quorum::PgDescription& pg : core.Describe()) {
    writer.pgcls[pg.pg] = pg.pgcl;
    if (!core.going_back() && pg.pgcl <= core.vdl()) acknowledged_[pg.pg] = pg.pgcl;
  }
  command.stop_writers = [this] { StopCompute(); };
  command.say = [this](const std::string& line) { Say(line); };
  Say(absl::StrCat("n", lost_[0] + 1, ", n", lost_[1] + 1, " and n", lost_[2] + 1, " are lost; ",
                   dead, " cannot start, and ", lagging.size(), " survivors lag"));
  operator_ = std::make_unique<SimOperator>(MachineAt(kOperator), std::move(command), prng_.Next());
  compute_.load.backtrack_every = Duration();
  StopCompute();
}

void RecoveryRun::HurtNodes() {
  if (!operator_->plan().has_value()) return;
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    if (prng_.OneIn(8)) fabric_->StopNode(node, /*power=*/true);
  }
  if (operator_->reconfigured() || !prng_.OneIn(4)) return;
  Say(absl::StrCat("n", lost_.back() + 1, " loses its disk again"));
  fabric_->StopNode(lost_.back(), /*power=*/true);
  fabric_->node(lost_.back()).Wipe(Incarnation(prng_.Next()));
}

void RecoveryRun::RecoverWithKills() {
  const auto watch = [this](const std::function<bool()>& done) {
    Await("the end of the recovery", [&] {
      StartComputeEarly();
      CheckNewDisks();
      return done();
    });
  };
  for (uint64_t kills = prng_.Below(6); !failed(); --kills) {
    operator_->Run(kills == 0 ? std::nullopt : std::optional(prng_.Below(100)));
    watch([&] { return !operator_->running(); });
    if (const auto& result = operator_->result(); result.has_value()) {
      if (!result->ok()) Fail(FailureClass::kLiveness, "recover: " + result->ToString());
      return;
    }
    Say("recover is killed");
    const Instant next =
        scheduler_.now() + Duration::Millis(static_cast<int64_t>(prng_.Below(400)));
    watch([&] { return scheduler_.now() >= next; });
    HurtNodes();
  }
}

void RecoveryRun::StartComputeEarly() {
  const std::optional<control::Plan>& plan = operator_->plan();
  for (NodeIndex node = 0; node < options_.nodes; ++node) {
    if (!plan.has_value() || plan->to == compute_.cluster) return;
    const storage_node::NodeCore* core = fabric_->node(node).core();
    if (core == nullptr || core->Report(scheduler_.now(), false).cluster != plan->to) continue;
    Say("a compute starts");
    StopCompute();
    compute_.cluster = plan->to;
    compute_.roster = plan->Roster();
    StartWriter();
    repairer_.Start();
    repairer_calls_ = std::make_shared<SimNodeCalls>(MachineAt(kRepairer), repairer_, prng_.Next());
    repairer_calls_->fibers().Run([calls = repairer_calls_] {
      compute::Repairer repairer(calls);
      do {
        repairer.Turn();
      } while (calls->fibers().Pause(Duration::Millis(100)));
    });
  }
}

void RecoveryRun::CheckNewDisks() {
  for (const NodeIndex node : lost_) {
    const storage_node::NodeCore* core = fabric_->node(node).core();
    if (core == nullptr) continue;
    const quorum::DiskReport disk = core->Report(scheduler_.now(), /*with_segments=*/true);
    for (const quorum::SegmentReport& segment : disk.segments) {
      if (segment.fill.has_value() || !segment.membership.IndexOf(disk.node, disk.incarnation))
        continue;
      const Lsn end = segment.copies.empty() ? Lsn::None() : segment.copies.front().log_end;
      const Lsn needed = acknowledged_[segment.membership.pg];
      if (end >= needed) continue;
      Fail(FailureClass::kSafety, absl::StrCat("I1 durability: the new disk of ", disk.node.value(),
                                               " counts with log up to ", end.value(), ", and ",
                                               needed.value(), " was acknowledged"));
    }
  }
}

// The checkers compare the new writer's history and pages with all that was acknowledged.
void RecoveryRun::CheckService() {
  if (failed()) return;
  StartWriter();
  const Verdict before = verdict_;
  Await("reads and commits after the recovery", [&] {
    if (writers_.back()->over()) StartWriter();  // fenced by a late request of its predecessor
    return verdict_.mtrs_acked > before.mtrs_acked + 3 &&
           verdict_.pages_read > before.pages_read + 40;
  });
}

Verdict RecoveryRun::Run() {
  MakeNodes();
  CreateVolume();
  StartWriter();
  Sleep(1500);
  LoseDisks();
  RecoverWithKills();
  CheckService();
  verdict_.trace = scheduler_.trace();
  verdict_.at = scheduler_.now();
  return verdict_;
}

void RecoveryRun::Await(const char* what, const std::function<bool()>& done) {
  const Instant deadline = scheduler_.now() + Duration::Seconds(120);
  while (!failed() && !done()) {
    const Instant next = scheduler_.now() + Duration::Millis(5);
    while (!failed() && scheduler_.RunNext(next)) continue;
    if (next < deadline) continue;
    Fail(FailureClass::kLiveness,
         absl::StrCat("timed out waiting for ", what, "; ", writers_.back()->Describe()));
  }
}

void RecoveryRun::Sleep(uint64_t most_ms) {
  const Instant end =
      scheduler_.now() + Duration::Millis(60 + static_cast<int64_t>(prng_.Below(most_ms + 1)));
  Await("time to pass", [&] { return scheduler_.now() >= end; });
}

void RecoveryRun::Tell(const Event& event) {
  ++verdict_.events;
  scheduler_.Trace(event.index());
  verdict_.mtrs_acked += std::holds_alternative<MtrAcked>(event) ? 1 : 0;
  verdict_.openings += std::holds_alternative<EpochOpened>(event) ? 1 : 0;
  verdict_.pages_read += std::holds_alternative<PageAnswered>(event) ? 1 : 0;
  const Event& full = histories_.Tell(event);
  for (const auto& checker : checkers_) {
    checker->See(full);
    if (!checker->failure().has_value()) continue;
    Fail(FailureClass::kSafety, absl::StrCat(checker->name(), ": ", *checker->failure()));
  }
}

void RecoveryRun::Say(const std::string& line) const {
  if (narrate_ != nullptr)
    narrate_(absl::StrCat(scheduler_.now().nanos() / 1'000'000, " ms  ", line));
}

void RecoveryRun::Fail(FailureClass failure, const std::string& message) {
  if (failed()) return;
  verdict_.failure = failure;
  verdict_.message = message;
}

}  // namespace

SimOptions DrawRecoverOptions(uint64_t seed) {
  SimOptions options = DrawOptions(seed);
  options.recover = true;
  options.nodes = Mix64(seed) % 2 == 0 ? 6 : 9;
  std::ranges::fill(options.fault_weights, 0);  // the run draws its own faults
  options.load.read_every = Duration::Millis(20);
  return options;
}

Verdict RunRecovery(const SimOptions& options, const World::Narrate& narrate) {
  return RecoveryRun(options, narrate).Run();
}

}  // namespace hexad::sim
