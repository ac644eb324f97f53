// A write workload that outlasts outages: after each error, a new run takes the remaining time.
#pragma once

#include "absl/status/statusor.h"
#include "bench/workload/write_workload.h"

namespace hexad::workload {

// Returns the sum of the runs. It ends early only for an error that will not pass, such as FENCED.
// REQUIRES: options.count == 0.
absl::StatusOr<WriteResult> WriteThroughErrors(compute::Volume& volume, WriteOptions options);

}  // namespace hexad::workload
