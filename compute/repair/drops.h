// Drops volumes and orphans. A drop is complete once the registers have it (catalog.h): nodes that
// respond delete the data at once, and any repairer finishes the drop on the others. Blocking.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "compute/io/node_calls.h"
#include "compute/io/register_client.h"
#include "compute/repair/core/repair_plan.h"

namespace hexad::compute {

// FAILED_PRECONDITION if the volume has a writer, and UNAVAILABLE if too few members respond to rule
// one out.
absl::Status CheckNoWriter(const ClusterHealth& health, TimelineId timeline,
                           const NamedVolume& volume);

// `force` skips CheckNoWriter, but does not override a protection.
absl::Status DropVolume(const std::shared_ptr<NodeCalls>& calls, TimelineId timeline,
                        const NamedVolume& volume, bool force);

// ALREADY_EXISTS or ABORTED if its creator has named it meanwhile.
// REQUIRES: `view` shows the orphan.
absl::Status DropOrphan(const std::shared_ptr<NodeCalls>& calls, const ClusterView& view,
                        const StrayTimeline& orphan);

// Confirms the drop in the registers, then deletes the copies.
absl::Status FinishDrop(NodeCalls& calls, RegisterClient& registers, const DropStep& step);

}  // namespace hexad::compute
