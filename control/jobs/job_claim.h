// Decides which of a cluster's runners has a job (docs/guides/databases.md). Pure.
//
// The job's report names its runner. Another takes over by replacing exactly the report that it has
// watched. No lease is needed: two backups store the same records, and two mirrors fence each other.
// Only the steady clock counts, so a wrong wall clock causes no takeover.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "control/jobs/job.h"

namespace hexad::control {

class JobClaim {
 public:
  static constexpr Duration kTakeoverAfter = Duration::Seconds(12);

  explicit JobClaim(std::string runner) : runner_(std::move(runner)) {}

  void Observe(const std::optional<JobReport>& report, Instant now);
  const std::optional<JobReport>& observed() const { return observed_; }
  bool is_ours() const { return IsOurs(observed_); }
  // May this runner try to store a report? One that is not `able` to run the job only says so.
  bool IsOpen(bool able) const;
  // Decides inside the register's ballot.
  bool MayReplace(const std::optional<JobReport>& current, bool able) const;

 private:
  bool IsOurs(const std::optional<JobReport>& report) const {
    return report.has_value() && report->runner == runner_;
  }

  std::string runner_;
  std::optional<JobReport> observed_;
  Instant first_seen_at_;  // of `observed_`
  Instant last_seen_at_;
};

// How long after `stored` the report `next` should be stored.
Duration ReportInterval(const JobReport& stored, const JobReport& next);

// A job's first report: what it keeps from its predecessor's, such as the last verification.
JobReport FirstReport(const JobSpec& spec, const std::optional<JobReport>& previous);

}  // namespace hexad::control
