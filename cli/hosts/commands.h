// The subcommands that exist for clusters on hosts, and the branches that others take there.
#pragma once

#include <CLI/App.hpp>
#include <string>

#include "cli/session.h"
#include "launcher/plan_cluster.h"

namespace hexad::cli {

void AddInit(CLI::App& app, Session& session);
void AddJoin(CLI::App& app, Session& session);
void AddCert(CLI::App& app, Session& session);

absl::Status RunUpOnHosts(const Session& session, launcher::Launcher& launcher,
                          const launcher::ClusterRequest& request);

// Takes a node out of the record, and says how to stop it. REQUIRES: the lock; it holds nothing.
absl::Status RemoveHostedNode(const Session& session, launcher::Launcher& launcher,
                              const std::string& id);

}  // namespace hexad::cli
