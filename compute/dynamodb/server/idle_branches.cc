#include "compute/dynamodb/server/idle_branches.h"

#include <algorithm>
#include <set>

#include "compute/io/clocks.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {

void IdleBranches::NoteRequest(const std::string& volume) {
  const absl::MutexLock lock(&mutex_);
  used_at_[volume] = compute::MonotonicNow();
}

Duration IdleBranches::IdleTimeOf(const std::string& volume) {
  const absl::MutexLock lock(&mutex_);
  const Instant now = compute::MonotonicNow();
  return now - used_at_.try_emplace(volume, now).first->second;
}

absl::Status IdleBranches::CloseIdle(TableVolumes& volumes, compute::Cluster& cluster) {
  std::set<std::string> branches;
  for (const auto& [name, tables] : volumes.Opened()) {
    if (tables->database().volume().Status().is_branch) branches.insert(name);
  }
  {
    const absl::MutexLock lock(&mutex_);
    std::erase_if(used_at_, [&](const auto& one) { return !branches.contains(one.first); });
  }
  if (branches.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto entries, cluster.List());
  for (const compute::VolumeEntry& entry : entries) {
    if (entry.policy.expire_ms == 0 || !branches.contains(entry.name)) continue;
    const int64_t timeout_ms = std::clamp<int64_t>(entry.policy.expire_ms / 2, 1'000, 300'000);
    if (IdleTimeOf(entry.name).millis() >= timeout_ms) volumes.Close(entry.name);
  }
  return absl::OkStatus();
}

}  // namespace hexad::dynamodb
