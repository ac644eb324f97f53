// Fills a server's status from AssessServer, and from the reports of its candidates on hosts.
#pragma once

#include <string>
#include <vector>

#include "control/server_register.h"
#include "control/status/picture.h"
#include "servers/core/assess_server.h"
#include "servers/reports/candidates.h"

namespace hexad::servers {

// Sets its state, and appends its problems. Returns the active report, if any.
const ServerReport* AddAssessment(const ServerView& view, control::ServerStatus& status);

ServerView ViewOnHosts(const std::string& volume, const control::ServerSpec& spec,
                       std::vector<ServerReport> candidates);

// REQUIRES: `volume` has its name and epoch.
void AddServerOnHosts(const control::ServerSpec& spec, const std::vector<ServerReport>& candidates,
                      control::VolumePicture& volume);
// Completes what control::CollectStatus returns.
void AddServersOnHosts(control::ClusterStatus& cluster);

}  // namespace hexad::servers
