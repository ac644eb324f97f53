#include "cli/jobs/runner_command.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "control/base/explain.h"
#include "launcher/jobs/job_cluster.h"
#include "launcher/machine/runner_name.h"
#include "launcher/runner/runner.h"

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
  return control::Refused({"backups and mirrors of this cluster run on its hosts", "",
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

absl::Status StopJobsOf(const Session& session, const std::string& volume, bool dry_run) {
  const auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  auto nodes = launcher->cluster().ConnectNodes();
  if (!nodes.ok()) return nodes.status();
  const auto jobs = control::JobRegisters(*std::move(nodes)).List();
  if (!jobs.ok()) return jobs.status();
  for (const control::JobStatus& job : *jobs) {
    if (job.id.volume != volume || absl::IsNotFound(job.spec.status())) continue;
    if (!dry_run) {
      const auto cluster = launcher::JobCluster::Open(session.dir, "", session.LauncherOptions());
      absl::Status stopped = cluster.ok() ? cluster->Stop(job.id) : cluster.status();
      if (stopped.ok()) stopped = cluster->ForgetCredentials(job.id);
      if (!stopped.ok() && !absl::IsNotFound(stopped)) return stopped;
    }
    session.Say(absl::StrCat("its ", NameOf(job.id.kind), dry_run ? " would stop; " : " stopped; ",
                             job.id.kind == control::JobKind::kBackup
                                 ? "the archive stays"
                                 : "the other cluster's volume stays"));
  }
  return absl::OkStatus();
}

}  // namespace hexad::cli
