// Each exchange of stamps carries the cluster's level both ways. That is how a new or wiped node learns
// it, and how an interrupted `hexad upgrade --finish` reaches the remaining nodes.
#pragma once

#include <cstdint>

#include "quorum/base/types.h"

namespace hexad::storage_node {

// Thread-safe.
class LevelExchange {
 public:
  virtual ~LevelExchange() = default;

  virtual uint32_t LevelForPeers() const = 0;  // 0: none
  virtual void OnPeerLevel(ClusterId cluster, uint32_t level) = 0;
};

}  // namespace hexad::storage_node
