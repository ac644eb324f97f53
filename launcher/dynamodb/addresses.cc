#include "launcher/dynamodb/addresses.h"

#include <algorithm>
#include <filesystem>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "compute/dynamodb/wire/access_keys.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/random_secret.h"
#include "launcher/machine/runner_name.h"
#include "launcher/record_json.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "topology/address.h"

namespace hexad::launcher {

bool ServesDynamodb(const ClusterRecord& record) {
  return !record.dynamodb.empty() || !record.deployment.dynamodb.volumes.empty();
}

std::string DynamodbKeysFileOf(const ClusterDir& dir) {
  return absl::StrCat(dir.folder(), "/", kDynamodbKeysFile);
}

absl::Status CreateDynamodbKeysIfMissing(const ClusterDir& dir) {
  const std::string file = DynamodbKeysFileOf(dir);
  std::error_code error;
  if (std::filesystem::exists(file, error) || error)
    return absl::OkStatus();  // its reader reports that
  ASSIGN_OR_RETURN(const std::string secret, RandomSecret());
  return process::WriteFileAtomically(
      file, absl::StrCat("# ID SECRET read|write VOLUME-PATTERN\nadmin ", secret, " write *\n"),
      0600);
}

absl::StatusOr<std::pair<std::string, std::string>> AdminAccessKey(const ClusterDir& dir) {
  const auto keys = dynamodb::ReadAccessKeys(DynamodbKeysFileOf(dir));
  for (const auto& [id, key] : keys.value_or(dynamodb::AccessKeys())) {
    if (key.On("*") == dynamodb::Permission::kWrite) return std::pair(id, key.secret);
  }
  return process::WrongUsage(
      {absl::StrCat("cannot use ", dir.shown(), "/", kDynamodbKeysFile),
       keys.ok() ? "this command needs a key with: write *" : std::string(keys.status().message()),
       "correct it"});
}

absl::StatusOr<dynamodb::ApiAccess> DynamodbAccessOf(const ClusterDir& dir) {
  const ClusterRecord& record = dir.record();
  if (!ServesDynamodb(record)) {
    return process::Refused({"the cluster in " + dir.shown() + " does not serve DynamoDB", "",
                             record.on_hosts()
                                 ? process::Command({"init", "--serve", "dynamodb:VOLUME"})
                                 : process::Command({"dynamodb", "VOLUME"})});
  }
  dynamodb::ApiAccess access;
  if (record.on_hosts()) {
    access.ca_file = dir.folder() + "/ca.crt";
  } else {
    access.addresses = {DynamodbAddressOf(record, kEndpoint)};
    if (!record.dynamodb_listener.has_keys) return access;
  }
  for (const HostRecord& host : record.deployment.hosts)
    access.addresses.push_back(host.Address(record.deployment.dynamodb.port));
  ASSIGN_OR_RETURN(std::tie(access.key_id, access.secret), AdminAccessKey(dir));
  return access;
}

absl::StatusOr<dynamodb::ApiAccess> LiveDynamodbAccessOf(const ClusterDir& dir) {
  if (dir.record().dynamodb.empty() || dir.StateOf(kEndpoint) != ProcessState::kDown)
    return DynamodbAccessOf(dir);
  return process::Failed(absl::StatusCode::kUnavailable,
                         {"DynamoDB's endpoint in " + dir.shown() + " is down", "",
                          process::Command({"up", "--dir", dir.shown()})});
}

std::string DynamodbAddressOf(const ClusterRecord& record, const std::string& process) {
  const auto found = std::ranges::find(record.dynamodb, process, &ListenerRecord::process);
  return found == record.dynamodb.end() ? "" : found->address;
}

// They take the ports of absent nodes, as replicas do.
absl::Status AssignDynamodbAddresses(ClusterRecord& record) {
  std::vector<std::string> lacking = {kEndpoint};
  for (const ComputeRecord& compute : record.Computes()) lacking.push_back(compute.id);
  for (const ComputeRecord& replica : record.replicas) lacking.push_back(replica.id);
  std::erase_if(record.dynamodb,
                [&](const ListenerRecord& one) { return std::erase(lacking, one.process) == 0; });
  const std::string in_use = EncodeRecord(record);
  auto next = lacking.begin();
  for (int slot = kLastReplicaSlot; slot >= 0 && next != lacking.end(); --slot) {
    const int port = NodePort(record.port_block, slot);
    if (absl::StrContains(in_use, absl::StrCat(":", port, "\"")) || !PortIsFree(port)) continue;
    record.dynamodb.push_back({*next++, absl::StrCat("127.0.0.1:", port)});
  }
  if (next == lacking.end() || record.FindReplica(*next) != nullptr) return absl::OkStatus();
  return process::Refused({"the cluster has no free port for DynamoDB",
                           "its nodes and replicas use them all",
                           "remove a replica, or use a cluster with fewer nodes"});
}

bool IsWildcardHost(const std::string& host) { return host == "0.0.0.0" || host == "[::]"; }

std::string OwnAddressOf(const TablesListener& listener) {
  const auto address = topology::ParseAddress(listener.address).value_or(topology::HostPort());
  return IsWildcardHost(address.host) ? absl::StrCat("127.0.0.1:", address.port) : listener.address;
}

}  // namespace hexad::launcher
