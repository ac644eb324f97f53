#include "cli/dynamodb/table_cluster.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/dynamodb/tables_client.h"
#include "control/volume_policy.h"
#include "launcher/dynamodb/addresses.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {

absl::StatusOr<TableCluster> TableCluster::Open(const Session& session,
                                                const std::string& directory,
                                                const std::string& volume) {
  ASSIGN_OR_RETURN(const launcher::ClusterDir dir, launcher::ClusterDir::Open(directory));
  ASSIGN_OR_RETURN(dynamodb::ApiClient api, ConnectToTables(dir, volume));
  ASSIGN_OR_RETURN(const dynamodb::ApiAccess access, launcher::DynamodbAccessOf(dir));
  ASSIGN_OR_RETURN(const auto jobs,
                   launcher::JobCluster::Open(directory, "", session.LauncherOptions()));
  TableCluster cluster{
      jobs,
      {control::JobKind::kReplication, volume},
      std::move(api),
      {jobs.AsPeer().label, jobs.AsPeer().path, access.addresses, !access.ca_file.empty()}};
  // A damaged job is replaced, and that of a copied directory must not lead to the original's peers.
  const auto spec = jobs.Read(cluster.job);
  if (absl::IsUnavailable(spec.status())) return spec.status();
  if (spec.ok()) {
    for (const control::TableRegion& region : spec->replication()->regions)
      cluster.known[region.label] = region;
    cluster.self.label = spec->replication()->regions.front().label;
  }
  ASSIGN_OR_RETURN(cluster.pairings, launcher::ListPairings(cluster.api));
  if (!cluster.pairings.empty())
    cluster.self.label = launcher::LabelOfRegion(cluster.pairings.begin()->second.region);
  return cluster;
}

std::string TableCluster::RegionOf(const std::string& table) const {
  return pairings.contains(table) ? pairings.at(table).region : "";
}

std::set<std::string> TableCluster::PeersOf(const std::string& table) const {
  std::set<std::string> peers;
  if (!pairings.contains(table)) return peers;
  for (const auto& [peer, cursor] : pairings.at(table).cursors) peers.insert(peer);
  return peers;
}

absl::Status TableCluster::SetPeers(const std::string& table, const std::set<std::string>& peers,
                                    const launcher::Pairing& joining) {
  nlohmann::json request = {{"TableName", table},
                            {"Region", pairings.contains(table) ? RegionOf(table) : joining.region},
                            {"Before", PeersOf(table)},
                            {"After", peers}};
  if (!joining.seed.empty()) request["Seed"] = joining.seed;
  if (const absl::Status set = CallTables(api, "HexadSetPeers", request).status(); !set.ok()) {
    return process::Failed(
        set.code(), {absl::StrCat("cannot change the regions of ", table, " in ", self.label),
                     std::string(set.message()), "repeat the command"});
  }
  ASSIGN_OR_RETURN(pairings, launcher::ListPairings(api));
  return absl::OkStatus();
}

absl::Status TableCluster::UpdateJob(RegionsByLabel regions) {
  regions.insert(known.begin(), known.end());
  std::set<std::string> labels;
  for (const auto& [table, pairing] : pairings) {
    for (const auto& [peer, cursor] : pairing.cursors) labels.insert(launcher::LabelOfRegion(peer));
  }
  if (labels.empty()) {
    const absl::Status stopped = jobs.Stop(job);
    return absl::IsNotFound(stopped) ? absl::OkStatus() : stopped;
  }
  control::ReplicationSpec wanted{{self}};
  for (const std::string& label : labels) {
    if (!regions.contains(label))
      return process::Refused(
          {absl::StrCat(self.label, " does not know where region ", label, " is"), "",
           "name its directory with --with, or give it up with --remove " + label});
    wanted.regions.push_back(regions[label]);
  }
  ASSIGN_OR_RETURN(const auto volume, control::FindVolume(jobs.cluster(), job.volume));
  RETURN_IF_ERROR(jobs.Register({job.volume, volume.timeline, wanted}).status());
  return jobs.EnsureRunning(job);
}

}  // namespace hexad::cli
