#include "compute/core/volume_policy.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::compute {

bool VolumePolicy::IsValid() const {
  constexpr int64_t kLatestMs = int64_t{1} << 42;  // the year 2109, which fits in nanoseconds
  return std::min({created_ms, expire_ms, used_ms}) >= 0 &&
         std::max({created_ms, expire_ms, used_ms}) <= kLatestMs;
}

void VolumePolicy::NoteUse(int64_t now_ms) {
  used_ms = std::max(used_ms, now_ms);
  ++uses;
}

bool VolumePolicy::Owns(VolumeId owner) const {
  return id == VolumeId() || owner == VolumeId() || owner == id;
}

bool VolumePolicy::IsCloneOf(const std::string& name, const VolumePolicy& volume) const {
  if (parent != name) return false;
  if (parent_id != VolumeId() || volume.id == VolumeId()) return volume.Owns(parent_id);
  return created_ms >= volume.created_ms;  // a release without ids made this clone
}

absl::Status CheckUnprotected(const VolumePolicy& policy, const std::string& volume) {
  if (!policy.is_protected) return absl::OkStatus();
  return absl::PermissionDeniedError(absl::StrCat(
      "volume ", volume, " is protected; to lift that: hexad volume unprotect ", volume));
}

absl::Status CheckMayDrop(const VolumePolicy& policy, const std::string& volume,
                          const std::optional<VolumePolicy>& expired) {
  INVARIANT(!expired || expired->expire_ms > 0);
  if (expired && *expired != policy) return absl::AbortedError("volume " + volume + " is in use");
  return CheckUnprotected(policy, volume);
}

}  // namespace hexad::compute
