#include "servers/replicas/replica.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {
namespace {

constexpr process::Millis kLagSampleInterval{500};
constexpr process::Millis kReplicaStartTick{25};
constexpr process::Millis kSlotReleaseInterval{5'000};
constexpr int kReplicaAttempts = 4;  // before a waiting command gives up

}  // namespace

Replica::~Replica() {
  if (current_ != nullptr) options_.withdraw(/*is_planned=*/true);
}

process::Millis Replica::Step(uint64_t generation, process::Millis max_lag) {
  ReplicaObservation seen{.generation = generation, .max_lag = max_lag};
  for (const auto& [run, observation] :
       {std::pair(current_.get(), &seen.current), std::pair(starting_.get(), &seen.starting)}) {
    if (run == nullptr) continue;
    // An outdated run is discarded at once, without asking a primary that is stopping.
    if (run->observation().generation == generation) {
      run->Step(std::min(kLagSampleInterval, max_lag / 5));
    }
    *observation = run->observation();
  }
  const bool is_well = seen.current && seen.current->defect == RunDefect::kNone;
  seen.primary_serves = !is_well && !seen.starting && options_.primary_serves();
  const ReplicaCore::Action action = core_.Step(seen, ReplicaClock());
  Execute(action, generation);
  if (std::exchange(was_routed_, core_.is_routed()) != core_.is_routed() && current_ != nullptr) {
    options_.place.log(core_.is_routed() ? "it serves reads" : "it leaves the reader address");
  }
  if (action != ReplicaCore::Action::kNone) return process::Millis(0);
  if (unreleased_ != nullptr && ReplicaClock() >= release_at_) {
    if (unreleased_->Release().ok()) unreleased_.reset();
    release_at_ = ReplicaClock() + kSlotReleaseInterval;
  }
  const bool is_changing = starting_ == nullptr ? current_ == nullptr && core_.failures() == 0
                                                : !starting_->waits_for_transaction();
  return is_changing ? kReplicaStartTick : kSteadyTick;
}

void Replica::Execute(ReplicaCore::Action action, uint64_t generation) {
  using Action = ReplicaCore::Action;
  if (action == Action::kStart) {
    ++runs_;
    unreleased_.reset();
    starting_ = std::make_unique<ReplicaRun>(options_.place, options_.primary(), generation,
                                             current_.get());
  }
  if (action == Action::kDiscardStarting) Discard(starting_);
  if (current_ != nullptr && (action == Action::kDiscardCurrent || action == Action::kAdopt)) {
    const RunDefect defect = core_.last_defect();
    options_.withdraw(defect < RunDefect::kStuck || defect == RunDefect::kNewGeneration);
    Discard(current_);
  }
  if (action == Action::kAdopt) {
    current_ = std::move(starting_);
    failure_ = {};
  }
}

void Replica::Discard(std::unique_ptr<ReplicaRun>& run) {
  const absl::Status failure = run->failure();
  const std::string why = DescribeDefect(core_.last_defect());
  failure_ = {};
  if (core_.last_defect() < RunDefect::kNewGeneration) {
    failure_ = failure.ok() ? process::Problem{why, "", ""} : process::ProblemOf(failure);
    if (absl::IsFailedPrecondition(failure) || core_.failures() >= kReplicaAttempts) {
      gave_up_at_ = ReplicaClock();
    }
  }
  // The log's own lines are not repeated.
  const bool has_detail = !failure.ok() && !absl::IsAborted(failure) && !failure_.why.empty();
  options_.place.log(absl::StrCat("it is replaced, because ",
                                  failure_.what.empty() ? why : failure_.what,
                                  has_detail ? ": " + failure_.why : ""));
  if (auto rest = run->End()) unreleased_ = std::move(rest);
  run.reset();
}

process::Problem Replica::CurrentProblem() const {
  const std::string logs = process::Command({"logs", name_});
  if (starting_ != nullptr && starting_->waits_for_transaction()) {
    return {absl::StrCat("replica ", name_,
                         core_.is_routed() ? " serves with its old settings" : " cannot open yet"),
            "a new standby waits until no transaction on the primary has over 64 subtransactions",
            "end that transaction; the replica then opens by itself"};
  }
  if (core_.is_routed()) return {};
  if (current_ != nullptr) {
    return {absl::StrCat("replica ", name_, " has left the reader address"),
            current_->obstacle().empty() ? "it is further behind than --max-lag, or resynchronizes"
                                         : current_->obstacle(),
            absl::StrCat(logs, ", or ", process::Command({"restart", name_}))};
  }
  if (!failure_.what.empty()) {
    return {absl::StrCat("replica ", name_, " is down: ", failure_.what), failure_.why,
            failure_.next.empty() ? logs : failure_.next};
  }
  return {absl::StrCat("replica ", name_, " is starting"),
          starting_ == nullptr ? "it waits for the primary" : "", logs};
}

ReplicaReport Replica::Report() const {
  ReplicaReport report;
  const ReplicaRun* const run = current_ != nullptr ? current_.get() : starting_.get();
  if (run != nullptr) {
    run->Describe(report);
    report.generation = run->observation().generation;
  }
  report.state = run != nullptr || failure_.what.empty() ? control::ReplicaState::kStarting
                                                         : control::ReplicaState::kDown;
  if (current_ != nullptr)
    report.state =
        core_.is_routed() ? control::ReplicaState::kStreaming : control::ReplicaState::kLagging;
  report.restarts = runs_ == 0 ? 0 : runs_ - 1;
  report.problem = CurrentProblem();
  report.written_at_ms = MonotonicMillis().count();
  const bool is_blocked = starting_ != nullptr && starting_->waits_for_transaction();
  report.failed_at_ms = is_blocked
                            ? report.written_at_ms
                            : std::chrono::duration_cast<process::Millis>(gave_up_at_).count();
  return report;
}

}  // namespace hexad::servers
