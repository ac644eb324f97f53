// hexad status [--watch | --wait]: nodes, volumes, quorums, what can be lost now.
#include <chrono>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <thread>

#include "absl/strings/str_cat.h"
#include "cli/faults/fault_timer.h"
#include "cli/interrupt.h"
#include "cli/jobs/job_text.h"
#include "cli/past.h"
#include "cli/status/users.h"
#include "cli/status_view.h"
#include "cli/target.h"
#include "cli/verbs/verbs.h"
#include "control/status/catch_up.h"
#include "control/status/discovery.h"
#include "control/status/picture.h"
#include "launcher/look.h"
#include "proto/tls/certificate.h"
#include "servers/reports/server_picture.h"

namespace hexad::cli {
namespace {

constexpr std::chrono::milliseconds kWatchEvery{1'000};
constexpr char kClearScreen[] = "\033[H\033[2J";

struct StatusFlags {
  bool watch = false;
  bool wait = false;
  std::string node;
  std::string timeout = "5m";
  std::string topology;
  std::string tls;
};

void ShowOnce(const Session& session, launcher::Launcher& launcher) {
  control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  FindOldest(launcher, cluster);
  FindRoles(launcher, cluster);
  AddCopyCommands(cluster.jobs);
  if (session.json) {
    nlohmann::ordered_json status = StatusJson(cluster);
    AddUsersJson(launcher.dir().folder(), status);
    return session.Print(status);
  }
  PrintStatus(cluster,
              {.folder = session.dir,
               .colour = session.colour,
               .timed_faults = TimedFaultsText(session.dir),
               .users = UsersText(launcher.dir().folder())},
              std::cout);
}

absl::Status RunStatus(const Session& session, bool watch) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  ShowOnce(session, *launcher);
  while (watch) {
    session.Flush();
    std::this_thread::sleep_for(kWatchEvery);
    if (Interrupted()) return absl::CancelledError("interrupted");
    if (session.colour && !session.json) std::cout << kClearScreen;
    ShowOnce(session, *launcher);
  }
  return absl::OkStatus();
}

absl::StatusOr<control::Cluster> ClusterToAwait(const Session& session, const StatusFlags& flags) {
  if (flags.topology.empty()) {
    const auto launcher = session.OpenCluster();
    if (!launcher.ok()) return launcher.status();
    return launcher->cluster();
  }
  auto topology = topology::LoadTopology(flags.topology);
  if (!topology.ok()) {
    return process::WrongUsage({std::string(topology.status().message()), "",
                                "pass the cluster file that the nodes run with"});
  }
  if (!flags.tls.empty()) {
    if (const auto own = proto::tls::ReadIdentity(flags.tls); !own.ok()) {
      return process::WrongUsage({"cannot use --tls", std::string(own.status().message()),
                                  "pass the directory of a node or a client of this cluster"});
    }
  }
  topology->tls_dir = flags.tls;
  control::ClusterSpec spec;
  spec.source = flags.topology;
  spec.topology = *std::move(topology);
  return control::DiscoverCluster(
      std::move(spec), {[&session](const std::string& line) { session.Say(line); }, Interrupted});
}

// Those of `hexad init --serve`, which every host runs.
std::set<std::string> VolumesWithStandbys(const Session& session, const StatusFlags& flags) {
  std::set<std::string> volumes;
  if (!flags.topology.empty()) return volumes;
  const auto launcher = session.OpenCluster();
  if (!launcher.ok()) return volumes;  // ClusterToAwait has reported it
  for (const auto& server : launcher->record().deployment.servers) volumes.insert(server.volume);
  return volumes;
}

absl::Status RunStatusWait(const Session& session, const StatusFlags& flags) {
  const auto timeout_ms = ParseWindow(flags.timeout);
  if (!timeout_ms.ok()) return timeout_ms.status();
  const auto cluster = ClusterToAwait(session, flags);
  if (!cluster.ok()) return cluster.status();
  const std::string& node = flags.node;
  if (!node.empty() && cluster->spec().topology.Find(NodeId(node)) == nullptr) {
    return process::WrongUsage({absl::StrCat("no node ", node, " in ", cluster->spec().source), "",
                                "pass the id of a [[node]] of the cluster file"});
  }
  const control::CatchUp result =
      control::AwaitCatchUp(*cluster, node, process::Millis(*timeout_ms),
                            VolumesWithStandbys(session, flags), servers::AddServersOnHosts);
  if (session.json) session.Print({{"caught_up", result.status.ok()}, {"formed", result.formed}});
  if (!result.status.ok()) return result.status;
  if (!result.formed) {
    session.Say(node + " responds and is empty; no responding node belongs to a cluster yet");
  } else {
    session.Say(absl::StrCat("every segment", node.empty() ? "" : " of ", node,
                             " has caught up, and hears its writer if it has one"));
  }
  return absl::OkStatus();
}

}  // namespace

void AddStatus(CLI::App& app, Session& session) {
  CLI::App* verb =
      app.add_subcommand("status", "Show nodes, volumes, quorums and remaining fault tolerance");
  auto flags = std::make_shared<StatusFlags>();
  CLI::Option* watch = verb->add_flag("--watch", flags->watch, "Refresh every second until Ctrl-C");
  CLI::Option* wait = verb->add_flag("--wait", flags->wait,
                                     "Wait until every segment has caught up and hears its writer");
  wait->excludes(watch);
  verb->add_option("--node", flags->node, "Wait only for this node's segments")->needs(wait);
  verb->add_option("--timeout", flags->timeout, "Fail after this time; 0s checks once")
      ->capture_default_str()
      ->needs(wait);
  CLI::Option* topology =
      verb->add_option("--topology", flags->topology, "Cluster file to use instead of --dir")
          ->needs(wait);
  verb->add_option("--tls", flags->tls, "Directory with ca.crt, tls.crt and tls.key")
      ->needs(topology);
  verb->callback([&session, flags] {
    session.run = [&session, flags] {
      return flags->wait ? RunStatusWait(session, *flags) : RunStatus(session, flags->watch);
    };
  });
}

}  // namespace hexad::cli
