// The engine behind `hexad bench read`: clients that read pages, and change a share of them.
//
// A page has a short record, whose sequence each write raises, and a long one that fills half of
// it. Every read checks both, and that it is no older than the last durable write.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/core/histogram.h"
#include "compute/engine.h"

namespace hexad::workload {

struct ReadResult {
  Duration elapsed = {};
  compute::Histogram read_us = {};
  compute::Histogram commit_us = {};
};

struct ReadOptions {
  bool is_sequential = false;
  uint32_t clients = 1;
  uint32_t write_percent = 0;   // of the reads, which are followed by a durable write
  Duration duration = {};       // it ends after this,
  uint64_t reads = UINT64_MAX;  // or after so many
  // Gets the totals so far, a few times a second and at the end. Returns whether to continue.
  std::function<bool(const ReadResult&)> progress = {};
};

// One call at a time. The volume may be reopened between them.
class ReadWorkload {
 public:
  explicit ReadWorkload(uint32_t pages) : sequences_(pages) {}

  // CANCELLED once `progress`, which gets the number of pages written, returns false.
  absl::Status Load(compute::Volume& volume, const std::function<bool(uint32_t)>& progress);
  // DATA_LOSS if a page is wrong or old. REQUIRES: Load; no more clients than pages.
  absl::StatusOr<ReadResult> Run(compute::Volume& volume, const ReadOptions& options);

 private:
  struct Totals;

  absl::Status RunClient(compute::Volume& volume, const ReadOptions& options, uint32_t client,
                         Totals& tally);
  absl::Status Read(compute::Volume& volume, PageNo page) const;
  absl::Status Write(compute::Volume& volume, PageNo page);

  std::vector<std::atomic<uint32_t>> sequences_;  // by page: of its last durable write
};

}  // namespace hexad::workload
