// hexad up, in the administrator's directory.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/hosts/commands.h"
#include "cli/past.h"
#include "cli/status_view.h"
#include "control/volume_role.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/hosts/bring_up_hosts.h"
#include "launcher/look.h"
#include "launcher/servers/hosts/commands.h"
#include "launcher/servers/leftovers.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using ServersOnHosts = std::vector<servers::RunningServer>;

absl::Status CheckNoLocalOptions(const launcher::ClusterRequest& request) {
  if (request.replicas) {
    return process::Refused(
        {"--replicas does not apply to a cluster on hosts",
         "the bundles have no unit for SQL replicas",
         "run one by hand with hexad-compute --replica: docs/guides/replicas.md"});
  }
  if (!request.nodes && !request.azs && !request.topology_file && !request.volume &&
      !request.faults && !request.direct_log && !request.repair_after_ms && !request.fill_rate &&
      !request.standbys && !request.allow_users && request.cache == process::CacheSettings()) {
    return absl::OkStatus();
  }
  return process::Refused({"these options do not apply to a cluster on hosts",
                           "its processes get theirs from the bundles and /etc/default/hexad",
                           process::Command({"init", "--help"})});
}

absl::StatusOr<ServersOnHosts> BringUpHosts(launcher::Launcher& launcher) {
  RETURN_IF_ERROR(launcher::FormHosts(launcher));
  RETURN_IF_ERROR(launcher::AwaitHostComputes(launcher));
  for (const std::string& volume : std::vector(launcher.record().deployment.dynamodb.volumes)) {
    const absl::Status prepared = launcher::PrepareName(launcher, volume);
    const auto url = prepared.ok() ? launcher::ServeTables(launcher, volume) : prepared;
    if (control::IsRoleRefusal(url.status())) {
      launcher.options().say("DynamoDB does not serve " + volume + ", which is not the primary");
      continue;
    }
    if (!url.ok()) {
      launcher.Add(url.status());
      continue;
    }
    launcher.options().say(absl::StrCat(
        "DynamoDB serves ", *url, "; for its key:  ", process::Command({"dynamodb", volume})));
  }
  return launcher::BringUpServers(launcher);
}

void ReportTroubles(const Session& session, const launcher::Launcher& launcher) {
  nlohmann::ordered_json troubles = nlohmann::ordered_json::array();
  for (const absl::Status& trouble : launcher.troubles()) {
    const process::Problem story = process::ProblemOf(trouble);
    troubles.push_back({{"what", story.what}, {"why", story.why}, {"next", story.next}});
    if (!session.json) std::cerr << "hexad: " << trouble.message() << "\n";
  }
  if (session.json) session.Add("troubles", troubles);
}

}  // namespace

absl::Status RunUpOnHosts(const Session& session, launcher::Launcher& launcher,
                          const launcher::ClusterRequest& request) {
  RETURN_IF_ERROR(CheckNoLocalOptions(request));
  const auto servers = BringUpHosts(launcher);
  if (!servers.ok()) {
    ReportTroubles(session, launcher);
    return servers.status();
  }
  control::ClusterStatus cluster = launcher::CollectStatus(launcher);
  FindRoles(launcher, cluster);
  if (session.json) session.Print(StatusJson(cluster));
  ReportTroubles(session, launcher);
  const control::ClusterSlack slack = control::SlackOf(cluster);
  const bool only_deletions = std::ranges::any_of(cluster.volumes, [&](const auto& volume) {
    return control::AcceptsOnlyDeletions(volume, cluster);
  });
  session.Say(absl::StrCat(
      cluster.UpNodes().size(), " of ", cluster.nodes.size(),
      " nodes are up.  Can lose now: ", CanLoseInWords(slack.write, slack.read, only_deletions)));
  if (std::ranges::any_of(cluster.nodes, [](const auto& node) { return node.pgs_to_fill != 0; })) {
    session.Say("Wait for the rebuild:  " + process::Command({"status", "--wait"}));
  }
  nlohmann::ordered_json list = nlohmann::ordered_json::array();
  for (const servers::RunningServer& server : *servers) {
    session.Say(server.summary);
    session.Say("Connect:  " + server.connect);
    list.push_back({{"volume", server.volume},
                    {"engine", server.spec.engine},
                    {"address", server.address},
                    {"connect", server.connect}});
  }
  if (session.json) session.Add("servers", list);
  return absl::OkStatus();
}

}  // namespace hexad::cli
