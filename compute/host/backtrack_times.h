// The times of a volume's backtracks (backtrack/time_lookup.h). They are kept in the register of its
// name, so they go away with the volume.
#pragma once

#include "absl/status/statusor.h"
#include "backtrack/time_lookup.h"
#include "compute/io/register_client.h"
#include "proto/node.pb.h"

namespace hexad::compute {

backtrack::BacktrackTimes BacktrackTimesIn(const v1::NameValue& wire);

// These two block. NOT_FOUND if the name no longer points to the timeline, UNAVAILABLE without a quorum.
absl::StatusOr<backtrack::BacktrackTimes> ReadBacktrackTimes(RegisterClient& registers,
                                                             const backtrack::KnownPast& past);
// Of the backtrack that began the newest epoch.
absl::Status RecordBacktrackTime(RegisterClient& registers, const backtrack::KnownPast& past,
                                 CommitTime time);

}  // namespace hexad::compute
