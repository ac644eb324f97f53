#include "cli/mount_target.h"

#include <iostream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/history/snapshot_text.h"
#include "cli/past.h"
#include "control/volume_role.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/hosts/mount_flush.h"

namespace hexad::cli {
namespace {

void WarnOfUnflushedWrites(absl::string_view why) {
  std::cerr << "warning: the snapshot may lack recent writes: " << why << "\n";
}

// Afterwards a reader sees everything that was written to the volume's mount.
absl::Status FlushForSnapshot(const control::Cluster& cluster, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto flushed, servers::FlushMount(cluster, volume));
  if (!flushed.skipped.empty()) WarnOfUnflushedWrites(flushed.skipped);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<launcher::MountSpec> ParseMountTarget(launcher::Launcher& launcher,
                                                     const std::string& volume,
                                                     const std::string& when) {
  launcher::MountSpec spec;
  spec.volume = volume;
  RETURN_IF_ERROR(launcher::CheckVolumeName(spec.volume));
  if (when.empty()) {
    RETURN_IF_ERROR(control::CheckPrimary(launcher.cluster(), spec.volume));
    return spec;
  }
  std::string at = when;
  RETURN_IF_ERROR(ResolveSnapshot(launcher.cluster(), spec.volume, at));
  if (absl::EqualsIgnoreCase(when, "now")) {
    absl::Status flushed = FlushForSnapshot(launcher.cluster(), spec.volume);
    if (absl::IsCancelled(flushed)) return flushed;
    // Without a write quorum, the writer still confirms what it has acknowledged.
    if (!flushed.ok()) WarnOfUnflushedWrites(flushed.message());
  }
  ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(launcher.cluster(), spec.volume));
  const auto read_point = ReadPointOf(view, at);
  if (process::ExitCodeOf(read_point.status()) == process::ExitCode::kUsage) {
    return read_point.status();
  }
  if (!read_point.ok()) {
    return process::Failed(
        read_point.status().code(),
        {absl::StrCat("volume ", spec.volume, " cannot be mounted as of ", when),
         std::string(read_point.status().message()), process::Command({"history", spec.volume})});
  }
  spec.at = Lsn(*read_point);
  return spec;
}

}  // namespace hexad::cli
