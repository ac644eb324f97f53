// What keeps a volume from being dropped, and what lets it expire. It is part of the register of the
// volume's name, so each change is ordered before or after a drop (docs/internals/forks.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"

namespace hexad::compute {

// Times are Unix times in milliseconds. Older releases set none of this.
struct VolumePolicy {
  std::string parent = {};  // the name of the volume that it was cloned from
  int64_t created_ms = 0;
  bool is_protected = false;
  int64_t expire_ms = 0;  // after its last use; 0: never, and uses are not recorded
  int64_t used_ms = 0;    // never falls
  uint64_t uses = 0;      // rises with each use, whatever the user's clock says

  bool operator==(const VolumePolicy&) const = default;
  bool IsValid() const;
  // Record a use after others can see it, and before anybody relies on it.
  void NoteUse(int64_t now_ms);
};

// PERMISSION_DENIED if it is protected.
absl::Status CheckUnprotected(const VolumePolicy& policy, const std::string& volume);

// Also ABORTED if the policy is no longer the one under which the volume was found `expired`.
absl::Status CheckMayDrop(const VolumePolicy& policy, const std::string& volume,
                          const std::optional<VolumePolicy>& expired);

}  // namespace hexad::compute
