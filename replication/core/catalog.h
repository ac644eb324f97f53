// What a series can restore, and from which objects: a pure function of its listing. `list`, `restore`,
// `verify` and `expire` all use it, so they cannot disagree.
//
// A *state* is the volume after one commit. LSNs are never reused, so an LSN names one state, on
// whichever history. To restore it, follow the log back until an image is reached.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "replication/core/names.h"
#include "replication/core/series_info.h"

namespace hexad::backup {

struct Listing {
  std::vector<LogName> log;
  std::vector<ImageName> images;
  std::vector<SnapshotName> snapshots;
  CaughtUp caught_up = {};
};

// Every moment in it can be restored.
struct Range {
  CommitTime from;
  CommitTime to;
  Lsn first_state;
  Lsn last_state;
  friend bool operator==(const Range&, const Range&) = default;
};

struct Plan {
  ImageName image;
  std::vector<LogName> log;  // in the order of replay; the first and the last may be cut
  Lsn state;
};

// The last commit at or before a target is in this object, or is the one that it follows.
struct Moment {
  std::optional<LogName> inside;  // nothing: it is `state`
  Lsn state;
};

class Catalog {
 public:
  explicit Catalog(Listing listing);

  // By LSN; images by id.
  const std::vector<LogName>& log() const { return listing_.log; }
  const std::vector<ImageName>& images() const { return listing_.images; }
  const std::vector<SnapshotName>& snapshots() const { return listing_.snapshots; }
  // The log objects whose commits are all in a larger one. They are not in log(), and in no plan.
  const std::vector<LogName>& covered() const { return covered_; }
  // As if these objects were missing. REQUIRES: both lists are sorted.
  Catalog Without(std::span<const LogName> log, std::span<const ImageName> images) const;
  Catalog Without(const std::string& path) const;

  // If it is about the end of the log, the times up to it mean the newest state.
  void NoteCaughtUp(const CaughtUp& caught_up);
  // The last of those times; 0 if none is known.
  CommitTime idle_until() const;

  // Oldest first. There is a gap between any two.
  std::vector<Range> Ranges() const;
  bool CanRestore(Lsn state) const;
  // The state that this object of log() leads to can be restored. If a backup noticed the jump late,
  // the state at that time must be restorable too: otherwise no range starts there.
  bool Offers(const LogName& object) const;

  // Nothing if the target is in a gap, or outside the archive. A time means what was visible then,
  // also if a backtrack undid it later.
  std::optional<Moment> Locate(std::variant<Lsn, CommitTime> target) const;
  // `state` is the last one at or before `time`, and was committed at `committed`. If an earlier commit
  // has a later time than that, the clock has gone back, and `time` may also mean a state before that
  // step. Returns the object that has this state or follows it; null if there was no such step.
  const LogName* FindClockStep(Lsn state, CommitTime committed, CommitTime time) const;
  // From the newest image that leads to the state, of those at an LSN below `images_below`.
  std::optional<Plan> PlanFor(Lsn state, Lsn images_below = Lsn::Max()) const;

  // One step of a plan, from its end.
  struct Step {
    const LogName* object = nullptr;   // has the state; null if the image is exactly at it
    const ImageName* image = nullptr;  // ends the plan; null if it continues from object->after
  };
  // Both are null if the state is not in the archive.
  Step StepBack(Lsn state, Lsn images_below = Lsn::Max()) const;

 private:
  const LogName* ObjectWith(Lsn commit) const;
  const ImageName* NewestImageIn(Lsn first, Lsn last) const;
  CommitTime Start(const LogName& object) const;
  CommitTime End(const LogName& object) const;
  std::optional<Moment> LocateTime(CommitTime time) const;
  size_t IndexOf(const LogName* object) const {
    return static_cast<size_t>(object - listing_.log.data());
  }

  Listing listing_;
  std::vector<LogName> covered_;  // sorted
  std::vector<ImageName> by_lsn_;
  // Of the objects with commits from this index on, the one that reaches back furthest.
  std::vector<size_t> longest_from_;
  std::vector<bool> is_based_;  // by object: its `after` can be restored
};

}  // namespace hexad::backup
