// A volume's identity, what keeps it from being dropped, and what lets it expire. It is part of the register
// of the volume's name, so each change is ordered before or after a drop (docs/internals/forks.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "quorum/base/strong.h"

namespace hexad::compute {

// Tells a volume from the earlier and later ones of its name. A reset or a recovery gives the name another
// timeline, and keeps the id. 0: unknown.
using VolumeId = Strong<struct VolumeIdTag, uint64_t>;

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

  bool operator==(const VolumePolicy&) const = default;
  bool IsValid() const;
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
