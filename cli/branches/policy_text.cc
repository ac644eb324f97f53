#include "cli/branches/policy_text.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/format.h"

namespace hexad::cli {
namespace {

std::string RoughDuration(int64_t ms) {
  const int64_t seconds = std::max<int64_t>(ms, 0) / 1'000;
  for (const auto& [length, unit] :
       {std::pair<int64_t, const char*>(86'400, "d"), {3'600, "h"}, {60, "m"}}) {
    if (seconds >= 2 * length) return absl::StrCat(seconds / length, unit);
  }
  return absl::StrCat(seconds, "s");
}

std::string ExpiryText(const control::VolumePicture& volume, const control::ClusterStatus& cluster,
                       int64_t now_ms) {
  const compute::VolumePolicy& policy = volume.policy;
  if (policy.is_protected) return "protected";
  if (policy.expire_ms == 0) return "-";
  for (const control::JobStatus& job : cluster.jobs.all) {
    if (job.id.volume == volume.name) return absl::StrCat("kept for its ", NameOf(job.id.kind));
  }
  for (const control::VolumePicture& other : cluster.volumes) {
    if (other.policy.IsCloneOf(volume.name, policy)) return "kept for " + other.name;
  }
  for (const compute::SnapshotInfo& snapshot : volume.snapshots) {
    if (snapshot.kind == compute::SnapshotKind::kNamed) return "kept for snapshot " + snapshot.name;
  }
  if (!volume.writer.empty())
    return DurationText(absl::Milliseconds(policy.expire_ms)) + " after use";
  const int64_t left_ms = policy.used_ms + policy.expire_ms - now_ms;
  return left_ms > 0 ? "in " + RoughDuration(left_ms) : "due";
}

}  // namespace

PolicyColumns DescribePolicy(const control::VolumePicture& volume,
                             const control::ClusterStatus& cluster, int64_t now_ms) {
  const compute::VolumePolicy& policy = volume.policy;
  PolicyColumns columns{"-", "-", ExpiryText(volume, cluster, now_ms)};
  if (policy.created_ms > 0) columns.age = RoughDuration(now_ms - policy.created_ms);
  if (policy.expire_ms > 0) columns.last_use = RoughDuration(now_ms - policy.used_ms) + " ago";
  if (!volume.writer.empty()) columns.last_use = "now";
  return columns;
}

nlohmann::ordered_json PolicyJson(const compute::VolumePolicy& policy) {
  using Json = nlohmann::ordered_json;
  const bool expires = policy.expire_ms > 0;
  return {{"protected", policy.is_protected},
          {"created_ms", policy.created_ms > 0 ? Json(policy.created_ms) : Json()},
          {"used_ms", expires ? Json(policy.used_ms) : Json()},
          {"expire_ms", expires ? Json(policy.expire_ms) : Json()},
          {"snapshots_ms", policy.AutomaticSnapshotsMs()},
          {"max_bytes", policy.max_bytes > 0 ? Json(policy.max_bytes) : Json()}};
}

}  // namespace hexad::cli
