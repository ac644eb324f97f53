// The sweep's writer: it keeps the volume open in this process, behind the bench's links, and runs
// slices of load on it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "bench/workload/write_workload.h"
#include "cli/bench/sweep/sweep_result.h"
#include "compute/engine.h"
#include "launcher/launcher.h"

namespace hexad::sweep {

class SweepWriter {
 public:
  explicit SweepWriter(launcher::Launcher& launcher, const char* name = kVolume,
                       quorum::Retention retention = {})
      : launcher_(launcher), name_(name), retention_(retention) {}

  // The sweep's load in a closed loop, counted when it is durable.
  workload::WriteOptions Load(uint32_t depth, Duration duration) const;

  // Opens the volume anew, with new connections, and returns how long the opening took.
  absl::StatusOr<Duration> Open(uint32_t pace_at_ack = 0);
  void Close();
  // Opens the volume anew, and writes until all six nodes keep up.
  absl::Status AwaitAllNodes();
  // The same wait, while another thread writes.
  absl::Status AwaitAllNodesBesideALoad();

  // Fails unless every commit was counted. CANCELLED when interrupted.
  absl::StatusOr<Slice> Measure(const workload::WriteOptions& load);
  // The same, but commits may lack their counted ack.
  absl::StatusOr<Slice> Attempt(const workload::WriteOptions& load);
  // Measure for another thread than the launcher's. REQUIRES: open, paced at the write quorum.
  absl::StatusOr<workload::WriteResult> Run(const workload::WriteOptions& load);

  uint64_t commits() const { return commits_; }  // of all slices

 private:
  absl::Status PaceFor(uint32_t count_at);
  absl::Status WarmUp();
  absl::Status AwaitCatchUp(const std::function<absl::Status()>& between_looks);
  absl::StatusOr<uint64_t> Fsyncs() const;

  launcher::Launcher& launcher_;
  const char* const name_;
  const quorum::Retention retention_;
  std::unique_ptr<compute::Cluster> cluster_;
  std::shared_ptr<compute::Volume> volume_;
  uint32_t pace_at_ack_ = 0;
  uint64_t commits_ = 0;
};

}  // namespace hexad::sweep
