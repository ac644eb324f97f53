#include "compute/core/volume_policy.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::compute {

bool VolumePolicy::IsValid() const {
  constexpr int64_t kLatestMs = int64_t{1} << 42;  // the year 2109, which fits in nanoseconds
  return std::min({created_ms, expire_ms, used_ms}) >= 0 &&
         std::max({created_ms, expire_ms, used_ms}) <= kLatestMs;
}

int64_t VolumePolicy::AutomaticSnapshotsMs() const {
  constexpr int64_t kWeekMs = int64_t{7} * 24 * 3'600'000;
  if (snapshots_ms != 0) return std::max<int64_t>(snapshots_ms, 0);
  return expire_ms > 0 ? 0 : kWeekMs;
}

uint64_t VolumePolicy::MaxPages(uint32_t page_size) const {
  return max_bytes == 0 ? UINT64_MAX : inherited_pages + max_bytes / page_size;
}

void VolumePolicy::AddEvent(VolumeEvent event) {
  constexpr size_t kMaxEvents = 16;
  if (!events.empty() && events.back() == event) return;  // a register's change may run twice
  events.push_back(std::move(event));
  if (events.size() > kMaxEvents) events.erase(events.begin());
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
