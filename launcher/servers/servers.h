// The commands that operate database servers. Each changes the server's spec and waits for its
// supervisors. They take the cluster's lock themselves, and release it before they wait.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "launcher/launcher.h"
#include "launcher/server_files.h"
#include "launcher/servers/endpoint/settings.h"
#include "process/cache_settings.h"
#include "proto/compute.pb.h"
#include "servers/engines/server_options.h"

namespace hexad::launcher {

inline constexpr uint32_t kServerPageSize = 8192;  // PostgreSQL's, and half of InnoDB's

struct ServerRequest {
  std::string engine;
  std::string volume;            // created if it does not exist
  std::optional<int> port = {};  // default: the saved one, or a free one
  OptionChange options = {};
  bool restart = false;                  // even if nothing changes
  std::optional<bool> use_reserve = {};  // default: the saved setting
  EndpointChange endpoint = {};
  process::CacheSettings cache = {};  // changes the saved ones
};

// Applies all of the request but its ports and options. Refuses a volume of another engine.
absl::StatusOr<control::ServerSpec> SpecToStart(const control::ServerSpec& old,
                                                const ServerRequest& request);

struct RunningServer {
  std::string volume;
  control::ServerSpec spec = {};
  std::string address = {};  // on hosts, of the active one
  std::string connect = {};  // a command to paste
  bool is_imported = false;  // it has its own accounts
  // Only on hosts.
  std::string summary = {};  // "PostgreSQL serves on h1; h2 and h3 stand by"
  std::string password_file = {};
  std::string connect_readers = {};
};

// SiteCommands describes these. Serve also wakes a paused server.
absl::StatusOr<RunningServer> Serve(Launcher& launcher, const ServerRequest& request);
absl::Status StopServer(Launcher& launcher, const std::string& engine, const std::string& volume);
absl::StatusOr<std::vector<std::string>> SaveStoppedServer(Launcher& launcher,
                                                           const SavedServer& settings);
absl::Status ForgetServer(Launcher& launcher, const std::string& volume);

struct StartedServers {
  size_t count = 0;          // that were down and now serve
  ProcessNames failed = {};  // volumes
};
// Starts all that should run, in parallel. The reasons for failures become the launcher's troubles.
absl::StatusOr<StartedServers> StartServers(Launcher& launcher);
// These two leave the specs unchanged. REQUIRES: the cluster's lock.
absl::Status StartSupervisors(Launcher& launcher);
absl::Status StopServers(Launcher& launcher);

struct BacktrackResult {
  v1::BacktrackAnswer volume = {};
  std::optional<SavedServer> server = {};  // if one was restarted
  std::string address = {};                // where it serves now
  std::optional<uint32_t> waited = {};     // clients; nothing without an endpoint
  uint32_t aborted = 0;                    // a pool's transactions that did not end in time
  uint64_t stop_us = 0;
  uint64_t start_us = 0;
  int replicas = 0;  // that were restarted, and serve again
};
absl::StatusOr<BacktrackResult> BacktrackWithServer(Launcher& launcher, const std::string& volume,
                                                    const v1::Target& target);

// `undo` is the LSN to return to, or 0.
absl::Status NoStartAfterBacktrack(const SavedServer& server, uint64_t undo,
                                   const absl::Status& cause);

}  // namespace hexad::launcher
