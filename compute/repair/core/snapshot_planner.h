// Decides which automatic snapshots are taken, which snapshots go, and when a dropped volume is purged
// (docs/internals/forks.md, "Snapshots").
//
// A snapshot is taken at each multiple of the period, if the volume has changed. Taking one only of
// commits that are about to expire would race with a burst of writes, which the floor never waits for.
//
// Thinning follows the Tower of Hanoi. A snapshot's rank is the coarsest boundary (45 minutes, doubling up
// to a day) between it and the next one, and only the newest of each rank stays. So ages about double.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "compute/core/snapshot_info.h"
#include "quorum/base/instant.h"

namespace hexad::compute {

inline constexpr size_t kMaxAutomaticSnapshots = 16;  // of one volume
inline constexpr size_t kMaxUndoSnapshots = 8;        // of one volume
inline constexpr size_t kMaxDroppedVolumes = 8;       // a group counts as one
inline constexpr Duration kDay = Duration::Seconds(86'400);
inline constexpr Duration kSnapshotPeriod = Duration::Seconds(600);

struct SnapshotSource {
  std::string name;
  VolumeId id;
  TimelineId timeline;
  Lsn committed;           // None(): nothing, or not known
  int64_t keep_ms = 0;     // 0: it has no automatic snapshots
  bool is_branch = false;  // its parent's snapshots cover it until it changes
  uint64_t group = 0;      // of shards, whose snapshots are all of one time; 0: none
};

struct SnapshotFacts {
  std::vector<SnapshotSource> volumes;  // all, by name
  std::vector<SnapshotInfo> snapshots;  // all
  int64_t wall_ms = 0;
  bool is_disk_scarce = false;
};

struct SnapshotPlan {
  // In this order, and none of a group after a failure: its first shard comes last, and completes it.
  struct Take {
    SnapshotSource volume;
    SnapshotInfo snapshot;
    std::optional<SnapshotInfo> previous;
  };
  std::vector<Take> take;
  std::vector<SnapshotInfo> drop;
};

// What `previous` is to record before `next` is taken. Sets the amounts of log in `next`.
Burst MeasureBurst(const SnapshotInfo& previous, uint64_t log_limit, Duration period,
                   SnapshotInfo& next);

class SnapshotPlanner {
 public:
  explicit SnapshotPlanner(Duration period = kSnapshotPeriod) : period_(period) {}

  SnapshotPlan Plan(const SnapshotFacts& facts, Instant now);

 private:
  using Series = std::vector<SnapshotInfo>;  // one volume's automatic snapshots, oldest first
  struct Watched {
    Instant since;
    Lsn first_committed;
    // The period in which it was first seen to differ from its snapshot `newest`.
    std::optional<int64_t> changed_in = {};
    std::string newest = {};
  };

  void WatchClock(int64_t wall_ms, Instant now);
  bool IsDue(const SnapshotSource& volume, const Series& series, int64_t wall_ms, Instant now);
  void PlanTakes(const SnapshotFacts& facts, std::map<VolumeId, Series>& series, Instant now,
                 SnapshotPlan& plan);
  // Those without an owner, and those that the first shard of their group lacks. Never a named one.
  void DropStrays(const SnapshotFacts& facts, Instant now, SnapshotPlan& plan);

  Duration period_;
  std::map<VolumeId, Watched> watched_;
  // A reset, an undrop and a group's snapshot take steps. So a stray stays for a period, or for a day if
  // it is an undo, because somebody may yet repeat an interrupted command.
  std::map<std::string, Instant> stray_until_;  // by SnapshotVolumeName
  std::optional<int64_t> clock_offset_ms_;      // of the wall clock from `now`, at the last plan
  Instant ages_count_from_;                     // nothing expires for a day after the clock jumped
};

}  // namespace hexad::compute
