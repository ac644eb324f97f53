// Draws the episodes of a chaos run. A seed always gives the same ones, whatever the cluster does.
#pragma once

#include <cstdint>

#include "cli/chaos/scenario.h"
#include "quorum/base/prng.h"

namespace hexad::chaos {

class RandomEpisodes {
 public:
  // Without `power_cuts`, a kill takes the place of each.
  RandomEpisodes(uint64_t seed, WorkloadKind workload, bool power_cuts)
      : prng_(seed), workload_(workload), power_cuts_(power_cuts) {}

  // Faults and calm take turns.
  Episode Next();

 private:
  using NodeSet = uint32_t;  // bit 0 is n1

  NodeSet DrawNodes();
  Fault DrawNodeFault(NodeSet nodes);
  Fault DrawWriterFault();

  Prng prng_;
  const WorkloadKind workload_;
  const bool power_cuts_;
  bool is_calm_ = false;
};

}  // namespace hexad::chaos
