#include "control/repair/orphans.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "compute/repair/drops.h"
#include "control/repair/repairs.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::control {

absl::Status DropOrphanTimeline(const Cluster& cluster, TimelineId timeline, bool dry_run) {
  ASSIGN_OR_RETURN(auto repairs, Repairs::Connect(cluster));
  const compute::RepairState state = repairs.repairer().Look();
  const std::string what =
      absl::StrCat("cannot drop timeline ", absl::Hex(timeline.value(), absl::kZeroPad16));
  if (!state.view.catalog.has_value()) {
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {what, "too few nodes respond to read the volume names", process::Command({"status"})});
  }
  const auto& named = state.view.catalog->named;
  if (const auto volume = named.find(timeline); volume != named.end()) {
    const std::string& name = volume->second.name;
    return process::Refused(
        {what, "it belongs to volume " + name, process::Command({"volume", "drop", name})});
  }
  const auto orphan =
      std::ranges::find(state.health.orphans, timeline, &compute::StrayTimeline::timeline);
  if (orphan == state.health.orphans.end()) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {what, "it is already dropped, or no responding node stores it",
                            process::Command({"doctor"})});
  }
  if (dry_run) return absl::OkStatus();
  absl::Status dropped = compute::DropOrphan(repairs.calls(), state.view, *orphan);
  if (dropped.ok()) return dropped;
  return process::Failed(dropped.code(),
                         {what, std::string(dropped.message()), process::Command({"doctor"})});
}

}  // namespace hexad::control
