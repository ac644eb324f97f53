#include "storage-node/core/fill_timelines.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage-node/log/kept_forks.h"
#include "storage-node/log/meta_keys.h"

namespace hexad::storage_node {
namespace {

// What one write changes of a segment's timelines.
struct Matching {
  std::set<TimelineId> erased;                // also those that start anew
  std::map<TimelineId, TimelineState> added;  // likewise
  std::map<TimelineId, TimelineState> updated;
  bool only_promises = true;  // and manifests: the coalescer may go on meanwhile
};

TimelineState StateOf(const WantedTimeline& wanted) {
  return {wanted.promised, wanted.path, wanted.manifest, CoalescedMark(), wanted.dropped};
}

void PutAllButMark(PgId pg, TimelineId id, const TimelineState& state, StoreBatch& batch) {
  batch.ops.emplace_back(PutMeta{PromiseKey(pg, id), Encode(state.promise)});
  batch.ops.emplace_back(PutMeta{PathKey(pg, id), Encode(state.path)});
  if (state.manifest.has_value()) {
    batch.ops.emplace_back(PutMeta{ManifestKey(pg, id), Encode(*state.manifest)});
  }
  if (state.dropped) batch.ops.emplace_back(PutMeta{DroppedKey(pg, id), ""});
}

void Update(SegmentTimeline& timeline, const TimelineState& state) {
  timeline.promised = timeline.promised_durably = state.promise;
  if (state.path.path.epoch() > timeline.log.begun().path.epoch()) timeline.log.Adopt(state.path);
  timeline.dropped = state.dropped;
  if (!state.manifest.has_value()) return;
  timeline.manifest = state.manifest;
  timeline.manifest_epoch = state.manifest->written_in;
  timeline.manifest_geometry = state.manifest->geometry_epoch;
  timeline.retained = state.manifest->retained_from;
}

void Apply(const Matching& matching, SegmentTimelines& timelines, SegmentClones& clones) {
  for (const TimelineId id : matching.erased) timelines.Erase(id);
  for (const auto& [id, state] : matching.added) timelines.Add(id, TimelineState(state));
  for (const auto& [id, state] : matching.updated) Update(timelines.At(id), state);
  clones.KeepForClones();
  for (const auto& [id, state] : matching.updated) {
    if (state.dropped) timelines.At(id).log.Retire();
  }
}

FillSite::Task Write(Matching matching, FillSite& site) {
  const PgId pg = site.timelines().pg();
  FillRecord record = site.record();
  StoreBatch batch;
  for (const TimelineId id : matching.erased) {
    batch.ops.emplace_back(DropTimeline{pg, id});
    record.unfinished.erase(id);
  }
  for (const auto& [id, state] : matching.added) {
    PutTimeline(pg, id, state, batch);
    record.unfinished[id] = TimelineCopy();
  }
  for (const auto& [id, state] : matching.updated) PutAllButMark(pg, id, state, batch);
  return site.WriteRecord(std::move(batch), std::move(record),
                          [&site, matching = std::move(matching)] {
                            Apply(matching, site.timelines(), site.clones());
                          });
}

}  // namespace

void PutTimeline(PgId pg, TimelineId id, const TimelineState& state, StoreBatch& batch) {
  PutAllButMark(pg, id, state, batch);
  batch.ops.emplace_back(PutMeta{CoalescedKey(pg, id), Encode(state.coalesced)});
}

absl::StatusOr<bool> HasEnded(FillSite& site, FillSite::Task write) {
  const auto ended = site.Take(write);
  if (!ended.has_value()) return false;
  if (!ended->ok()) return ended->status();
  return true;
}

absl::StatusOr<bool> ForgetStale::Advance(FillSite& site) {
  if (write_.has_value()) return HasEnded(site, *write_);
  if (!site.turn().is_at_rest()) return false;
  write_ = site.WriteRecord(AllButConfigGoes(site.timelines().config()),
                            {.fill_from = site.record().fill_from},
                            [&site] { EraseAll(site.timelines()); });
  return false;
}

// --- the survey ----------------------------------------------------------------------------------

void TakeSurvey::AskAll(FillSite& site) {
  asked_ = true;
  const quorum::Membership& membership = site.timelines().config().membership;
  for (int i = 0; i < static_cast<int>(membership.members.size()); ++i) {
    const NodeId& node = membership.members[i].node;
    if (node == site.timelines().self() || !membership.Counts(i) || open_.contains(node)) continue;
    open_[node] = site.Ask(node, TimelineId(), quorum::AskSurvey{TimelineId()});
  }
}

std::optional<FillSite::Task> TakeSurvey::Take(FillSite& site, const NodeId& node,
                                               FillSite::Ended ended) {
  const quorum::Membership& membership = site.timelines().config().membership;
  if (!ended.ok()) {
    trouble_ = ended.status();
    if (absl::IsNotFound(trouble_)) without_segment_.Add(membership.IndexOf(node).value_or(0));
    return std::nullopt;
  }
  const auto member = membership.IndexOf(node, ended->disk);
  if (!member.has_value() || ended->from.membership_epoch != membership.epoch) return std::nullopt;
  std::vector<quorum::TimelineSurvey>& all = parts_[node];
  const TimelineId asked_after = all.empty() ? TimelineId() : all.back().timeline;
  for (quorum::TimelineSurvey& told : ended->timelines) all.push_back(std::move(told));
  if (!ended->more) {
    // A rebuild that was ordered during the drop leaves a segment without timelines.
    if (all.empty()) without_segment_.Add(*member);
    const absl::Status added = survey_.Add(*member, node, std::move(all));
    if (!added.ok()) trouble_ = added;
    return std::nullopt;
  }
  if (all.empty() || all.back().timeline <= asked_after) {
    trouble_ = absl::InvalidArgumentError("a part of a survey without new timelines");
    return std::nullopt;
  }
  enough_since_.reset();  // a member that is responding is worth waiting for
  return site.Ask(node, TimelineId(), quorum::AskSurvey{all.back().timeline});
}

absl::StatusOr<bool> TakeSurvey::Advance(FillSite& site) {
  if (!asked_) AskAll(site);
  for (auto asked = open_.begin(); asked != open_.end();) {
    auto ended = site.Take(asked->second);
    if (!ended.has_value()) {
      ++asked;
    } else if (const auto next = Take(site, asked->first, *std::move(ended))) {
      asked->second = *next;
    } else {
      asked = open_.erase(asked);
    }
  }
  const bool enough = rules_.tellers.has_value()
                          ? rules_.tellers->SatisfiedBy(survey_.undamaged)
                          : survey_.answered.size() >= static_cast<int>(site.record().fill_from);
  if (enough) {
    const Instant now = site.turn().now;
    if (!enough_since_.has_value()) enough_since_ = now;
    if (open_.empty() || now >= *enough_since_ + grace_) return true;
    site.WakeAt(*enough_since_ + grace_);
  }
  if (!open_.empty()) return false;
  if (rules_.tellers.has_value() &&
      !rules_.tellers->SatisfiedBy(rules_.tellers->members() - without_segment_)) {
    return absl::NotFoundError("the PG was dropped");
  }
  return absl::UnavailableError(absl::StrCat("only ", survey_.undamaged.size(),
                                             " whole members answer", trouble_.ok() ? "" : ": ",
                                             trouble_.message()));
}

// --- the timelines -------------------------------------------------------------------------------

bool MatchTimelines::StartsAnew(const WantedTimeline& wanted, const SegmentTimelines& here) const {
  const SegmentTimeline& own = *here.Find(wanted.id);
  if (hopeless_.contains(wanted.id)) return true;
  const bool is_newer = wanted.path.path.epoch() > own.log.begun().path.epoch();
  if (is_newer && !own.log.CanAdopt(wanted.path)) return true;
  // What was copied so far may lack the pages of a clone that this disk did not know.
  return std::ranges::any_of(wanted.clones, [&](const quorum::Inherited& clone) {
    return HistoryOfFork(own.log, clone.end) == nullptr;
  });
}

absl::StatusOr<bool> MatchTimelines::Advance(FillSite& site) {
  if (write_.has_value()) return HasEnded(site, *write_);
  SegmentTimelines& here = site.timelines();
  wanted_ = WantedBy(survey_, here, rules_);
  Matching matching;
  for (const auto& [id, timeline] : here) matching.erased.insert(id);
  for (const WantedTimeline& wanted : wanted_) {
    const SegmentTimeline* own = here.Find(wanted.id);
    if (own == nullptr || StartsAnew(wanted, here)) {
      matching.added.emplace(wanted.id, StateOf(wanted));
      continue;
    }
    matching.erased.erase(wanted.id);
    const bool same_log =
        own->log.begun().path.epoch() == wanted.path.path.epoch() && own->dropped == wanted.dropped;
    if (same_log && own->promised == wanted.promised && own->manifest == wanted.manifest) continue;
    matching.updated.emplace(wanted.id, StateOf(wanted));
    matching.only_promises = matching.only_promises && same_log;
  }
  if (!matching.only_promises || !matching.added.empty() || !matching.erased.empty()) {
    for (const auto& [id, timeline] : here) here.At(id).held = true;
    if (!site.turn().is_at_rest()) return false;
  } else if (matching.updated.empty()) {
    return true;
  }
  write_ = Write(std::move(matching), site);
  return false;
}

}  // namespace hexad::storage_node
