// Data folders that their nodes refuse. After a failed write nobody knows what a disk holds, so its
// node does not start on it until somebody has read all of it. The storage node's program does the
// reading (`hexad-storage-node --give-back FOLDER`); this runs it and tells what it found.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/session.h"
#include "launcher/launcher.h"

namespace hexad::cli {

// The failed write after which the node's store stopped; empty if the folder is not refused.
std::string WhyRefused(const launcher::Launcher& launcher, const std::string& node);

// Reads the folders of these nodes to their end ("all": of those that refuse theirs), and gives back
// those that are whole. Fails if one is not.
absl::Status AcceptDataFolders(const Session& session, const launcher::Launcher& launcher,
                               const std::vector<std::string>& targets);

}  // namespace hexad::cli
