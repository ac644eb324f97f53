// One cluster's part in a volume's global tables: their peers, and the job that follows them.
#pragma once

#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "cli/session.h"
#include "launcher/dynamodb/pairings.h"
#include "launcher/jobs/job_cluster.h"

namespace hexad::cli {

using RegionsByLabel = std::map<std::string, control::TableRegion>;

struct TableCluster {
  launcher::JobCluster jobs;
  control::JobId job;
  dynamodb::ApiClient api;
  control::TableRegion self;
  RegionsByLabel known = {};  // to its job, with itself
  launcher::Pairings pairings = {};

  static absl::StatusOr<TableCluster> Open(const Session& session, const std::string& directory,
                                           const std::string& volume);

  // Empty if the table is not paired here.
  std::string RegionOf(const std::string& table) const;
  std::set<std::string> PeersOf(const std::string& table) const;
  // Fails if they have changed since they were read. `joining` is for a table that is not paired yet.
  absl::Status SetPeers(const std::string& table, const std::set<std::string>& peers,
                        const launcher::Pairing& joining = {});
  // Makes its job follow the regions of its tables, or removes it if they have none.
  absl::Status UpdateJob(RegionsByLabel regions);
};

}  // namespace hexad::cli
