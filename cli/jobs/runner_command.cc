#include "cli/jobs/runner_command.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>

#include "launcher/machine/runner_name.h"
#include "launcher/runner/runner.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

struct RunnerArguments {
  launcher::RunnerOptions host;
  bool detached = false;
};

absl::Status RunRunner(const Session& session, const RunnerArguments& arguments) {
  if (!arguments.host.topology.empty()) {
    return launcher::RunHostRunner(arguments.host, session.LauncherOptions());
  }
  const auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (!launcher->record().on_hosts())
    return launcher::RunLocalRunner(*launcher, arguments.detached);
  return process::Refused({"backups and mirrors of this cluster run on its hosts", "",
                           "on each host: systemctl enable --now hexad-runner"});
}

}  // namespace

void AddRunner(CLI::App& app, Session& session) {
  constexpr char kGroup[] = "On a host, without a cluster directory";
  CLI::App* verb =
      app.add_subcommand(launcher::kRunnerAlias,
                         "Run the cluster's backups, mirrors and replication in the foreground");
  auto arguments = std::make_shared<RunnerArguments>();
  launcher::RunnerOptions& host = arguments->host;
  verb->add_flag("--detached", arguments->detached, "Used by the commands that start it")
      ->group("");
  CLI::Option* topology = verb->add_option("--topology", host.topology, "Cluster file (TOML)")
                              ->type_name("FILE")
                              ->group(kGroup)
                              ->excludes("--detached");
  const auto add = [&](const char* flag, const char* type, std::string& value, const char* help) {
    return verb->add_option(flag, value, help)->type_name(type)->group(kGroup)->needs(topology);
  };
  topology->needs(add("--name", "HOST", host.name, "This host's name; unique among the runners"));
  topology->needs(add("--state-dir", "DIR", host.state_dir,
                      "Private directory with room for a volume; created if needed"));
  add("--files", "DIR", host.files_dir,
      "The jobs' keys, credentials and peers (default: /etc/hexad/jobs)");
  add("--tls", "DIR", host.tls_dir,
      "A writer's ca.crt, tls.crt and tls.key, for the storage nodes");
  add("--metrics", "HOST:PORT", host.metrics, "Serve Prometheus metrics here");
  verb->callback([&session, arguments] {
    session.run = [&session, arguments] {
      absl::Status done = RunRunner(session, *arguments);
      if (done.ok() && session.json) session.Print({{"stopped", true}});
      return done;
    };
  });
}

}  // namespace hexad::cli
