// hexad postgres|mariadb|redis [VOLUME] [--port N] [--stop] [-- SERVER OPTIONS]: the database server
// itself, unchanged, on the files of a volume (docs/engines.md).
#include "launcher/servers/servers.h"

#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/verbs/verbs.h"
#include "launcher/machine/explain.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/server_process.h"
#include "launcher/servers/supervisor.h"

namespace hexad::cli {
namespace {

struct ServerOptions {
  // [VOLUME] [-- SERVER OPTIONS]: without a volume `first` is the first option.
  std::string first;
  std::vector<std::string> rest;
  std::vector<std::string> reset;
  int port = 0;  // 0: not given
  bool stop = false;
  bool use_reserve = false;
};

absl::Status RunStop(const Session& session, launcher::Launcher& launcher,
                     const std::string& engine, const std::string& volume) {
  if (absl::Status stopped = launcher::StopServer(launcher, engine, volume); !stopped.ok())
    return stopped;
  if (session.json) session.Print({{"volume", volume}, {"engine", engine}, {"stopped", true}});
  return absl::OkStatus();
}

absl::Status RunServer(const Session& session, const launcher::Engine& engine,
                       const ServerOptions& options) {
  std::vector<std::string> words = options.rest;
  if (!options.first.empty()) words.insert(words.begin(), options.first);
  std::string volume = engine.name;
  if (!words.empty() && !words.front().starts_with('-')) {
    volume = words.front();
    words.erase(words.begin());
  }
  if (!words.empty() && !words.front().starts_with('-')) {
    return launcher::WrongUsage(
        {absl::StrCat("'", words.front(), "' is not an option of ", engine.title), "",
         absl::StrCat("hexad ", engine.name, " --help")});
  }
  if (absl::Status named = launcher::CheckVolumeName(volume); !named.ok()) return named;
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (options.stop) return RunStop(session, *launcher, engine.name, volume);
  launcher::ServerRequest request{.engine = engine.name, .volume = volume};
  if (options.port != 0) request.port = options.port;
  request.use_reserve = options.use_reserve;
  request.options = {.set = std::move(words), .reset = options.reset};
  const auto server = launcher::Serve(*launcher, request);
  if (!server.ok()) return server.status();
  const bool imported = launcher::ServesImportedData(
      launcher::ServingOf(launcher->dir(), engine, *server).recipe_dir);
  const std::string connect =
      engine.connect(server->spec.port) + (imported ? engine.password_flag : "");
  if (session.json) {
    session.Print({{"volume", volume},
                   {"engine", engine.name},
                   {"address", server->address()},
                   {"connect", connect}});
    return absl::OkStatus();
  }
  const char* access = imported
                           ? "The imported database keeps its accounts and passwords."
                           : "A new database needs no password and listens on this machine only.";
  std::cout << "Connect:  " << connect << "\n"
            << (server->spec.options.empty()
                    ? access
                    : "It runs with your options, which are saved for later starts.")
            << "  Backtrack:  " << launcher::Command({"backtrack", volume, "--to", "-30s"})
            << "    Clone:  "
            << launcher::Command({"clone", volume, volume == "dev" ? "copy" : "dev"}) << std::endl;
  if (server->spec.use_reserve) {
    std::cout << "It may use the disk reserve. After deleting data, run: "
              << launcher::Command({engine.name, volume}) << "\n";
  }
  return absl::OkStatus();
}

void AddServer(CLI::App& app, Session& session, const launcher::Engine& engine) {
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
  verb->callback([&session, &engine, options] {
    session.run = [&session, &engine, options] { return RunServer(session, engine, *options); };
  });
}

absl::Status RunSupervisor(const Session& session, const launcher::SupervisorOptions& options) {
  if (absl::Status named = launcher::CheckVolumeName(options.volume); !named.ok()) return named;
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  absl::Status done = launcher::Supervise(*launcher, options);
  if (done.ok() && session.json) session.Print({{"volume", options.volume}});
  return done;
}

void AddSupervisor(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("serve", "Supervise a volume's database server in the foreground");
  auto options = std::make_shared<launcher::SupervisorOptions>();
  verb->add_option("VOLUME", options->volume, "Volume name")->required();
  verb->add_option("--candidate", options->candidate,
                   "Compute in whose zone to run the server (default: compute)");
  verb->add_flag("--detached", options->detached, "Used by the commands that start supervisors")
      ->group("");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunSupervisor(session, *options); };
  });
}

}  // namespace

void AddServers(CLI::App& app, Session& session) {
  AddSupervisor(app, session);
  for (const launcher::Engine& engine : launcher::AllEngines()) AddServer(app, session, engine);
}

}  // namespace hexad::cli
