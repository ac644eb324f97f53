#include "launcher/repair/added_nodes.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/repair/core/seat_planner.h"
#include "launcher/faults.h"
#include "launcher/machine/data_directory.h"
#include "launcher/machine/ports.h"
#include "launcher/mounts.h"
#include "launcher/record_json.h"
#include "launcher/targets.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

constexpr size_t kLongestNodeId = 32;
// A PG of six with more silent members than these may have changed without the others.
constexpr int kMostSilentNodes = 3;

absl::Status CheckIdIsFree(const Launcher& launcher, const std::string& id) {
  if (id.empty() || id.size() > kLongestNodeId || id.front() == '-' ||
      id.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) {
    return process::WrongUsage(
        {absl::StrCat("a node cannot be called '", id, "'"),
         absl::StrCat("an id is 1 to ", kLongestNodeId, " of a-z, 0-9 and -"), ""});
  }
  const ClusterRecord& record = launcher.record();
  const std::string folder = launcher.dir().data_folder(id);
  std::string why;
  if (const NodeRecord* node = record.FindNode(id); node != nullptr) {
    why = absl::StrCat("a node in AZ ", node->az, " has it");
  } else if (id == kRelay || std::ranges::count(AllProcesses(record), id) != 0 ||
             std::ranges::count(MountNames(launcher.dir()), id) != 0) {
    why = "another process of the cluster has that name";
  } else if (!HoldsNoStore(folder)) {
    why = folder + " is not empty";
  } else {
    return absl::OkStatus();
  }
  return process::Refused({absl::StrCat("the id ", id, " is in use"), why, "choose another one"});
}

bool IsPortTaken(const ClusterRecord& record, int port) {
  // A process that is down may have moved to this port (taken_ports.h).
  return !PortIsFree(port) ||
         EncodeRecord(record).find(absl::StrCat(":", port, "\"")) != std::string::npos;
}

absl::Status StartAndJoin(Launcher& launcher, const ClusterRecord& with, const std::string& id) {
  // The cluster file first: one that lacks a node of the record counts as edited by hand.
  absl::Status done = process::WriteFileAtomically(launcher.dir().topology_file(),
                                                   topology::FormatTopology(with.Topology()));
  if (done.ok()) done = launcher.Save(with);
  if (done.ok()) done = RenewLinks(launcher);
  if (done.ok()) done = launcher.Start({id});
  // An unfinished recovery admits the node itself, as a spare.
  if (!launcher.dir().CheckNotRecovering().ok()) return done;
  return done.ok() ? launcher.EnsureFormed().status() : done;
}

}  // namespace

absl::StatusOr<NodeRecord> PlanNode(const Launcher& launcher, const std::string& id,
                                    const std::string& az) {
  RETURN_IF_ERROR(CheckIdIsFree(launcher, id));
  const ClusterRecord& record = launcher.record();
  const std::vector<std::string> azs = record.Azs();
  if (std::ranges::count(azs, az) == 0) {
    return process::Refused({absl::StrCat("the cluster has no AZ '", az, "'"),
                             "AZs are chosen when a cluster is formed, and a copy stays in its AZ",
                             "one of " + absl::StrJoin(azs, ", ")});
  }
  for (const quorum::RosterNode& seat : record.Roster()) {
    if (seat.node.value() != id || seat.az.value() == az) continue;
    return process::Refused({absl::StrCat("the id ", id, " belongs to AZ ", seat.az.value()),
                             "one of that zone's votes is named after it", "choose another one"});
  }
  for (int slot = 0; slot < kMaxLocalNodes && std::ssize(record.nodes) < kMaxLocalNodes; ++slot) {
    const int port = NodePort(record.port_block, slot);
    const int metrics = NodeMetricsPort(record.port_block, slot);
    if (std::ranges::count(record.nodes, slot + 1, &NodeRecord::added) != 0) continue;
    if (IsPortTaken(record, port) || IsPortTaken(record, metrics)) continue;
    return NodeRecord{.id = id,
                      .az = az,
                      .address = absl::StrCat("127.0.0.1:", port),
                      .metrics = absl::StrCat("127.0.0.1:", metrics),
                      .added = slot + 1};
  }
  return process::Refused(
      {"there are no ports for another node",
       absl::StrCat("a cluster on one machine has ", kMaxLocalNodes, " at most"),
       "remove one: " + process::Command({"node", "remove", "ID"})});
}

absl::Status AddNode(Launcher& launcher, const NodeRecord& node) {
  ClusterRecord with = launcher.record();
  with.nodes.push_back(node);
  absl::Status added = StartAndJoin(launcher, with, node.id);
  if (added.ok()) return added;
  RETURN_IF_ERROR(RemoveNode(launcher, node.id));
  return added;
}

absl::Status CheckRemovable(const compute::RepairState& now, const NodeRecord& node) {
  const auto held = std::ranges::count_if(now.health.pgs, [&](const compute::PgHealth& pg) {
    return pg.membership.IndexOf(NodeId(node.id)).has_value();
  });
  if (held > 0) {
    return process::Refused({absl::StrCat(node.id, " holds segments"),
                             absl::StrCat(held, held == 1 ? " PG" : " PGs", " would lose a copy"),
                             "move them first: " + process::Command({"node", "drain", node.id})});
  }
  if (const auto own = now.health.nodes.find(NodeId(node.id));
      own != now.health.nodes.end() && own->second.founder) {
    const std::string drain = process::Command({"node", "drain", node.id});
    return process::Refused(
        {absl::StrCat(node.id, " is a voter and cannot be removed"),
         absl::StrCat("its vote must first move to a node of AZ ", node.az, " that has none"),
         compute::HasMovableSeat(now.view, now.health, own->first)
             ? drain
             : absl::StrCat(process::Command({"node", "add", "ID", "--az", node.az}), " && ",
                            drain)});
  }
  // Replaced nodes may be unreachable in any number, if every volume's PGs are accounted for.
  if (now.view.catalog.has_value() && now.health.vanished.empty() &&
      std::ranges::none_of(now.health.pgs, &compute::PgHealth::lost)) {
    return absl::OkStatus();
  }
  const auto silent = std::ssize(now.view.nodes) - std::ssize(now.view.reports);
  if (silent <= kMostSilentNodes) return absl::OkStatus();
  return process::Refused({absl::StrCat(node.id, " may hold segments"),
                           absl::StrCat(silent, " nodes do not respond"),
                           process::Command({"up"})});
}

absl::Status RemoveNode(Launcher& launcher, const std::string& id) {
  RETURN_IF_ERROR(launcher.Stop({id}));
  RETURN_IF_ERROR(launcher.dir().WipeData(id));
  std::error_code stays;  // an empty folder does no harm, and may be a mount point
  std::filesystem::remove(launcher.dir().data_folder(id), stays);
  ClusterRecord without = launcher.record();
  if (const NodeRecord* node = without.FindNode(id); node != nullptr && node->added == 0) {
    without.founders = without.Founders().nodes;
  }
  std::erase_if(without.nodes, [&](const NodeRecord& node) { return node.id == id; });
  absl::Status done = launcher.Save(without);
  if (done.ok()) done = launcher.dir().EnsureTopologyFile();
  return done.ok() ? RenewLinks(launcher) : done;
}

}  // namespace hexad::launcher
