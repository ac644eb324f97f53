#include "tests/sim/replication/sim_site.h"

#include "replication/follow/page_scanner.h"
#include "tests/sim/replication/commit_model.h"

namespace hexad::sim {
namespace {

class SiteLogReader final : public follow::LogReader, private Connection {
 public:
  SiteLogReader(const Access& access, follow::Follower core)
      : LogReader(access.actor.port(), std::move(core)), Connection(access) {
    Dial();
    Step(follow::FollowerTick{});
  }

 private:
  void Take(const follow::FollowerInput& input) override { Step(input); }
  void Carry(follow::Follower::Effects sends, Instant deadline) override {
    for (const quorum::Send& send : sends) Send(send);
    TickAt(deadline);
  }
};

class SiteClone final : private Connection {
 public:
  SiteClone(const Access& access, backtrack::CloneOptions options)
      : Connection(access), core_(std::move(options)), ended_(access.actor.port().NewEvent()) {}

  absl::StatusOr<backtrack::Cloned> Run() {
    Dial();
    Step(backtrack::CloneStart{});
    ended_->WaitUntil(Instant::Never());
    return result_;
  }

 private:
  void Take(const follow::FollowerInput& input) override {
    Step(As<backtrack::CloneInput, backtrack::CloneTick>(input));
  }

  void Step(const backtrack::CloneInput& input) {
    backtrack::Clone::Effects effects;
    core_.Step(input, Now(), effects);
    core_.CheckInvariants();
    for (const backtrack::CloneEffect& effect : effects) {
      if (const auto* cloned = std::get_if<backtrack::Cloned>(&effect)) result_ = *cloned;
      if (const auto* bad = std::get_if<backtrack::CloneFailed>(&effect)) result_ = bad->status;
      const auto* send = std::get_if<quorum::Send>(&effect);
      send != nullptr ? Send(*send) : ended_->Set();
    }
    TickAt(core_.NextDeadline());
  }

  backtrack::Clone core_;
  const std::shared_ptr<compute::Event> ended_;
  absl::StatusOr<backtrack::Cloned> result_ = absl::CancelledError("the process is dead");
};

// Equal results mean that all nodes ran in between. Nothing if one is down.
std::optional<uint64_t> SumOfLives(Fabric& fabric) {
  uint64_t lives = 0;
  for (NodeIndex node = 0; node < fabric.nodes(); ++node) {
    if (fabric.node(node).core() == nullptr) return std::nullopt;
    lives += fabric.node(node).process().life();
  }
  return lives;
}

}  // namespace

std::shared_ptr<follow::LogReader> SimSite::Follow(const compute::VolumeEntry& volume,
                                                   const follow::FollowerOptions& options) {
  follow::FollowerOptions varied = options;
  varied.only_announced = access_.cluster.only_announced();
  return std::make_shared<SiteLogReader>(
      access_, follow::Follower(volume.NamedManifest(), varied, Random()));
}

absl::Status SimSite::ReachNames() {
  const bool is_cut_off = access_.is_far && access_.cluster.partitions > 0;
  const Duration one_way = access_.is_far ? access_.cluster.distance : Duration::Micros(300);
  if (!access_.actor.port().Pause(is_cut_off ? Duration::Millis(500) : one_way * 2)) {
    return absl::CancelledError("the process is dead");
  }
  return is_cut_off ? absl::UnavailableError("the other region is unreachable") : absl::OkStatus();
}

absl::StatusOr<compute::VolumeEntry> SimSite::Find(const std::string& name) {
  if (absl::Status status = ReachNames(); !status.ok()) return status;
  const auto found = access_.cluster.names.find(name);
  if (found == access_.cluster.names.end()) return absl::NotFoundError("no volume " + name);
  return found->second;
}

absl::Status SimSite::CheckFree(const std::string& name) {
  const auto entry = Find(name);
  if (entry.ok()) return absl::AlreadyExistsError("volume " + name + " exists already");
  return absl::IsNotFound(entry.status()) ? absl::OkStatus() : entry.status();
}

absl::Status SimSite::Register(const compute::VolumeEntry& entry) {
  if (absl::Status status = CheckFree(entry.name); !status.ok()) return status;
  if (access_.actor.Step()) access_.cluster.names.emplace(entry.name, entry);
  return ReachNames();
}

// It needs all nodes, because no repairer would make a missing segment.
absl::Status SimSite::Create(const std::string& name, const compute::CreateOptions& options) {
  if (absl::Status status = CheckFree(name); !status.ok()) return status;
  Fabric& fabric = *access_.cluster.fabric;
  const std::optional<uint64_t> lives = SumOfLives(fabric);
  if (!lives.has_value()) return absl::UnavailableError("a node is down");
  compute::VolumeEntry entry{
      name, TimelineId(Random()), options.page_size, options.pages_per_pg, options.retention,
      {},   options.replication};
  quorum::Membership& first = entry.first_pg;
  first.pg = quorum::MakePgId(entry.timeline, 0);
  first.members = quorum::PlaceSegments(first.pg.value(), access_.cluster.roster, 6).value();
  quorum::CreateSegment create;
  create.to = {entry.timeline, first.pg, EpochId::Root(), first.epoch};
  create.membership = first;
  create.page_size = entry.page_size;
  create.page_count = entry.pages_per_pg;
  for (NodeIndex node = 0; node < fabric.nodes(); ++node) {
    fabric.node(node).Give(storage_node::RequestReceived{{}, create});
  }
  access_.actor.port().Pause(Duration::Millis(30));
  return SumOfLives(fabric) == lives ? Register(entry) : absl::UnavailableError("a node stopped");
}

absl::StatusOr<compute::ClonedVolume> SimSite::Clone(const compute::CloneSpec& spec) {
  auto entry = Find(spec.parent);
  if (!entry.ok()) return entry.status();
  if (absl::Status status = CheckFree(spec.name); !status.ok()) return status;
  backtrack::CloneOptions options;
  options.parent = entry->NamedManifest();
  options.at = spec.at;
  options.timeline = TimelineId(Random());
  options.name = spec.name;
  options.at_least = spec.at_least;
  options.freshness = access_.cluster.core.freshness;
  options.seed = Random();
  const auto cloned = SiteClone(access_, std::move(options)).Run();
  if (!cloned.ok()) return cloned.status();
  entry->name = spec.name;
  entry->timeline = cloned->manifest.timeline;
  entry->retention = cloned->manifest.retention;
  entry->replication = cloned->manifest.replication;
  if (absl::Status status = Register(*entry); !status.ok()) return status;
  return compute::ClonedVolume{*std::move(entry), cloned->forked_at};
}

absl::StatusOr<std::shared_ptr<compute::Volume>> SimSite::Open(
    const std::string& name, const compute::OpenOptions& options) {
  const auto entry = Find(name);
  if (!entry.ok()) return entry.status();
  return OpenSiteVolume(access_, *entry, options, observer_);
}

absl::StatusOr<SimSite::Contents> SimSite::ReadVolume(const std::string& name,
                                                      std::optional<Lsn> at) {
  compute::OpenOptions options;
  options.read_only = true;
  const auto volume = Open(name, options);
  if (!volume.ok()) return volume.status();
  const absl::StatusOr<std::shared_ptr<const compute::ReadView>> view =
      at.has_value() ? (*volume)->PinReadPointAt(*at) : (*volume)->PinReadPoint();
  if (!view.ok()) return view.status();
  Contents contents{(*volume)->Status().manifest, (*view)->read_point()};
  std::vector<PageNo> numbers;
  while (!contents.read_point.IsNone() && numbers.size() < (*volume)->pages_with_pg()) {
    numbers.emplace_back(static_cast<uint32_t>(numbers.size()));
  }
  const auto read = follow::ReadAll(**volume, port(), numbers, contents.read_point);
  if (!read.ok()) return read.status();
  if (!access_.actor.alive()) return absl::CancelledError("the process is dead");
  ModelPages pages;
  for (size_t i = 0; i < numbers.size(); ++i) pages.Set(numbers[i], (*read)[i].page);
  contents.digest = pages.digest();
  return contents;
}

}  // namespace hexad::sim
