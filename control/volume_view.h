// A volume to look at, now or in its past: as the compute process has it open, or, if it has not
// (another process writes, or none does), opened read-only by this process, which disturbs nobody.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "control/cluster.h"
#include "proto/compute.pb.h"

namespace hexad::control {

// The volume as the compute process has it open, with its histories step by step if they are asked
// for. FAILED_PRECONDITION explains that it has not. UNAVAILABLE: nobody can tell now, and it may
// be the volume's writer.
enum class Histories : uint8_t { kLeaveOut, kTell };
absl::StatusOr<v1::VolumeState> OpenInCompute(const Cluster& cluster, const std::string& volume,
                                              Histories histories = Histories::kLeaveOut);

// In force now. Older writers report only the setting.
inline uint64_t LogLimitOf(const v1::History& history) {
  return history.log_limit_bytes() != 0 ? history.log_limit_bytes() : history.retention_log_bytes();
}

// What the engine calls it.
backtrack::ForkTarget TargetOf(const v1::Target& target);

class VolumeView {
 public:
  // NOT_FOUND without such a volume; FAILED_PRECONDITION explains why it cannot be looked at.
  // `patience` is for the opening and for each question.
  static absl::StatusOr<VolumeView> Of(const Cluster& cluster, const std::string& volume,
                                       Duration patience = Duration::Seconds(10));

  // Its VDL may lack the last commits until ConfirmNewest has succeeded.
  const v1::VolumeState& state() const { return state_; }
  // The newest commit, which is at or after every one that was acknowledged before Of. UNAVAILABLE,
  // with --at as the way out, if the writer has died and too few nodes respond to confirm it.
  absl::StatusOr<Lsn> ConfirmNewest();
  const Cluster& cluster() const { return cluster_; }
  // The default if the compute writes the volume.
  quorum::ReplicationState replication() const;
  // ClockOffsetUs (node_clocks.h), measured at the first call.
  absl::StatusOr<int64_t> ClockOffsetUs();
  // The commits around a target. RETRY if the segments do not say in time.
  absl::StatusOr<v1::LocateAnswer> Locate(const v1::Target& target);
  // The page as of a read point; 0 is VDL.
  absl::StatusOr<v1::ReadPagesAnswer> ReadPage(uint32_t page, uint64_t read_point);

 private:
  VolumeView(Cluster cluster, Duration patience)
      : cluster_(std::move(cluster)), patience_(patience) {}
  absl::Status OpenHere(const std::string& volume, const compute::OpenOptions& options);

  Cluster cluster_;
  Duration patience_;
  v1::VolumeState state_;
  std::optional<int64_t> clock_offset_us_;
  // If this process has opened it.
  std::unique_ptr<compute::Cluster> engine_;
  std::shared_ptr<compute::Volume> volume_;
  bool is_confirmed_ = true;
};

}  // namespace hexad::control
