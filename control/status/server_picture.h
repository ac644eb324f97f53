// The status of a database server whose supervisors run on other hosts.
#pragma once

#include <vector>

#include "control/server_register.h"
#include "control/servers/candidates.h"
#include "control/status/picture.h"

namespace hexad::control {

// REQUIRES: `volume` has its name and epoch.
void AddServerOnHosts(const ServerSpec& spec, const std::vector<servers::ServerReport>& candidates,
                      VolumePicture& volume);

}  // namespace hexad::control
