// Times the two things that bench/peers/run delays, with nothing else in the way.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "bench/peers/programs/latencies.h"

namespace hexad::peers {

// Listens on `listen`, connects to `via`, which must lead there, and sends bytes there and back.
absl::StatusOr<Latencies> TimeRoundTrips(const std::string& listen, const std::string& via);

// Calls fdatasync on a file without changes. The time is that of the call and of its delay.
absl::StatusOr<Latencies> TimeSyncs(const std::string& file);

}  // namespace hexad::peers
