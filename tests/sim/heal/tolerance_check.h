// I15: the cluster survives the failures that its health report says it can.
//
// The check asks compute::CanLose, kills a random set of nodes that the answer allows, and probes
// every named volume (volume_probe.h). The repairers are stopped meanwhile, so a late repair cannot
// hide a wrong answer. Afterwards the nodes and the repairer start again.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "compute/repair/core/health.h"
#include "tests/sim/heal/volume_probe.h"

namespace hexad::sim {

class World;

class ToleranceCheck {
 public:
  ToleranceCheck(World& world, ComputeOptions like, Fabric::Tell tell);

  // Each returns the violation, or an empty string. REQUIRES: no compute is restarted meanwhile.

  // With outages still in place, after a random time for repairs. Any tolerance is accepted.
  std::string WhileDegraded();
  // With all faults ended. Repairs must restore a tolerance of two nodes or a zone, and delete all
  // dropped timelines.
  std::string AtRest();

  uint64_t volumes_probed() const { return probes_.size(); }

 private:
  using Volumes = std::map<TimelineId, quorum::Manifest>;

  void StopComputes();
  void ExposeLatentDamage();
  compute::ClusterHealth Look();
  std::string WhatIsUnrepaired();
  std::string LoseNodesAndProbe();
  std::string FindOvercountedCopy(const compute::ClusterHealth& health, const Volumes& volumes);
  std::vector<NodeIndex> DrawVictims(const compute::ClusterHealth& health);
  std::string Probe(const quorum::Manifest& volume);

  World& world_;
  const ComputeOptions like_;
  const Fabric::Tell tell_;
  Prng prng_;
  ProcessId next_process_ = 3'000'000;  // above those of the world and the clones
  std::deque<VolumeProbe> probes_;
};

}  // namespace hexad::sim
