#include "cli/dynamodb/remove_region.h"

#include <deque>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "absl/strings/str_cat.h"
#include "cli/dynamodb/table_cluster.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "control/volume_role.h"
#include "launcher/dynamodb/addresses.h"
#include "process/messages/explain.h"
#include "process/messages/paste.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using Leavers = std::map<std::string, std::string>;  // the region that leaves each table

struct Removal {
  Leavers leavers;
  std::set<std::string> concerned;  // the labels of the other regions
};

Removal PlanRemoval(const TableCluster& own, const std::string& table, const std::string& label) {
  Leavers leavers;
  std::set<std::string> concerned;
  for (const auto& [name, pairing] : own.pairings) {
    if (!table.empty() && name != table) continue;
    if (label == own.self.label) leavers[name] = pairing.region;
    for (const auto& [peer, cursor] : pairing.cursors) {
      concerned.insert(launcher::LabelOfRegion(peer));
      if (launcher::LabelOfRegion(peer) == label) leavers[name] = peer;
    }
  }
  concerned.erase(label);
  return {leavers, concerned};
}

absl::Status DropPeers(TableCluster& cluster, const Leavers& leavers) {
  for (const auto& [table, region] : leavers) {
    std::set<std::string> peers = cluster.PeersOf(table);
    if (cluster.RegionOf(table) == region) {
      RETURN_IF_ERROR(cluster.SetPeers(table, {}));
    } else if (peers.erase(region) > 0) {
      RETURN_IF_ERROR(cluster.SetPeers(table, peers));
    }
  }
  return absl::OkStatus();
}

absl::Status HandOver(TableCluster& own, TableCluster& other, const Leavers& leavers) {
  for (const auto& [table, region] : leavers) {
    if (region != own.RegionOf(table) || !other.PeersOf(table).contains(region) ||
        !own.PeersOf(table).contains(other.RegionOf(table)))
      continue;
    const launcher::Pairing& pairing = other.pairings.at(table);
    if (!pairing.seed.empty() && pairing.seed != region) continue;  // its seed passes them on
    launcher::ChangePump pump(pairing.cursors.at(region));
    for (bool is_current = false; !is_current;) {
      ASSIGN_OR_RETURN(is_current, pump.Step(own.api, other.api));
    }
  }
  return absl::OkStatus();
}

// With `must_hand_over`, each that the job knows must get this cluster's last changes.
absl::StatusOr<std::deque<TableCluster>> ReachRegions(const Session& session, TableCluster& own,
                                                      const Removal& removal, bool must_hand_over) {
  std::deque<TableCluster> reached;
  for (const std::string& label : removal.concerned) {
    const bool is_known = own.known.contains(label);
    auto other = is_known ? TableCluster::Open(session, own.known[label].path, own.job.volume)
                          : absl::NotFoundError("its directory is unknown");
    const absl::Status status =
        other.ok() ? HandOver(own, *other, removal.leavers) : other.status();
    if (Interrupted()) return absl::CancelledError("interrupted");
    const std::string why = process::ProblemOf(status).what;
    if (status.ok()) {
      reached.push_back(*std::move(other));
    } else if (must_hand_over && is_known) {
      return process::Refused({"region " + label + " may lack the last writes", why,
                               "try again, or leave anyway with --remove " + own.self.label});
    } else {
      std::cerr << "warning: " << label << " is not told: " << why << ". Run --remove there too\n";
    }
  }
  return reached;
}

// Only a primary's tables can be read, so this stops the job and tells nobody.
absl::Status StopWithoutTables(const Session& session, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto jobs,
                   launcher::JobCluster::Open(session.dir, "", session.LauncherOptions()));
  const control::JobId job{control::JobKind::kReplication, volume};
  const auto spec = jobs.Read(job);
  const std::string label =
      spec.ok() ? spec->replication()->regions.front().label : jobs.AsPeer().label;
  // An interrupted attempt has removed the job, but not printed the next step.
  const absl::Status stopped = jobs.Stop(job);
  if (!absl::IsNotFound(stopped)) RETURN_IF_ERROR(stopped);
  if (session.json) session.Print({{"volume", volume}, {"region", label}, {"tables", 0}});
  session.Say(absl::StrCat(
      "the replication of ", volume,
      stopped.ok() ? " has stopped;" : " does not run here; if this was a region, then",
      " in another region, run: hexad dynamodb replicate --remove ", process::Quoted(label),
      " --volume ", volume));
  return absl::OkStatus();
}

}  // namespace

absl::Status RemoveRegion(const Session& session, const std::string& volume,
                          const std::string& table, std::string label) {
  ASSIGN_OR_RETURN(const launcher::Launcher launcher, session.OpenCluster());
  if (label.empty() && !control::CheckPrimary(launcher.cluster(), volume).ok())
    return StopWithoutTables(session, volume);
  ASSIGN_OR_RETURN(TableCluster own, TableCluster::Open(session, session.dir, volume));
  const bool is_planned = label.empty();
  if (is_planned) label = own.self.label;
  const Removal removal = PlanRemoval(own, table, label);
  const Leavers& leavers = removal.leavers;
  if (leavers.empty() &&
      (!table.empty() || (label != own.self.label && !own.known.contains(label)))) {
    RETURN_IF_ERROR(own.UpdateJob({}));  // an earlier attempt may have ended before that
    return process::Failed(absl::StatusCode::kNotFound,
                           {absl::StrCat(process::Quoted(label), " is no region of ",
                                         table.empty() ? "volume " + volume : "table " + table),
                            "", process::Command({"status"})});
  }
  ASSIGN_OR_RETURN(auto clusters, ReachRegions(session, own, removal, is_planned));
  clusters.push_back(std::move(own));
  for (TableCluster& cluster : clusters) RETURN_IF_ERROR(DropPeers(cluster, leavers));
  absl::Status updated;
  for (TableCluster& cluster : clusters) updated.Update(cluster.UpdateJob({}));
  RETURN_IF_ERROR(updated);
  if (session.json)
    session.Print({{"volume", volume}, {"region", label}, {"tables", leavers.size()}});
  session.Say(
      absl::StrCat(label, " has left ", Count(leavers.size(), "table"), " of volume ", volume));
  return absl::OkStatus();
}

void WarnOfUnpairing(const launcher::Launcher& launcher, const std::string& volume) {
  if (!launcher::ServesDynamodb(launcher.record())) return;
  const auto nodes = launcher.cluster().ConnectNodes();
  // The command itself reports a cluster that cannot be read.
  if (!nodes.ok() ||
      !control::JobRegisters(*nodes).Read({control::JobKind::kReplication, volume}).ok())
    return;
  std::cerr << "warning: going back ends the replication of this volume's global tables, also if "
               "you undo it; see docs/guides/global-tables.md\n";
}

}  // namespace hexad::cli
