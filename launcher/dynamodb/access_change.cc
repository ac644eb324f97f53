#include "launcher/dynamodb/access_change.h"

#include <arpa/inet.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "compute/dynamodb/api/cluster_settings.h"
#include "compute/io/register_client.h"
#include "launcher/dynamodb/addresses.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"
#include "servers/endpoint/sockets.h"
#include "topology/address.h"

namespace hexad::launcher {
namespace {

constexpr char kNoAccess[] = "none";
constexpr size_t kMaxAllowedNames = 64;

bool IsLoopbackSocket(const process::SocketAddress& address) {
  if (address.storage.ss_family == AF_INET6)
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6*>(address.raw())->sin6_addr);
  const uint32_t ip = ntohl(reinterpret_cast<const sockaddr_in*>(address.raw())->sin_addr.s_addr);
  return ip >> 24 == IN_LOOPBACKNET;
}

// A name or an IP address, as in a URL.
bool IsHostOfUrl(const std::string& host) {
  const std::string_view marks = host.starts_with('[') && host.ends_with(']') ? "[]:" : ".-_";
  return !host.empty() && host.size() <= 253 && std::ranges::all_of(host, [marks](char byte) {
    return absl::ascii_isalnum(static_cast<uint8_t>(byte)) ||
           marks.find(byte) != std::string_view::npos;
  });
}

bool IsWebOrigin(const std::string& origin) {
  absl::string_view rest = origin;
  if (!absl::ConsumePrefix(&rest, "http://") && !absl::ConsumePrefix(&rest, "https://"))
    return false;
  const auto with_port = topology::ParseAddress(std::string(rest));
  return IsHostOfUrl(with_port ? with_port->host : std::string(rest));
}

absl::Status CheckAllowedNames(const AccessChange& change) {
  for (const std::string& host : change.allowed_hosts) {
    if (!IsHostOfUrl(host))
      return process::WrongUsage({"--allow-host cannot be " + process::Quoted(host),
                                  "it takes a name or an IP address, without a port",
                                  "--allow-host dynamodb"});
  }
  for (const std::string& origin : change.allowed_origins) {
    if (origin != kNoAccess && !IsWebOrigin(origin))
      return process::WrongUsage(
          {"--allow-origin cannot be " + process::Quoted(origin),
           "it takes a scheme, a host and any port, without a path or wildcard",
           "--allow-origin http://localhost:3000"});
  }
  if (std::max(change.allowed_hosts.size(), change.allowed_origins.size()) < kMaxAllowedNames)
    return absl::OkStatus();
  return process::WrongUsage({"too many names are allowed", "a list has at most 63", "use --keys"});
}

void ReplaceAllowed(const std::vector<std::string>& given, std::vector<std::string>& saved) {
  if (!given.empty()) saved.clear();
  for (const std::string& name : given) {
    if (name != kNoAccess) saved.push_back(absl::AsciiStrToLower(name));
  }
}

// Returns whether it is a loopback address.
absl::StatusOr<bool> CheckListenAddress(const std::string& address, const std::string& present) {
  const auto parsed = topology::ParseAddress(address);
  if (!parsed)
    return process::WrongUsage({"--listen cannot be " + process::Quoted(address),
                                "it takes HOST:PORT, or none", "--listen 0.0.0.0:8000"});
  const auto resolved = endpoint::ResolveHostPort(address);
  absl::Status usable = resolved.status();
  // The endpoint itself has the present port.
  const bool keeps_port =
      parsed->port == topology::ParseAddress(present).value_or(topology::HostPort()).port;
  if (usable.ok()) usable = endpoint::ListenAt(keeps_port ? parsed->host + ":0" : address).status();
  if (usable.ok()) return IsLoopbackSocket(resolved->front());
  return process::Refused({"cannot serve DynamoDB at " + address, std::string(usable.message()),
                           "choose a free port on an address of this machine"});
}

}  // namespace

absl::StatusOr<TablesListener> PlanListener(const ClusterRecord& record,
                                            const AccessChange& change) {
  RETURN_IF_ERROR(CheckAllowedNames(change));
  const TablesListener& present = record.dynamodb_listener;
  if (record.on_hosts() && (!change.listen.empty() || change.has_keys.has_value())) {
    return process::WrongUsage({"--listen, --keys and --no-keys are for a local cluster",
                                "each host serves DynamoDB with keys and TLS",
                                process::Command({"init", "--serve", "dynamodb:VOLUME:PORT"})});
  }
  TablesListener wanted = present;
  wanted.has_keys = change.has_keys.value_or(present.has_keys);
  if (change.listen.empty()) return wanted;
  if (change.listen == kNoAccess) return TablesListener{.has_keys = wanted.has_keys};
  wanted.address = change.listen;
  ASSIGN_OR_RETURN(wanted.is_loopback, CheckListenAddress(change.listen, present.address));
  if (wanted.is_loopback || wanted.has_keys || change.has_keys.has_value() || wanted == present)
    return wanted;
  return process::WrongUsage(
      {change.listen + " is not a loopback address",
       "without keys, whoever reaches it can read and write every table",
       "add --keys, or --no-keys if the network is trusted, as in a CI job"});
}

absl::Status SaveClusterSettings(const Launcher& launcher, const AccessChange& change) {
  const std::string& listen =
      change.listen.empty() ? launcher.record().dynamodb_listener.address : change.listen;
  const std::string own =
      absl::AsciiStrToLower(topology::ParseAddress(listen).value_or(topology::HostPort()).host);
  const bool allows_own = !own.empty() && !IsWildcardHost(own) &&
                          (!change.listen.empty() || !change.allowed_hosts.empty());
  const bool changes_names =
      allows_own || !change.allowed_hosts.empty() || !change.allowed_origins.empty();
  if (!changes_names && !change.has_encrypted_disks.has_value()) return absl::OkStatus();
  const auto apply = [&](const std::string& value) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(auto settings, dynamodb::ClusterSettings::Decode(value));
    std::vector<std::string>& hosts = settings.allowed_hosts;
    ReplaceAllowed(change.allowed_hosts, hosts);
    ReplaceAllowed(change.allowed_origins, settings.allowed_origins);
    if (allows_own && std::ranges::count(hosts, own) == 0) hosts.push_back(own);
    if (hosts.size() > kMaxAllowedNames) hosts.erase(hosts.begin());
    settings.has_encrypted_disks =
        change.has_encrypted_disks.value_or(settings.has_encrypted_disks);
    return dynamodb::EncodeRecord(settings);
  };
  ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
  RETURN_IF_ERROR(compute::RegisterClient(nodes)
                      .Change(dynamodb::kClusterSettingsRegister, Duration::Seconds(5), apply)
                      .status());
  if (changes_names)
    std::this_thread::sleep_for(std::chrono::seconds(1));  // the computes cache them
  return absl::OkStatus();
}

}  // namespace hexad::launcher
