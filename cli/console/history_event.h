// The epochs of a volume and of its clones, by time: which are visible, where each left its parent.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "control/status/picture.h"
#include "launcher/launcher.h"

namespace hexad::console {

// Changes when the volume's history, or that of a clone, has a new epoch.
std::string HistoryMark(const control::ClusterStatus& cluster, const std::string& volume);

// {volume, epochs, branches, complete}. The hidden branches are those of `hexad history`. Asks the
// compute, and a few segments. `complete` is false if a clone or a time could not be read.
absl::StatusOr<nlohmann::ordered_json> HistoryOf(launcher::Launcher& launcher,
                                                 const control::ClusterStatus& cluster,
                                                 const std::string& volume);

}  // namespace hexad::console
