// The node's own durable state: loading it, joining a cluster, registers, and dropping segments.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/core/node_core.h"
#include "storage-node/core/node_outlet.h"
#include "storage-node/core/scrub.h"
#include "storage-node/core/segment.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/log/segment_state.h"

namespace hexad::storage_node {

struct NodeCore::Loading {
  std::map<PgId, SegmentConfig> configs;
  std::map<PgId, FillRecord> fills;
  std::map<std::pair<PgId, TimelineId>, PartialCopy> partial;
  struct TimelineParts {
    EpochId promise;
    std::optional<quorum::PgPath> path;
    std::optional<quorum::Manifest> manifest;
    CoalescedMark coalesced;
    bool dropped = false;
  };
  std::map<std::pair<PgId, TimelineId>, TimelineParts> timelines;
};

NodeCore::NodeCore(NodeOptions options)
    : options_(std::move(options)),
      loading_(std::make_unique<Loading>()),
      prng_(options_.seed),
      scrub_(std::make_unique<Scrub>(options_, prng_.Next())),
      fill_share_(options_.fill) {}

NodeCore::~NodeCore() = default;

// --- loading -------------------------------------------------------------------------------------

namespace {

// Stores a decoded value, or says which key is damaged.
template <class T, class Target>
absl::Status Keep(absl::StatusOr<T> decoded, std::string_view key, Target& target) {
  if (!decoded.ok()) {
    return absl::DataLossError(
        absl::StrCat("meta ", std::string(key), ": ", decoded.status().ToString()));
  }
  target = *std::move(decoded);
  return absl::OkStatus();
}

}  // namespace

absl::Status NodeCore::LoadMeta(std::string_view key, std::string_view value) {
  INVARIANT(loading_ != nullptr);
  if (IsStampKey(key)) return stamps_.Load(key, value);
  const auto name = ParseMetaKey(key);
  if (!name.ok()) return name.status();
  const auto timeline = [&]() -> Loading::TimelineParts& {
    return loading_->timelines[{name->pg, name->timeline}];
  };
  switch (name->kind) {
    case MetaKind::kConfig:
      return Keep(DecodeConfig(value), key, loading_->configs[name->pg]);
    case MetaKind::kPromise:
      return Keep(DecodePromise(value), key, timeline().promise);
    case MetaKind::kPath:
      return Keep(DecodePath(value), key, timeline().path);
    case MetaKind::kManifest:
      return Keep(DecodeManifest(value), key, timeline().manifest);
    case MetaKind::kCoalesced:
      return Keep(DecodeCoalesced(value), key, timeline().coalesced);
    case MetaKind::kDropped:
      timeline().dropped = true;
      return absl::OkStatus();
    case MetaKind::kScrubCursor:
      scrub_->LoadCursor(value);
      return absl::OkStatus();
    case MetaKind::kRegister:
      return LoadRegister(name->register_key, key, value);
    case MetaKind::kIdentity: {
      absl::Status status = Keep(DecodeIdentity(value), key, identity_);
      latest_identity_ = identity_;
      return status;
    }
    case MetaKind::kPartial:
      return Keep(DecodePartial(value), key, loading_->partial[{name->pg, name->timeline}]);
    case MetaKind::kFill:
      return Keep(DecodeFill(value), key, loading_->fills[name->pg]);
  }
  InvariantFailed("a known MetaKind", __FILE__, __LINE__);
}

absl::Status NodeCore::LoadRegister(const std::string& name, std::string_view key,
                                    std::string_view value) {
  Register& loaded = registers_[name];
  auto status = Keep(DecodeRegister(value), key, loaded.durable);
  loaded.latest = loaded.durable;
  return status;
}

absl::StatusOr<std::vector<NodeCore::LogToLoad>> NodeCore::LogsToLoad() {
  INVARIANT(loading_ != nullptr);
  for (auto& [pg, config] : loading_->configs) {
    segments_[pg] =
        std::make_unique<Segment>(options_.node, std::move(config), options_.incarnation);
    const auto fill = loading_->fills.find(pg);
    if (fill == loading_->fills.end()) continue;
    segments_[pg]->membership().StartFill(std::move(fill->second));
    changing_.insert(pg);
  }
  for (auto& [key, parts] : loading_->timelines) {
    const auto segment = segments_.find(key.first);
    if (segment == segments_.end()) continue;  // without its config: what a drop left behind
    if (!parts.path.has_value()) {
      return absl::DataLossError(absl::StrCat("PG ", absl::Hex(key.first.value()), ", timeline ",
                                              absl::Hex(key.second.value()),
                                              ": its path is missing"));
    }
    segment->second->LoadTimeline(key.second,
                                  {parts.promise, *std::move(parts.path), std::move(parts.manifest),
                                   std::move(parts.coalesced), parts.dropped});
  }
  for (auto& [key, partial] : loading_->partial) {
    if (!segments_.contains(key.first) || loading_->timelines.contains(key)) continue;
    segments_[key.first]->rebuild().LoadPartial(key.second, std::move(partial));
    changing_.insert(key.first);
  }
  loading_.reset();
  stamps_.FinishLoading(identity_.cluster);
  std::vector<LogToLoad> logs;
  for (const auto& [pg, segment] : segments_) {
    segment->LoadedTimelines();
    segment->holds().StartGrace(options_.hold_grace);
    if (segment->clones().UnusedAncestor().has_value()) changing_.insert(pg);
    for (const LogToLoad& log : segment->LogsToLoad()) logs.push_back(log);
  }
  return logs;
}

absl::Status NodeCore::LoadBoxcar(PgId pg, TimelineId timeline, Lsn first_lsn, BytesRef bytes) {
  const auto segment = segments_.find(pg);
  INVARIANT(segment != segments_.end());
  auto status = segment->second->LoadBoxcar(timeline, first_lsn, std::move(bytes));
  hot_.Set(pg, segment->second->hot_bytes());
  return status;
}

void NodeCore::LoseLog(PgId pg, TimelineId timeline) {
  const auto segment = segments_.find(pg);
  INVARIANT(segment != segments_.end());
  segment->second->LoseLog(timeline);
}

// --- the cluster ---------------------------------------------------------------------------------

absl::Status NodeCore::CheckCluster(ClusterId cluster) const {
  if (!IsFormed()) {
    return absl::FailedPreconditionError(absl::StrCat(
        options_.node.value(),
        " belongs to no cluster: it is new, or its data is gone; it counts for no quorum"));
  }
  if (cluster == identity_.cluster) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(options_.node.value(), " belongs to cluster ",
                                                    absl::Hex(identity_.cluster.value()),
                                                    ", not to ", absl::Hex(cluster.value())));
}

absl::Status NodeCore::CheckVoter(ClusterId cluster, bool salvage) const {
  if (auto status = stamps_.CheckServing(); !status.ok() && !salvage) return status;
  if (auto status = CheckCluster(cluster); !status.ok() || identity_.votes) return status;
  return absl::FailedPreconditionError(
      absl::StrCat(options_.node.value(), " does not vote: its disk holds no seat"));
}

void NodeCore::On(const FormAsked& asked, Instant, Effects& out) {
  const auto done = [&](absl::Status status) {
    out.push_back(FormDone{asked.call, std::move(status)});
  };
  if (IsFormed()) return done(CheckCluster(asked.cluster));
  const quorum::RosterNode self{options_.node, options_.az, options_.incarnation};
  const bool listed =
      std::find(asked.roster.begin(), asked.roster.end(), self) != asked.roster.end();
  if (asked.cluster == ClusterId() || (!listed && !asked.joins)) {
    return done(absl::InvalidArgumentError(absl::StrCat(
        "the roster does not list ", options_.node.value(), " of AZ ", options_.az.value(),
        " with this disk's incarnation ", absl::Hex(options_.incarnation.value()))));
  }
  if (forming_.has_value() && *forming_ != asked.cluster) {
    return done(absl::FailedPreconditionError(absl::StrCat(
        options_.node.value(), " is joining cluster ", absl::Hex(forming_->value()), " already")));
  }
  forming_ = asked.cluster;
  latest_identity_ = NodeIdentity{asked.cluster, asked.roster, /*votes=*/listed};
  PersistIdentity({asked.call, {}, /*forms=*/true, absl::OkStatus()}, out);
}

namespace {

// A disk's entry for its own seat is its proof of admission, so only an admission may renew it.
absl::StatusOr<NodeIdentity> WithFloor(const NodeIdentity& old, const quorum::RaiseFloor& order,
                                       const NodeOptions& self) {
  const auto refuse = [&self](const char* why, const NodeId& seat) {
    return absl::FailedPreconditionError(absl::StrCat(self.node.value(), why, seat.value()));
  };
  NodeIdentity next = old;
  quorum::MergeVoters(next.voters, order.voters);
  quorum::RegisterFloors floors = old.floors();
  floors.Raise(order.floors);
  next.forgotten = floors.forgotten;
  next.healing = std::max(floors.promised, order.healing);
  for (const quorum::Voter& voter : next.voters)
    next.healing = std::max(next.healing, voter.healing);
  if (next.healing > quorum::kMaxHealing) {
    return absl::InvalidArgumentError("a healing that none could follow");
  }
  const NodeId& held = old.seat == NodeId() ? self.node : old.seat;
  next.votes = old.votes && LastHealing(next.voters, held) == LastHealing(old.voters, held);
  if (!order.admit) {
    if (next.votes || IsSuperseded(next.voters, held, self.incarnation)) return next;
    return refuse(" is not yet admitted to seat ", held);
  }
  const auto admitted = std::ranges::find_if(next.voters, [&](const quorum::Voter& voter) {
    return voter.healing == order.healing && voter.IsHeldBy(self.node, self.incarnation);
  });
  if (admitted == next.voters.end()) {
    return absl::AbortedError("the admission is outdated, or names another disk");
  }
  if (next.votes && admitted->seat != held) return refuse(" already holds seat ", held);
  next.votes = true;
  next.seat = admitted->seat == self.node ? NodeId() : admitted->seat;
  return next;
}

// One with a later promise stays until the next compaction.
bool IsDeletable(const quorum::RegisterState& state, const quorum::RegisterFloors& floors) {
  return floors.Forgets(state) && state.promised <= quorum::BallotFloor(floors.forgotten);
}

absl::Status MovedAway(const NodeId& node) {
  return absl::FailedPreconditionError(
      absl::StrCat(node.value(), " has just moved to another cluster"));
}

}  // namespace

void NodeCore::On(const FloorAsked& asked, Instant, Effects& out) {
  const quorum::RaiseFloor& order = asked.order;
  absl::Status status = order.admit ? CheckCluster(order.cluster) : CheckVoter(order.cluster);
  if (status.ok() && latest_identity_.cluster != order.cluster) {
    // The refusal waits until the new cluster id is durable, so that the next report shows it.
    status = MovedAway(options_.node);
    return PersistIdentity({asked.call, {}, /*forms=*/false, std::move(status)}, out);
  }
  auto next = WithFloor(latest_identity_, order, options_);
  status.Update(next.status());
  if (!status.ok()) {
    out.push_back(OrderDone{asked.call, std::move(status)});
    return;
  }
  latest_identity_ = *std::move(next);
  if (!latest_identity_.votes) {
    status = absl::FailedPreconditionError(
        absl::StrCat("another disk votes for ", options_.node.value(), " by now"));
  }
  PersistIdentity({asked.call, {}, /*forms=*/false, std::move(status)}, out);
}

// The ballot floors stay: the registers here keep their ballots.
void NodeCore::On(const ReformAsked& asked, Instant, Effects& out) {
  const quorum::Reform& order = asked.order;
  absl::Status status = CheckCluster(identity_.cluster == order.to ? order.to : order.from);
  if (order.to == ClusterId()) status = absl::InvalidArgumentError("cluster 0 is none");
  if (!status.ok() || identity_.cluster == order.to) {
    out.push_back(OrderDone{asked.call, std::move(status)});
    return;
  }
  if (latest_identity_.cluster != order.from && latest_identity_.cluster != order.to) {
    return PersistIdentity({asked.call, {}, /*forms=*/false, MovedAway(options_.node)}, out);
  }
  const quorum::RosterNode self{options_.node, options_.az, options_.incarnation};
  latest_identity_ = NodeIdentity{order.to,
                                  order.roster,
                                  std::ranges::count(order.roster, self) > 0,
                                  latest_identity_.healing,
                                  {},
                                  {},
                                  latest_identity_.forgotten};
  PersistIdentity({asked.call, {}, /*forms=*/false, absl::OkStatus()}, out);
}

void NodeCore::PersistIdentity(IdentityWait wait, Effects& out) {
  wait.identity = latest_identity_;
  StoreBatch batch;
  batch.ops.push_back(PutMeta{std::string(kIdentityKey), Encode(wait.identity)});
  if (wait.identity.forgotten > identity_.forgotten) {
    for (const auto& [key, reg] : registers_) {
      if (IsDeletable(reg.latest, wait.identity.floors()))
        batch.ops.emplace_back(DropMeta{RegisterKey(key)});
    }
  }
  PersistFor(std::move(wait), std::move(batch), out);
}

void NodeCore::Finish(IdentityWait& wait, bool persisted, Effects& out) {
  if (persisted) {
    const auto is_deleted = [floors = wait.identity.floors()](const auto& entry) {
      return IsDeletable(entry.second.latest, floors);
    };
    if (wait.identity.forgotten > identity_.forgotten && std::erase_if(registers_, is_deleted) > 0)
      SOMETIMES(registers_are_forgotten);
    identity_ = std::move(wait.identity);
  } else {
    wait.then = absl::ResourceExhaustedError("disk full");
    // A later write may still store the new cluster id.
    const bool is_last = std::ranges::none_of(pending_, [](const auto& write) {
      return std::holds_alternative<IdentityWait>(write.wait);
    });
    if (is_last && latest_identity_.cluster != identity_.cluster) latest_identity_ = identity_;
  }
  if (wait.forms) {
    forming_.reset();
    out.push_back(FormDone{wait.call, std::move(wait.then)});
  } else {
    out.push_back(OrderDone{wait.call, std::move(wait.then)});
  }
}

// --- registers -----------------------------------------------------------------------------------

void NodeCore::On(const RegisterAsked& asked, Instant, Effects& out) {
  const auto fail = [&](absl::Status status) {
    out.push_back(RegisterDone{asked.call, std::move(status), false, {}});
  };
  if (auto status = CheckVoter(asked.cluster); !status.ok()) return fail(std::move(status));
  if (asked.key.empty() || asked.key.size() > quorum::kMaxRegisterKeyBytes ||
      (asked.accept.has_value() && asked.accept->size() > quorum::kMaxRegisterValueBytes)) {
    return fail(absl::InvalidArgumentError("register key or value: wrong length"));
  }
  if (asked.ballot.number > quorum::kMaxBallotNumber) {
    return fail(absl::InvalidArgumentError("a ballot that none could follow"));
  }
  Register& reg = registers_[asked.key];
  // A healing's floor is a promise for every register, known or not.
  reg.latest =
      quorum::RegisterFloors{latest_identity_.healing, identity_.forgotten}.Apply(reg.latest);
  auto next = asked.accept.has_value() ? quorum::OnAccept(reg.latest, asked.ballot, *asked.accept)
                                       : quorum::OnPrepare(reg.latest, asked.ballot);
  if (!next.has_value()) {
    // The proposer must beat the latest promise, also one that a full disk has not stored.
    quorum::RegisterState told = reg.durable;
    told.promised = reg.latest.promised;
    out.push_back(RegisterDone{asked.call, absl::OkStatus(), false, std::move(told)});
    return;
  }
  // The next ballot is judged against it at once; it is told only when it is durable. If the disk
  // turns out to be full, it is as if this answer had been lost.
  reg.latest = *next;
  StoreBatch batch;
  batch.ops.push_back(PutMeta{RegisterKey(asked.key), Encode(*next)});
  PersistFor(RegisterWait{asked.call, asked.key, *std::move(next)}, std::move(batch), out);
}

void NodeCore::Finish(RegisterWait& wait, bool persisted, Effects& out) {
  if (persisted) {
    registers_[wait.key].durable = wait.state;
    out.push_back(RegisterDone{wait.call, absl::OkStatus(), true, std::move(wait.state)});
  } else {
    out.push_back(RegisterDone{wait.call, absl::ResourceExhaustedError("disk full"), false, {}});
  }
}

std::vector<std::pair<std::string, quorum::RegisterState>> NodeCore::Registers(
    std::string_view prefix, std::string_view after, size_t most) const {
  std::vector<std::pair<std::string, quorum::RegisterState>> found;
  auto at = after < prefix ? registers_.lower_bound(std::string(prefix))
                           : registers_.upper_bound(std::string(after));
  for (; at != registers_.end() && found.size() < most; ++at) {
    if (at->first.compare(0, prefix.size(), prefix) != 0) break;
    found.emplace_back(at->first, at->second.durable);
  }
  return found;
}

// --- dropping ------------------------------------------------------------------------------------

namespace {

// A fill drops its timelines itself. A segment without any keeps its membership, so that nobody can
// make the PG here again under an older one.
bool IsLeftAlone(const Segment& segment) {
  return segment.membership().has_work() || segment.timelines().empty();
}

}  // namespace

void NodeCore::On(const DropSegmentsAsked& asked, Instant now, Effects& out) {
  if (auto status = CheckCluster(asked.cluster); !status.ok()) {
    out.push_back(DropSegmentsDone{asked.call, std::move(status)});
    return;
  }
  for (const PgId pg : asked.pgs) {
    fill_share_.NoteDrop(pg, asked.timeline);
    Segment* segment = Find(pg);
    if (segment == nullptr) continue;
    WithSegment(*segment, out, [&](Segment& s, SegmentOutlet& outlet) {
      s.rebuild().Drop(asked.timeline, outlet);
    });
    if (Fill* fill = segment->membership().fill()) fill->Strike(asked.timeline);
    if (!IsLeftAlone(*segment)) segment->clones().StartDrop(asked.timeline);
  }
  if (MustWait(asked, now, out)) {
    waiting_drops_.push_back(asked);
  } else {
    StartDrop(asked, out);
  }
}

bool NodeCore::MustWait(const DropSegmentsAsked& asked, Instant now, Effects& out) {
  const auto is_asked = [&](PgId pg) {
    return std::find(asked.pgs.begin(), asked.pgs.end(), pg) != asked.pgs.end();
  };
  if (coalescing_.has_value() && is_asked(std::get<PgId>(*coalescing_))) return true;
  return std::any_of(asked.pgs.begin(), asked.pgs.end(),
                     [&](PgId pg) { return !LeaveToDrop(pg, now, out); });
}

void NodeCore::StartWaitingDrops(Instant now, Effects& out) {
  for (DropSegmentsAsked& drop : std::exchange(waiting_drops_, {})) {
    if (MustWait(drop, now, out)) {
      waiting_drops_.push_back(std::move(drop));
    } else {
      StartDrop(drop, out);
    }
  }
}

// Also what is not in memory is dropped on the disk: an earlier drop may have left remains.
void NodeCore::StartDrop(const DropSegmentsAsked& asked, Effects& out) {
  StoreBatch batch;
  DropWait wait{asked.call, asked.timeline, {}, {}};
  for (const PgId pg : asked.pgs) {
    Segment* segment = Find(pg);
    if (segment != nullptr && IsLeftAlone(*segment)) continue;
    if (segment == nullptr || segment->clones().IsLast(asked.timeline)) {
      batch.ops.push_back(DropSegment{pg});
      dropping_.insert(pg);
      wait.whole.push_back(pg);
    } else {
      wait.parts.emplace_back(pg, segment->clones().PlanDrop(asked.timeline, batch));
    }
  }
  PersistFor(std::move(wait), std::move(batch), out);
}

void NodeCore::Finish(DropWait& wait, bool persisted, Effects& out) {
  for (const PgId pg : wait.whole) {
    dropping_.erase(dropping_.find(pg));
    const auto segment = segments_.find(pg);
    if (segment == segments_.end()) continue;
    if (!persisted) {
      segment->second->clones().FinishDrop(wait.timeline, {}, false);
      continue;
    }
    hot_.Set(pg, 0);
    segments_.erase(segment);
  }
  for (const auto& [pg, plan] : wait.parts) {
    const auto segment = segments_.find(pg);
    if (segment == segments_.end()) continue;
    segment->second->clones().FinishDrop(wait.timeline, plan, persisted);
    hot_.Set(pg, segment->second->hot_bytes());
  }
  out.push_back(DropSegmentsDone{
      wait.call, persisted ? absl::OkStatus() : absl::ResourceExhaustedError("disk full")});
}

}  // namespace hexad::storage_node
