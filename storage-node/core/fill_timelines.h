// The first steps of a fill's round: asking the members what they hold, and making the same timelines,
// histories, promises and manifests durable here.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "storage-node/core/fill_site.h"
#include "storage-node/core/fill_target.h"

namespace hexad::storage_node {

// Forgets what the disk held before this change.
class ForgetStale final : public FillStep {
 public:
  absl::StatusOr<bool> Advance(FillSite& site) override;

 private:
  std::optional<FillSite::Task> write_;
};

// Asks every member. NOT_FOUND: so many have no segment that the PG was dropped.
class TakeSurvey final : public FillStep {
 public:
  // After enough answers the others are waited for so long: each one is a further source.
  static constexpr Duration kGrace = Duration::Millis(100);

  // Both outlive the step.
  TakeSurvey(const TargetRules& rules, Survey& survey, Duration grace = kGrace)
      : rules_(rules), survey_(survey), grace_(grace) {}
  absl::StatusOr<bool> Advance(FillSite& site) override;

 private:
  void AskAll(FillSite& site);
  // Returns the request for the next part, if there is one.
  std::optional<FillSite::Task> Take(FillSite& site, const NodeId& node, FillSite::Ended ended);

  const TargetRules& rules_;
  Survey& survey_;
  const Duration grace_;
  bool asked_ = false;
  std::map<NodeId, std::vector<quorum::TimelineSurvey>> parts_;
  std::map<NodeId, FillSite::Task> open_;
  quorum::MemberSet without_segment_;
  absl::Status trouble_;
  std::optional<Instant> enough_since_;
};

// Adds, drops and updates timelines as the survey says, in one write. A timeline that is added has its
// history and nothing else yet, so that its ancestors keep what it sees from the start.
class MatchTimelines final : public FillStep {
 public:
  // `hopeless`: timelines that start from nothing again. The others outlive the step; it sets `wanted`.
  MatchTimelines(const Survey& survey, const TargetRules& rules, std::set<TimelineId> hopeless,
                 std::vector<WantedTimeline>& wanted)
      : survey_(survey), rules_(rules), hopeless_(std::move(hopeless)), wanted_(wanted) {}
  absl::StatusOr<bool> Advance(FillSite& site) override;

 private:
  bool StartsAnew(const WantedTimeline& wanted, const SegmentTimelines& here) const;

  const Survey& survey_;
  const TargetRules& rules_;
  const std::set<TimelineId> hopeless_;
  std::vector<WantedTimeline>& wanted_;
  std::optional<FillSite::Task> write_;
};

// Adds the writes that give a timeline this state to `batch`. What it had is still there.
void PutTimeline(PgId pg, TimelineId id, const TimelineState& state, StoreBatch& batch);

// The end of a step whose last task is a write.
absl::StatusOr<bool> HasEnded(FillSite& site, FillSite::Task write);

}  // namespace hexad::storage_node
