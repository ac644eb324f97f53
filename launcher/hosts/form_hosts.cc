#include "launcher/hosts/form_hosts.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "proto/node_codec.h"
#include "quorum/base/check.h"

namespace hexad::launcher {
namespace {

using NodeResponses = std::vector<absl::StatusOr<v1::NodeDescription>>;

constexpr int kFormingQuorum = 4;

absl::Status AdoptRoster(const v1::NodeDescription& formed, ClusterRecord& record) {
  ASSIGN_OR_RETURN(auto roster, proto::RosterFromWire(formed.roster()));
  const auto is_listed = [&record](const quorum::RosterNode& seat) {
    const NodeRecord* node = record.FindNode(seat.node.value());
    return node != nullptr && node->az == seat.az.value();
  };
  if (!std::ranges::all_of(roster, is_listed)) {
    return process::Refused({formed.node() + " belongs to a cluster with other nodes or zones",
                             "its data directory was formed earlier, and is left as it is",
                             "run hexad init with that cluster's --hosts, or empty the directory"});
  }
  record.cluster = formed.cluster();
  record.roster = std::move(roster);
  return absl::OkStatus();
}

absl::Status ChooseIdentity(const NodeResponses& nodes, uint64_t new_id, ClusterRecord& record) {
  record.forming = Forming::kForming;
  for (const auto& node : nodes) {
    if (node.ok() && node->cluster() != 0) return AdoptRoster(*node, record);
  }
  std::vector<std::string> missing;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (record.nodes[i].added != 0) continue;
    if (nodes[i].ok()) {
      record.nodes[i].incarnation = nodes[i]->incarnation();
    } else {
      missing.push_back(record.nodes[i].id);
    }
  }
  record.cluster = new_id;
  if (missing.empty()) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kUnavailable,
                         {"cannot form the cluster without " + absl::StrJoin(missing, ", "),
                          "the first start needs all six founders",
                          "run hexad join on each host, then: " + process::Command({"up"})});
}

absl::Status ForeignWhileForming(const NodeRecord& node, const v1::NodeDescription& said) {
  if (said.node() != node.id) {
    return process::Refused(
        {absl::StrCat("the address of ", node.id, " leads to ", said.node()),
         absl::StrCat("the host at ", node.address, " has another host's bundle"),
         "run hexad join there with its own bundle and --force"});
  }
  return process::Refused(
      {node.id + " belongs to another cluster",
       absl::StrCat("/var/lib/hexad/", node.id, " at ", node.address,
                    " was formed elsewhere, and is left as it is"),
       absl::StrCat("stop hexad-node@", node.id,
                    ", move that directory away, start it, then: ", process::Command({"up"}))});
}

}  // namespace

absl::StatusOr<FormingPlan> PlanForming(const ClusterRecord& record, const NodeResponses& nodes,
                                        uint64_t new_id) {
  INVARIANT(nodes.size() == record.nodes.size() && new_id != 0);
  FormingPlan plan{record};
  if (record.forming == Forming::kFresh) {
    RETURN_IF_ERROR(ChooseIdentity(nodes, new_id, plan.record));
  }
  const auto responses = std::ranges::count_if(nodes, [](const auto& node) { return node.ok(); });
  if (record.forming != Forming::kFormed && responses < kFormingQuorum) {
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {"cannot finish forming the cluster", absl::StrCat("only ", responses, " nodes respond"),
         process::Command({"doctor"})});
  }
  const std::vector<quorum::RosterNode> roster = plan.record.Roster();
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!nodes[i].ok()) continue;
    const NodeRecord& node = record.nodes[i];
    const bool empty = nodes[i]->cluster() == 0;
    if (nodes[i]->node() != node.id || (!empty && nodes[i]->cluster() != plan.record.cluster)) {
      if (record.forming != Forming::kFormed) return ForeignWhileForming(node, *nodes[i]);
      plan.foreign.push_back(i);
    } else if (empty) {
      const quorum::RosterNode disk{NodeId(node.id), AzId(node.az),
                                    Incarnation(nodes[i]->incarnation())};
      (std::ranges::count(roster, disk) != 0 ? plan.found : plan.join).push_back(i);
    }
  }
  INVARIANT(plan.record.cluster != 0 || record.forming != Forming::kFresh);
  return plan;
}

}  // namespace hexad::launcher
