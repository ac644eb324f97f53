// A cluster of six nodes besides a World's, with faults that lose no durable data.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/options.h"
#include "tests/sim/replication/connection.h"

namespace hexad::sim {

// The sizes and times of a seed's volumes.
compute::VolumeCoreOptions VolumeOptionsOf(const SimOptions& options);

// For CommitModel.
inline std::optional<int> ConfirmingCopies(const SimOptions& options) {
  return options.only_announced() ? std::nullopt : std::optional(static_cast<int>(options.write));
}

class Region {
 public:
  // The nodes can serve after this.
  static constexpr Duration kFormedAfter = Duration::Millis(60);

  Region(Scheduler& scheduler, const SimOptions& options, Narrator say, uint64_t seed);

  SimCluster& cluster() { return cluster_; }
  // Cuts the other region off, now and then.
  void EnablePartitions() { kinds_.push_back(&Region::Partition); }
  void StartFaults(Duration every);
  void EndFaults() { has_faults_ = false; }  // those under way last three seconds at most

 private:
  static constexpr size_t kNodes = 6;
  static constexpr size_t kEndpointsPerSide = 16;
  using Links = std::vector<std::pair<Endpoint, Endpoint>>;

  void StopNode();
  void StopAll();
  void IsolateNodes();
  void LoseMessages();
  void Partition();
  void Hold(NodeIndex node, Duration time);
  void Block(const Links& links, Duration time);
  Duration DrawLength();

  Scheduler& scheduler_;
  const Narrator say_;
  Prng prng_;
  std::unique_ptr<Fabric> fabric_;
  SimCluster cluster_;
  std::vector<void (Region::*)()> kinds_;
  std::array<int, kNodes> held_ = {};
  bool has_faults_ = true;
};

}  // namespace hexad::sim
