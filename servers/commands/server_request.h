// The arguments and results of the commands for database servers, at any site (commands.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "process/cache_settings.h"
#include "proto/compute.pb.h"
#include "servers/commands/endpoint_change.h"
#include "servers/commands/saved_server.h"
#include "servers/engines/server_options.h"

namespace hexad::servers {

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
  std::string program_dir = {};       // for PreferPrograms
  control::UpgradeSpec upgrade = {};  // any other request withdraws it
};

// Applies all of the request but its ports and options. Refuses a volume of another engine.
absl::StatusOr<control::ServerSpec> SpecToStart(const control::ServerSpec& old,
                                                const ServerRequest& request);

// Such a spec is without a volume during a clone or reset, so only a drop or a new volume may forget it.
inline bool AwaitsItsClone(const control::ServerSpec& spec) {
  return spec.stopped &&
         (spec.has_init_sql || spec.shard.exists() || spec.cloning_from != compute::VolumeId());
}

// For a clone, a restore or a mirror, whose server is saved as stopped. `spec` keeps its ports and its endpoint. ABORTED if it is the spec
// of another volume of that name.
absl::Status AdoptSettings(const control::ServerSpec& settings, control::ServerSpec& spec);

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
  std::string url = {};  // locally too
};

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

// Makes a server that starts on the volume name it, without counting as a change. ABORTED if `before` is
// that of a volume that was dropped meanwhile.
absl::Status BindServer(const compute::VolumeEntry& volume, control::ServerSpec& before,
                        control::ServerSpec& after);

}  // namespace hexad::servers
