// The commands for database servers, whether the cluster is local (servers.h) or on hosts
// (hosts/commands.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control/servers/init_scripts.h"
#include "launcher/servers/servers.h"

namespace hexad::launcher {

struct SiteCommands {
  absl::Status (*check_paths)(const ServerRequest& request);
  // Returns once it accepts clients. If it fails to start, the previous spec is restored.
  absl::StatusOr<RunningServer> (*serve)(Launcher& launcher, const ServerRequest& request);
  // It keeps its port and options, and stays down until it is served again.
  absl::Status (*stop)(Launcher& launcher, const std::string& engine, const std::string& volume);
  // Marks the server as stopped, and gives it the engine, options and origin of `settings`. Returns a
  // warning for each option that this site cannot store. It can be repeated.
  absl::StatusOr<std::vector<std::string>> (*save_stopped)(Launcher& launcher,
                                                           const SavedServer& settings);
  // A server that should run starts again, even if the backtrack fails or this process dies.
  absl::StatusOr<BacktrackResult> (*backtrack)(Launcher& launcher, const std::string& volume,
                                               const v1::Target& target);
  bool stores_secrets = false;  // options may contain passwords
};

const SiteCommands& CommandsOf(const Launcher& launcher);

// Refuses what the engine, the site or the cluster's level does not support.
absl::Status CheckServerRequest(const Launcher& launcher, const ServerRequest& request);

// Stores the scripts, if there are any, and then calls save_stopped. Unless the spec names its volume,
// they are for the one that has the name now.
absl::StatusOr<std::vector<std::string>> SaveServerWithScripts(Launcher& launcher,
                                                               SavedServer& server,
                                                               control::InitScripts scripts);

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
