// Replicas and endpoints in `hexad status` and `hexad doctor`.
#pragma once

#include <nlohmann/json.hpp>
#include <ostream>
#include <vector>

#include "control/status/picture.h"

namespace hexad::cli {

std::vector<control::Story> ReplicaProblems(const control::VolumePicture& volume);
// Prints nothing for a volume with neither.
void PrintReplicas(const control::VolumePicture& volume, bool colour, std::ostream& out);

nlohmann::ordered_json ReplicasJson(const control::VolumePicture& volume);
nlohmann::ordered_json EndpointJson(const control::ServerStatus& server);

}  // namespace hexad::cli
