// The words in which status, doctor and the console tell of repairs and slow nodes.
#pragma once

#include <string>
#include <vector>

#include "control/status/picture.h"

namespace hexad::control {

// "n6 gets 3 of 12 PGs, 41 %, 52 MB/s, 18 s left". REQUIRES: node.filling.
std::string FillText(const NodePicture& node);

// The PGs that wait for one reason, told once.
struct WaitText {
  RepairWait first;
  std::string what;  // "PG main/3 waits for a disk", "12 PGs wait for a disk"
};
std::vector<WaitText> WaitsInWords(const ClusterStatus& cluster);

// A sentence for each disk that is filled, each reason to wait and each silent node; empty if no
// repair is under way or ahead.
std::string RepairText(const ClusterStatus& cluster);

// Empty unless spreading was ordered, or is worth starting.
std::string SpreadingText(const ClusterStatus& cluster);

// "n3 has a slow disk", and "a synced write takes 52 ms, on its peers 0.9 ms".
struct SlowText {
  const char* part;  // "disk" or "acks"
  std::string what;
  std::string figure;
};
SlowText SlowInWords(const NodePicture& node);  // REQUIRES: node.slow

}  // namespace hexad::control
