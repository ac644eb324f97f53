// Rebuilds one segment's copies, in rounds: on the repairer's order, or because peers have deleted the
// log that a copy lacks. A round surveys the peers, then rebuilds the requested timelines and their
// ancestors one at a time, ancestors first. A timeline that fails is skipped, and requests for it
// are ignored for a growing delay.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage-node/core/fill_timelines.h"
#include "storage-node/core/rebuild/copy_rebuild.h"

namespace hexad::storage_node {

// A node runs so many rounds at a time.
inline constexpr int kRebuildsAtOnce = 4;

class SegmentRebuild {
 public:
  SegmentRebuild(SegmentTimelines& timelines, SegmentClones& clones)
      : site_(timelines, clones, FillRecord()) {}

  // At loading: the disk may hold part of a missing timeline.
  void LoadPartial(TimelineId timeline, PartialCopy partial);
  void Request(const std::vector<TimelineId>& timelines, Instant now);
  // Requests the copies that cannot catch up from the log. This must not depend on the repairer,
  // which may itself be waiting for this member.
  void RequestLagging(Instant now, SegmentOutlet& out);
  // The timeline is being dropped. Erases a partial copy, ahead of the drop's own write.
  void Drop(TimelineId timeline, SegmentOutlet& out);

  // REQUIRES: no membership, creation or drop of this segment is being written; else call Pause().
  void Advance(FillTurn& turn);
  void Pause() { wake_at_ = Instant::Never(); }
  void Answered(const FillAnswered& answered, Instant now, FillShare& share) {
    site_.Answered(answered, now, share);
  }

  bool is_running() const { return round_.has_value(); }
  bool has_work() const { return is_running() || !requested_.empty() || !garbage_.empty(); }
  Instant NextDeadline() const { return wake_at_; }
  // Sets `rebuilding` and `rebuild`.
  void Report(Instant now, quorum::SegmentReport& report) const;

 private:
  struct Round {
    MembershipEpoch epoch;
    Instant began;
    uint64_t bytes_before = 0;
    std::deque<TimelineId> queue;
    std::map<TimelineId, std::vector<quorum::Inherited>> clones = {};  // by ancestor
    TargetRules rules = {};
    Survey survey = {};
  };
  struct Failure {
    size_t attempts = 0;
    Instant retry_at;
    absl::Status why;
  };

  // False: it has to wait.
  bool Step(FillTurn& turn);
  void StartRound(Instant now);
  void PlanRound(FillTurn& turn);
  void StartCopy(FillTurn& turn);
  void ReleaseCopy();
  void RecordResult(TimelineId timeline, const absl::Status& result, Instant now);
  void ErasePartial(TimelineId timeline, SegmentOutlet& out);

  FillSite site_;
  std::set<TimelineId> requested_;
  std::set<TimelineId> garbage_;  // partial copies that are still to be erased
  std::map<TimelineId, Failure> failures_;
  // Selects a timeline's source. Each attempt at a clone may copy its ancestors again, so this
  // outlives their success, until no timeline fails.
  std::map<TimelineId, size_t> source_changes_;
  int erasures_ = 0;  // being written
  Instant erase_at_;
  Instant wake_at_ = Instant::Never();
  Instant repeats_until_;  // a round that starts earlier follows one that did not suffice

  std::optional<Round> round_;
  std::optional<TakeSurvey> survey_;
  std::optional<CopyRebuild> copy_;
  TimelineId current_;  // until the last write of its rebuild has ended
};

}  // namespace hexad::storage_node
