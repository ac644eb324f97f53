#include "cli/bench/sweep/sweep_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "launcher/faults.h"
#include "launcher/volumes.h"
#include "process/status_macros.h"
#include "process/wait.h"

namespace hexad::sweep {
namespace {

constexpr process::Millis kCatchUpTimeout{60'000};
constexpr uint64_t kWarmUpCommits = uint64_t{8} * kFaultDepth;

}  // namespace

workload::WriteOptions SweepWriter::Load(uint32_t depth, Duration duration) const {
  return {.depth = depth,
          .record_bytes = kRecordBytes,
          .pages = kPages,
          .duration = duration,
          .interrupted = launcher_.options().interrupted};
}

void SweepWriter::Close() {
  volume_.reset();
  cluster_.reset();
}

absl::StatusOr<Duration> SweepWriter::Open(uint32_t pace_at_ack) {
  Close();
  ASSIGN_OR_RETURN(auto cluster, launcher::ConnectToNodes(launcher_.dir(), launcher::kBench));
  cluster_ = std::move(cluster);
  RETURN_IF_ERROR(launcher::EnsureVolume(
      launcher_, *cluster_, name_,
      {.page_size = kPageBytes, .retention = retention_, .snapshots_ms = -1}));
  compute::OpenOptions options;
  options.writer.pace_at_ack = pace_at_ack_ = pace_at_ack;
  const auto begin = std::chrono::steady_clock::now();
  auto volume = cluster_->Open(name_, options);
  const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - begin;
  if (!volume.ok()) return volume.status();
  volume_ = *std::move(volume);
  return Duration::Nanos(took.count());
}

// The first commits after an opening wait for its streams, and belong in no slice.
absl::Status SweepWriter::WarmUp() {
  workload::WriteOptions load = Load(kFaultDepth, Duration());
  load.count = kWarmUpCommits;
  return Run(load).status();
}

absl::Status SweepWriter::PaceFor(uint32_t count_at) {
  const uint32_t pace_at_ack = count_at < kWriteQuorum ? count_at : 0;
  if (volume_ != nullptr && pace_at_ack == pace_at_ack_) return absl::OkStatus();
  absl::Status opened = Open(pace_at_ack).status();
  return opened.ok() ? WarmUp() : opened;
}

// A node keeps up if it has reached what was durable at the last look.
absl::Status SweepWriter::AwaitCatchUp(const std::function<absl::Status()>& between_looks) {
  Lsn durable = Lsn::Max();
  return process::WaitUntil({"all six nodes to keep up with the writer", kCatchUpTimeout, "",
                             launcher_.options().interrupted},
                            [&]() -> absl::StatusOr<bool> {
                              RETURN_IF_ERROR(between_looks());
                              const compute::VolumeStatus status = volume_->Status();
                              const Lsn before = std::exchange(durable, status.vdl);
                              return std::ranges::all_of(
                                  status.pgs.front().members, [before](const auto& member) {
                                    return member.begun && !member.lagging && member.scl >= before;
                                  });
                            });
}

absl::Status SweepWriter::AwaitAllNodes() {
  RETURN_IF_ERROR(Open().status());
  return AwaitCatchUp([this] { return WarmUp(); });
}

absl::Status SweepWriter::AwaitAllNodesBesideALoad() {
  return AwaitCatchUp([] { return absl::OkStatus(); });
}

absl::StatusOr<uint64_t> SweepWriter::Fsyncs() const {
  uint64_t fsyncs = 0;
  for (const launcher::NodeRecord& node : launcher_.record().nodes) {
    ASSIGN_OR_RETURN(auto block, launcher::FaultsOfProcess(launcher_.dir(), node.id));
    fsyncs += block->syncs;
  }
  return fsyncs;
}

absl::StatusOr<workload::WriteResult> SweepWriter::Run(const workload::WriteOptions& load) {
  auto run = workload::RunWriteWorkload(*volume_, load);
  if (run.ok() && !run->ended.ok()) return run->ended;
  return run;
}

absl::StatusOr<Slice> SweepWriter::Attempt(const workload::WriteOptions& load) {
  RETURN_IF_ERROR(PaceFor(load.count_at));
  ASSIGN_OR_RETURN(const auto before, Fsyncs());
  ASSIGN_OR_RETURN(auto run, workload::RunWriteWorkload(*volume_, load));
  if (load.interrupted()) return absl::CancelledError("interrupted");
  if (run.failed > 0) return run.ended;
  ASSIGN_OR_RETURN(const auto after, Fsyncs());
  commits_ += run.acked;
  return Slice{std::move(run), after - before};
}

absl::StatusOr<Slice> SweepWriter::Measure(const workload::WriteOptions& load) {
  auto slice = Attempt(load);
  if (slice.ok() && !slice->run.ended.ok()) return slice->run.ended;
  return slice;
}

}  // namespace hexad::sweep
