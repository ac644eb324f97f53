// Saves the stopped server of a clone, a restore or a mirror, at any site.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "launcher/servers/servers.h"
#include "servers/settings/init_scripts.h"

namespace hexad::launcher {

// Marks the server as stopped, and gives it the engine, options and origin of `settings`. Returns a
// warning for each option that this site cannot store. It can be repeated.
absl::StatusOr<std::vector<std::string>> SaveStoppedServer(Launcher& launcher,
                                                           const servers::SavedServer& settings);

// Stores the scripts, if there are any, and then calls SaveStoppedServer. Unless the spec names its volume,
// they are for the one that has the name now.
absl::StatusOr<std::vector<std::string>> SaveServerWithScripts(Launcher& launcher,
                                                               servers::SavedServer& server,
                                                               servers::InitScripts scripts);

// Saves `server` as stopped, with the options and scripts that the server of `from` has, if it has one.
absl::Status CopyServer(Launcher& launcher, const std::string& from, servers::SavedServer server);

// What a clone does not get from its parent.
struct OwnSettings {
  std::string init_sql = {};
  control::ShardSpec shard = {};
  compute::VolumeId volume_id = {};     // default: that of the volume which has the name
  compute::VolumeId cloning_from = {};  // as in ServerSpec
  // From before its reset, as they were saved.
  std::optional<std::vector<std::string>> options = {};
};
// Gives a new clone a stopped server with its parent's options, which may require a password.
absl::Status InheritServer(Launcher& launcher, const std::string& parent, const std::string& clone,
                           const OwnSettings& own = {});

// Likewise for a volume that was restored from a backup. Returns a warning for each option that it
// cannot have here.
absl::StatusOr<std::vector<std::string>> RegisterRestoredServer(
    Launcher& launcher, const std::string& volume, const control::ServerSpec& original,
    const std::vector<std::string>& init_sql);

}  // namespace hexad::launcher
