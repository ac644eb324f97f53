#include "storage-node/core/segment_timelines.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::storage_node {

using quorum::Envelope;
using quorum::PgPath;
using quorum::RefusalReason;
using quorum::Refused;

namespace {

void Hold(const SegmentTimelines& timelines, SegmentTimeline& timeline) {
  timeline.held = !timelines.serves();
  timeline.leased_until.reset();
  timeline.coalesced_at_change = timeline.log.coalesced();
  timeline.outran_learner = false;
  timeline.log.HoldFloor(!timelines.config().membership.replacing.empty());
}

}  // namespace

SegmentTimeline::SegmentTimeline(TimelineId id, TimelineState state)
    : log(id, std::move(state.path), std::move(state.coalesced)),
      promised(std::max(state.promise, log.begun().path.epoch())),
      promised_durably(promised),
      manifest(std::move(state.manifest)) {
  stored_vdl = log.vdl_heard();
  if (manifest.has_value()) {
    manifest_epoch = manifest->written_in;
    manifest_geometry = manifest->geometry_epoch;
    retained = manifest->retained_from;
    // R was a VDL, perhaps the last one, which no boxcar carries. A clone must not start below it.
    const quorum::PathStep& step = log.begun().path.newest();
    if (manifest_epoch == step.epoch && retained >= step.first_lsn)
      log.HearVdl(step.epoch, retained);
  }
  dropped = state.dropped;
  if (dropped) log.Retire();
}

void SegmentTimelines::Add(TimelineId id, TimelineState&& state) {
  SegmentTimeline& timeline = timelines_.try_emplace(id, id, std::move(state)).first->second;
  timeline.dormant = true;
  Hold(*this, Activate(id, timeline));
}

void SegmentTimelines::Erase(TimelineId id) {
  active_.erase(id);
  timelines_.erase(id);
  ++dormant_version_;
}

SegmentTimeline& SegmentTimelines::Activate(TimelineId id, SegmentTimeline& timeline) {
  if (std::exchange(timeline.dormant, false)) {
    active_.emplace(id, &timeline);
    ++dormant_version_;
  }
  return timeline;
}

void SegmentTimelines::ActivateAll() {
  for (auto& [id, timeline] : timelines_) Activate(id, timeline);
}

void SegmentTimelines::Suspend(TimelineId id) {
  At(id).dormant = true;
  active_.erase(id);
  ++dormant_version_;
}

void SegmentTimelines::Lease(SegmentTimeline& timeline, std::optional<Instant> until) const {
  timeline.leased_until = until;
  UpdateFloorFreeze(timeline, /*disk_low=*/false);
}

bool SegmentTimelines::UpdateFloorFreeze(SegmentTimeline& timeline, bool disk_low) const {
  const bool for_learner = !config_.membership.replacing.empty() && !(disk_low && serves());
  const bool frozen =
      (for_learner && !timeline.outran_learner) || timeline.leased_until.has_value();
  timeline.log.HoldFloor(frozen);
  return !frozen;
}

// Unlike a counter, the time also differs after a restart.
void SegmentTimelines::BeginGeneration(TimelineId id, Instant now) {
  SegmentTimeline* timeline = Here(id);
  if (timeline == nullptr || timeline->generation != 0) return;
  timeline->generation = static_cast<uint64_t>(now.nanos()) + 1;
}

void SegmentTimelines::Become(quorum::Membership membership, bool filling) {
  config_.membership = std::move(membership);
  place_ = FindPlace();
  filling_ = filling;
  member_since_.reset();
  for (auto& [id, timeline] : timelines_) {
    Hold(*this, Activate(id, timeline));
    // What a node's old disk has told would let this one drop log that its new disk needs.
    timeline.peer_scl.clear();
    timeline.differing_peers.clear();
  }
}

Instant SegmentTimelines::MemberSince(Instant now) {
  if (!member_since_.has_value()) member_since_ = now;
  return *member_since_;
}

std::optional<Refused> SegmentTimelines::RefuseMembership(const Envelope& envelope) const {
  const MembershipEpoch epoch = config_.membership.epoch;
  if (envelope.membership_epoch != epoch || !place_.has_value()) {
    return Refusal(
        envelope, RefusalReason::kStaleMembership,
        absl::StrCat("membership epoch ", envelope.membership_epoch.value(), ", current is ",
                     epoch.value(), place_.has_value() ? "" : ", without this disk"));
  }
  if (!filling_) return std::nullopt;
  return Refusal(envelope, RefusalReason::kFilling, "this disk is not whole yet");
}

SegmentTimeline& SegmentTimelines::At(TimelineId id) {
  const auto found = timelines_.find(id);
  INVARIANT(found != timelines_.end());
  return Activate(id, found->second);
}

const SegmentTimeline* SegmentTimelines::Find(TimelineId id) const {
  const auto found = timelines_.find(id);
  return found == timelines_.end() ? nullptr : &found->second;
}

SegmentTimeline* SegmentTimelines::Here(TimelineId id) {
  const auto found = timelines_.find(id);
  if (found == timelines_.end() || found->second.dropping) return nullptr;
  return &Activate(id, found->second);
}

SegmentTimeline* SegmentTimelines::Alive(TimelineId id) {
  SegmentTimeline* timeline = Here(id);
  return timeline == nullptr || timeline->dropped ? nullptr : timeline;
}

const SegmentTimeline* SegmentTimelines::Alive(TimelineId id) const {
  const SegmentTimeline* timeline = Find(id);
  return timeline == nullptr || timeline->dropping || timeline->dropped ? nullptr : timeline;
}

absl::Status CheckHistory(const PgPath& path, TimelineId timeline) {
  if (path.path.empty() || path.path.timeline() != timeline) {
    return absl::InvalidArgumentError("the history is empty or of another timeline");
  }
  return path.Check();
}

bool ContinuesChain(const std::vector<BytesRef>& boxcars, Lsn scl) {
  if (boxcars.empty()) return false;
  const auto first = quorum::DecodeBoxcar(boxcars.front());
  return !first.ok() || first->header.pg_prev <= scl;  // damage in transit proves no gap
}

// --- admission -----------------------------------------------------------------------------------

Refused SegmentTimelines::Refusal(const Envelope& envelope, RefusalReason reason,
                                  const std::string& message) const {
  Refused refused;
  refused.from = envelope;
  refused.reason = reason;
  refused.membership_epoch = config_.membership.epoch;
  if (reason == RefusalReason::kStaleMembership) refused.membership = config_.membership;
  const auto timeline = timelines_.find(envelope.timeline);
  // Only what survives a crash is told: a writer that hears of a higher promise stops for ever.
  if (timeline != timelines_.end()) refused.promised = timeline->second.promised_durably;
  refused.message =
      absl::StrCat(self_.value(), ", PG ", absl::Hex(envelope.pg.value()), ": ", message);
  return refused;
}

SegmentTimeline* SegmentTimelines::Admit(const Envelope& envelope, Refused& refusal) {
  SegmentTimeline* const found = Alive(envelope.timeline);
  if (found == nullptr) {
    refusal = Refusal(envelope, RefusalReason::kUnknownSegment,
                      absl::StrCat("no timeline ", absl::Hex(envelope.timeline.value())));
    return nullptr;
  }
  SegmentTimeline& timeline = *found;
  if (envelope.epoch < timeline.promised) {
    // While the promise is being written there is no higher one to name: ask again a little later.
    const bool told = envelope.epoch < timeline.promised_durably;
    refusal = Refusal(envelope, told ? RefusalReason::kStaleEpoch : RefusalReason::kOverloaded,
                      absl::StrCat("epoch ", envelope.epoch.number, " is fenced by epoch ",
                                   timeline.promised.number));
    return nullptr;
  }
  return &timeline;
}

SegmentTimeline* SegmentTimelines::AdmitPromised(const Envelope& envelope, Refused& refusal) {
  SegmentTimeline* timeline = Admit(envelope, refusal);
  if (timeline != nullptr && envelope.epoch != timeline->promised_durably) {
    refusal = Refusal(envelope, RefusalReason::kNotPromised,
                      absl::StrCat("epoch ", envelope.epoch.number, " was never promised here"));
    return nullptr;
  }
  return timeline;
}

// --- boxcars from outside ------------------------------------------------------------------------

absl::StatusOr<SegmentTimelines::Taken> SegmentTimelines::TakeBoxcar(SegmentTimeline& timeline,
                                                                     TimelineId id,
                                                                     const BytesRef& bytes,
                                                                     const PgPath& path) const {
  auto boxcar = quorum::DecodeBoxcar(bytes);
  if (!boxcar.ok()) return boxcar.status();
  const auto& header = boxcar->header;
  if (header.pg != config_.membership.pg || header.timeline != id) {
    return absl::InvalidArgumentError("boxcar of another PG or timeline");
  }
  if (!VisibleIn(*boxcar, path.path).has_value()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "boxcar [", header.first_lsn.value(), ",", header.last_lsn.value(), "] of epoch ",
        header.epoch.number, " is not on the path ", path.path.Describe()));
  }
  if (auto status =
          quorum::CheckPayloads(*boxcar, config_.page_size, config_.first_page, config_.page_count);
      !status.ok()) {
    return status;
  }
  Taken taken{std::nullopt, header};
  const auto fit = timeline.log.Take(*boxcar);
  if (fit == TimelineLog::Fit::kConflict) {
    return absl::InvalidArgumentError(absl::StrCat(
        "boxcar [", header.first_lsn.value(), ",", header.last_lsn.value(), "] after ",
        header.pg_prev.value(), " contradicts the chain, SCL ", timeline.log.scl().value()));
  }
  if (fit == TimelineLog::Fit::kNew) taken.first_lsn = header.first_lsn;
  return taken;
}

absl::StatusOr<std::vector<Lsn>> SegmentTimelines::TakeBoxcars(SegmentTimeline& timeline,
                                                               TimelineId id,
                                                               const std::vector<BytesRef>& boxcars,
                                                               const PgPath& path,
                                                               StoreBatch& batch) const {
  std::vector<Lsn> firsts;
  for (const BytesRef& bytes : boxcars) {
    auto taken = TakeBoxcar(timeline, id, bytes, path);
    if (!taken.ok()) {
      for (const Lsn first : firsts) timeline.log.Cancel(first);
      return taken.status();
    }
    if (!taken->first_lsn.has_value()) continue;
    firsts.push_back(*taken->first_lsn);
    batch.ops.push_back(PutBoxcar{config_.membership.pg, id, *taken->first_lsn, bytes});
  }
  return firsts;
}

// --- ancestors -----------------------------------------------------------------------------------

TimelineLog::Ancestors SegmentTimelines::AncestorsOf(const quorum::Path& path) const {
  TimelineLog::Ancestors logs;
  for (const auto* end = path.EndOfParent(); end != nullptr; end = quorum::Path::EndOfParent(end)) {
    // A PG that the clone grew by itself holds nothing of its ancestors.
    if (const SegmentTimeline* ancestor = Find(end->value.step.timeline))
      logs.push_back(&ancestor->log);
  }
  std::reverse(logs.begin(), logs.end());
  return logs;
}

const SegmentTimeline* ParentOf(const SegmentTimelines& timelines, const quorum::Path& path) {
  for (const auto* end = path.EndOfParent(); end != nullptr; end = quorum::Path::EndOfParent(end)) {
    if (const SegmentTimeline* ancestor = timelines.Find(end->value.step.timeline)) return ancestor;
  }
  return nullptr;
}

absl::Status SegmentTimelines::CheckAncestors(const PgPath& history) const {
  for (const auto* end = history.path.EndOfParent(); end != nullptr;
       end = quorum::Path::EndOfParent(end)) {
    const TimelineId id = end->value.step.timeline;
    const SegmentTimeline* ancestor = Find(id);
    const Lsn tail = end->value.tail;
    const bool whole = ancestor == nullptr ? tail.IsNone() : ancestor->log.whole_below() > tail;
    if (!whole) {
      return absl::DataLossError(absl::StrCat("the records that were inherited from timeline ",
                                              absl::Hex(id.value()), " cannot all be read"));
    }
  }
  return absl::OkStatus();
}

uint64_t SegmentTimelines::PagesSeen(const TimelineLog& log) const {
  uint64_t seen = log.pages_seen();
  for (const TimelineLog* ancestor : AncestorsOf(log.begun().path)) {
    seen = std::max(seen, ancestor->pages_seen());  // perhaps after the fork
  }
  return seen;
}

}  // namespace hexad::storage_node
