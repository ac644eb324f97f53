#include "control/status/placement.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/status/slack.h"

namespace hexad::control {
namespace {

// A host is in the zone of its nodes.
std::string ZoneOf(const std::string& name, const ClusterStatus& cluster) {
  for (const ComputePicture& compute : cluster.computes) {
    if (compute.record.id == name) return compute.record.az;
  }
  for (const NodePicture& node : cluster.nodes) {
    if (node.address.starts_with(name + ":") || node.address.starts_with("[" + name + "]:")) {
      return node.az;
    }
  }
  return "";
}

// A local server has a supervisor beside each compute, but only those that run are listed.
std::vector<Standby> StandbysOfServer(const ServerStatus& status, const ClusterStatus& cluster) {
  std::vector<Standby> standbys;
  if (cluster.on_hosts) {
    for (const SupervisorPicture& one : status.supervisors) {
      standbys.push_back({one.candidate, ZoneOf(one.candidate, cluster), one.stands_by});
    }
    return standbys;
  }
  for (const ComputePicture& compute : cluster.computes) {
    const std::string& name = compute.record.id;
    standbys.push_back(
        {name, compute.record.az,
         std::ranges::count(status.supervisors, name, &SupervisorPicture::candidate) > 0});
  }
  return standbys;
}

std::string LinksOf(const Standby& standby, const VolumePicture& volume) {
  return volume.server.empty() ? standby.name : ServersIn(standby.zone);
}

void AddPartitions(const VolumePicture& volume, const ClusterStatus& cluster,
                   const std::string& active_zone, Standby& standby) {
  bool has_cut = false;
  std::set<std::string> active_nodes;
  for (const NodePicture& node : cluster.nodes) {
    has_cut = has_cut || cluster.faults.links.Separate(LinksOf(standby, volume), node.id);
    if (node.az == active_zone) active_nodes.insert(node.id);
  }
  standby.is_cut_off = has_cut && !ReachesQuorum(standby, volume, cluster, {});
  standby.needs_active_zone = has_cut && !ReachesQuorum(standby, volume, cluster, active_nodes);
}

}  // namespace

const Standby* Placement::Successor() const {
  const auto found = std::ranges::find_if(standbys, [this](const Standby& one) {
    return one.ready && !one.needs_active_zone && one.zone != zone;
  });
  return found == standbys.end() ? nullptr : &*found;
}

std::string Placement::ZoneLossText() const {
  if (zone.empty()) return "";
  const Standby* next = Successor();
  if (next == nullptr) {
    const bool is_cut = std::ranges::any_of(standbys, &Standby::needs_active_zone);
    return absl::StrCat("losing zone ", zone, " stops the database: ",
                        is_cut ? "a partition would leave its standby without a write quorum"
                               : "no standby is ready");
  }
  return absl::StrCat("losing zone ", zone, " causes a failover to ",
                      next->zone.empty() ? next->name : "zone " + next->zone);
}

bool ReachesQuorum(const Standby& standby, const VolumePicture& volume,
                   const ClusterStatus& cluster, const std::set<std::string>& lost) {
  return SlackOf(volume, cluster, lost, LinksOf(standby, volume)).can_write;
}

Placement PlacementOf(const VolumePicture& volume, const ClusterStatus& cluster) {
  Placement placement;
  if (!volume.server.empty()) {
    const auto& supervisors = volume.server_status.supervisors;
    const auto active = std::ranges::find(supervisors, true, &SupervisorPicture::active);
    if (active == supervisors.end()) return placement;
    placement.name = active->candidate;
    placement.standbys = StandbysOfServer(volume.server_status, cluster);
  } else if (volume.writer == cluster.writer) {
    placement.name = cluster.writer;
    for (const ComputePicture& compute : cluster.computes) {
      placement.standbys.push_back(
          {compute.record.id, compute.record.az, compute.state == ComputeState::kStandby});
    }
  } else {
    return placement;
  }
  placement.zone = ZoneOf(placement.name, cluster);
  std::erase_if(placement.standbys, [&](const Standby& one) { return one.name == placement.name; });
  for (Standby& standby : placement.standbys)
    AddPartitions(volume, cluster, placement.zone, standby);
  return placement;
}

}  // namespace hexad::control
