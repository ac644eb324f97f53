#include "launcher/dynamodb/addresses.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/base/explain.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/record_json.h"

namespace hexad::launcher {

std::string DynamodbAddressOf(const ClusterRecord& record, const std::string& process) {
  const auto found = std::ranges::find(record.dynamodb, process, &ListenerRecord::process);
  return found == record.dynamodb.end() ? "" : found->address;
}

// They take the ports of absent nodes, as replicas do.
absl::Status AssignDynamodbAddresses(ClusterRecord& record) {
  std::vector<std::string> lacking = {kEndpoint};
  for (const ComputeRecord& compute : record.Computes()) lacking.push_back(compute.id);
  std::erase_if(record.dynamodb,
                [&](const ListenerRecord& one) { return std::erase(lacking, one.process) == 0; });
  const std::string in_use = EncodeRecord(record);
  auto next = lacking.begin();
  for (int slot = kLastReplicaSlot; slot >= 0 && next != lacking.end(); --slot) {
    const int port = NodePort(record.port_block, slot);
    if (absl::StrContains(in_use, absl::StrCat(":", port, "\"")) || !PortIsFree(port)) continue;
    record.dynamodb.push_back({*next++, absl::StrCat("127.0.0.1:", port)});
  }
  if (next == lacking.end()) return absl::OkStatus();
  return control::Refused({"the cluster has no free port for DynamoDB",
                           "its nodes and replicas use them all",
                           "remove a replica, or use a cluster with fewer nodes"});
}

}  // namespace hexad::launcher
