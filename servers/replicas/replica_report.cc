#include "servers/replicas/replica_report.h"

#include <algorithm>
#include <chrono>

#include "process/messages/explain.h"

namespace hexad::servers {
namespace {

// The endpoint drops a replica whose supervisor is silent for this long.
constexpr int64_t kReplicaReportLifetimeMs = 5'000;

}  // namespace

control::ReplicaStatus StatusOfReplica(const std::string& name,
                                       const std::optional<ReplicaReport>& report) {
  const int64_t now = std::chrono::duration_cast<std::chrono::milliseconds>(
                          std::chrono::steady_clock::now().time_since_epoch())
                          .count();
  control::ReplicaStatus status{.name = name};
  if (report) {
    status.restarts = report->restarts;
    status.base_moves = report->base_moves;
  }
  const std::string what = "replica " + status.name + " is down";
  if (!report || now - report->written_at_ms > kReplicaReportLifetimeMs) {
    status.problem = {what, report ? "its supervisor does not report" : "it has no supervisor",
                      process::Command({"restart", status.name})};
    return status;
  }
  status.problem = report->problem;
  if (!report->is_alive()) {
    if (report->state == control::ReplicaState::kStarting) status.state = report->state;
    if (report->is_routed())
      status.problem = {what, "it has exited", process::Command({"logs", status.name})};
    return status;
  }
  status.state = report->state;
  status.address = absl::StrCat("127.0.0.1:", report->port);
  status.pid = report->process.pid;
  status.lag_us = report->lag_us;
  status.local_bytes = report->local_bytes;
  if (report->base_taken_at_ms) {
    status.base_age_ms = std::max<int64_t>(now - *report->base_taken_at_ms, 0);
  }
  return status;
}

}  // namespace hexad::servers
