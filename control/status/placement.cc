#include "control/status/placement.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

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

}  // namespace

const Standby* Placement::Successor() const {
  const auto found = std::ranges::find_if(
      standbys, [this](const Standby& one) { return one.ready && one.zone != zone; });
  return found == standbys.end() ? nullptr : &*found;
}

std::string Placement::ZoneLossText() const {
  if (zone.empty()) return "";
  const Standby* next = Successor();
  if (next == nullptr) return "losing zone " + zone + " stops the database: no standby is ready";
  return absl::StrCat("losing zone ", zone, " causes a failover to ",
                      next->zone.empty() ? next->name : "zone " + next->zone);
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
  return placement;
}

}  // namespace hexad::control
