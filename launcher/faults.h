// What a test cluster (`hexad up --faults`) suffers besides signals: links that are cut or slow,
// disks that are slow, full or failing, and data that is wiped.
//
// Such a cluster's processes know each other by addresses of their own, where a relay waits
// (launcher/faults/relay.h), and each is started with hexad-faults-preload.so before libc
// (launcher/faults/process_faults.h). It costs one process, no port beyond the cluster's own block (the
// relay listens on the nodes' ports at 127.7.0.x, where x tells who connects), and the folder
// faults/. Every other cluster has none of it.
//
//   faults/links, rules, rules.applied    the relay's (launcher/faults/link_rules.h)
//   faults/NAME.toml                      the nodes' addresses as NAME reaches them
//   faults/NAME.computes                  likewise the computes' addresses
//   faults/NAME.block                     what NAME suffers from its disk
//
// Faults are in force until HealFaults, or until the cluster is stopped.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "control/injected_faults.h"
#include "launcher/faults/link_rules.h"
#include "launcher/faults/process_faults.h"
#include "launcher/local_cluster.h"

namespace hexad::launcher {

// All processes, and the database servers of each zone that has a compute (ServersIn).
ProcessNames LinkEndpoints(const ClusterRecord& record);
// The endpoint whose links the running mount `name` uses. Any other name is returned unchanged.
std::string EndpointOf(const ClusterDir& dir, const std::string& name);
// Every link of a test cluster: from each endpoint to each node, and between the computes.
std::vector<faults::Link> LinksOf(const ClusterRecord& record);

using control::DiskFault;
using control::FaultsInForce;
// Empty for a cluster that is no test cluster.
FaultsInForce FaultsOf(const ClusterDir& dir);
// One line for each pair of processes or disk, for people: "n1 x n3: cut", "n3: fsync +50 ms".
std::vector<std::string> InWords(const FaultsInForce& faults);

std::string Milliseconds(uint64_t us);  // "50 ms", "500 us"

// Wrong usage for a cluster that was made without --faults.
absl::Status CheckTakesFaults(const ClusterDir& dir);

// Puts these rules in force, and returns when the relay obeys them. REQUIRES: a test cluster.
absl::Status SetLinkRules(LocalCluster& launcher, faults::LinkRules rules);
// The block of one process; made if it does not exist.
absl::StatusOr<faults::ProcessFaults> FaultsOfProcess(const ClusterDir& dir,
                                                      const std::string& name);
// No link is cut or slow any more, and no disk suffers. OK for any cluster.
absl::Status HealFaults(LocalCluster& launcher);

// Writes the files that `name` is started with. REQUIRES: a test cluster.
absl::Status PrepareFaults(const ClusterDir& dir, const std::string& name);
// After nodes were added or removed: writes every process's cluster file anew, and returns when the
// relay listens for the new links. OK for any cluster.
absl::Status RenewLinks(LocalCluster& launcher);
std::string TopologyFileOf(const ClusterDir& dir, const std::string& name);
std::string ComputesFileOf(const ClusterDir& dir, const std::string& compute);
// KEY=VALUE that `name` is started with, beyond what is inherited.
std::vector<std::string> EnvironmentOf(const LocalCluster& launcher, const std::string& name);

}  // namespace hexad::launcher
