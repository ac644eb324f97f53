// A joining disk copies its segment from the PG's members, in rounds (docs/internals/repair.md, "Filling").
//
//   survey --> timelines --> for each, ancestors first: [mark --> pages --> old log] --> log --> tails
//      ^                                                 only once                                |
//      +------------------------------ after a pause, or an error -------------------------------+
//
// A round whose survey was answered under the dual membership makes the disk whole. Every step goes on
// from the fill record and from what the segment holds, so a round may end anywhere, and a process too.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "quorum/node_messages.h"
#include "storage-node/core/fill_site.h"
#include "storage-node/core/fill_target.h"

namespace hexad::storage_node {

class Fill {
 public:
  static constexpr Duration kPause = Duration::Millis(200);  // between rounds
  // After a round that took no longer, the disk lacks no more log than is written in this time.
  static constexpr Duration kShortRound = Duration::Seconds(1);
  // A timeline starts anew when no member has had what it lacks for so long. If its pages cannot be
  // built, its ancestors do too.
  static constexpr Duration kPatience = Duration::Seconds(10);
  // A minority timeline is left out when it has failed for so long. After a lost quorum, so is a
  // corrupt one; any other first gets time to start anew.
  static constexpr Duration kLeaveOutAfter = Duration::Seconds(2);

  Fill(SegmentTimelines& timelines, SegmentClones& clones, FillRecord record)
      : site_(timelines, clones, std::move(record)) {}

  void Advance(FillTurn& turn);
  void Answered(const FillAnswered& answered, Instant now, FillShare& share) {
    site_.Answered(answered, now, share);
  }
  void MembershipChanged();
  // The timeline is being dropped.
  void Strike(TimelineId timeline);

  Instant NextDeadline() const { return whole_ ? Instant() : site_.wake_at(); }
  bool is_whole() const { return whole_; }  // durably
  // Whether the last round found the PG dropped. Told once: if the segment stays, rounds go on.
  bool TakeOrphaned() { return std::exchange(orphan_, false); }
  bool is_copying() const { return copying_; }
  quorum::FillProgress Progress(Instant now) const;

 private:
  enum class Phase : uint8_t {
    kResting,
    kSurveying,
    kMatching,
    kCopying,
    kCatchingUp,
    kTails,
    kEnding
  };

  void Work(Instant now);
  // Starts the next step of the round. False: there is none now.
  bool StartStep(Instant now);
  bool StartRound(Instant now);
  bool StartOnTimeline(Instant now);
  void EndRound(Instant now, const absl::Status& how);
  void NoteStall(Instant now, const absl::Status& why);
  void MaybeLeaveOut(Instant now, const absl::Status& why);
  uint64_t StallPoint(TimelineId timeline) const;
  uint64_t Reached(TimelineId timeline) const;
  void Finish();
  bool MakesWhole() const;

  FillSite site_;
  std::unique_ptr<FillStep> step_;
  Phase phase_ = Phase::kResting;
  Instant resume_at_;
  Duration full_disk_pause_ = kPause;  // doubles until the sources' leases expire in it

  // Of the round:
  Instant round_began_;
  TargetRules rules_;
  Survey survey_;
  std::vector<WantedTimeline> wanted_;
  size_t at_ = 0;  // in wanted_
  bool struck_since_ = false;

  struct Stall {
    TimelineId timeline;
    Instant since;
    uint64_t reached = 0;                // its cursor, or its mark once it has none
    std::set<TimelineId> suspects = {};  // the timelines that restart if it lasts
  };
  std::optional<Stall> stall_;
  // Doubles with each restart of ancestors: that is costly, and useless if the members are at fault.
  Duration ancestors_patience_ = kPatience;
  std::optional<Stall> failing_;  // for any reason, and across new starts
  size_t failed_rounds_ = 0;      // in a row
  std::string trouble_;
  std::optional<Instant> began_;
  bool copying_ = false;
  bool caught_up_ = false;
  bool whole_ = false;
  bool orphan_ = false;
};

}  // namespace hexad::storage_node
