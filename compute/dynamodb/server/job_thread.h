// Runs the jobs of all open volumes in turn, one step at a time. An idle volume commits nothing.
#pragma once

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/dynamodb/server/volume_site.h"
#include "compute/dynamodb/tables/jobs.h"

namespace hexad::dynamodb {

class JobThread {
 public:
  explicit JobThread(const VolumeSite::Parts& parts);

 private:
  struct DueJob {
    std::string volume;
    std::shared_ptr<VolumeSite> site;
    Job job;
  };

  void Run(const std::stop_token& stop);
  std::vector<DueJob> FindDueJobs(const std::stop_token& stop);
  bool Step(const DueJob& due);
  void Warn(const std::string& volume, const absl::Status& status);

  const VolumeSite::Parts parts_;
  Instant next_cleanup_;
  Instant next_closing_;
  Instant next_warning_;
  std::jthread thread_;
};

}  // namespace hexad::dynamodb
