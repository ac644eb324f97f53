#include "servers/reports/server_wait.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/callers.h"
#include "process/status_macros.h"

namespace hexad::servers {
namespace {

constexpr process::Millis kListCandidatesTimeout{1'000};
constexpr process::Millis kCandidatePollInterval{50};
constexpr process::Millis kServerProgressInterval{5'000};
constexpr process::Millis kServerStartTimeout{600'000};

// Tells the user every few seconds what the active candidate does.
class ServerWaitProgress {
 public:
  ServerWaitProgress(const control::Cluster& cluster, std::string subject)
      : cluster_(cluster), subject_(std::move(subject)) {}

  process::Millis waited() const {
    return std::chrono::duration_cast<process::Millis>(std::chrono::steady_clock::now() - began_);
  }

  void Pause(const std::vector<ServerReport>& candidates) {
    std::this_thread::sleep_for(kCandidatePollInterval);
    if (waited() - told_ < kServerProgressInterval) return;
    told_ = waited();
    const ServerReport* active = ActiveCandidateOf(candidates);
    cluster_.progress().say(absl::StrCat(
        "waiting for ", subject_, ": ",
        active == nullptr ? "no host has the volume"
                          : absl::StrCat(NameOf(active->phase), " on ", active->name)));
  }

 private:
  const control::Cluster& cluster_;
  const std::string subject_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  process::Millis told_{0};
};

}  // namespace

absl::Status ChangedByAnotherCommand(const std::string& volume) {
  return process::Failed(
      absl::StatusCode::kAborted,
      {"another command changed the server of volume " + volume, "", process::Command({"status"})});
}

// A lost host costs the whole timeout, so the first one is short.
absl::StatusOr<std::vector<proto::Caller>> ListReporters(const control::Cluster& cluster) {
  auto callers = control::ListCallers(cluster, kListCandidatesTimeout);
  return callers.ok() ? std::move(callers)
                      : control::ListCallers(cluster, 10 * kListCandidatesTimeout);
}

absl::StatusOr<std::vector<ServerReport>> ListCandidates(const control::Cluster& cluster,
                                                         const std::string& volume) {
  ASSIGN_OR_RETURN(const auto callers, ListReporters(cluster));
  return CandidatesOf(callers, volume);
}

absl::StatusOr<int> AwaitHostReplicas(const control::Cluster& cluster, const std::string& volume,
                                      const control::ServerSpec& spec) {
  if (spec.endpoint.replicas == 0) return 0;
  ServerWaitProgress progress(cluster, "the replicas of volume " + volume);
  uint32_t count = 0;
  const auto poll = [&]() -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(std::vector<ServerReport> hosts, ListCandidates(cluster, volume));
    std::erase_if(hosts, [](const ServerReport& one) { return one.phase == ServerPhase::kFailed; });
    const ServerReport* active = ActiveCandidateOf(hosts);
    const int wanted = control::WantedReplicas(spec.endpoint, ScalingOnHosts(hosts, spec.endpoint));
    count = std::min<size_t>(wanted, hosts.size());
    bool is_done = active != nullptr;
    for (const ServerReport& one : hosts) {
      if (one.generation > spec.generation) return ChangedByAnotherCommand(volume);
      if (one.replica && one.replica->has_failed && one.generation == spec.generation)
        return process::Failed(absl::StatusCode::kFailedPrecondition, one.replica->status.problem);
      if (!one.endpoint || one.endpoint->port == 0) continue;
      is_done = is_done && one.endpoint->upstream_epoch == active->epoch &&
                one.endpoint->replicas >= count;
    }
    if (is_done || IsPausedEverywhere(hosts, spec.generation)) return true;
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
absl::Status AwaitIdleCandidates(const control::Cluster& cluster, const std::string& volume,
                                 uint64_t generation, process::Millis timeout) {
  ServerWaitProgress progress(cluster, "the server of volume " + volume);
  control::ServerRegister source(cluster, volume);
  // A standby that has not seen the change yet would take over.
  const auto has_stopped = [generation](const ServerReport& one) {
    return one.generation == generation && one.phase == ServerPhase::kIdle;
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

absl::Status AwaitNoServer(const control::Cluster& cluster, const std::string& volume,
                           process::Millis timeout) {
  const auto spec = control::ServerRegister(cluster, volume).Read();
  if (!spec.ok() && !absl::IsNotFound(spec.status())) return spec.status();
  return AwaitIdleCandidates(cluster, volume, spec.ok() ? spec->generation : 0, timeout);
}

absl::Status AwaitServerRemoved(const control::Cluster& cluster, const std::string& volume) {
  return AwaitIdleCandidates(cluster, volume, 0, kServerStopTimeout);
}

}  // namespace hexad::servers
