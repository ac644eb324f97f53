// Fills a server's status from AssessServer, and from the reports of its candidates on hosts.
#pragma once

#include <string>
#include <vector>

#include "control/server_register.h"
#include "control/servers/candidates.h"
#include "control/status/picture.h"
#include "servers/core/assess_server.h"

namespace hexad::control {

// Sets its state, and appends its problems. Returns the active report, if any.
const servers::ServerReport* AddAssessment(const servers::ServerView& view, ServerStatus& status);

servers::ServerView ViewOnHosts(const std::string& volume, const ServerSpec& spec,
                                std::vector<servers::ServerReport> candidates);

// REQUIRES: `volume` has its name and epoch.
void AddServerOnHosts(const ServerSpec& spec, const std::vector<servers::ServerReport>& candidates,
                      VolumePicture& volume);
// Completes what control::CollectStatus returns.
void AddServersOnHosts(ClusterStatus& cluster);

}  // namespace hexad::control
