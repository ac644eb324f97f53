// The names of volumes, as nodes have them registered.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "process/wait.h"
#include "proto/node.grpc.pb.h"

namespace hexad::control {

struct NameList {
  std::vector<std::pair<std::string, v1::NameValue>> values;
  std::vector<bool> answered;  // by node
};

// Asks these nodes, in pages; nullptr stands for one that is not asked. The highest accepted ballot
// that anybody shows wins; a name whose value is empty was dropped.
NameList ReadNames(const std::vector<v1::NodeService::Stub*>& nodes, uint64_t cluster,
                   process::Millis timeout);

}  // namespace hexad::control
