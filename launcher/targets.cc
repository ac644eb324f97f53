#include "launcher/targets.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "launcher/machine/runner_name.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/value_syntax.h"

namespace hexad::launcher {
namespace {

constexpr char kAzPrefix[] = "az:";

std::string EveryTarget(const ClusterRecord& record) {
  std::vector<std::string> targets;
  targets.reserve(record.nodes.size());
  for (const NodeRecord& node : record.nodes) targets.push_back(node.id);
  for (const std::string& az : record.Azs()) targets.push_back(absl::StrCat(kAzPrefix, az));
  for (const ComputeRecord& compute : record.Computes()) targets.push_back(compute.id);
  for (const ComputeRecord& replica : record.replicas) targets.push_back(replica.id);
  targets.push_back(kBench);
  return absl::StrJoin(targets, ", ");
}

absl::StatusOr<ProcessNames> ResolveOne(const ClusterDir& dir, const std::string& text) {
  if (std::ranges::count(MountNames(dir), text) != 0) return ProcessNames{text};
  if (text == kRunner || (text == kRunnerAlias && dir.record().FindNode(text) == nullptr)) {
    return ProcessNames{kRunner};
  }
  if (text == kEndpoint || (text == kEndpointAlias && dir.record().FindNode(text) == nullptr)) {
    return ProcessNames{kEndpoint};
  }
  return ResolveTarget(dir.record(), text);
}

bool ListsZone(const std::string& text, const std::string& az) {
  return !az.empty() && std::ranges::count(process::SplitList(text), kAzPrefix + az) != 0;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ResolveTarget(const ClusterRecord& record,
                                                       const std::string& text) {
  if (record.FindCompute(text) || record.FindReplica(text) != nullptr || text == kBench) {
    return std::vector<std::string>{text};
  }
  std::vector<std::string> named;
  absl::string_view az = text;
  if (absl::ConsumePrefix(&az, kAzPrefix)) {
    for (const NodeRecord& node : record.nodes) {
      if (node.az == az) named.push_back(node.id);
    }
  } else if (record.FindNode(text) != nullptr) {
    named.push_back(text);
  }
  if (!named.empty()) return named;
  return process::WrongUsage({absl::StrCat("there is no target '", text, "' here"), "",
                              absl::StrCat("one of ", EveryTarget(record))});
}

absl::StatusOr<std::vector<std::string>> ResolveTarget(const ClusterDir& dir,
                                                       const std::string& text) {
  ProcessNames all;
  for (const std::string& target : process::SplitList(text)) {
    ASSIGN_OR_RETURN(const auto names, ResolveOne(dir, target));
    for (const std::string& name : names) {
      if (std::ranges::count(all, name) == 0) all.push_back(name);
    }
  }
  return all;
}

absl::StatusOr<std::vector<std::string>> ResolveNodes(const ClusterDir& dir,
                                                      const std::string& text) {
  auto names = ResolveTarget(dir, text);
  for (const std::string& name : names.value_or(ProcessNames())) {
    if (dir.record().FindNode(name) != nullptr) continue;
    return process::WrongUsage(
        {name + " has no disk", "only storage nodes keep data", "name nodes or zones: n3, az:b"});
  }
  return names;
}

std::vector<std::string> ComputesIn(const ClusterRecord& record, const std::string& text) {
  std::vector<std::string> names;
  for (const ComputeRecord& compute : record.Computes()) {
    if (ListsZone(text, compute.az)) names.push_back(compute.id);
  }
  return names;
}

std::vector<std::string> SqlReplicasIn(const ClusterRecord& record, const std::string& text) {
  std::vector<std::string> names;
  for (const ComputeRecord& replica : record.replicas) {
    if (ListsZone(text, replica.az)) names.push_back(replica.id);
  }
  return names;
}

}  // namespace hexad::launcher
