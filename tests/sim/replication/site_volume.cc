#include "tests/sim/replication/site_volume.h"

#include <optional>
#include <utility>
#include <vector>

#include "compute/host/blocking_volume.h"
#include "tests/sim/cache/sim_cache_file.h"
#include "tests/sim/replication/commit_model.h"

namespace hexad::sim {
namespace {

struct ObservedReplica {
  ObservedReplica(const replica::ReplicaOptions& options, ReplicaObserver on_step)
      : core(options), observer(std::move(on_step)) {}

  replica::Replica core;
  ReplicaObserver observer;
};

class SiteVolume final : public compute::BlockingVolume, private Connection {
 public:
  SiteVolume(const Access& access, const compute::VolumeEntry& entry,
             const compute::OpenOptions& options, RoleObserver observer,
             std::unique_ptr<ObservedReplica> replica = nullptr)
      : BlockingVolume({std::shared_ptr<void>(), &access.actor.port()}),
        Connection(access),
        options_(options),
        observer_(std::move(observer)),
        timeline_(entry.timeline),
        replica_(std::move(replica)),
        volume_(CoreOptions(entry), options.cache_bytes,
                replica_ == nullptr ? nullptr : &replica_->core) {}

  absl::Status Open() {
    compute::OpenVolume open;
    if (options_.automatic) open.mode = backtrack::OpenMode::kAutomatic;
    if (options_.read_only) open.mode = backtrack::OpenMode::kSnapshot;
    // Mounts of the past have a cache file. Here, half of the backups and mirrors stand in for them.
    const bool is_like_a_mount = options_.only_at.has_value() && actor().prng().OneIn(2);
    if (options_.cache_file.is_enabled() || is_like_a_mount) StartCacheFile();
    Dial();
    const auto ended = Ask<compute::OpenEnded>(open, options_.open_timeout);
    return ended.ok() ? ended->status : ended.status();
  }

  void Close() override {
    // The segments hear the last VDL meanwhile.
    if (IsWriting()) port().NewEvent()->WaitUntil(Now() + cluster().core.writer.announce_after * 2);
    Visit([](compute::PagedVolume& volume, Instant now, compute::PagedVolume::Effects& out) {
      if (!volume.closed()) volume.Close(now, out);
    });
    Hangup();
  }

  absl::StatusOr<backtrack::CommitsAround> Locate(const backtrack::ForkTarget& target) override {
    if (!IsWriting()) return absl::UnavailableError("it does not write");
    const auto located = Ask<compute::Located>(compute::Locate{target}, Duration::Seconds(5));
    if (!located.ok()) return located.status();
    return located->around;
  }

  absl::StatusOr<compute::Backtracked> Backtrack(const backtrack::ForkTarget& target) override {
    if (!IsWriting() || core().going_back()) return absl::UnavailableError("it does not write");
    Tell(BacktrackAsked{id(), target});
    const auto ended =
        Ask<compute::BacktrackEnded>(compute::Backtrack{target}, Duration::Seconds(20));
    if (!ended.ok()) return ended.status();
    if (!ended->status.ok()) return ended->status;
    return compute::Backtracked{ended->forked_at, ended->first_left, ended->newest_left};
  }

  absl::Status SetReplication(const quorum::ReplicationState& state) override {
    if (observer_ != nullptr && actor().alive()) observer_(timeline_, state);
    return BlockingVolume::SetReplication(state);
  }

  compute::VolumeStatus Status() const override {
    compute::VolumeStatus status;
    status.vdl = core().vdl();
    status.manifest = core().manifest();
    status.history = core().history();
    status.reason = core().reason();
    if (replica_ != nullptr) status.following = {replica_->core.Lag(Now())};
    const bool writes = core().phase() != Phase::kOpening && core().phase() != Phase::kReadOnly &&
                        core().WhyNoCommit(Now()).ok() && !volume_.closed();
    status.mode = writes ? compute::VolumeMode::kReadWrite : compute::VolumeMode::kReadOnly;
    if (core().phase() == Phase::kFenced) status.mode = compute::VolumeMode::kFenced;
    return status;
  }
  compute::VolumeStatistics Statistics() const override { return {}; }
  uint32_t page_size() const override { return core().manifest().page_size; }

 private:
  using Phase = compute::VolumeCore::Phase;

  compute::VolumeCoreOptions CoreOptions(const compute::VolumeEntry& entry) const {
    compute::VolumeCoreOptions core = cluster().core;
    core.named = entry.NamedManifest();
    core.claim = options_.claim;
    core.reader_name = options_.reader_name;
    core.is_replica = options_.follow;
    core.only_at = options_.only_at;
    if (!cluster().only_announced()) core.freshness = options_.freshness;
    core.seed = actor().prng().Next();
    return core;
  }

  void StartCacheFile() {
    SimCacheFile::Host host{
        [this](Duration delay, Task task) { At(Now() + delay, std::move(task)); },
        [this](Visitor visitor) { Visit(visitor); }};
    cache_file_.emplace(std::move(host), actor().prng().Next());
    volume_.pages().UseCacheFile(cache_file_->tuning());
  }

  const compute::VolumeCore& core() const { return volume_.core(); }
  ProcessId id() const { return options_.claim.term.has_value() ? kReplayerId : kClientId; }
  bool IsWriting() const {
    return core().phase() == Phase::kWriting && volume_.WhyNoCommit(Now()).ok();
  }
  void Tell(const Event& event) { cluster().tell(OfClone{timeline_, &event}); }

  // Gives the core an input, and waits for an effect of that type.
  template <class Effect>
  absl::StatusOr<Effect> Ask(const compute::VolumeInput& input, Duration timeout) {
    std::optional<Effect> answer;
    const auto answered = port().NewEvent();
    awaited_ = [&](const compute::VolumeEffect& effect) {
      if (answer.has_value() || !std::holds_alternative<Effect>(effect)) return;
      answer = std::get<Effect>(effect);
      answered->Set();
    };
    Step(input);
    answered->WaitUntil(Now() + timeout);
    awaited_ = nullptr;
    if (!answer.has_value())
      return absl::UnavailableError("timed out: " + core().DescribeOpening());
    return *std::move(answer);
  }

  void Take(const follow::FollowerInput& input) override {
    if (core().phase() == Phase::kFenced && std::holds_alternative<quorum::NodeUp>(input)) return;
    Step(As<compute::VolumeInput, compute::VolumeTick>(input));
  }

  void Step(const compute::VolumeInput& input) {
    Visit([&](compute::PagedVolume& volume, Instant now, compute::PagedVolume::Effects& out) {
      volume.Step(input, now, out);
    });
  }

  bool Visit(Visitor visitor) override {
    if (!actor().alive()) return false;
    compute::PagedVolume::Effects effects;
    visitor(volume_, Now(), effects);
    if (++visits_ % 16 == 0) volume_.CheckInvariants();
    if (replica_ != nullptr) replica_->observer(volume_, replica_->core);
    if (cache_file_.has_value()) cache_file_->CarryOut(volume_, effects);
    size_t ordered = 0;
    for (const compute::VolumeEffect& effect : effects.volume) {
      if (const auto* issued = std::get_if<quorum::MtrIssued>(&effect)) {
        TellIssued(*issued, effects.ordered[ordered++]);
      }
      Carry(effect);
      if (awaited_ != nullptr) awaited_(effect);
    }
    for (const compute::PageReads::Ask& ask : effects.asks) AskForPage(ask);
    for (const auto& tell : effects.told) tell();
    TickAt(volume_.NextDeadline(Now()));
    return true;
  }
  bool Look(absl::FunctionRef<void(const compute::PagedVolume&)> looker) const override {
    looker(volume_);
    return true;
  }
  CommitTime WallClock() const override { return CommitTime(Now().nanos() / 1000); }

  void Carry(const compute::VolumeEffect& effect) {
    if (const auto* send = std::get_if<quorum::Send>(&effect)) {
      Send(*send);
    } else if (const auto* opening = std::get_if<compute::OpeningSend>(&effect)) {
      const auto* begin = std::get_if<quorum::Begin>(&opening->send.request);
      if (begin != nullptr) Tell(OpeningBegins{id(), begin->to.epoch});
      Send(opening->send);
    } else if (const auto* moved = std::get_if<quorum::VdlMoved>(&effect)) {
      Tell(VdlMoved{id(), core().epoch(), moved->vdl});
    } else if (const auto* began = std::get_if<compute::TenureBegan>(&effect)) {
      Tell(EpochOpened{id(), &began->start});
    } else if (const auto* ended = std::get_if<compute::CommitsEnded>(&effect)) {
      for (const auto& waiter : ended->waiters) waiter.done(ended->status);
    } else if (std::holds_alternative<quorum::NodesWanted>(effect)) {
      quorum::NodesListed listed;
      for (const quorum::RosterNode& node : cluster().roster) listed.nodes[node.node].az = node.az;
      At(Now(), [this, listed] { Step(listed); });
    }
  }

  void TellIssued(const quorum::MtrIssued& issued, const compute::PagedEffects::Ordered& ordered) {
    std::vector<PageWrite> writes;
    for (const compute::Mtr::Change& change : ordered.mtr->changes()) {
      writes.push_back(
          {change.page, change.kind, change.offset, std::string(ordered.mtr->BytesOf(change))});
    }
    Tell(MtrIssued{id(), core().epoch(), issued.first_lsn, issued.commit_lsn, &writes,
                   ordered.time});
  }

  void AskForPage(const compute::PageReads::Ask& ask) {
    Read(ask.node, ask.question, [this, ask](std::optional<PageOutcome> outcome) {
      compute::SegmentAnswered answered{ask.member, absl::UnavailableError("no answer")};
      if (outcome.has_value()) answered.answer = *std::move(outcome);
      Visit([&](compute::PagedVolume& volume, Instant now, compute::PagedVolume::Effects& out) {
        volume.Answered(ask.read, answered, now, out);
      });
    });
  }

  const compute::OpenOptions options_;
  const RoleObserver observer_;
  const TimelineId timeline_;
  const std::unique_ptr<ObservedReplica> replica_;  // may be null
  compute::PagedVolume volume_;
  std::optional<SimCacheFile> cache_file_;
  std::function<void(const compute::VolumeEffect&)> awaited_;
  uint64_t visits_ = 0;
};

}  // namespace

absl::StatusOr<std::shared_ptr<compute::Volume>> OpenSiteVolume(const Access& access,
                                                                const compute::VolumeEntry& entry,
                                                                const compute::OpenOptions& options,
                                                                RoleObserver observer) {
  const auto host = std::make_shared<SiteVolume>(access, entry, options, std::move(observer));
  std::shared_ptr<compute::Volume> volume(host.get(), [host](compute::Volume*) { host->Close(); });
  absl::Status status = host->Open();
  if (status.ok() && options.read_only && !options.claim.term.has_value()) {
    status = CheckReadable(host->Status().manifest.replication, entry.name);
  }
  if (!status.ok()) return status;
  return volume;
}

absl::StatusOr<std::shared_ptr<compute::Volume>> OpenSiteReplica(
    const Access& access, const compute::VolumeEntry& entry, const compute::OpenOptions& options,
    const replica::ReplicaOptions& replica, ReplicaObserver observer) {
  const auto host =
      std::make_shared<SiteVolume>(access, entry, options, nullptr,
                                   std::make_unique<ObservedReplica>(replica, std::move(observer)));
  std::shared_ptr<compute::Volume> volume(host.get(), [host](compute::Volume*) { host->Close(); });
  if (absl::Status status = host->Open(); !status.ok()) return status;
  return volume;
}

}  // namespace hexad::sim
