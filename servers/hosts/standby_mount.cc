#include "servers/hosts/standby_mount.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/machine/listening_ports.h"
#include "process/status_macros.h"
#include "servers/commands/saved_server.h"
#include "servers/endpoint/sockets.h"
#include "servers/server_filter.h"
#include "servers/settings/clone_policy.h"
#include "servers/settings/init_scripts.h"
#include "topology/address.h"

namespace hexad::servers {
namespace {

std::optional<std::string> AdvertisedLoopback(const CandidateOptions& options) {
  const std::string& host = options.advertise;
  if (host == "::1") return "[::1]";
  if (host == "localhost") return "127.0.0.1";
  const bool is_loopback =
      host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos;
  return is_loopback ? std::optional(host) : std::nullopt;
}

std::string MountListenAddress(const CandidateOptions& options, const control::ServerSpec& spec) {
  // gRPC's wildcard includes IPv6.
  std::string address = options.listen.empty()
                            ? AdvertisedLoopback(options).value_or("0.0.0.0") + ":0"
                            : options.listen;
  if (!options.is_clone) return address;
  address.resize(address.rfind(':') + 1);
  const std::string assigned = absl::StrCat(address, spec.mount_port);
  return endpoint::ListenAt(assigned).ok() ? assigned : address + "0";
}

// A port that is taken must not keep the server down.
std::string MountMetricsAddress(const CandidateOptions& options) {
  const auto own = topology::ParseAddress(options.metrics);  // nothing for port 0
  if (!own || !process::PortIsFree(own->port + kMountMetricsOffset)) return "127.0.0.1:0";
  return absl::StrCat(own->host, ":", own->port + kMountMetricsOffset);
}

std::string CandidateMountPoint(const CandidateOptions& options, const Serving& serving) {
  return serving.user.empty() ? options.state_dir + "/mount" : kServerFolder;
}

std::vector<std::string> StandbyMountCommand(const CandidateOptions& options, const Engine& engine,
                                             const Serving& serving) {
  const bool is_ipv6 = options.advertise.find(':') != std::string::npos;
  std::vector<std::string> command = {
      "/usr/bin/setpriv", "--pdeathsig=TERM", options.bin_dir + "/hexad-mount",
      "--standby",        "--lease",          "--private"};
  const auto add = [&command](const char* flag, const std::string& value) {
    if (!value.empty()) command.insert(command.end(), {flag, value});
  };
  add("--topology", options.topology);
  add("--tls", options.tls_dir);
  add("--advertise", is_ipv6 ? "[" + options.advertise + "]" : options.advertise);
  add("--metrics", MountMetricsAddress(options));
  add("--volume", options.volume);
  add("--dir", CandidateMountPoint(options, serving));
  add("--serves", engine.name);
  add("--stop-signal", absl::StrCat(engine.stop_signal));
  add("--lineage-file", LineageFile(serving.recipe_dir));
  add("--epoch-file", MountFilesOf(options).epoch);
  if (engine.pauses_syncs) command.emplace_back("--pause-syncs");
  return command;
}

}  // namespace

MountFiles MountFilesOf(const CandidateOptions& options) {
  return {.log = options.state_dir + "/server.log", .epoch = options.state_dir + "/epoch"};
}

Serving ServingOnHost(const CandidateOptions& options) {
  return {.volume = options.volume,
          .user = {},
          .temporary = options.state_dir + "/server-tmp",
          .recipe_dir = options.state_dir + "/recipe",
          .secrets_dir = options.secrets_dir};
}

// A register names no path.
process::CacheSettings CacheOnHost(const CandidateOptions& options,
                                   const control::ServerSpec& spec) {
  return options.cache.With({spec.cache.memory, spec.cache.disk}).OrInDirectory(options.state_dir);
}

absl::StatusOr<std::vector<std::string>> ProgramDirsOnHost(const CandidateOptions& options,
                                                           const std::string& engine) {
  const auto policy = LoadClonePolicy(options.topology);
  if (absl::IsNotFound(policy.status())) return std::vector<std::string>();
  RETURN_IF_ERROR(policy.status());
  const auto found = std::ranges::find(policy->programs, engine, &EnginePrograms::engine);
  return found == policy->programs.end() ? std::vector<std::string>() : found->directories;
}

std::string PublicListenHost(const CandidateOptions& options) {
  const bool has_ipv6 = access("/proc/net/if_inet6", F_OK) == 0;
  return AdvertisedLoopback(options).value_or(has_ipv6 ? "[::]" : "0.0.0.0");
}

absl::StatusOr<std::unique_ptr<ServerProcess>> SpawnStandby(const CandidateOptions& options,
                                                            const control::Connections& nodes,
                                                            const control::ServerSpec& spec) {
  ASSIGN_OR_RETURN(const auto found, EngineOf({.volume = options.volume, .spec = spec}));
  const Engine& engine = *found;
  Serving serving = ServingOnHost(options);
  ASSIGN_OR_RETURN(serving.program_dirs, ProgramDirsOnHost(options, engine.name));
  RETURN_IF_ERROR(CheckInstalled(engine, serving.program_dirs));
  serving.user = ServerUser(engine);
  serving.port = spec.server_port();
  serving.has_pool = spec.endpoint.pool;
  serving.has_public_endpoint = spec.endpoint.exists();
  if (spec.endpoint.exists()) serving.replicas = 0;  // each start replaces them, so no slot is kept
  serving.options = spec.options;
  serving.upgrade_version = spec.upgrade.version;
  serving.upgrade_lsn = spec.upgrade.lsn;
  ASSIGN_OR_RETURN(const auto scripts, ReadInitScripts(nodes, options.volume, spec));
  serving.init_scripts = scripts.All();
  serving.shard = {spec.shard.index, spec.shard.count, spec.shard.group_id, spec.shard.bus_port,
                   options.advertise};
  RETURN_IF_ERROR(PrepareServerDirectories(serving));
  MountFiles files = MountFilesOf(options);
  std::error_code error;
  std::filesystem::create_directories(CandidateMountPoint(options, serving), error);
  if (!error) std::filesystem::remove(files.epoch, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot prepare " + options.state_dir);
  ASSIGN_OR_RETURN(const auto script, CommandToServe(engine, serving));
  std::vector<std::string> command = StandbyMountCommand(options, engine, serving);
  command.insert(command.end(), {"--listen", MountListenAddress(options, spec)});
  if (spec.volume_id != compute::VolumeId())
    command.insert(command.end(), {"--volume-id", absl::StrCat(spec.volume_id.value())});
  if (spec.shard.exists()) command.emplace_back("--sync-on-close");
  if (spec.use_reserve) command.emplace_back("--use-reserve");
  CacheOnHost(options, spec).AppendFlagsTo(command);
  command.emplace_back("--");
  command.insert(command.end(), script.begin(), script.end());
  ASSIGN_OR_RETURN(auto mount,
                   process::SpawnInSession(
                       {.argv = command, .log_file = files.log, .directory = options.state_dir}));
  return std::make_unique<ServerProcess>(engine, std::move(serving), std::move(files),
                                         std::move(mount));
}

// CommandToServe removed that file, and the mount writes it before it starts the server.
bool HasTakenOver(const ServerProcess& run) {
  return access(LineageFile(run.serving().recipe_dir).c_str(), F_OK) == 0;
}

}  // namespace hexad::servers
