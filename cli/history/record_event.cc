#include "cli/history/record_event.h"

#include <iostream>

#include "control/snapshots.h"
#include "control/volume_policy.h"
#include "process/messages/explain.h"

namespace hexad::cli {

void RecordEvent(const launcher::Launcher& launcher, const std::string& volume,
                 const std::string& what) {
  const compute::VolumeEvent event = control::EventNow(what);
  const auto entry = control::FindVolume(launcher.cluster(), volume);
  const auto add = [&event](compute::VolumePolicy& policy) { policy.AddEvent(event); };
  const absl::Status recorded =
      entry.ok() ? control::ChangeVolumePolicy(launcher.cluster(), *entry, add) : entry.status();
  if (!recorded.ok()) {
    std::cerr << "warning: the history of " << volume
              << " will not list this: " << process::ProblemOf(recorded).what << "\n";
  }
}

}  // namespace hexad::cli
