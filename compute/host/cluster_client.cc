#include "compute/host/cluster_client.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "backtrack/live_writer.h"
#include "backtrack/time_lookup.h"
#include "compute/core/user_error.h"
#include "compute/host/cache_options.h"
#include "compute/host/clone_run.h"
#include "compute/host/lease_return.h"
#include "compute/host/volume_host.h"
#include "compute/host/volume_names.h"
#include "compute/io/clocks.h"
#include "compute/io/gather.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/io/segment_creation.h"
#include "compute/repair/core/placement.h"
#include "compute/repair/drops.h"
#include "compute/repair/give_orders.h"
#include "compute/repair/repair_registers.h"
#include "compute/repair/survey.h"
#include "process/status_macros.h"
#include "proto/release.h"
#include "proto/repair_codec.h"
#include "quorum/lease.h"
#include "quorum/log/record.h"

namespace hexad::compute {
namespace {

using proto::tls::Role;

constexpr uint64_t kDefaultPgBytes = uint64_t{1} << 30;
constexpr Duration kNameTimeout = Duration::Seconds(5);
constexpr Duration kCreateTimeout = Duration::Seconds(5);
constexpr Duration kCreateGrace = Duration::Seconds(1);
constexpr Duration kDescribeTimeout = Duration::Seconds(2);
constexpr Duration kLeaseReturnTimeout = Duration::Seconds(1);

absl::Status CheckOptions(const CreateOptions& options) {
  if (absl::Status status = options.retention.Check(); !status.ok()) return status;
  if (absl::Status status = options.replication.Check(); !status.ok()) return status;
  if (!quorum::IsValidPageSize(options.page_size)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "page size ", options.page_size, ": it must be a power of two, 4,096 to 65,536 bytes"));
  }
  const auto quorums =
      quorum::QuorumSet::KOfN(static_cast<int>(options.write), static_cast<int>(options.of));
  return quorums.status();
}

bool HasOwnCommit(const VolumeStatus& volume) {
  return volume.history.has_value() &&
         volume.history->path.Visible(volume.manifest.timeline, volume.vdl);
}

absl::Status CountUse(RegisterClient& registers, const VolumeEntry& entry) {
  return ChangePolicy(registers, entry.name, entry.timeline,
                      [](VolumePolicy& policy) { policy.NoteUse(WallClockNow().value() / 1'000); });
}

// REQUIRES: others can see the use by now (servers/core/branch_expiry.h).
absl::Status RecordUse(RegisterClient& registers, const VolumeEntry& entry) {
  return entry.policy.expire_ms == 0 ? absl::OkStatus() : CountUse(registers, entry);
}

// A drop record may announce a move of the name. Then either this use makes the move fail, or the name has
// moved and this is NOT_FOUND (docs/internals/forks.md, "Moving a name"). REQUIRES: the epoch has begun.
absl::Status RecordWriter(RegisterClient& registers, const VolumeEntry& entry) {
  ASSIGN_OR_RETURN(const std::string drop, registers.Peek(DropKey(entry.timeline), kNameTimeout));
  return drop.empty() ? RecordUse(registers, entry) : CountUse(registers, entry);
}

// Reading needs no write quorum, and without one no branch expires.
absl::Status RecordSnapshotUse(RegisterClient& registers, const VolumeEntry& entry) {
  const absl::Status recorded = RecordUse(registers, entry);
  return absl::IsNotFound(recorded) ? recorded : absl::OkStatus();
}

TimelineId ReplacedBy(const CloneSpec& spec) {
  return spec.policy.has_value() ? spec.policy->moved_from : TimelineId();
}

VolumePolicy PolicyOfClone(const CloneSpec& spec, const VolumeEntry& parent,
                           const backtrack::Cloned& cloned) {
  const std::optional<SnapshotInfo>& source = parent.policy.snapshot;
  VolumePolicy policy = spec.policy.value_or(
      VolumePolicy{.parent = source.has_value() ? source->volume : parent.name,
                   .created_ms = WallClockNow().value() / 1'000,
                   .id = spec.id,
                   .parent_id = source.has_value() ? source->volume_id : parent.id()});
  // It belongs to the data, so a snapshot and a move also take it from their source.
  policy.past_copy_ms = parent.policy.past_copy_ms;
  const bool is_past = source.has_value() || !std::holds_alternative<backtrack::CloneNow>(spec.at);
  if (is_past && !spec.policy.has_value())
    policy.past_copy_ms = std::max(policy.created_ms, policy.past_copy_ms + 1);
  policy.rewinds = std::max(policy.rewinds, parent.policy.rewinds);
  if (policy.snapshot.has_value()) {
    policy.snapshot->timeline = source.has_value() ? source->timeline : parent.timeline;
    policy.snapshot->lsn = cloned.forked_at.lsn;
    policy.snapshot->commit_us = cloned.forked_at.time.value();
    // A late one has commits from after its period began.
    if (int64_t& time_ms = policy.snapshot->time_ms;
        policy.snapshot->kind == SnapshotKind::kAutomatic)
      time_ms = std::max(time_ms, (policy.snapshot->commit_us + 999) / 1'000);
  } else if (spec.policy.has_value()) {
    policy.moved_to = cloned.manifest.timeline;
  }
  return policy;
}

// Where to fork a volume that this process need not have open.
absl::StatusOr<backtrack::ForkTarget> ForkTargetAt(Cluster& cluster, const VolumeEntry& entry,
                                                   CommitTime time) {
  OpenOptions options;
  options.read_only = true;
  ASSIGN_OR_RETURN(const std::shared_ptr<Volume> snapshot, cluster.Open(entry.name, options));
  if (snapshot->Status().manifest.timeline != entry.timeline) {
    return MakeUserError(UserError::kRetry,
                         absl::StrCat("volume ", entry.name, " was replaced meanwhile"));
  }
  ASSIGN_OR_RETURN(const backtrack::CommitsAround then, snapshot->Locate(time));
  return backtrack::ForkTargetOf(then, time, snapshot->vdl());
}

}  // namespace

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Connect(const topology::Topology& topology,
                                                          Duration timeout) {
  auto nodes = ConnectNodes(topology, timeout);
  if (!nodes.ok()) return nodes.status();
  return std::make_unique<ClusterClient>(*std::move(nodes));
}

ClusterClient::ClusterClient(std::shared_ptr<const ClusterNodes> nodes,
                             std::optional<process::CacheSettings> cache)
    : cache_(std::move(cache)),
      nodes_(std::move(nodes)),
      calls_(std::make_shared<GrpcNodeCalls>(nodes_)),
      registers_(calls_) {}

absl::StatusOr<ClusterView> ClusterClient::ViewForPlacing(size_t copies) {
  ClusterView view{nodes_->id, nodes_->roster, {}, {}, NodeOrders(), {}};
  for (const auto& [id, channel] : nodes_->directory->Known()) view.nodes[id] = channel->az();
  if (view.nodes.size() > copies) {  // otherwise there is no choice
    // No volume waits for orders that cannot be read: a repair moves what lands on a drained node.
    view.orders = ReadOrders(registers_, kDescribeTimeout).value_or(NodeOrders());
  }
  for (const v1::NodeDescription& node : DescribeNodes(false, kDescribeTimeout)) {
    auto report = proto::FromWire(node);
    if (!report.ok()) return report.status();
    view.reports[NodeId(node.node())] = *std::move(report);
  }
  return view;
}

// The segments first, then the name: a name never points to nothing. What is left of an attempt
// that died in between is six empty segments that nobody knows.
absl::Status ClusterClient::Create(const std::string& name, const CreateOptions& options) {
  if (const absl::Status status = quorum::CheckVolumeName(name); !status.ok()) return status;
  if (const absl::Status status = CheckOptions(options); !status.ok()) return status;
  if (auto may = nodes_->Require(Role::kWriter, "creating a volume"); !may.ok()) return may;
  RETURN_IF_ERROR(CheckNameIsFree(name));

  VolumeEntry entry;
  entry.name = name;
  entry.timeline = TimelineId(RandomNumber());
  entry.page_size = options.page_size;
  entry.pages_per_pg = options.pages_per_pg != 0
                           ? options.pages_per_pg
                           : static_cast<uint32_t>(kDefaultPgBytes / options.page_size);
  entry.retention = options.retention;
  entry.replication = options.replication;
  entry.policy.created_ms = WallClockNow().value() / 1'000;
  entry.policy.id = entry.id();
  entry.policy.snapshots_ms = options.snapshots_ms;
  entry.policy.max_bytes = options.max_bytes;
  if (options.replication.role == quorum::VolumeRole::kRestoring)
    entry.policy.past_copy_ms = entry.policy.created_ms;
  entry.first_pg.pg = quorum::MakePgId(entry.timeline, 0);
  entry.first_pg.write = options.write;
  nodes_->directory->Refresh();
  const auto view = ViewForPlacing(options.of);
  if (!view.ok()) return view.status();
  const int copies = static_cast<int>(options.of);
  auto members =
      quorum::PlaceSegments(entry.first_pg.pg.value(), DisksForNewPg(*view, copies), copies);
  if (!members.ok()) return members.status();
  entry.first_pg.members = *std::move(members);
  ASSIGN_OR_RETURN(const std::string before, MarkName(name));

  quorum::CreateSegment create;
  create.to =
      quorum::Envelope{entry.timeline, entry.first_pg.pg, EpochId::Root(), entry.first_pg.epoch};
  create.membership = entry.first_pg;
  create.page_size = entry.page_size;
  create.first_page = PageNo(0);
  create.page_count = entry.pages_per_pg;
  RETURN_IF_ERROR(CreateSegments(nodes_, create, kCreateGrace, kCreateTimeout));
  RETURN_IF_ERROR(RegisterName(entry, before, {entry.first_pg}));
  // Until now the timeline was an orphan, which an operator may drop.
  const auto drop = registers_.Peek(DropKey(entry.timeline), kNameTimeout);
  if (!drop.ok() || drop->empty()) return drop.status();
  RETURN_IF_ERROR(DropName(registers_, name, entry.timeline, RandomNumber()));
  return absl::NotFoundError(absl::StrCat("volume ", name, " was dropped meanwhile"));
}

// Unlike MarkName, this needs no write quorum.
absl::Status ClusterClient::CheckNameIsFree(const std::string& name) {
  ASSIGN_OR_RETURN(const std::string value, registers_.Peek(NameKey(name), kNameTimeout));
  return MarkFreeName(value, name, RandomNumber()).status();
}

absl::StatusOr<std::string> ClusterClient::MarkName(const std::string& name) {
  return registers_.Change(NameKey(name), kNameTimeout, [&name](const std::string& now) {
    return MarkFreeName(now, name, RandomNumber());
  });
}

// A timeline counts as dropped once its name points elsewhere, so a move records that first.
absl::StatusOr<std::string> ClusterClient::PrepareName(const CloneSpec& spec) {
  if (ReplacedBy(spec) == TimelineId()) return MarkName(spec.name);
  RETURN_IF_ERROR(RecordDrop(registers_, ReplacedBy(spec), spec.name, kNameTimeout));
  return registers_.Decide(NameKey(spec.name), kNameTimeout);
}

absl::Status ClusterClient::RegisterName(const VolumeEntry& entry, const std::string& before,
                                         const std::vector<quorum::Membership>& pgs) {
  absl::Status refused;
  const auto change = [&](const std::string& now) {
    auto value = entry.policy.moved_from == TimelineId() ? RegisterVolume(now, before, entry)
                                                         : MoveName(now, before, entry);
    refused = value.status();
    return value;
  };
  absl::Status named = registers_.Change(NameKey(entry.name), kNameTimeout, change).status();
  // A change that got no answer may still be decided: then it is a volume, and else an orphan.
  if (!named.ok() && named == refused) Forget(entry.name, entry.timeline, pgs);
  return named;
}

// The clone first, then the name: nobody opens what may not be whole. A creator that dies in
// between leaves a clone without a name, which somebody drops later (compute/host/orphan_clones.h).
absl::StatusOr<ClonedVolume> ClusterClient::Clone(const CloneSpec& spec) {
  if (const absl::Status status = quorum::CheckVolumeName(spec.name); !status.ok()) return status;
  if (auto may = nodes_->Require(Role::kWriter, "cloning a volume"); !may.ok()) return may;
  const auto parent = Find(spec.parent);
  if (!parent.ok()) return parent.status();
  if (ReplacedBy(spec) == TimelineId()) RETURN_IF_ERROR(CheckNameIsFree(spec.name));
  if (spec.policy.has_value() && Condition().level < proto::kSnapshotLevel) {
    return absl::FailedPreconditionError(
        "snapshots need the cluster's upgrade to be finished: hexad upgrade --finish");
  }

  backtrack::CloneOptions options;
  options.parent = parent->NamedManifest();
  options.at = spec.at;
  if (const auto* time = std::get_if<CommitTime>(&spec.at)) {
    ASSIGN_OR_RETURN(const backtrack::ForkTarget fork, ForkTargetAt(*this, *parent, *time));
    std::visit([&options](const auto& at) { options.at = at; }, fork);
  }
  // If `hexad recover` had to cut the snapshot, this fails instead of giving an older state.
  if (const auto& snapshot = parent->policy.snapshot)
    options.at = snapshot->lsn.IsNone() ? backtrack::CloneTarget() : snapshot->lsn;
  options.timeline = TimelineId(RandomNumber());
  options.name = spec.name;
  options.retention = spec.retention;
  options.at_least = spec.at_least;
  options.seed = RandomNumber();
  ASSIGN_OR_RETURN(const std::string before, PrepareName(spec));
  CloneOutcome made = RunClone(nodes_, options);
  if (FinishRecovery(spec.parent, made.status)) made = RunClone(nodes_, options);
  if (!made.status.ok()) {
    if (made.remains.has_value()) Forget(spec.name, options.timeline, made.remains->pgs);
    return made.status;
  }
  const quorum::Manifest& manifest = made.cloned->manifest;
  VolumeEntry entry = *parent;
  entry.name = spec.name;
  entry.timeline = manifest.timeline;
  entry.retention = manifest.retention;
  entry.replication = manifest.replication;
  entry.policy = PolicyOfClone(spec, *parent, *made.cloned);
  entry.policy.id = entry.id();
  entry.backtrack_times.clear();
  RETURN_IF_ERROR(RegisterName(entry, before, manifest.pgs));
  if (spec.policy.has_value()) return ClonedVolume{std::move(entry), made.cloned->forked_at};
  // A parent that has expired just now had no child yet, and the clone does not need its name.
  if (auto used = RecordUse(registers_, *parent); !used.ok() && !absl::IsNotFound(used))
    return used;
  return ClonedVolume{std::move(entry), made.cloned->forked_at};
}

void ClusterClient::Forget(const std::string& name, TimelineId timeline,
                           const std::vector<quorum::Membership>& pgs) {
  quorum::DropCopies drop{nodes_->id, timeline, {}};
  for (const quorum::Membership& pg : pgs) drop.pgs.push_back(pg.pg);
  AddressedOrders orders;
  for (const auto& [node, az] : calls_->Nodes()) orders.emplace_back(node, drop);
  if (std::ranges::all_of(GiveOrders(*calls_, orders, kDescribeTimeout), &absl::Status::ok)) return;
  // If this fails too, what remains is an orphan like any other.
  RecordDrop(registers_, timeline, name, kDescribeTimeout).IgnoreError();
}

absl::StatusOr<VolumeEntry> ClusterClient::Find(const std::string& name) {
  if (const absl::Status status = quorum::CheckVolumeName(name); !status.ok()) return status;
  auto value = registers_.Read(NameKey(name), kNameTimeout);
  const bool is_unconfirmed = absl::IsAborted(value.status());
  if (is_unconfirmed) value = registers_.Peek(NameKey(name), kNameTimeout);
  if (!value.ok()) return value.status();
  auto entry = DecodeName(name, *value);
  if (!entry.ok()) return entry.status();
  if (entry->has_value()) return **std::move(entry);
  // After NOT_FOUND, callers delete what belongs to the volume. The role `reader` cannot do that.
  if (is_unconfirmed && calls_->may_propose()) {
    return absl::UnavailableError(absl::StrCat("too few nodes respond to confirm that volume ",
                                               name, " was dropped; start the others"));
  }
  return absl::NotFoundError(
      absl::StrCat("no volume ", name, "; create it: hexad volume create ", name));
}

absl::StatusOr<std::vector<VolumeEntry>> ClusterClient::List() {
  return ListEntries(/*snapshots=*/false);
}

absl::StatusOr<std::vector<VolumeEntry>> ClusterClient::ListSnapshots() {
  return ListEntries(/*snapshots=*/true);
}

// A third of the nodes can be full without stopping writes.
ClusterCondition ClusterClient::Condition() {
  const auto nodes = DescribeNodes(false, kDescribeTimeout);
  ClusterCondition condition;
  size_t scarce = 0;
  for (const v1::NodeDescription& node : nodes) {
    condition.level = std::max(condition.level, node.level());
    scarce += quorum::DiskSpace{node.free_share_bytes(), node.reserve_share_bytes()}.is_scarce();
  }
  condition.is_disk_scarce = 3 * scarce > nodes.size();
  return condition;
}

absl::StatusOr<std::vector<VolumeEntry>> ClusterClient::ListEntries(bool snapshots) {
  const auto values = registers_.ReadAll(kNamePrefix, kDescribeTimeout);
  if (!values.ok()) return values.status();
  std::vector<VolumeEntry> entries;
  for (const auto& [key, value] : *values) {
    auto entry = DecodeName(key.substr(sizeof kNamePrefix - 1), value);
    if (!entry.ok()) return entry.status();
    if (entry->has_value() && (*entry)->policy.snapshot.has_value() == snapshots)
      entries.push_back(**std::move(entry));
  }
  return entries;
}

std::vector<v1::NodeDescription> ClusterClient::DescribeNodes(bool with_segments,
                                                              Duration patience) {
  using Descriptions = Gather<v1::NodeDescription>;
  const NodeDirectory::Channels channels = nodes_->directory->Refresh();
  auto gather = std::make_shared<Descriptions>(channels.size(), nodes_->port->NewEvent(),
                                               [](const auto&) { return false; });
  v1::DescribeRequest ask;
  ask.set_with_segments(with_segments);
  ask.set_with_pgs(with_segments);
  size_t i = 0;
  for (const auto& [id, channel] : channels) {
    channel->Describe(ask, patience,
                      [gather, i](auto answer) { gather->Add(i, std::move(answer)); });
    ++i;
  }
  std::vector<v1::NodeDescription> described;
  for (auto& answer : gather->WaitUntil(nodes_->port->Now() + patience)) {
    if (!answer.has_value() || !answer->ok()) continue;
    if (ClusterId((*answer)->cluster()) == nodes_->id) described.push_back(**std::move(answer));
  }
  return described;
}

absl::StatusOr<int> ClusterClient::DropOrphanClones() {
  const absl::MutexLock one_at_a_time(&orphans_mutex_);
  const ClusterView view = ClusterSurvey(calls_).Take();
  const std::vector<StrayTimeline> orphans = AssessHealth(view).orphans;
  std::vector<FoundClone> found;
  for (const StrayTimeline& orphan : orphans) {
    // Without its name, which only the first PG has, its creator cannot be fenced.
    if (orphan.is_clone && !orphan.name.empty()) found.push_back({orphan.timeline, orphan.name});
  }
  const auto owner_of = [&](const std::string& name) -> absl::StatusOr<TimelineId> {
    const auto entry = Find(name);
    if (absl::IsNotFound(entry.status())) return TimelineId();
    if (!entry.ok()) return entry.status();
    return entry->timeline;
  };
  int dropped = 0;
  absl::Status failed;
  for (const FoundClone& clone : orphans_.ToDrop(found, nodes_->port->Now(), owner_of)) {
    const absl::Status done = DropOrphan(
        calls_, view, *std::ranges::find(orphans, clone.timeline, &StrayTimeline::timeline));
    if (done.ok()) ++dropped;
    if (!absl::IsAlreadyExists(done)) failed.Update(done);
  }
  if (!failed.ok()) return failed;
  return dropped;
}

absl::Status ClusterClient::Drop(const std::string& name, bool force) {
  if (auto may = nodes_->Require(Role::kCompute, "dropping a volume"); !may.ok()) return may;
  const auto entry = Find(name);
  if (!entry.ok()) return entry.status();
  if (auto may = CheckUnprotected(entry->policy, name); !may.ok()) return may;
  RETURN_IF_ERROR(ConfirmName(registers_, name, entry->timeline));
  return DropVolume(calls_, entry->timeline, {name, entry->first_pg.pg}, force);
}

absl::StatusOr<std::shared_ptr<Volume>> ClusterClient::Open(const std::string& name,
                                                            const OpenOptions& options) {
  if (options.writer.lal == 0 || options.writer.lal > quorum::kMaxLal) {
    return absl::InvalidArgumentError(absl::StrCat("LAL ", options.writer.lal, ": it must be 1 to ",
                                                   quorum::kMaxLal,
                                                   ", which every opening counts on"));
  }
  if (!quorum::IsValidLeaseLength(options.lease.length)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a lease of ", options.lease.length.millis(), " ms: it must be a multiple of ",
        quorum::kLeaseUnit.millis(), " ms, up to ", quorum::kMaxLeaseLength.millis(), " ms"));
  }
  if (options.follow && !options.read_only) {
    return absl::InvalidArgumentError("OpenOptions::follow needs read_only: replicas do not write");
  }
  if (options.only_at.has_value() && (!options.read_only || options.follow))
    return absl::InvalidArgumentError("OpenOptions::only_at needs read_only, and excludes follow");
  if (options.only_at == Volume::kNewest)
    return absl::OutOfRangeError("that read point lies above every VDL");
  absl::Status may = options.read_only ? nodes_->Require(Role::kReader, "reading a volume")
                                       : nodes_->Require(Role::kWriter, "writing to a volume");
  if (!may.ok()) return may;
  auto entry = Find(name);
  if (!entry.ok()) return entry.status();
  if (entry->policy.snapshot.has_value() && !options.read_only)
    return absl::FailedPreconditionError(absl::StrCat(name, " is a snapshot; clone it to write"));
  if (options.backtrack && !options.read_only && options.claim.role == quorum::VolumeRole::kPrimary)
    may = CheckUnprotected(entry->policy, name);
  if (!may.ok()) return may;
  nodes_->directory->Refresh();
  OpenOptions cached = options;
  cached.writer.yields_space = entry->policy.is_branch();
  if (const auto* time =
          options.backtrack ? std::get_if<CommitTime>(&*options.backtrack) : nullptr) {
    ASSIGN_OR_RETURN(cached.backtrack, ForkTargetAt(*this, *entry, *time));
  }
  if (cache_.has_value() && (!options.read_only || options.follow))
    ApplyCacheSettings(*cache_, cached);
  auto host = std::make_shared<VolumeHost>(nodes_, *entry, cached);
  absl::Status opened = host->Open();
  if (FinishRecovery(name, opened)) {
    host = std::make_shared<VolumeHost>(nodes_, *entry, std::move(cached));
    opened = host->Open();
  }
  if (!opened.ok()) return opened;
  // The user's handle closes the host: its streams and timers hold it only while they run.
  std::shared_ptr<Volume> volume(host.get(), [host](Volume*) { host->Close(); });
  if (options.read_only && !options.claim.term.has_value()) {
    const absl::Status readable = CheckReadable(volume->Status().manifest.replication, name);
    if (!readable.ok()) return readable;
  }
  if (options.only_at.has_value() && entry->policy.expire_ms > 0 && calls_->may_propose()) {
    const auto held = volume->PinReadPointAt(*options.only_at);  // its hold outlasts the view
    if (held.ok()) RETURN_IF_ERROR(RecordSnapshotUse(registers_, *entry));
  }
  if (options.read_only) return volume;
  // The creation may be unfinished, unless an earlier writer has confirmed it and committed.
  if (!HasOwnCommit(volume->Status())) may = ConfirmName(registers_, name, entry->timeline);
  if (may.ok()) may = RecordWriter(registers_, *entry);
  if (!may.ok()) return may;
  return volume;
}

bool ClusterClient::FinishRecovery(const std::string& name, const absl::Status& read_error) {
  if (!backtrack::NeedsRecovery(read_error)) return false;
  OpenOptions writer;
  writer.automatic = true;
  // A writer that has just come has finished it. After another error, `read_error` says more.
  const absl::Status recovered = Open(name, writer).status();
  return recovered.ok() || backtrack::IsLiveWriter(recovered);
}

absl::Status ClusterClient::ReturnLease(const std::string& name, EpochId epoch) {
  if (quorum::LeaseLengthOf(epoch) == Duration()) return absl::OkStatus();  // nobody waits for it
  const auto entry = Find(name);
  if (!entry.ok()) return entry.status();
  return SendLeaseReturn(nodes_, *entry, epoch, kLeaseReturnTimeout);
}

}  // namespace hexad::compute
