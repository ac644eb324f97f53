#include "storage-node/core/segment_clones.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {

using quorum::Inherited;
using quorum::PgPath;
using quorum::RefusalReason;
using quorum::Refused;

namespace {

absl::Status CheckClone(const quorum::CreateTimeline& request) {
  const TimelineId clone = request.to.timeline;
  if (auto status = CheckHistory(request.history, clone); !status.ok()) return status;
  const auto inherited = quorum::InheritedBy(request.history);
  if (inherited.empty() || request.history.path.epoch() != EpochId::Root() ||
      request.history.path.newest().first_lsn != request.history.path.fork_lsn().Next() ||
      !request.history.branches.empty()) {
    return absl::InvalidArgumentError("the history is not a clone's root");
  }
  if (!request.manifest.has_value()) return absl::OkStatus();
  if (request.manifest->timeline != clone ||
      request.manifest->retained_from != inherited.back().end.at) {
    return absl::InvalidArgumentError("the manifest is not this clone's, retained from its fork");
  }
  return request.manifest->Check();
}

}  // namespace

// --- creation ------------------------------------------------------------------------------------

std::optional<Refused> SegmentClones::RefuseClone(const quorum::CreateTimeline& request) {
  const auto refuse = [&](RefusalReason reason, std::string why) {
    return timelines_.Refusal(request.to, reason, std::move(why));
  };
  if (auto status = CheckClone(request); !status.ok()) {
    return refuse(RefusalReason::kBadRequest, status.ToString());
  }
  if (const auto same = creating_.find(request.to.timeline);
      same != creating_.end() && !(same->second.history == request.history)) {
    return refuse(RefusalReason::kBadRequest, "this clone is being made at another place");
  }
  std::vector<Inherited> ancestors = quorum::InheritedBy(request.history);
  const Inherited from = ancestors.back();
  ancestors.pop_back();
  const SegmentTimeline* parent = timelines_.Here(from.timeline());
  // What no existing clone reads of a dropped parent may be freed (sweep/unread_pages.h).
  if (parent == nullptr || parent->dropped) {
    return refuse(RefusalReason::kUnknownSegment,
                  absl::StrCat("no timeline ", absl::Hex(from.timeline().value()), " to continue"));
  }
  if (parent->held || timelines_.partial().contains(request.to.timeline)) {
    return refuse(RefusalReason::kOverloaded, "the clone or its parent is being rebuilt here");
  }
  // Where the parent left its own ancestors, their floors know of, and of no other place.
  if (ancestors != quorum::InheritedBy(parent->log.begun())) {
    return refuse(RefusalReason::kBadRequest, "the parent did not leave its ancestors there");
  }
  // With the pin, R counts as well: an R and a pin that both have a write quorum meet.
  const Lsn lowest = request.manifest.has_value() && !request.ignore_retention
                         ? std::max(parent->log.gc_floor(), parent->retained)
                         : parent->log.gc_floor();
  if (from.end.at < lowest && (request.manifest.has_value() || !parent->log.Keeps(from))) {
    return refuse(RefusalReason::kOutOfRange,
                  absl::StrCat("LSN ", from.end.at.value(), " is older than what is retained, ",
                               lowest.value(), " and later"));
  }
  if (!parent->log.Holds(from) || !timelines_.CheckAncestors(request.history).ok()) {
    return refuse(
        RefusalReason::kOverloaded,
        absl::StrCat("the parent's records are not whole here up to LSN ", from.end.tail.value()));
  }
  return std::nullopt;
}

void SegmentClones::On(ConnId conn, const quorum::CreateTimeline& request, Instant,
                       SegmentOutlet& out) {
  const auto [id, pg] = std::pair(request.to.timeline, request.to.pg);
  if (const SegmentTimeline* here = timelines_.Find(id)) {
    const auto root = quorum::HistoryOf(here->log.begun(), EpochId::Root());
    if (timelines_.Alive(id) == nullptr) {
      out.Emit(Reply{
          conn, timelines_.Refusal(request.to, RefusalReason::kUnknownSegment, "it was dropped")});
    } else if (root == request.history) {
      out.Emit(Reply{conn, quorum::Created{request.to}});
    } else {
      out.Emit(Reply{conn, timelines_.Refusal(request.to, RefusalReason::kBadRequest,
                                              "this timeline exists with another history")});
    }
    return;
  }
  if (auto refused = RefuseClone(request)) {
    out.Emit(Reply{conn, *std::move(refused)});
    return;
  }
  const Lsn fork = quorum::InheritedBy(request.history).back().end.at;
  StoreBatch batch;
  batch.ops.push_back(PutMeta{PathKey(pg, id), Encode(request.history)});
  // Its own log begins above the fork: there is nothing of it below that could be coalesced, read
  // or forked.
  batch.ops.push_back(
      PutMeta{CoalescedKey(pg, id), Encode(CoalescedMark{fork, fork, {}, 0, fork})});
  if (request.manifest.has_value()) {
    batch.ops.push_back(PutMeta{ManifestKey(pg, id), Encode(*request.manifest)});
  }
  // From here on the fork is kept and limits R, although the pin is not durable yet.
  Creation& creation = creating_[id];
  creation.history = request.history;
  ++creation.in_flight;
  KeepForClones();
  out.Persist(pg, std::move(batch),
              {AfterCreate{conn, request.to, request.history, request.manifest}});
}

void SegmentClones::NotCreated(TimelineId timeline) {
  EndCreation(timeline);
  KeepForClones();
}

void SegmentClones::EndCreation(TimelineId timeline) {
  const auto creation = creating_.find(timeline);
  if (creation != creating_.end() && --creation->second.in_flight == 0) creating_.erase(creation);
}

void SegmentClones::Done(AfterCreate& then, SegmentOutlet& out) {
  const TimelineId timeline = then.envelope.timeline;
  EndCreation(timeline);
  if (timelines_.Find(timeline) == nullptr) {
    TimelineState state;
    const auto inherited = quorum::InheritedBy(then.history);
    if (!inherited.empty()) {
      const Lsn fork = inherited.back().end.at;
      state.coalesced = CoalescedMark{fork, fork, {}, 0, fork};
    }
    state.path = std::move(then.history);
    state.manifest = std::move(then.manifest);
    timelines_.Add(timeline, std::move(state));
  }
  KeepForClones();
  out.Emit(Reply{then.conn, quorum::Created{then.envelope}});
}

// --- the family ----------------------------------------------------------------------------------

bool AddOnce(Inherited from, std::vector<Inherited>& all) {
  const auto same = [&](const Inherited& other) { return other.end == from.end && other == from; };
  if (std::ranges::any_of(all, same)) return false;
  all.push_back(std::move(from));
  return true;
}

void SegmentClones::Pin(const std::vector<Inherited>& inherited) {
  bool added = false;
  for (const Inherited& from : inherited) added = AddOnce(from, pins_) || added;
  if (added) KeepForClones();
}

void SegmentClones::UnpinAll() {
  if (!std::exchange(pins_, {}).empty()) KeepForClones();
}

void SegmentClones::Release(const std::vector<TimelineId>& clones) {
  for (const TimelineId id : clones) {
    if (SegmentTimeline* clone = timelines_.Alive(id)) clone->released = true;
  }
  if (!clones.empty()) KeepForClones();
}

void SegmentClones::KeepForClones() {
  std::map<TimelineId, std::set<Lsn>> unreleased;
  std::map<TimelineId, std::vector<Inherited>> seen;
  std::map<Lsn, std::vector<Inherited>> by_fork;  // finds duplicates among thousands of clones
  const auto keep = [&](const Inherited& from) {
    if (AddOnce(from, by_fork[from.end.at])) seen[from.timeline()].push_back(from);
  };
  const auto see = [&](const PgPath& history, bool released) {
    for (const Inherited& from : quorum::InheritedBy(history)) {
      keep(from);
      if (!released) unreleased[from.timeline()].insert(from.end.at);
    }
  };
  for (const auto& [id, timeline] : timelines_) {
    if (!timeline.dropped) see(timeline.log.begun(), timeline.released);
  }
  for (const auto& [id, creation] : creating_) see(creation.history, /*released=*/false);
  for (const Inherited& pin : pins_) keep(pin);
  for (const auto& [id, copy] : timelines_) {
    if (copy.log.clones() == seen[id] && copy.unreleased_forks == unreleased[id]) continue;
    SegmentTimeline& timeline = timelines_.At(id);
    timeline.log.KeepFor(std::move(seen[id]));
    timeline.unreleased_forks = std::move(unreleased[id]);
  }
}

// --- dropping ------------------------------------------------------------------------------------

void SegmentClones::StartDrop(TimelineId id) {
  if (SegmentTimeline* timeline = timelines_.Alive(id)) timeline->dropping = true;
}

bool SegmentClones::IsLast(TimelineId id) const {
  if (!pins_.empty() || !timelines_.partial().empty()) return false;
  const auto lives = [&](const auto& entry) {
    return entry.first != id && !entry.second.dropped && !entry.second.dropping;
  };
  return std::none_of(timelines_.begin(), timelines_.end(), lives) &&
         std::all_of(creating_.begin(), creating_.end(),
                     [&](const auto& entry) { return entry.first == id; });
}

std::optional<TimelineId> SegmentClones::UnusedAncestor() const {
  if (!timelines_.serves()) return std::nullopt;
  for (const auto& [id, timeline] : timelines_) {
    if (timeline.dropped && !timeline.dropping && timeline.log.LowestFork() == Lsn::Max())
      return id;
  }
  return std::nullopt;
}

TimelineDrop SegmentClones::PlanDrop(TimelineId id, StoreBatch& batch) {
  std::set<TimelineId> needed;
  const auto need = [&](const PgPath& history) {
    for (const Inherited& from : quorum::InheritedBy(history)) needed.insert(from.timeline());
  };
  for (const auto& [other, timeline] : timelines_) {
    if (other != id && !timeline.dropped) need(timeline.log.begun());
  }
  for (const auto& [other, creation] : creating_) need(creation.history);
  for (const Inherited& pin : pins_) needed.insert(pin.timeline());
  TimelineDrop plan;
  const PgId pg = timelines_.pg();
  for (const auto& [other, timeline] : timelines_) {
    if (other != id && !timeline.dropped) continue;
    if (needed.contains(other)) {
      if (timeline.dropped) continue;
      plan.retire = true;
      batch.ops.push_back(PutMeta{DroppedKey(pg, other), ""});
    } else {
      plan.erase.push_back(other);
      timelines_.At(other).dropping = true;
      batch.ops.push_back(DropTimeline{pg, other});
    }
  }
  return plan;
}

void SegmentClones::FinishDrop(TimelineId id, const TimelineDrop& plan, bool persisted) {
  for (const auto& [other, timeline] : timelines_.active()) {
    if (other != id && !timeline->dropped) continue;
    timeline->dropping = false;
    timeline->asking = false;  // what a peer answers meanwhile is nobody's
  }
  if (!persisted) return;
  for (const TimelineId gone : plan.erase) timelines_.Erase(gone);
  if (plan.retire) timelines_.At(id).dropped = true;
  KeepForClones();
  if (!plan.retire) return;
  timelines_.At(id).log.Retire();
  timelines_.ActivateAll();  // a clone of a dropped parent is swept anew
}

}  // namespace hexad::storage_node
