#include "cli/mount_target.h"

#include "absl/strings/str_cat.h"
#include "cli/past.h"
#include "control/volume_view.h"
#include "launcher/machine/explain.h"
#include "launcher/plan_cluster.h"

namespace hexad::cli {

absl::StatusOr<launcher::MountSpec> ParseMountTarget(launcher::Launcher& launcher,
                                                     const std::string& text) {
  const size_t at = text.find('@');
  launcher::MountSpec spec;
  spec.volume = text.substr(0, at);
  if (absl::Status named = launcher::CheckVolumeName(spec.volume); !named.ok()) return named;
  if (at == std::string::npos) return spec;
  const std::string when = text.substr(at + 1);
  auto view = control::VolumeView::Of(launcher.cluster(), spec.volume);
  if (!view.ok()) return view.status();
  const auto read_point = ReadPointOf(*view, when);
  if (launcher::ExitCodeOf(read_point.status()) == launcher::ExitCode::kUsage) {
    return read_point.status();
  }
  if (!read_point.ok()) {
    return launcher::Failed(
        read_point.status().code(),
        {absl::StrCat("volume ", spec.volume, " cannot be mounted as of ", when),
         std::string(read_point.status().message()), launcher::Command({"history", spec.volume})});
  }
  spec.at = Lsn(*read_point);
  return spec;
}

}  // namespace hexad::cli
