// The registers "job/KIND/VOLUME" and "job/KIND/VOLUME/report". Commands use launcher::JobCluster,
// which also looks after the runner and refuses copied directories.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "control/jobs/job.h"

namespace hexad::compute {
class NodeCalls;
}

namespace hexad::control {

std::string JobSpecKey(const JobId& id);

// Calls block for a few seconds at most, and return UNAVAILABLE without a quorum. Thread-safe.
class JobRegisters {
 public:
  explicit JobRegisters(std::shared_ptr<compute::NodeCalls> nodes) : nodes_(std::move(nodes)) {}

  // By id, with what is left of removed jobs. These two write nothing, and may show a value that is
  // not decided yet.
  absl::StatusOr<std::vector<JobStatus>> List(Duration timeout = Duration::Seconds(2)) const;
  absl::StatusOr<JobStatus> Look(const JobId& id) const;

  // NOT_FOUND; DATA_LOSS if it is damaged.
  absl::StatusOr<JobSpec> Read(const JobId& id) const;
  // Returns it with a new revision. INVALID_ARGUMENT if it could not be read back.
  absl::StatusOr<JobSpec> Write(JobSpec spec) const;
  // Its runner stops the job, and then removes the report. NOT_FOUND if `timeline` is given, and
  // the job is another volume's.
  absl::Status Remove(const JobId& id, std::optional<TimelineId> timeline = std::nullopt) const;

  absl::Status NoteRestored(const std::string& volume, const RestoredVolume& restored) const;
  // Without a series if that timeline was not restored.
  absl::StatusOr<RestoredVolume> ReadRestored(const std::string& volume, TimelineId timeline) const;

  // --- for the runner

  // Returns the series that is registered afterwards: `series`, unless another runner was first.
  // It keeps the revision. ABORTED if that has changed.
  absl::StatusOr<std::string> ReplaceSeries(const JobSpec& spec, const std::string& series) const;
  // Stores the report, or removes it, if `may` allows that for the current one. ABORTED if not.
  using MayReplace = std::function<bool(const std::optional<JobReport>& current)>;
  absl::Status Report(const JobId& id, const std::optional<JobReport>& report,
                      const MayReplace& may) const;

 private:
  absl::StatusOr<std::vector<JobStatus>> ListFrom(const std::string& prefix,
                                                  Duration timeout) const;

  std::shared_ptr<compute::NodeCalls> nodes_;
};

}  // namespace hexad::control
