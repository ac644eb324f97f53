// The engine behind `hexad bench write`: keeps N MTRs in flight on a volume, and measures.
//
// MTR number n of a run writes records_per_mtr records, one to each of as many neighbouring pages,
// at the same offset; the next MTR goes to the next group of pages, and once all have been written,
// to the next offset. A place is written again only by a later MTR, so that what was acknowledged
// can be proved from the pages (run_table.h, ack_check.h).
//
// A closed loop starts an MTR whenever a place in flight is free. An open loop (`rate`) starts each
// at its planned time, or as soon after it as a place is free, and its latency counts from the plan.
//
// It ends after its duration or count, or at the first commit that was refused or is unknown:
// without a write quorum that takes the commit timeout and a little more.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "bench/workload/rate_schedule.h"
#include "bench/workload/timeline.h"
#include "compute/core/histogram.h"
#include "compute/engine.h"

namespace hexad::workload {

struct WriteProgress {
  Duration elapsed;    // since the start
  Duration interval;   // since the progress before
  uint64_t acked = 0;  // in all
  uint64_t interval_acked = 0;
  uint64_t failed = 0;
  uint64_t unknown = 0;
  compute::Histogram interval_commit_us;
  Lsn vdl;
};

struct WriteOptions {
  uint32_t depth = 64;          // MTRs in flight
  uint32_t record_bytes = 100;  // bytes that each record writes, 32 or more
  uint32_t records_per_mtr = 1;
  uint32_t pages = 4096;  // the working set, from page 0; includes the run table
  Duration duration = Duration::Seconds(10);
  uint64_t count = 0;  // MTRs; 0: until `duration` is over
  uint64_t rate = 0;   // MTRs that are planned each second; 0: a closed loop
  // A commit's latency ends, and its place in flight is free, at this ack; 0: when it is durable.
  // It is a result only once it is durable as well. Below the write quorum, open the volume with
  // WriterOptions::pace_at_ack too: otherwise each boxcar still waits for the quorum of the last.
  uint32_t count_at = 0;
  Duration ack_timeout = Duration::Seconds(10);  // a commit without that ack then ends the run
  std::string ack_log = {};                      // a file to append to; empty: none
  std::function<bool()> interrupted = [] { return false; };
  std::function<void(const WriteProgress&)> progress = {};  // if set, called every `progress_every`
  Duration progress_every = Duration::Seconds(1);
  std::shared_ptr<Timeline> timeline = {};  // if set, it gets every commit
};

struct WriteResult {
  uint32_t write_quorum = 4;  // of the volume
  uint32_t count_at = 4;
  Duration elapsed;  // until the last answer
  uint64_t acked = 0;
  uint64_t failed = 0;   // refused: nothing happened
  uint64_t unknown = 0;  // sent, and not confirmed
  uint64_t records = 0;  // of acknowledged MTRs
  // The next three are the share of acknowledged MTRs.
  uint64_t boxcars = 0;
  uint64_t log_bytes = 0;              // of boxcars, each counted once, as the floor counts them
  uint64_t sent_bytes = 0;             // to all nodes together
  compute::Histogram commit_us;        // from Commit, or from its planned time, to the counted ack
  std::optional<OfferedLoad> offered;  // in an open loop
  compute::Histogram start_lag_us;     // in an open loop: from the planned time to Commit
  std::array<compute::Histogram, 6> ack_us;
  std::map<std::string, uint64_t> fourth_ack;
  absl::Status ended;  // OK, or the first refusal or unknown commit

  // Commits were counted before they were durable.
  bool unsafe() const { return count_at < write_quorum; }
};

// INVALID_ARGUMENT if the options make no sense for this volume; else what was measured, however
// the run ended. Blocks. One run at a time per volume; with an ack log, no other commits either.
absl::StatusOr<WriteResult> RunWriteWorkload(compute::Volume& volume, const WriteOptions& options);

// The object that `hexad bench write --json` prints, on one line.
std::string FormatJson(const WriteResult& result);

}  // namespace hexad::workload
