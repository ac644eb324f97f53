// A volume's identity, what keeps it from being dropped, and what lets it expire. It is part of the register
// of the volume's name, so each change is ordered before or after a drop (docs/internals/forks.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "compute/core/snapshot_info.h"

namespace hexad::compute {

// Something that a person did to a volume, for `hexad history`.
struct VolumeEvent {
  int64_t time_ms = 0;
  std::string who = {};
  std::string what = {};

  bool operator==(const VolumeEvent&) const = default;
};

// Times are Unix times in milliseconds. Older releases set none of this.
struct VolumePolicy {
  std::string parent = {};  // the name of the volume that it was cloned from
  int64_t created_ms = 0;
  bool is_protected = false;
  int64_t expire_ms = 0;  // after its last use; 0: never, and uses are not recorded
  int64_t used_ms = 0;    // never falls
  uint64_t uses = 0;      // rises with each use, whatever the user's clock says
  VolumeId id = {};       // 0 if a release without ids made or moved it; see VolumeEntry::id
  VolumeId parent_id = {};

  int64_t snapshots_ms = 0;      // see AutomaticSnapshotsMs. 0: the default; negative: off
  uint64_t max_bytes = 0;        // 0: no limit
  uint64_t inherited_pages = 0;  // of a branch, which `max_bytes` does not count
  // Backtracks and moves so far, with those of its ancestors. It never falls, so a database server can
  // choose a WAL timeline that none of them has used.
  uint64_t rewinds = 0;
  // The last move or undrop. It is over once the name has another timeline than `moved_to`.
  TimelineId moved_from = {};
  TimelineId moved_to = {};
  bool is_copy = false;  // it began as a clone or restore; only kept from a move on
  // When a restore, or a clone of the past or of a snapshot, made it or its ancestor; 0: none did.
  int64_t past_copy_ms = 0;
  std::vector<VolumeEvent> events = {};       // the newest few
  std::optional<SnapshotInfo> snapshot = {};  // it is a snapshot, and no volume to its users

  bool operator==(const VolumePolicy&) const = default;
  bool IsValid() const;
  // `hexad clone` made it. A move does not change that, although the timeline is then a clone.
  bool is_branch() const { return !parent.empty(); }
  // How far back its automatic snapshots reach; 0: it has none.
  int64_t AutomaticSnapshotsMs() const;
  // The pages that it may use; UINT64_MAX without a limit.
  uint64_t MaxPages(uint32_t page_size) const;
  void AddEvent(VolumeEvent event);
  // Record a use after others can see it, and before anybody relies on it.
  void NoteUse(int64_t now_ms);
  // Whether something that is stored under the volume's name, for the volume `owner`, is this volume's.
  // A release without ids erases them when it rewrites a record, so without both ids the name decides.
  bool Owns(VolumeId owner) const;
  bool IsCloneOf(const std::string& name, const VolumePolicy& volume) const;
};

// PERMISSION_DENIED if it is protected.
absl::Status CheckUnprotected(const VolumePolicy& policy, const std::string& volume);

// Also ABORTED if the policy is no longer the one under which the volume was found `expired`.
absl::Status CheckMayDrop(const VolumePolicy& policy, const std::string& volume,
                          const std::optional<VolumePolicy>& expired);

}  // namespace hexad::compute
