// hexad postgres|mariadb|redis [VOLUME] [--port N] [--stop] [-- SERVER OPTIONS]: the database server
// itself, unchanged, on the files of a volume (docs/engines.md).
#include "launcher/engines/servers.h"

#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/verbs/verbs.h"
#include "launcher/engines/keeper.h"
#include "launcher/machine/explain.h"
#include "launcher/plan_cluster.h"

namespace hexad::cli {
namespace {

struct ServerOptions {
  // [VOLUME] [-- SERVER OPTIONS]: without a volume `first` is the first option.
  std::string first;
  std::vector<std::string> rest;
  int port = 0;  // 0: not given
  bool stop = false;
};

absl::Status RunStop(const Session& session, launcher::Launcher& launcher,
                     const std::string& engine, const std::string& volume) {
  const launcher::ServerRecord* server = launcher.record().FindServer(volume);
  if (server == nullptr || server->engine != engine) {
    return launcher::Failed(absl::StatusCode::kNotFound,
                            {absl::StrCat("no ", engine, " was started on volume ", volume), "",
                             launcher::Command({"status"})});
  }
  if (absl::Status stopped = launcher::Retire(launcher, *server); !stopped.ok()) return stopped;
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
  auto lock = launcher->Lock();
  if (!lock.ok()) return lock.status();
  if (options.stop) return RunStop(session, *launcher, engine.name, volume);
  launcher::ServerRequest request{
      .engine = engine.name, .volume = volume, .port = {}, .options = {}};
  if (options.port != 0) request.port = options.port;
  if (!words.empty()) request.options = std::move(words);
  const auto server = launcher::Serve(*launcher, request);
  if (!server.ok()) return server.status();
  const std::string connect = launcher::ConnectCommand(*server);
  if (session.json) {
    session.Print({{"volume", volume},
                   {"engine", engine.name},
                   {"address", server->address},
                   {"connect", connect}});
    return absl::OkStatus();
  }
  std::cout << "Connect:  " << connect << "\n"
            << (server->options.empty()
                    ? "It needs no password and listens on this machine only."
                    : "It runs with your options, which are saved for later starts.")
            << "  Backtrack:  " << launcher::Command({"backtrack", volume, "--to", "-30s"})
            << "    Clone:  "
            << launcher::Command({"clone", volume, volume == "dev" ? "copy" : "dev"}) << std::endl;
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
  verb->add_flag("--stop", options->stop,
                 "Stop the server, and keep it stopped when the cluster restarts");
  verb->callback([&session, &engine, options] {
    session.run = [&session, &engine, options] { return RunServer(session, engine, *options); };
  });
}

// The launcher starts this verb beside each compute; --help does not show it.
void AddKeeper(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("keep-servers", "Move database servers to the writer");
  verb->group("");
  auto compute = std::make_shared<std::pair<std::string, pid_t>>();
  verb->add_option("COMPUTE", compute->first)->required();
  verb->add_option("PID", compute->second)->required();
  verb->callback([&session, compute] {
    session.run = [&session, compute] {
      auto launcher = session.OpenCluster();
      if (!launcher.ok()) return launcher.status();
      return launcher::KeepServers(*launcher, compute->first, compute->second);
    };
  });
}

}  // namespace

void AddServers(CLI::App& app, Session& session) {
  AddKeeper(app, session);
  for (const launcher::Engine& engine : launcher::AllEngines()) AddServer(app, session, engine);
}

}  // namespace hexad::cli
