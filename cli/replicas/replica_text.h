// Replicas and endpoints in `hexad status` and the console.
#pragma once

#include <nlohmann/json.hpp>
#include <ostream>
#include <string>
#include <vector>

#include "control/status/picture.h"

namespace hexad::cli {

// One sentence, such as "2 of 3 replicas serve reads, at most 4 ms behind; shop.3 is lagging."
// Empty without replicas, and while they are all paused.
std::string ReplicaSummary(const control::VolumePicture& volume);
// With a range of replicas: how many are wanted, and then each decision, newest first.
std::vector<std::string> ScalingLines(const control::VolumePicture& volume);
// Prints nothing for a volume with neither.
void PrintReplicas(const control::VolumePicture& volume, bool colour, std::ostream& out);

nlohmann::ordered_json ReplicasJson(const control::VolumePicture& volume);
nlohmann::ordered_json ScalingJson(const control::VolumePicture& volume);
nlohmann::ordered_json EndpointJson(const control::ServerStatus& server);

}  // namespace hexad::cli
