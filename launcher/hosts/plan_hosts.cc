#include "launcher/hosts/plan_hosts.h"

#include <algorithm>
#include <map>
#include <random>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "launcher/hosts/host_list.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/engines/engine.h"
#include "topology/address.h"

namespace hexad::launcher {
namespace {

constexpr int kNodesPerZone = kCopies / kDefaultAzs;

int NumberOfNode(const std::string& id) {
  int number = 0;
  return absl::SimpleAtoi(id.substr(1), &number) ? number : 0;
}

// The founders are n1 to n6. A removed node's number is not reused, because it stays drained.
int NextNodeNumber(const ClusterRecord& record) {
  int highest =
      std::max(record.founders.empty() ? 0 : kCopies, record.deployment.highest_removed_node);
  for (const NodeRecord& node : record.nodes) highest = std::max(highest, NumberOfNode(node.id));
  return highest + 1;
}

void AddHost(HostRecord host, size_t nodes, ClusterRecord& record) {
  host.number = 1;
  for (const HostRecord& other : record.deployment.hosts) {
    host.number = std::max(host.number, other.number + 1);
  }
  for (size_t i = 0; i < nodes; ++i) {
    const int number = NextNodeNumber(record);
    const int port = kHostNodePort + static_cast<int>(i);
    record.nodes.push_back({.id = absl::StrCat("n", number),
                            .az = host.az,
                            .address = host.Address(port),
                            .metrics = absl::StrCat("127.0.0.1:", port + kHostMetricsOffset),
                            .added = std::max(0, number - kCopies)});
  }
  record.deployment.hosts.push_back(std::move(host));
}

absl::StatusOr<ClusterRecord> PlanFounders(std::vector<HostRecord> hosts) {
  if (hosts.size() == kDefaultAzs &&
      std::ranges::count(hosts, "", &HostRecord::az) == kDefaultAzs) {
    for (size_t i = 0; i < hosts.size(); ++i) hosts[i].az = std::string(1, "abc"[i]);
  }
  std::map<std::string, int> in_zone;
  for (const HostRecord& host : hosts) ++in_zone[host.az];
  if (in_zone.size() != kDefaultAzs || in_zone.contains("")) {
    return process::WrongUsage({"--hosts does not describe three zones",
                                "list exactly three hosts, or give each host one of three zones",
                                "--hosts h1,h2,h3   or   --hosts a=h1,a=h2,b=h3,b=h4,c=h5,c=h6"});
  }
  ClusterRecord record;
  record.volume = "main";
  record.direct_log = true;
  record.deployment.id = RandomId();
  std::vector<HostRecord> spares;
  for (const HostRecord& host : hosts) {
    if (std::ranges::count(record.nodes, host.az, &NodeRecord::az) == kNodesPerZone) {
      spares.push_back(host);
    } else {
      AddHost(host, in_zone[host.az] == 1 ? kNodesPerZone : 1, record);
    }
  }
  for (const HostRecord& host : spares) AddHost(host, 1, record);
  return record;
}

const HostRecord* FindHost(const std::vector<HostRecord>& hosts, const std::string& name) {
  const auto found = std::ranges::find_if(
      hosts, [&](const HostRecord& host) { return absl::EqualsIgnoreCase(host.name, name); });
  return found == hosts.end() ? nullptr : &*found;
}

void MoveHost(const HostRecord& from, const HostRecord& moved, HostsPlan& plan) {
  for (NodeRecord& node : plan.record.nodes) {
    const auto address = topology::ParseAddress(node.address);
    if (address && address->BareHost() == from.name) node.address = moved.Address(address->port);
  }
  *std::ranges::find(plan.record.deployment.hosts, from.number, &HostRecord::number) = moved;
}

// A name that another host has is refused, even if that one is renamed too: bundles are named by host.
absl::Status RenameHosts(const std::string& list, HostsPlan& plan) {
  ASSIGN_OR_RETURN(const auto renames, ParseRenames(list));
  const std::vector<HostRecord> before = plan.record.deployment.hosts;
  for (const auto& [from, to] : renames) {
    const HostRecord* host = FindHost(before, from);
    if (host == nullptr || FindHost(before, to) != nullptr ||
        FindHost(plan.record.deployment.hosts, to) != nullptr) {
      return process::WrongUsage({absl::StrCat("cannot rename ", from, " to ", to),
                                  host == nullptr ? "there is no such host" : "that name is taken",
                                  "the current list is " + FormatHostList(before)});
    }
    MoveHost(*host, {to, host->az, host->number, host->name}, plan);
    plan.old_names.push_back(host->name);
  }
  return ParseHostList(FormatHostList(plan.record.deployment.hosts)).status();
}

// Takes the replacement out of `coming`.
absl::Status ReplaceHost(const HostRecord& leaving, std::vector<HostRecord>& coming,
                         HostsPlan& plan) {
  const auto fits = [&](const HostRecord& host) {
    return host.az.empty() || host.az == leaving.az;
  };
  const auto replacement = std::ranges::find_if(coming, fits);
  if (replacement == coming.end()) {
    const std::string node = NodesOn(plan.record, leaving).front().id;
    return process::Refused({absl::StrCat("--hosts omits ", leaving.name,
                                          ", and no new host of zone ", leaving.az, " replaces it"),
                             "its nodes may hold copies and votes",
                             absl::StrCat("list it or a replacement; or retire each of its nodes: ",
                                          process::Command({"node", "drain", node}), " && ",
                                          process::Command({"node", "remove", node}))});
  }
  MoveHost(leaving, {replacement->name, leaving.az, leaving.number}, plan);
  plan.replaced = leaving.name;
  plan.replacement = replacement->name;
  coming.erase(replacement);
  return absl::OkStatus();
}

absl::Status AddToZone(const HostRecord& host, HostsPlan& plan) {
  const std::vector<HostRecord>& hosts = plan.record.deployment.hosts;
  const auto first = std::ranges::find(hosts, host.az, &HostRecord::az);
  if (first == hosts.end()) {
    return process::WrongUsage(
        {absl::StrCat("the new host ", host.name, " needs one of the cluster's zones"),
         "they are " + absl::StrJoin(plan.record.Azs(), ", "),
         absl::StrCat("write it as ", hosts.front().az, "=", host.name)});
  }
  AddHost(host, NodesOn(plan.record, *first).size(), plan.record);
  plan.added.push_back(host.name);
  return absl::OkStatus();
}

absl::Status ChangeHosts(const std::vector<HostRecord>& wanted, HostsPlan& plan) {
  std::vector<HostRecord> leaving = plan.record.deployment.hosts;
  std::erase_if(leaving, [&](const HostRecord& host) { return FindHost(wanted, host.name); });
  std::vector<HostRecord> coming;
  for (const HostRecord& host : wanted) {
    const HostRecord* known = FindHost(plan.record.deployment.hosts, host.name);
    if (known == nullptr) {
      coming.push_back(host);
    } else if (!host.az.empty() && host.az != known->az) {
      return process::Refused({absl::StrCat(host.name, " cannot move to zone ", host.az),
                               absl::StrCat("its copies belong to zone ", known->az),
                               absl::StrCat("write it as ", known->az, "=", host.name)});
    }
  }
  if (leaving.size() > 1) {
    return process::Refused(
        {absl::StrCat("--hosts omits ", FormatHostList(leaving)),
         "it must list all hosts, and only one can be replaced at a time",
         "the current list is " + FormatHostList(plan.record.deployment.hosts)});
  }
  absl::Status status = leaving.empty() ? absl::OkStatus() : ReplaceHost(leaving[0], coming, plan);
  for (const HostRecord& host : coming) {
    if (status.ok()) status = AddToZone(host, plan);
  }
  return status;
}

bool IsPortInUse(int port, const Deployment& deployment) {
  constexpr int kFirst = kHostNodePort - 1;
  constexpr int kMountMetricsOffset = kHostMetricsOffset + 100;
  const auto is_own = [](int p) {
    return p >= kFirst && p < kHostMountPort + int{kMaxHostedServers};
  };
  return is_own(port) || is_own(port - kHostMetricsOffset) || is_own(port - kMountMetricsOffset) ||
         (!deployment.dynamodb.volumes.empty() && port == deployment.dynamodb.port) ||
         std::ranges::count(deployment.servers, port, &HostedServer::port) != 0;
}

absl::Status AddServer(HostedServer server, ClusterRecord& record) {
  std::vector<HostedServer>& servers = record.deployment.servers;
  const auto known = std::ranges::find(servers, server.volume, &HostedServer::volume);
  if (known != servers.end()) {
    if (known->engine == server.engine && (server.port == 0 || server.port == known->port)) {
      return absl::OkStatus();
    }
    return process::Refused(
        {absl::StrCat("volume ", server.volume, " already has a server"),
         absl::StrCat("it was created as ", known->engine, " on port ", known->port),
         "to change the port: " +
             process::Command({known->engine, server.volume, "--port", "PORT"})});
  }
  if (std::ranges::count(AllProcesses(record), server.volume) != 0 ||
      std::ranges::count(record.deployment.dynamodb.volumes, server.volume) != 0 ||
      std::ranges::count(VolumesToOpen(record), server.volume) != 0) {
    return process::WrongUsage({absl::StrCat("a server cannot use the volume name ", server.volume),
                                "a process, or a volume of SQL or DynamoDB, has that name",
                                "choose another one"});
  }
  if (servers.size() == kMaxHostedServers) {
    return process::Refused(
        {"too many servers", absl::StrCat("the limit is ", kMaxHostedServers), ""});
  }
  if (server.port != 0 && IsPortInUse(server.port, record.deployment)) {
    return process::WrongUsage(
        {absl::StrCat("port ", server.port, " is not available for ", server.volume),
         "Hexad or another server uses it", "choose another one"});
  }
  if (server.port == 0) server.port = servers::FindEngine(server.engine)->host_port;
  while (IsPortInUse(server.port, record.deployment)) ++server.port;
  server.mount_port = kHostMountPort;
  while (std::ranges::count(servers, server.mount_port, &HostedServer::mount_port) != 0) {
    ++server.mount_port;
  }
  servers.push_back(std::move(server));
  return absl::OkStatus();
}

// All volumes share one port.
absl::Status AddTables(const HostedServer& wanted, ClusterRecord& record) {
  Deployment& deployment = record.deployment;
  HostedTables tables = std::exchange(deployment.dynamodb, {});
  if (wanted.port != 0) tables.port = wanted.port;
  const servers::PortRange& clones = deployment.clone_ports;
  if (IsPortInUse(tables.port, deployment) ||
      (tables.port >= clones.first && tables.port <= clones.last)) {
    return process::WrongUsage(
        {absl::StrCat("port ", tables.port, " is not available for DynamoDB"),
         "Hexad, a server or the clones use it", "--serve dynamodb:VOLUME:PORT"});
  }
  if (wanted.volume == record.volume ||
      std::ranges::count(deployment.servers, wanted.volume, &HostedServer::volume) != 0) {
    return process::WrongUsage({"DynamoDB cannot use volume " + wanted.volume,
                                "it holds other data", "choose another name"});
  }
  if (std::ranges::count(tables.volumes, wanted.volume) == 0)
    tables.volumes.push_back(wanted.volume);
  deployment.dynamodb = std::move(tables);
  return absl::OkStatus();
}

absl::Status ChangeServers(const InitRequest& request, ClusterRecord& record) {
  for (const std::string& volume : request.no_serve) {
    RETURN_IF_ERROR(CheckVolumeName(volume));
    const auto is_named = [&](const HostedServer& server) { return server.volume == volume; };
    if (std::erase_if(record.deployment.servers, is_named) +
            std::erase(record.deployment.dynamodb.volumes, volume) ==
        0) {
      return process::WrongUsage({absl::StrCat("no --serve has named volume ", volume), "", ""});
    }
  }
  for (const std::string& text : request.serve) {
    ASSIGN_OR_RETURN(const auto server, ParseHostedServer(text));
    RETURN_IF_ERROR(server.engine == "dynamodb" ? AddTables(server, record)
                                                : AddServer(server, record));
  }
  return absl::OkStatus();
}

absl::Status AddPrograms(const std::string& text, Deployment& deployment) {
  const std::string engine = text.substr(0, text.find('='));
  std::string directory = text.substr(std::min(text.size(), engine.size() + 1));
  while (directory.ends_with('/')) directory.pop_back();
  const bool is_path =
      directory.starts_with('/') && std::ranges::all_of(directory, absl::ascii_isprint);
  if (servers::FindEngine(engine) == nullptr ||
      !(is_path || directory == servers::kDefaultPrograms)) {
    return process::WrongUsage(
        {"--bin is invalid", "it must be ENGINE=DIR with an absolute ASCII path, or ENGINE=default",
         "--bin postgres=/opt/postgresql-18/bin"});
  }
  std::vector<servers::EnginePrograms>& all = deployment.programs;
  auto own = std::ranges::find(all, engine, &servers::EnginePrograms::engine);
  if (own == all.end()) own = all.insert(own, {.engine = engine});
  servers::PreferPrograms(directory, own->directories);
  return absl::OkStatus();
}

absl::Status SetClonePorts(const std::string& text, Deployment& deployment) {
  const std::string what = "--clone-ports is invalid";
  const char* example = "--clone-ports 7700-7999";
  const size_t dash = text.find('-');
  servers::PortRange& ports = deployment.clone_ports;
  if (dash == std::string::npos || !absl::SimpleAtoi(text.substr(0, dash), &ports.first) ||
      !absl::SimpleAtoi(text.substr(dash + 1), &ports.last) || !ports.IsValid()) {
    return process::WrongUsage({what, "it must be FIRST-LAST, within 1024 to 65535", example});
  }
  for (int port = ports.first; port <= ports.last; ++port) {
    if (IsPortInUse(port, {.hosts = {}, .servers = {}, .dynamodb = deployment.dynamodb}))
      return process::WrongUsage({what, absl::StrCat("Hexad itself uses port ", port), example});
  }
  return absl::OkStatus();
}

absl::StatusOr<HostsPlan> PlanNodes(const InitRequest& request, const ClusterRecord* before) {
  if (!request.hosts && before != nullptr) return HostsPlan{*before};
  if (!request.hosts) {
    return process::WrongUsage(
        {"a new cluster needs --hosts", "",
         process::Command({"init", "--hosts", "h1,h2,h3", "--serve", "postgres"})});
  }
  ASSIGN_OR_RETURN(const auto hosts, ParseHostList(*request.hosts));
  if (before == nullptr) {
    ASSIGN_OR_RETURN(auto record, PlanFounders(hosts));
    record.deployment.insecure = request.insecure;
    return HostsPlan{std::move(record)};
  }
  HostsPlan plan{*before};
  RETURN_IF_ERROR(ChangeHosts(hosts, plan));
  return plan;
}

}  // namespace

uint64_t RandomId() {
  std::random_device device;
  uint64_t id = 0;
  while (id == 0) id = static_cast<uint64_t>(device()) << 32 | device();
  return id;
}

std::vector<NodeRecord> NodesOn(const ClusterRecord& record, const HostRecord& host) {
  std::vector<NodeRecord> nodes = record.nodes;
  std::erase_if(nodes, [&](const NodeRecord& node) {
    const HostRecord* own = record.HostOf(node.id);
    return own == nullptr || own->number != host.number;
  });
  return nodes;
}

ClusterRecord WithoutHostedNode(ClusterRecord record, const std::string& id) {
  if (record.FindNode(id)->added == 0) record.founders = record.Founders().nodes;
  std::erase_if(record.nodes, [&](const NodeRecord& node) { return node.id == id; });
  int& highest = record.deployment.highest_removed_node;
  highest = std::max(highest, NumberOfNode(id));
  std::vector<HostRecord> hosts = record.deployment.hosts;
  std::erase_if(hosts, [&](const HostRecord& host) { return NodesOn(record, host).empty(); });
  record.deployment.hosts = std::move(hosts);
  return record;
}

absl::StatusOr<HostsPlan> PlanHosts(const InitRequest& request, const ClusterRecord* before) {
  if (before != nullptr && !before->on_hosts()) {
    return process::Refused({"this directory holds a local cluster",
                             "it cannot be moved to other hosts",
                             "choose another directory: --dir DIR"});
  }
  if (before != nullptr && request.insecure && !before->deployment.insecure) {
    return process::Refused({"this cluster uses TLS, and --insecure cannot turn it off",
                             "processes with and without TLS cannot talk to each other",
                             "omit --insecure"});
  }
  auto plan = PlanNodes(request, before);
  if (!plan.ok()) return plan.status();
  ClusterRecord& record = plan->record;
  RETURN_IF_ERROR(ChangeServers(request, record));
  if (request.rename) RETURN_IF_ERROR(RenameHosts(*request.rename, *plan));
  for (const std::string& text : request.programs)
    RETURN_IF_ERROR(AddPrograms(text, record.deployment));
  if (request.clone_ports) RETURN_IF_ERROR(SetClonePorts(*request.clone_ports, record.deployment));
  if (request.server_names) {
    ASSIGN_OR_RETURN(record.deployment.server_names, ParseServerNames(*request.server_names));
  }
  record.repair_after_ms = request.repair_after_ms.value_or(record.repair_after_ms);
  record.fill_rate = request.fill_rate.value_or(record.fill_rate);
  record.three_copies = request.three_copies.value_or(record.three_copies);
  return plan;
}

}  // namespace hexad::launcher
