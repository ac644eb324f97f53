#include "control/servers/server_wait.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/callers.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

using servers::ServerReport;

constexpr process::Millis kListCandidatesTimeout{1'000};
constexpr process::Millis kCandidatePollInterval{50};
constexpr process::Millis kServerProgressInterval{5'000};
constexpr process::Millis kServerStartTimeout{600'000};

// Tells the user every few seconds what the active candidate does.
class ServerWaitProgress {
 public:
  ServerWaitProgress(const Cluster& cluster, std::string subject)
      : cluster_(cluster), subject_(std::move(subject)) {}

  process::Millis waited() const {
    return std::chrono::duration_cast<process::Millis>(std::chrono::steady_clock::now() - began_);
  }

  void Pause(const std::vector<ServerReport>& candidates) {
    std::this_thread::sleep_for(kCandidatePollInterval);
    if (waited() - told_ < kServerProgressInterval) return;
    told_ = waited();
    const ServerReport* active = servers::ActiveCandidateOf(candidates);
    cluster_.progress().say(absl::StrCat(
        "waiting for ", subject_, ": ",
        active == nullptr ? "no host has the volume"
                          : absl::StrCat(NameOf(active->phase), " on ", active->name)));
  }

 private:
  const Cluster& cluster_;
  const std::string subject_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  process::Millis told_{0};
};

absl::Status ChangedByAnotherCommand(const std::string& volume) {
  return process::Failed(
      absl::StatusCode::kAborted,
      {"another command changed the server of volume " + volume, "", process::Command({"status"})});
}

}  // namespace

// A lost host costs the whole timeout, so the first one is short.
absl::StatusOr<std::vector<proto::Caller>> ListReporters(const Cluster& cluster) {
  auto callers = ListCallers(cluster, kListCandidatesTimeout);
  return callers.ok() ? std::move(callers) : ListCallers(cluster, 10 * kListCandidatesTimeout);
}

absl::StatusOr<std::vector<ServerReport>> ListCandidates(const Cluster& cluster,
                                                         const std::string& volume) {
  ASSIGN_OR_RETURN(const auto callers, ListReporters(cluster));
  return CandidatesOf(callers, volume);
}

absl::StatusOr<bool> StartJudge::Judge(const std::vector<ServerReport>& candidates,
                                       process::Millis waited) {
  const ServerReport* active = servers::ActiveCandidateOf(candidates, goal_.min_epoch);
  const auto is_current = [this](const ServerReport& one) {
    return one.generation == goal_.generation;
  };
  const bool may_pause = goal_.endpoint.pause_after_ms > 0;
  if (!candidates.empty()) had_candidate_ = waited;
  if (servers::ActiveCandidateOf(candidates) != nullptr) progressed_ = waited;
  if (active != nullptr && active->phase == servers::ServerPhase::kServing && is_current(*active)) {
    const bool is_settled = std::ranges::all_of(candidates, [&](const ServerReport& one) {
      const bool waits =
          one.phase == servers::ServerPhase::kFailed ||
          one.phase == (may_pause ? servers::ServerPhase::kIdle : servers::ServerPhase::kStandby);
      const bool routes = !goal_.endpoint.exists() || !one.endpoint || one.endpoint->port == 0 ||
                          one.endpoint->upstream_epoch == active->epoch;
      return &one == active || (is_current(one) && waits && routes);
    });
    return (is_settled && candidates.size() >= goal_.candidates) ||
           waited - lacked_server_ >= kStandbyTimeout;
  }
  lacked_server_ = waited;
  const bool all_report = candidates.size() >= goal_.candidates || waited >= kNoCandidateTimeout;
  if (may_pause && all_report && servers::IsPausedEverywhere(candidates, goal_.generation))
    return true;
  const std::string what = absl::StrCat("the server of volume ", goal_.volume, " is not running");
  if (candidates.empty()) {
    const process::Millis limit = goal_.is_clone ? kNoProgressTimeout : kNoCandidateTimeout;
    if (waited - had_candidate_ < limit) return false;
    return process::Failed(absl::StatusCode::kNotFound,
                           {what, "its settings are saved, but no host runs hexad serve for it",
                            EnableCandidateCommand(goal_.engine, goal_.volume)});
  }
  if (all_report && std::ranges::all_of(candidates, [&](const ServerReport& one) {
        return is_current(one) && !one.failure.what.empty();
      })) {
    return process::Failed(absl::StatusCode::kFailedPrecondition, candidates.front().failure);
  }
  if (waited - progressed_ < kNoProgressTimeout) return false;
  return process::Failed(absl::StatusCode::kUnavailable,
                         {what, "its hosts lack a write quorum, or the volume has another writer",
                          process::Command({"doctor"})});
}

absl::StatusOr<std::vector<ServerReport>> AwaitServing(const Cluster& cluster,
                                                       const StartGoal& goal) {
  StartJudge judge(goal);
  ServerWaitProgress progress(cluster, "the server of volume " + goal.volume);
  ServerRegister source(cluster, goal.volume);
  std::vector<ServerReport> candidates;
  const auto poll = [&]() -> absl::StatusOr<bool> {
    const auto spec = source.Read();
    if (absl::IsNotFound(spec.status()) || (spec.ok() && spec->generation != goal.generation)) {
      return ChangedByAnotherCommand(goal.volume);
    }
    ASSIGN_OR_RETURN(auto listed, ListCandidates(cluster, goal.volume));
    candidates = std::move(listed);
    auto verdict = judge.Judge(candidates, progress.waited());
    if (verdict.ok() && !*verdict) progress.Pause(candidates);
    return verdict;
  };
  RETURN_IF_ERROR(process::WaitUntil(
      {"the server of volume " + goal.volume + " to accept connections", kServerStartTimeout,
       process::Command({"status"}), cluster.progress().interrupted},
      poll));
  if (const ServerReport* serving = servers::ActiveCandidateOf(candidates)) {
    const auto active = candidates.begin() + (serving - candidates.data());
    std::rotate(candidates.begin(), active, active + 1);
  }
  return candidates;
}

absl::StatusOr<int> AwaitHostReplicas(const Cluster& cluster, const std::string& volume,
                                      const ServerSpec& spec) {
  if (spec.endpoint.replicas == 0) return 0;
  ServerWaitProgress progress(cluster, "the replicas of volume " + volume);
  uint32_t count = 0;
  const auto poll = [&]() -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(std::vector<ServerReport> hosts, ListCandidates(cluster, volume));
    std::erase_if(hosts, [](const ServerReport& one) {
      return !one.fitness || one.phase == servers::ServerPhase::kFailed;
    });
    const ServerReport* active = servers::ActiveCandidateOf(hosts);
    count = std::min<size_t>(spec.endpoint.replicas, hosts.size());
    bool is_done = active != nullptr;
    for (const ServerReport& one : hosts) {
      if (one.generation > spec.generation) return ChangedByAnotherCommand(volume);
      if (one.replica && one.replica->has_failed && one.generation == spec.generation)
        return process::Failed(absl::StatusCode::kFailedPrecondition, one.replica->status.problem);
      if (!one.endpoint || one.endpoint->port == 0) continue;
      is_done = is_done && one.endpoint->upstream_epoch == active->epoch &&
                one.endpoint->replicas >= count;
    }
    if (is_done || servers::IsPausedEverywhere(hosts, spec.generation)) return true;
    progress.Pause(hosts);
    return false;
  };
  RETURN_IF_ERROR(process::WaitUntil({"the replicas of volume " + volume, kServerStartTimeout,
                                      process::Command({"status"}), cluster.progress().interrupted},
                                     poll));
  return static_cast<int>(count);
}

namespace {

// Generation 0 is the empty register.
absl::Status AwaitIdleCandidates(const Cluster& cluster, const std::string& volume,
                                 uint64_t generation, process::Millis timeout) {
  ServerWaitProgress progress(cluster, "the server of volume " + volume);
  ServerRegister source(cluster, volume);
  // A standby that has not seen the change yet would take over.
  const auto has_stopped = [generation](const ServerReport& one) {
    return one.generation == generation && one.phase == servers::ServerPhase::kIdle;
  };
  return process::WaitUntil({"the server of volume " + volume + " to stop", timeout,
                             process::Command({"status"}), cluster.progress().interrupted},
                            [&]() -> absl::StatusOr<bool> {
                              ASSIGN_OR_RETURN(const auto candidates,
                                               ListCandidates(cluster, volume));
                              if (std::ranges::all_of(candidates, has_stopped)) return true;
                              if (generation == 0 && source.Read().ok())
                                return true;  // a new volume's
                              progress.Pause(candidates);
                              return false;
                            });
}

}  // namespace

absl::Status AwaitNoServer(const Cluster& cluster, const std::string& volume,
                           process::Millis timeout) {
  const auto spec = ServerRegister(cluster, volume).Read();
  if (!spec.ok() && !absl::IsNotFound(spec.status())) return spec.status();
  return AwaitIdleCandidates(cluster, volume, spec.ok() ? spec->generation : 0, timeout);
}

absl::Status AwaitServerRemoved(const Cluster& cluster, const std::string& volume) {
  return AwaitIdleCandidates(cluster, volume, 0, kServerStopTimeout);
}

}  // namespace hexad::control
