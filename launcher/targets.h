// What a user may name: n3 (a node), az:b (every node of a zone), compute, bench (the running
// `hexad bench write`), or a mount by its name (mounts.h).
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "launcher/cluster_dir.h"

namespace hexad::launcher {

// The processes that the text names, in the order of the cluster file. Wrong usage, with every
// target that exists, if it names none.
absl::StatusOr<std::vector<std::string>> ResolveTarget(const ClusterRecord& record,
                                                       const std::string& text);

// The same for a list of targets (n1,az:b), which may name the mounts that this folder remembers.
absl::StatusOr<std::vector<std::string>> ResolveTarget(const ClusterDir& dir,
                                                       const std::string& text);

// The same, and wrong usage unless all are storage nodes.
absl::StatusOr<std::vector<std::string>> ResolveNodes(const ClusterDir& dir,
                                                      const std::string& text);

// The computes in the zones that the list `text` names ("az:b"); none for any other target.
std::vector<std::string> ComputesIn(const ClusterRecord& record, const std::string& text);
std::vector<std::string> SqlReplicasIn(const ClusterRecord& record, const std::string& text);

}  // namespace hexad::launcher
