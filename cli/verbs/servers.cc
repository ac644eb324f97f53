// hexad postgres|mariadb|redis [VOLUME] [--port N] [--stop] [-- SERVER OPTIONS]: the database server
// itself, unchanged, on the files of a volume (docs/guides/databases.md).

#include "launcher/servers/servers.h"

#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/mirror/serve_check.h"
#include "cli/replicas/endpoint_flags.h"
#include "cli/servers/access_watch.h"
#include "cli/servers/groups.h"
#include "cli/servers/programs_option.h"
#include "cli/servers/server_output.h"
#include "cli/servers/show_server.h"
#include "cli/verbs/verbs.h"
#include "control/volume_role.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/branches.h"
#include "launcher/servers/endpoint/endpoint_process.h"
#include "launcher/servers/hosts/commands.h"
#include "launcher/servers/local_site.h"
#include "launcher/servers/major_upgrade.h"
#include "launcher/servers/replicas/local_replicas.h"
#include "launcher/volumes.h"
#include "process/cache_flags.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/hosts/candidate.h"
#include "servers/hosts/clones/clone_manager.h"
#include "servers/reports/candidates.h"
#include "servers/server_process.h"

namespace hexad::cli {
namespace {

struct ServerOptions {
  // [VOLUME] [-- SERVER OPTIONS]: without a volume `first` is the first option.
  std::string first;
  std::vector<std::string> rest;
  std::vector<std::string> reset;
  int port = 0;  // 0: not given
  bool stop = false;
  bool show = false;
  std::string switch_to;
  std::string program_dir;
  std::string upgrade;
  int shards = 0;  // 0: not given
  bool use_reserve = false;
  std::optional<bool> parallel_query;
  process::CacheSettings cache;
  EndpointFlags endpoint;
};

absl::Status RunStop(const Session& session, launcher::Launcher& launcher,
                     const std::string& engine, const std::string& volume) {
  RETURN_IF_ERROR(launcher::StopServer(launcher, engine, volume));
  if (session.json) session.Print({{"volume", volume}, {"engine", engine}, {"stopped", true}});
  return absl::OkStatus();
}

absl::Status RunSwitch(const Session& session, const std::string& engine,
                       const ServerOptions& options) {
  if (options.first.starts_with('-') || options.endpoint.any() ||
      options.cache != process::CacheSettings()) {
    return process::WrongUsage(
        {"--switch-to changes no settings", "", "give them in another command"});
  }
  const std::string& volume = options.first.empty() ? engine : options.first;
  RETURN_IF_ERROR(launcher::CheckVolumeName(volume));
  ASSIGN_OR_RETURN(launcher::Launcher launcher, session.OpenCluster());
  if (!launcher.record().on_hosts()) {
    return process::Refused({"--switch-to needs a cluster on hosts",
                             "a local server keeps its address in every zone",
                             process::Command({"restart", volume})});
  }
  ASSIGN_OR_RETURN(const auto server,
                   launcher::SwitchServerTo(launcher, engine, volume, options.switch_to));
  PrintRunningServer(session, server);
  return absl::OkStatus();
}

absl::Status RunMajorUpgrade(const Session& session, launcher::Launcher& launcher,
                             const servers::ServerRequest& request, const std::string& version) {
  ASSIGN_OR_RETURN(const auto upgraded, launcher::UpgradeServer(launcher, request, version));
  PrintRunningServer(session, upgraded.server);
  if (session.json) {
    session.Add("version", version);
    session.Add("undo_lsn", upgraded.undo_lsn);
  }
  session.Say(absl::StrCat("volume ", request.volume, " is at version ", version,
                           request.engine == "postgres"
                               ? ". Update its statistics with vacuumdb --all --analyze-in-stages"
                               : ""));
  session.Say(
      "Undo this command, within the retention:  " +
      process::Command({"backtrack", request.volume, "--to", absl::StrCat(upgraded.undo_lsn)}));
  return absl::OkStatus();
}

// `hexad postgres stop` must not create a volume named stop.
absl::Status CheckIsNoCommand(const launcher::Launcher& launcher, const std::string& engine,
                              const std::string& volume) {
  const std::map<std::string, std::vector<std::string>> meant = {{"start", {engine}},
                                                                 {"stop", {engine, "--stop"}},
                                                                 {"restart", {"restart", engine}},
                                                                 {"status", {"status"}},
                                                                 {"help", {engine, "--help"}}};
  const auto command = meant.find(volume);
  if (command == meant.end() || launcher::HasServer(launcher.dir(), volume) ||
      control::VolumeView::Of(launcher.cluster(), volume).ok()) {
    return absl::OkStatus();
  }
  return process::WrongUsage({absl::StrCat("hexad ", engine, " has no subcommand ", volume),
                              "that word would name a new volume",
                              process::Command(command->second)});
}

absl::Status RunRequest(const Session& session, launcher::Launcher& launcher,
                        const servers::ServerRequest& request, const ServerOptions& options,
                        bool is_group) {
  if (!options.upgrade.empty()) return RunMajorUpgrade(session, launcher, request, options.upgrade);
  if (request.engine == "redis" && (is_group || options.shards > 0))
    return RunGroupServer(session, launcher, request, options.shards);
  ASSIGN_OR_RETURN(const auto server, launcher::Serve(launcher, request));
  process::WarnOfMissingCacheDirectory(request.cache);
  PrintRunningServer(session, server);
  return absl::OkStatus();
}

absl::Status RunServer(const Session& session, const servers::Engine& engine,
                       const ServerOptions& options) {
  std::vector<std::string> words = options.rest;
  if (!options.first.empty()) words.insert(words.begin(), options.first);
  std::string volume = engine.name;
  if (!words.empty() && !words.front().starts_with('-')) {
    volume = words.front();
    words.erase(words.begin());
  }
  if (!words.empty() && !words.front().starts_with('-')) {
    return process::WrongUsage(
        {absl::StrCat("'", words.front(), "' is not an option of ", engine.title), "",
         absl::StrCat("hexad ", engine.name, " --help")});
  }
  if (options.parallel_query.has_value()) {
    words.push_back(
        absl::StrCat("--hexad.parallel_query=", *options.parallel_query ? "auto" : "off"));
  }
  RETURN_IF_ERROR(launcher::CheckVolumeName(volume));
  if (options.show &&
      (!words.empty() || options.endpoint.any() || options.cache != process::CacheSettings()))
    return process::WrongUsage({"--show changes no settings", "", "give them in another command"});
  if (options.stop && (options.endpoint.any() || options.cache != process::CacheSettings())) {
    return process::WrongUsage({"--stop changes no settings", "", "give them at the next start"});
  }
  ASSIGN_OR_RETURN(const auto change, ParseEndpointFlags(options.endpoint));
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  RETURN_IF_ERROR(CheckIsNoCommand(*launcher, engine.name, volume));
  if (options.show)
    return ForVolumeOrGroup(
        session, volume,
        std::bind_front(ShowServer, std::cref(session), std::cref(*launcher), engine.name));
  if (options.stop)
    return ForVolumeOrGroup(
        session, volume,
        std::bind_front(RunStop, std::cref(session), std::ref(*launcher), engine.name));
  ASSIGN_OR_RETURN(const auto group, launcher::FindWholeGroup(*launcher, volume));
  RETURN_IF_ERROR(control::CheckPrimary(launcher->cluster(), volume));
  servers::ServerRequest request{.engine = engine.name, .volume = volume};
  if (options.port != 0) request.port = options.port;
  request.use_reserve = options.use_reserve;
  request.cache = options.cache;
  request.options = {.set = std::move(words), .reset = options.reset};
  request.endpoint = change;
  request.program_dir = options.program_dir;
  launcher::PauseIfExpiring(*launcher, request);
  RETURN_IF_ERROR(launcher::CheckServerRequest(*launcher, request));
  std::optional<AccessWatch> watch;
  // Any restart loses a password that the server has only in memory.
  if (!request.options.set.empty() || !request.options.reset.empty() || options.endpoint.any() ||
      request.port || request.cache != process::CacheSettings() || !request.program_dir.empty())
    watch.emplace(*launcher, group ? group->VolumeOf(1) : volume);
  RETURN_IF_ERROR(RunRequest(session, *launcher, request, options, group.has_value()));
  if (watch) watch->Report(session);
  return absl::OkStatus();
}

void AddParallelQueryFlags(CLI::App& verb, std::optional<bool>& is_on) {
  CLI::Option* on = verb.add_flag_callback(
      "--parallel-query", [&is_on] { is_on = true; },
      "Scan large tables on the storage nodes; saved for later starts");
  on->excludes("--stop", "--switch-to", "--show");
  verb.add_flag_callback(
          "--no-parallel-query", [&is_on] { is_on = false; }, "Turn that off")
      ->excludes("--stop", "--switch-to", "--show", "--parallel-query");
}

void AddServer(CLI::App& app, Session& session, const servers::Engine& engine) {
  CLI::App* verb = app.add_subcommand(
      engine.name, absl::StrCat("Run ", engine.title, " with its data on a volume"));
  auto options = std::make_shared<ServerOptions>();
  verb->add_option(
      "VOLUME", options->first,
      absl::StrCat("Volume name, created if it does not exist (default: ", engine.name, ")"));
  // CLI11 gives what follows -- to a verb only while one of its positionals is still empty.
  verb->add_option("OPTIONS", options->rest, "Server options, after --; saved for later starts");
  verb->add_option("--port", options->port, "Port to listen on; saved for later starts")
      ->check(CLI::Range(1, 65535));
  verb->add_option("--reset", options->reset,
                   "Remove a saved server option, or all of them with 'all'")
      ->type_name("NAME")
      ->allow_extra_args(false);
  verb->add_flag("--use-reserve", options->use_reserve,
                 "Keep writing when disk space is low, in order to delete data");
  verb->add_flag("--stop", options->stop,
                 "Stop the server, and keep it stopped when the cluster restarts");
  verb->add_option("--switch-to", options->switch_to,
                   "Move the server to this host, which must stand by")
      ->type_name("HOST")
      ->excludes("--stop", "--port", "--reset", "--use-reserve", "OPTIONS");
  AddProgramsOption(*verb, options->program_dir)->excludes("--stop", "--switch-to");
  CLI::Option* upgrade =
      verb->add_option("--upgrade", options->upgrade,
                       "Convert the data to this major version; a backtrack undoes that")
          ->type_name("VERSION")
          ->excludes("--stop", "--switch-to");
  verb->add_flag("--show", options->show,
                 "Print the saved options and the engine's version; change nothing")
      ->excludes("--stop", "--switch-to", "--port", "--reset", "--use-reserve", "--bin",
                 "--upgrade");
  if (engine.name == "redis") {
    upgrade->group("");
    verb->add_option("--shards", options->shards,
                     "Create a Redis Cluster on the volumes VOLUME-1 to VOLUME-N")
        ->type_name("N")
        ->check(CLI::Range(2, control::kMaxShards))
        ->excludes("--stop", "--switch-to", "--show");
  }
  if (engine.name == "postgres") AddParallelQueryFlags(*verb, options->parallel_query);
  AddEndpointFlags(*verb, engine.name, options->endpoint);
  process::AddCacheFlags(*verb, options->cache,
                         "Page caches, saved for later starts; a change restarts the server");
  verb->callback([&session, &engine, options] {
    session.run = [&session, &engine, options] {
      return options->switch_to.empty() ? RunServer(session, engine, *options)
                                        : RunSwitch(session, engine.name, *options);
    };
  });
}

struct ServeOptions {
  launcher::SupervisorOptions local;
  servers::CandidateOptions host;
  bool endpoint = false;
  int replica = 0;  // 0: the primary
  std::string clone;
  std::string clone_unit;
};

absl::Status RunEndpoint(const Session& session) {
  auto launcher = session.OpenCluster();
  return launcher.ok() ? launcher::RunEndpointProcess(*launcher) : launcher.status();
}

absl::Status RunLocalSupervisor(const Session& session, const launcher::SupervisorOptions& options,
                                int replica) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (!launcher->record().on_hosts()) {
    if (replica == 0) return launcher::Supervise(*launcher, options);
    return launcher::SuperviseReplica(*launcher, {options.volume, replica}, options.detached);
  }
  return process::Refused({"servers of this cluster run on its hosts", "",
                           servers::EnableCandidateCommand("ENGINE", options.volume)});
}

absl::Status RunSupervisor(const Session& session, ServeOptions options) {
  options.host.is_clone = !options.clone.empty();
  const std::string& volume = options.host.is_clone ? options.clone : options.local.volume;
  const launcher::LauncherOptions own = session.LauncherOptions();
  const control::Progress progress{own.say, own.interrupted};
  options.host.bin_dir = own.bin_dir;
  if (volume.empty() && !options.host.topology.empty())
    return servers::RunCloneManager(options.host, options.clone_unit, progress);
  RETURN_IF_ERROR(launcher::CheckVolumeName(volume));
  options.host.volume = volume;
  const bool is_local = options.host.topology.empty();
  options.local.check = options.host.check = std::bind_front(
      CheckMayServe,
      ServedVolume{volume, is_local ? session.dir : options.host.topology, options.host.tls_dir});
  absl::Status done = is_local ? RunLocalSupervisor(session, options.local, options.replica)
                               : servers::RunCandidate(options.host, progress);
  if (done.ok() && session.json) session.Print({{"volume", volume}});
  return done;
}

void AddCandidateOptions(CLI::App& verb, servers::CandidateOptions& options) {
  constexpr char kGroup[] = "On a host, without a cluster directory";
  CLI::Option* topology = verb.add_option("--topology", options.topology, "Cluster file (TOML)")
                              ->type_name("FILE")
                              ->group(kGroup)
                              ->excludes("--candidate")
                              ->excludes("--replica")
                              ->excludes("--detached");
  const auto add = [&](const char* flag, const char* type, std::string& value, const char* help) {
    return verb.add_option(flag, value, help)->type_name(type)->group(kGroup)->needs(topology);
  };
  topology->needs(add("--advertise", "HOST", options.advertise,
                      "Name or address at which others reach this host"));
  topology->needs(add("--secrets", "DIR", options.secrets_dir,
                      "The server's ca.crt, tls.crt, tls.key and password"));
  topology->needs(add("--state-dir", "DIR", options.state_dir,
                      "Private directory for temporary files; created if needed"));
  add("--tls", "DIR", options.tls_dir,
      "A writer's ca.crt, tls.crt and tls.key, for the storage nodes");
  add("--listen", "HOST:PORT", options.listen,
      "Address of the mount's gRPC service (default: any port)");
  add("--metrics", "HOST:PORT", options.metrics,
      "Serve Prometheus metrics here, and the mount's at PORT + 100");
  verb.add_option("--forward-port", options.forward_port,
                  "Also lead to the active server from this port, for a load balancer")
      ->type_name("PORT")
      ->check(CLI::Range(1, 65535))
      ->group(kGroup)
      ->needs(topology)
      ->needs("VOLUME");
  for (CLI::Option* flag : process::AddCacheFlags(verb, options.cache, kGroup))
    flag->needs(topology);
}

void AddSupervisor(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("serve", "Supervise a volume's database server in the foreground");
  auto options = std::make_shared<ServeOptions>();
  CLI::Option* volume =
      verb->add_option("VOLUME", options->local.volume,
                       "Volume name; on a host, omit it to serve all clones and restores")
          ->required();
  verb->add_flag("--endpoint", options->endpoint, "Used by the commands that start the endpoint")
      ->group("")
      ->each([volume](const std::string&) { volume->required(false); });
  verb->add_option("--candidate", options->local.candidate,
                   "Compute in whose zone to run the server (default: compute)");
  verb->add_option("--replica", options->replica, "Supervise this read replica of the server")
      ->type_name("N")
      ->check(CLI::Range(1, control::kMaxReplicas))
      ->excludes("--candidate");
  verb->add_flag("--detached", options->local.detached,
                 "Used by the commands that start supervisors")
      ->group("");
  AddCandidateOptions(*verb, options->host);
  verb->get_option("--topology")->each([volume](const std::string&) { volume->required(false); });
  for (CLI::Option* internal :
       {verb->add_option("--clone", options->clone,
                         "Run the clone manager's candidate for this volume"),
        verb->add_option("--clone-unit", options->clone_unit,
                         "The systemd template that does so")}) {
    internal->group("")->needs("--topology")->excludes(volume);
  }
  verb->callback([&session, options] {
    session.run = [&session, options] {
      return options->endpoint ? RunEndpoint(session) : RunSupervisor(session, *options);
    };
  });
}

}  // namespace

void AddServers(CLI::App& app, Session& session) {
  AddSupervisor(app, session);
  for (const servers::Engine& engine : servers::AllEngines()) AddServer(app, session, engine);
}

}  // namespace hexad::cli
