#include "servers/hosts/host_trial.h"

#include <algorithm>
#include <thread>
#include <vector>

#include "process/status_macros.h"
#include "servers/commands/endpoint_change.h"
#include "servers/reports/server_wait.h"

namespace hexad::servers {
namespace {

using control::ServerSpec;

// The standby of an older release would keep the previous options.
bool CanTryOptions(const std::vector<ServerReport>& candidates) {
  const ServerReport* active = ActiveCandidateOf(candidates);
  return active != nullptr && active->phase == ServerPhase::kServing &&
         std::ranges::all_of(candidates, [](const ServerReport& one) {
           return one.options || !(one.is_active() || one.phase == ServerPhase::kStandby);
         });
}

absl::StatusOr<ServerSpec> SaveWithoutRestart(const control::Cluster& cluster,
                                              const std::string& volume, ServerSpec spec,
                                              const std::vector<std::string>& options) {
  spec.options = options;
  SkipRestartIfPossible(ServerSpec(spec), spec);
  return control::ServerRegister(cluster, volume).Advance(spec);
}

// If the server pauses, fails or takes too long, a start decides about the options.
absl::StatusOr<CandidateOptionReport> AwaitOptionReport(const control::Cluster& cluster,
                                                        const std::string& volume,
                                                        uint64_t generation) {
  CandidateOptionReport report{.state = OptionState::kNeedRestart};
  absl::Status waited = process::WaitUntil(
      {"the options of volume " + volume, process::Millis(45'000), "",
       cluster.progress().interrupted},
      [&]() -> absl::StatusOr<bool> {
        std::this_thread::sleep_for(process::Millis(50));
        ASSIGN_OR_RETURN(const auto candidates, ListCandidates(cluster, volume));
        const ServerReport* active = ActiveCandidateOf(candidates);
        if (active == nullptr || !active->options || active->generation > generation) return true;
        if (active->generation < generation || active->options->state == OptionState::kPending)
          return false;
        report = *active->options;
        return true;
      });
  if (!waited.ok() && !absl::IsDeadlineExceeded(waited)) return waited;
  return report;
}

}  // namespace

absl::StatusOr<bool> TryOptionsOnHosts(const control::Cluster& cluster, const std::string& volume,
                                       ServerSpec& current, ServerSpec& after) {
  const bool differ = after.options != current.options;
  if (current.stopped || control::IsHeld(current)) return !differ;
  ASSIGN_OR_RETURN(const auto candidates, ListCandidates(cluster, volume));
  if (!CanTryOptions(candidates)) return !differ;
  // Otherwise a command was killed during its trial, and this one finishes that.
  if (!differ && ActiveCandidateOf(candidates)->options->state == OptionState::kApplied)
    return true;
  const std::vector<std::string> previous = current.options;
  if (differ) {
    ASSIGN_OR_RETURN(current, SaveWithoutRestart(cluster, volume, current, after.options));
  }
  const auto report = AwaitOptionReport(cluster, volume, current.generation);
  if (!report.ok() || report->state == OptionState::kRefused) {
    if (differ) RETURN_IF_ERROR(SaveWithoutRestart(cluster, volume, current, previous).status());
    return report.ok() ? process::Failed(absl::StatusCode::kFailedPrecondition, report->refusal)
                       : report.status();
  }
  if (report->state == OptionState::kApplied)
    cluster.progress().say("the server has reloaded its options");
  after.generation = current.generation;
  after.adjusted_in = current.adjusted_in;
  after.adjusted_from = current.adjusted_from;
  after.yielding = current.yielding;
  return report->state == OptionState::kApplied;
}

}  // namespace hexad::servers
