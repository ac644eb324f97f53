// What a run does before its first MTR.
#pragma once

#include "absl/status/statusor.h"
#include "bench/workload/run_table.h"
#include "bench/workload/write_workload.h"
#include "compute/engine.h"

namespace hexad::workload {

struct StartedRun {
  Run run;
  Lsn table_lsn;  // of the commit that added it to the run table; None() without a table
};

// Lays out the run, reads its pages into the cache, and adds it to the run table (run_table.h). A
// volume that has only ever seen runs without an ack log gets no table. Fails with CANCELLED if
// interrupted, or with the error of a read or of the commit; nothing was written then.
// REQUIRES: the options are valid for the volume.
absl::StatusOr<StartedRun> StartRun(compute::Volume& volume, const WriteOptions& options);

}  // namespace hexad::workload
