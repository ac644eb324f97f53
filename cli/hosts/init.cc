// hexad init: the cluster file, certificates and bundles of a cluster on hosts.
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format.h"
#include "cli/hosts/commands.h"
#include "cli/syntax/value_options.h"
#include "cli/target.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/hosts/admin_directory.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using launcher::ClusterRecord;
using launcher::HostRecord;

struct InitOptions {
  launcher::InitRequest request;
  std::optional<std::string> repair_after;
  std::optional<std::string> quorum;
  bool dry_run = false;
};

std::vector<std::string> NodeIdsOn(const ClusterRecord& record, const HostRecord& host) {
  std::vector<std::string> ids;
  for (const launcher::NodeRecord& node : launcher::NodesOn(record, host)) ids.push_back(node.id);
  return ids;
}

std::string BundlePath(const Session& session, const HostRecord& host) {
  return absl::StrCat(session.dir, "/", launcher::BundleFileOf(host.name));
}

// Stops and disables every unit of a host that leaves, and deletes its keys. Its data stays.
std::string RetireCommand(const std::string& host) {
  return absl::StrCat("ssh root@", host,
                      " \"systemctl stop 'hexad-*' && rm -rf /etc/hexad /var/cache/hexad "
                      "/etc/systemd/system/multi-user.target.wants/hexad-*\"");
}

nlohmann::ordered_json InitJson(const Session& session, const launcher::HostsPlan& plan) {
  const ClusterRecord& record = plan.record;
  nlohmann::ordered_json json = {{"hosts", nlohmann::ordered_json::array()},
                                 {"servers", nlohmann::ordered_json::array()},
                                 {"tls", !record.deployment.insecure},
                                 {"quorum", record.three_copies ? "2/3" : "4/6"},
                                 {"new_ca", plan.new_authority},
                                 {"new_password", plan.new_password},
                                 {"added", plan.added},
                                 {"replaced", nullptr}};
  for (const HostRecord& host : record.deployment.hosts) {
    json["hosts"].push_back({{"name", host.name},
                             {"az", host.az},
                             {"nodes", NodeIdsOn(record, host)},
                             {"bundle", BundlePath(session, host)}});
  }
  for (const launcher::HostedServer& server : record.deployment.servers) {
    json["servers"].push_back(
        {{"volume", server.volume}, {"engine", server.engine}, {"port", server.port}});
  }
  for (const std::string& volume : record.deployment.dynamodb.volumes) {
    json["servers"].push_back(
        {{"volume", volume}, {"engine", "dynamodb"}, {"port", record.deployment.dynamodb.port}});
  }
  if (!plan.replaced.empty())
    json["replaced"] = {{"host", plan.replaced}, {"by", plan.replacement}};
  return json;
}

void SayLayout(const Session& session, const launcher::HostsPlan& plan) {
  const ClusterRecord& record = plan.record;
  session.Say(absl::StrCat(
      Count(record.nodes.size(), "node"), " on ", Count(record.deployment.hosts.size(), "host"),
      record.deployment.insecure
          ? ", without TLS: anyone who reaches them can read and change all data"
          : ", with mutual TLS"));
  if (record.three_copies) {
    session.Say(
        "  new volumes have three copies, and survive the loss of one (docs/guides/cluster.md)");
  }
  for (const HostRecord& host : record.deployment.hosts) {
    std::string line = absl::StrCat("  ", host.name, ": zone ", host.az, ", ",
                                    absl::StrJoin(NodeIdsOn(record, host), " and "), ", bundle ",
                                    BundlePath(session, host));
    if (host.name == plan.replacement) absl::StrAppend(&line, " (replaces ", plan.replaced, ")");
    if (std::ranges::count(plan.added, host.name) != 0) line += " (new)";
    session.Say(line);
  }
  for (const launcher::HostedServer& server : record.deployment.servers) {
    session.Say(
        absl::StrCat("  ", server.engine, " on volume ", server.volume, ", port ", server.port));
  }
  if (const auto& tables = record.deployment.dynamodb; !tables.volumes.empty()) {
    session.Say(absl::StrCat("  dynamodb on volume ", absl::StrJoin(tables.volumes, ", "),
                             ", port ", tables.port, ", keys in ", session.dir, "/",
                             launcher::kDynamodbKeysFile));
  }
  if (const auto& names = record.deployment.server_names; !names.empty()) {
    session.Say("  clients may also use " + absl::StrJoin(names, ", "));
  }
}

void SayNextSteps(const Session& session, const launcher::HostsPlan& plan) {
  const ClusterRecord& record = plan.record;
  if (!plan.replaced.empty()) {
    session.Say(
        absl::StrCat("First, if ", plan.replaced, " still runs:  ", RetireCommand(plan.replaced)));
  }
  if (plan.new_authority) {
    session.Say(
        "This is a NEW CA: hosts and clients that have the old one reject it. See "
        "docs/guides/security.md.");
  }
  if (plan.new_password)
    session.Say("This is a NEW password: each server uses it from its next start.");
  session.Say("Next:  copy each bundle to its host, and run there as root:  hexad join HOST.tar");
  session.Say("Then:  " + process::Command({"up"}));
  if (record.deployment.serial > 1) return;
  session.Say(absl::StrCat("Back up ", session.dir,
                           " and keep it private: it holds the CA's key and the password."));
}

absl::Status RunInit(const Session& session, InitOptions options) {
  if (options.repair_after) {
    ASSIGN_OR_RETURN(const auto ms, ParseRepairAfter(*options.repair_after));
    options.request.repair_after_ms = ms;
  }
  if (options.quorum) options.request.three_copies = *options.quorum == "2/3";
  ASSIGN_OR_RETURN(const auto plan,
                   launcher::InitDirectory(session.dir, options.request, options.dry_run));
  if (session.json) {
    session.Print(InitJson(session, plan));
    session.Add("dry_run", options.dry_run);
  }
  SayLayout(session, plan);
  if (options.dry_run) {
    session.Say("dry run: nothing was written");
  } else {
    SayNextSteps(session, plan);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RemoveHostedNode(const Session& session, launcher::Launcher& launcher,
                              const std::string& id) {
  const ClusterRecord before = launcher.record();
  const HostRecord* host = before.HostOf(id);
  if (host == nullptr) return absl::DataLossError("cluster.json lists no host for " + id);
  absl::Status done = launcher.Save(launcher::WithoutHostedNode(before, id));
  if (done.ok()) done = launcher.dir().EnsureTopologyFile();
  const bool host_leaves = launcher::NodesOn(before, *host).size() == 1;
  if (done.ok() && host_leaves) done = launcher::DeleteBundle(launcher.dir(), host->name);
  if (!done.ok()) return done;
  session.Say(absl::StrCat("removed ", id, " from the cluster file; /var/lib/hexad/", id, " on ",
                           host->name, " is left as it is"));
  if (host_leaves) session.Say("Stop its host:  " + RetireCommand(host->name));
  session.Say(absl::StrCat("Next:  ", process::Command({"init"}),
                           ", then hexad join on each host with its new bundle"));
  return absl::OkStatus();
}

void AddInit(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand(
      "init", "Create or update a cluster on hosts: certificates, and a bundle per host");
  auto options = std::make_shared<InitOptions>();
  launcher::InitRequest& request = options->request;
  verb->add_option("--hosts", request.hosts,
                   "All hosts, comma-separated: three as one zone each, or ZONE=HOST (default: as "
                   "before, which only renews the certificates)")
      ->type_name("LIST");
  verb->add_option("--rename", request.rename,
                   "Give hosts new names or addresses; they keep their data")
      ->type_name("OLD=NEW,...")
      ->excludes("--hosts");
  verb->add_option(
          "--server-names", request.server_names,
          "More names or addresses for the servers' certificate, or none (default: as before)")
      ->type_name("LIST");
  verb->add_option(
          "--serve", request.serve,
          "Add a server that any host can run: postgres, mariadb, mysql, redis or dynamodb")
      ->type_name("ENGINE[:VOLUME[:PORT]]")
      ->allow_extra_args(false);
  verb->add_option("--bin", request.programs,
                   "Where the hosts have an engine's programs, if they are not Debian's")
      ->type_name("ENGINE=DIR")
      ->allow_extra_args(false);
  verb->add_option("--clone-ports", request.clone_ports,
                   "Ports for the servers of clones and restores (default: 7700-7999)")
      ->type_name("FIRST-LAST");
  verb->add_option("--no-serve", request.no_serve,
                   "Stop running this volume's server; keep its data")
      ->type_name("VOLUME")
      ->allow_extra_args(false);
  verb->add_flag("--insecure", request.insecure,
                 "No TLS between Hexad's processes in a new cluster; database servers keep it");
  verb->add_option("--repair-after", options->repair_after,
                   "Replace a node that is unreachable for this long, such as 90s (default: 10m)");
  verb->add_option("--fill-rate", request.fill_rate,
                   "Rebuild rate limit per node, in MB/s (default: 100)")
      ->transform(InMegabytes())
      ->check(CLI::Range(1, 100'000));
  verb->add_option("--quorum", options->quorum, "Write quorum of new volumes (default: 4/6)")
      ->check(CLI::IsMember({"4/6", "2/3"}));
  verb->add_flag("--dry-run", options->dry_run, "Show the layout; change nothing");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunInit(session, *options); };
  });
}

}  // namespace hexad::cli
