// The page's panel "Fault tolerance": what a client of the volume sees now, and would see after more
// failures. It rests on SlackOf and PlacementOf, as `hexad status` and the dry runs do.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "cli/console/writer.h"
#include "control/status/picture.h"

namespace hexad::console {

// {text, bad, losses: [{name, writes, reads}]}. An outcome is "continue", "fail over" or "stop".
// `volume` is nullptr if the cluster's status does not list it.
nlohmann::ordered_json ToleranceOf(const control::VolumePicture* volume,
                                   const control::ClusterStatus& cluster, Writer::State writer);

}  // namespace hexad::console
