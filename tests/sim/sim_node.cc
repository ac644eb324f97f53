#include "tests/sim/sim_node.h"

#include <utility>

#include "quorum/base/check.h"
#include "storage-node/work/fill_runner.h"
#include "storage-node/work/plan_runner.h"
#include "storage-node/work/scrub_runner.h"

namespace hexad::sim {

using namespace storage_node;  // NOLINT(google-build-using-namespace): the subject of this file

namespace {

// A step's invariants cost more than the step: every so often is enough to stop close to the cause.
constexpr uint64_t kCheckOneIn = 64;
constexpr Duration kCoalesceBackOff = Duration::Millis(50);
// Small, so that a coalescing is several writes even in a small volume.
constexpr size_t kCoalesceWriteBytes = 6 << 10;

// Collects a coalescing's writes instead of doing them. What it reads are the versions of pages
// that it has not written yet.
class WriteCollector : public SegmentStore {
 public:
  explicit WriteCollector(const SegmentStore& store) : store_(store) {}

  std::deque<StoreBatch> TakeWrites() { return std::move(writes_); }

  absl::Status Write(const std::vector<const StoreBatch*>& batches, Durability) override {
    for (const StoreBatch* batch : batches) writes_.push_back(*batch);
    return absl::OkStatus();
  }
  absl::Status ScanLog(PgId pg, TimelineId timeline, Lsn from,
                       const BoxcarVisitor& visit) const override {
    return store_.ScanLog(pg, timeline, from, visit);
  }
  absl::StatusOr<Lsn> FloorBoxcar(PgId pg, TimelineId timeline, Lsn lsn) const override {
    return store_.FloorBoxcar(pg, timeline, lsn);
  }
  std::vector<Versions> ReadVersions(PgId pg, std::span<const PageNo> pages,
                                     const std::vector<LsnRange>& visible) const override {
    return store_.ReadVersions(pg, pages, visible);
  }
  absl::Status ScanVersions(const PageSpan& span, const VersionVisitor& visit) const override {
    return store_.ScanVersions(span, visit);
  }
  absl::Status ScanKeys(PgId pg, TimelineId timeline, const KeyVisitor& visit) const override {
    return store_.ScanKeys(pg, timeline, visit);
  }
  // The drops are not written yet, and the simulated disk has no files to clean.
  absl::StatusOr<StoreUsage> Reclaim(PgId pg, TimelineId timeline, bool) override {
    Lsn kept = Lsn::First();
    for (const StoreOp& op : writes_.back().ops) {
      if (const auto* drop = std::get_if<DropLog>(&op)) kept = drop->below;
    }
    StoreUsage usage;
    const absl::Status status = store_.ScanLog(pg, timeline, kept, [&](Lsn, const BytesRef& bytes) {
      usage.log_bytes += bytes.size();
      return true;
    });
    if (IsPassing(status)) return status;
    return usage;  // without damaged boxcars
  }
  absl::Status ScanMeta(std::string_view prefix, const MetaVisitor& visit) const override {
    return store_.ScanMeta(prefix, visit);
  }
  uint64_t ApproximateBytes() const override { return store_.ApproximateBytes(); }
  uint64_t ApproximateBytes(PgId pg, std::optional<TimelineId> timeline) const override {
    return store_.ApproximateBytes(pg, timeline);
  }

 private:
  const SegmentStore& store_;
  std::deque<StoreBatch> writes_;
};

quorum::Refused CannotServe(const quorum::Envelope& from, const absl::Status& status) {
  quorum::Refused refused;
  refused.from = from;
  refused.reason =
      IsPassing(status) ? quorum::RefusalReason::kOverloaded : quorum::RefusalReason::kDamaged;
  refused.message = status.ToString();
  return refused;
}

}  // namespace

struct SimNode::Coalescing {
  Ticket ticket;
  std::deque<StoreBatch> writes;
  std::optional<SweepResult> swept;
};

SimNode::SimNode(Scheduler& scheduler, NodeSurroundings& around, NodeIndex index,
                 NodeOptions options)
    : scheduler_(scheduler),
      around_(around),
      index_(index),
      options_(std::move(options)),
      prng_(options_.seed),
      process_(scheduler) {
  disk_ =
      std::make_unique<MemorySegmentStore>(MemoryStoreOptions{.survivors_seed = prng_.Next() | 1});
}

SimNode::~SimNode() = default;

// ---- life ---------------------------------------------------------------------------------------

absl::Status SimNode::Start() {
  INVARIANT(core_ == nullptr);
  if (absl::Status status = disk_->Restart(); !status.ok()) return status;
  options_.seed = prng_.Next();
  if (!options_.stamps.peers.empty()) options_.stamps.run = options_.seed | 1;
  auto core = std::make_unique<NodeCore>(options_);
  if (absl::Status status = LoadCore(Readable(), *core); !status.ok()) return status;
  core->CheckInvariants();
  core_ = std::move(core);
  process_.Start();
  ArmTick();
  return absl::OkStatus();
}

absl::Status LoadCore(const SegmentStore& disk, NodeCore& core) {
  absl::Status loaded;
  absl::Status status = disk.ScanMeta("", [&](std::string_view key, std::string_view value) {
    if (loaded.ok()) loaded = core.LoadMeta(key, value);
  });
  if (!status.ok()) return status;
  if (!loaded.ok()) return loaded;
  const auto logs = core.LogsToLoad();
  if (!logs.ok()) return logs.status();
  for (const NodeCore::LogToLoad& log : *logs) {
    const auto floor = disk.FloorBoxcar(log.pg, log.timeline, log.from);
    const Lsn from = floor.ok() && !floor->IsNone() ? *floor : log.from;
    status = disk.ScanLog(log.pg, log.timeline, from, [&](Lsn first, BytesRef bytes) {
      // A damaged boxcar keeps no node from starting: its segment remembers what it lost.
      core.LoadBoxcar(log.pg, log.timeline, first, std::move(bytes)).IgnoreError();
      return true;
    });
    if (IsPassing(status)) return status;
    if (!status.ok()) core.LoseLog(log.pg, log.timeline);
  }
  return absl::OkStatus();
}

void SimNode::Stop(bool power) {
  process_.Stop();
  core_.reset();
  waiting_.clear();
  writing_.clear();
  refills_.clear();
  expected_.clear();
  coalescing_.reset();
  tick_at_ = Instant::Never();
  if (power) disk_->CutPower();
}

void SimNode::Wipe(Incarnation incarnation) {
  INVARIANT(core_ == nullptr);
  options_.incarnation = incarnation;
  disk_ =
      std::make_unique<MemorySegmentStore>(MemoryStoreOptions{.survivors_seed = prng_.Next() | 1});
}

void SimNode::Insert(Incarnation incarnation) {
  disk_->SetFull(false);
  shelf_[options_.incarnation] = std::move(disk_);
  Wipe(incarnation);
  if (auto kept = shelf_.extract(incarnation); !kept.empty()) disk_ = std::move(kept.mapped());
}

NodeIndex SimNode::disk_number() const {
  const uint64_t number = options_.incarnation.value() - kFirstIncarnation;
  return number < kMostDisks ? number : index_;
}

void SimNode::JumpAhead(Duration by) {
  around_.OnEvent(HoldsWaived{disk_number()});
  process_.JumpAhead(by);
  tick_at_ = Instant::Never();
  if (core_ != nullptr) ArmTick();
}

// ---- steps --------------------------------------------------------------------------------------

void SimNode::Give(NodeInput input) {
  process_.After(Duration(), [this, input = std::move(input)] { Step(input); });
}

void SimNode::Step(const NodeInput& input) {
  const auto* space = std::get_if<DiskSpaceChanged>(&input);
  if (std::holds_alternative<RebuildAsked>(input) || (space != nullptr && space->low)) {
    around_.OnEvent(HoldsWaived{disk_number()});
  } else if (const auto* expire = std::get_if<ExpireAsked>(&input)) {
    around_.OnEvent(ExpiryOrdered{&expire->order});
  }
  std::vector<NodeEffect> effects;
  core_->Step(input, process_.now(), effects);
  if (++steps_ % kCheckOneIn == 0) core_->CheckInvariants();
  const auto* received = std::get_if<RequestReceived>(&input);
  const bool is_refill =
      received != nullptr && std::holds_alternative<quorum::Refill>(received->request);
  for (NodeEffect& effect : effects) {
    const auto* persist = std::get_if<Persist>(&effect);
    if (is_refill && persist != nullptr) refills_.insert(persist->ticket);
    std::visit([this](auto& e) { Carry(std::move(e)); }, effect);
  }
  StartWrite();
  ArmTick();
}

void SimNode::ArmTick() {
  const Instant next = core_->NextDeadline();
  if (next >= tick_at_) return;
  tick_at_ = next;
  process_.AtLocal(next, [this, next] {
    if (tick_at_ != next) return;  // an earlier one was armed meanwhile
    tick_at_ = Instant::Never();
    if (core_->NextDeadline() <= process_.now()) Step(Tick{});
    ArmTick();
  });
}

Duration SimNode::Jittered(Duration least) const {
  const auto jitter = static_cast<uint64_t>(speed_.jitter.nanos());
  return least + Duration::Nanos(static_cast<int64_t>(jitter == 0 ? 0 : prng_.Below(jitter)));
}

// ---- the disk -----------------------------------------------------------------------------------

void SimNode::RefuseOnDisk(bool reads, bool writes) {
  refuses_reads_ = reads;
  refuses_writes_ = writes;
}

const SegmentStore& SimNode::Readable() const {
  if (refuses_reads_) return refusing_;
  return *disk_;
}

SegmentStore& SimNode::Writable() {
  if (refuses_writes_) return refusing_;
  return *disk_;
}

void SimNode::Carry(Persist persist) { waiting_.push_back(std::move(persist)); }

// Group commit: whatever waits goes into one synced write; what comes meanwhile waits for the next.
// It is written before its fsync ends: a power cut in between may take it or leave it.
void SimNode::StartWrite() {
  if (!writing_.empty() || waiting_.empty()) return;
  // A full disk judges each batch separately.
  const auto end = disk_->full() ? waiting_.begin() + 1 : waiting_.end();
  writing_.assign(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(end));
  waiting_.erase(waiting_.begin(), end);
  std::vector<const StoreBatch*> batches;
  for (const Persist& persist : writing_) batches.push_back(&persist.batch);
  const absl::Status status = Writable().Write(batches, Durability::kOrdered);
  around_.OnWritten(index_);
  const Duration takes = Jittered(speed_.sync);
  process_.After(takes, [this, status, takes] {
    write_time_ = takes;
    EndWrite(status);
    write_time_ = Duration();
  });
}

void SimNode::EndWrite(const absl::Status& status) {
  if (!status.ok() && !IsPassing(status)) {
    return around_.OnFailStop(index_);  // never a retry: what the disk holds is unknown
  }
  if (status.ok() && !speed_.lies) disk_->Sync();
  const std::vector<Persist> done = std::exchange(writing_, {});
  for (const Persist& persist : done) {
    const bool is_refill = refills_.erase(persist.ticket) > 0;
    if (absl::IsResourceExhausted(status))
      around_.OnEvent(BatchRefused{disk_number(), &persist.batch, is_refill});
    if (status.ok()) {
      around_.OnPersisted(index_, persist.batch);
      Step(Persisted{persist.ticket});
    } else {
      Step(NotPersisted{persist.ticket});
    }
  }
  StartWrite();
}

// ---- answers ------------------------------------------------------------------------------------

void SimNode::Carry(Reply reply) {
  auto* const ack = std::get_if<quorum::Ack>(&reply.answer);
  if (ack != nullptr) ack->write_time = write_time_;
  if (ack != nullptr && disk_->full()) ack->space = {0, quorum::ReserveOfFileSystem(0)};
  around_.OnReply(index_, std::move(reply));
}

void SimNode::Carry(ServeRead serve) {
  auto shared = std::make_shared<ServeRead>(std::move(serve));
  process_.After(Jittered(speed_.read), [this, shared] { FinishRead(*shared); });
}

void SimNode::FinishRead(const ServeRead& serve) {
  auto page = RunRead(Readable(), serve.plan);
  if (!core_->MayServe(serve.plan)) {
    quorum::Refused refused;
    refused.from = serve.plan.envelope;
    refused.reason = quorum::RefusalReason::kOutOfRange;
    refused.message = "below the GC floor by now";
    return around_.OnPage(index_, serve.call, std::move(refused));
  }
  if (page.ok()) return around_.OnPage(index_, serve.call, *std::move(page));
  around_.OnPage(index_, serve.call, CannotServe(serve.plan.envelope, page.status()));
  if (absl::IsDataLoss(page.status()))
    Step(storage_node::PageUnreadable{serve.plan.envelope, serve.plan.page});
}

void SimNode::Carry(ServeGossip serve) {
  auto shared = std::make_shared<ServeGossip>(std::move(serve));
  process_.After(Jittered(speed_.read), [this, shared] {
    const LogPlan& plan = shared->plan;
    auto run = RunLog(Readable(), plan);
    if (!run.ok()) {
      return around_.OnGossip(index_, shared->call, CannotServe(plan.envelope, run.status()));
    }
    around_.OnGossip(
        index_, shared->call,
        quorum::GossipFill{plan.envelope, plan.head.value_or(plan.path), plan.scl, plan.vdl_heard,
                           std::move(run->boxcars), run->more, plan.in_use, plan.branch});
  });
}

void SimNode::Carry(ServeFetch serve) {
  auto shared = std::make_shared<ServeFetch>(std::move(serve));
  process_.After(Jittered(speed_.read), [this, shared] {
    auto run = RunLog(Readable(), shared->plan);
    if (run.ok()) {
      around_.OnReply(index_, Reply{shared->conn, PartOf(shared->plan, *std::move(run))});
    } else {
      around_.OnReply(index_,
                      Reply{shared->conn, CannotServe(shared->plan.envelope, run.status())});
    }
  });
}

void SimNode::Carry(ServeFind serve) {
  auto shared = std::make_shared<ServeFind>(std::move(serve));
  process_.After(Jittered(speed_.read), [this, shared] {
    auto found = RunFind(Readable(), shared->plan);
    if (found.ok()) {
      around_.OnReply(index_, Reply{shared->conn, *std::move(found)});
    } else {
      around_.OnReply(index_,
                      Reply{shared->conn, CannotServe(shared->plan.envelope, found.status())});
    }
  });
}

void SimNode::Carry(AskPeer ask) { around_.OnAskPeer(index_, std::move(ask)); }

void SimNode::Carry(CallRefused refused) {
  // The core does not say which kind of call it was; only one of them is waited for.
  around_.OnPage(index_, refused.call, refused.refused);
  around_.OnGossip(index_, refused.call, refused.refused);
  around_.OnFill(index_, refused.call, refused.refused);
  around_.OnScrub(index_, refused.call, std::move(refused.refused));
}

// ---- ballots, orders and fills ------------------------------------------------------------------

CallId SimNode::Expect(std::function<void(const CallEnd&)> then) {
  const CallId call(next_call_++);
  expected_.emplace(call, std::move(then));
  return call;
}

// Nobody waits while the cluster is formed, and nothing fails then.
void SimNode::EndCall(CallId call, const CallEnd& end) {
  const auto expected = expected_.extract(call);
  INVARIANT(!expected.empty() || end.status.ok());
  if (!expected.empty()) expected.mapped()(end);
}

void SimNode::Carry(const FormDone& done) { EndCall(done.call, {done.status}); }

void SimNode::Carry(const RegisterDone& done) {
  EndCall(done.call, {done.status, done.granted, done.state});
}

void SimNode::Carry(ServeFill serve) {
  auto shared = std::make_shared<ServeFill>(std::move(serve));
  process_.After(Jittered(speed_.read), [this, shared] {
    auto part = RunFill(Readable(), shared->plan);
    if (part.ok() && !core_->MayServe(shared->plan)) part = absl::UnavailableError("merged by now");
    if (part.ok()) return around_.OnFill(index_, shared->call, *std::move(part));
    around_.OnFill(index_, shared->call, CannotServe(shared->plan.envelope, part.status()));
  });
}

void SimNode::Carry(CheckFill check) {
  auto shared = std::make_shared<CheckFill>(std::move(check));
  process_.After(Jittered(speed_.read), [this, shared] {
    auto part = RunFill(Readable(), shared->plan);
    if (part.ok()) return Step(FillAnswered{shared->question, *std::move(part)});
    Step(FillAnswered{shared->question, CannotServe(shared->plan.envelope, part.status())});
  });
}

// ---- scrub --------------------------------------------------------------------------------------

void SimNode::Carry(ServeScrub serve) {
  auto shared = std::make_shared<ServeScrub>(std::move(serve));
  process_.After(Jittered(speed_.read), [this, shared] {
    auto fill = RunScrub(Readable(), shared->plan);
    if (fill.ok() && core_->MayServe(shared->plan)) {
      return around_.OnScrub(index_, shared->call, *std::move(fill));
    }
    around_.OnScrub(index_, shared->call, CannotServe(shared->plan.envelope, fill.status()));
  });
}

void SimNode::Carry(ScrubOwn own) {
  auto shared = std::make_shared<ScrubOwn>(std::move(own));
  process_.After(Jittered(speed_.read), [this, shared] {
    Scrubbed scrubbed{shared->question, {}, std::nullopt};
    auto fill = RunScrub(Readable(), shared->plan);
    if (fill.ok() && core_->MayServe(shared->plan)) scrubbed.fill = *std::move(fill);
    Step(scrubbed);
  });
}

void SimNode::Carry(ScrubPeer ask) { around_.OnScrubPeer(index_, std::move(ask)); }

void SimNode::Carry(Repair repair) {
  process_.After(Jittered(speed_.read), [this, batch = std::move(repair.batch)] {
    const absl::Status status = Writable().Write({&batch}, Durability::kOrdered);
    if (!status.ok() && !IsPassing(status)) return around_.OnFailStop(index_);
    around_.OnWritten(index_);
    Step(Repaired{status});
  });
}

// ---- coalescing ---------------------------------------------------------------------------------

void SimNode::Carry(Coalesce coalesce) {
  INVARIANT(coalescing_ == nullptr);
  coalescing_ = std::make_unique<Coalescing>();
  coalescing_->ticket = coalesce.ticket;
  WriteCollector collector(Readable());
  const auto run = RunCoalesce(collector, coalesce.plan, kCoalesceWriteBytes);
  if (!run.ok()) {
    INVARIANT(IsPassing(run.status()));  // damaged pages are kept as they are
    return process_.After(Jittered(speed_.read),
                          [this, status = run.status()] { EndCoalescing(status); });
  }
  coalescing_->writes = collector.TakeWrites();
  coalescing_->swept = run->swept;
  process_.After(Jittered(speed_.read), [this] { WriteOnCoalescing(); });
}

void SimNode::WriteOnCoalescing() {
  if (scheduler_.now() < coalesce_not_before_) {
    return process_.At(coalesce_not_before_, [this] { WriteOnCoalescing(); });
  }
  const StoreBatch batch = std::move(coalescing_->writes.front());
  coalescing_->writes.pop_front();
  const absl::Status status = Writable().Write({&batch}, Durability::kOrdered);
  if (!status.ok() && !IsPassing(status)) return around_.OnFailStop(index_);
  around_.OnWritten(index_);
  if (status.ok() && !coalescing_->writes.empty()) {
    return process_.After(Jittered(speed_.read), [this] { WriteOnCoalescing(); });
  }
  EndCoalescing(status);
}

void SimNode::EndCoalescing(const absl::Status& status) {
  if (!status.ok()) coalesce_not_before_ = scheduler_.now() + kCoalesceBackOff;
  const Coalesced outcome{coalescing_->ticket, status, coalescing_->swept};
  coalescing_.reset();
  Step(outcome);
}

}  // namespace hexad::sim
