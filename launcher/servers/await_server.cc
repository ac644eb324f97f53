#include "launcher/servers/await_server.h"

#include <chrono>
#include <optional>

#include "absl/strings/str_cat.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/server_files.h"
#include "launcher/servers/server_process.h"
#include "process/status_macros.h"
#include "servers/endpoint/link.h"
#include "servers/engines/probe.h"
#include "servers/supervisor_core.h"

namespace hexad::launcher {
namespace {

class StartWatch {
 public:
  StartWatch(const LocalCluster& local, const Engine& engine, pid_t earlier)
      : local_(local), engine_(engine), earlier_(earlier) {}

  absl::StatusOr<bool> Poll(const SavedServer& server) {
    const std::string& volume = server.volume;
    const std::string who = absl::StrCat(engine_.title, " on volume ", volume);
    if (server.spec.stopped) {
      return process::Failed(absl::StatusCode::kAborted,
                             {who + " was stopped by another command", server.error.what,
                              process::Command({"doctor"})});
    }
    if (IsPaused(local_.dir(), volume)) return true;  // it has served, and was idle
    const Mount mount = DescribeMount(local_.dir(), volume);
    const bool is_down = mount.state == ProcessState::kDown;
    const Clock::time_point now = Clock::now();
    for (const servers::ServerReport& report : LoadReports(local_.dir(), volume)) {
      if (report.quorum == servers::WriteQuorum::kReached && (is_down || !mount.serves.empty()))
        possible_ = now;
      if (report.generation != server.spec.run_generation()) continue;
      if (report.phase == servers::ServerPhase::kFailed && is_down) {
        return process::Failed(absl::StatusCode::kFailedPrecondition, report.failure);
      }
      if (report.phase == servers::ServerPhase::kServing && report.mount == mount.process.pid &&
          !is_down) {
        return Confirm(server, report.mount);
      }
    }
    probe_.reset();
    unrouted_since_.reset();
    if (now - possible_ >= kGiveUpAfter) {
      return process::Failed(
          absl::StatusCode::kUnavailable,
          {who + " cannot start", "it lacks a supervisor, a write quorum or exclusive access",
           process::Command({"doctor"})});
    }
    if (now - told_ >= kSayEvery) {
      told_ = now;
      local_.options().say(
          absl::StrCat("waiting for ", engine_.title,
                       " to restart, initialize its data or finish crash recovery"));
    }
    return false;
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr process::Millis kGiveUpAfter{10'000};
  static constexpr process::Millis kSayEvery{5'000};

  absl::StatusOr<bool> IsBehindEndpoint(const SavedServer& server) {
    const auto report = endpoint::QueryEndpoint(local_.dir().folder(), server.volume);
    if (report && report->is_known && !report->is_listening) {
      return process::Failed(absl::StatusCode::kUnavailable, report->problem);
    }
    // Until then, a pool may still have a transaction on a replica from before a backtrack.
    const bool has_drained = report && report->draining == 0;
    if (has_drained && report->writer_generation == server.spec.run_generation()) return true;
    if (!unrouted_since_) unrouted_since_ = Clock::now();
    if (Clock::now() - *unrouted_since_ < kGiveUpAfter) return false;
    return process::Failed(
        absl::StatusCode::kDeadlineExceeded,
        {absl::StrCat(engine_.title, " runs, but not at ", server.address()),
         "the endpoint does not lead to it", process::Command({"restart", kEndpoint})});
  }

  // The server may have died since its supervisor's last probe.
  absl::StatusOr<bool> Confirm(const SavedServer& server, pid_t mount) {
    if (server.spec.endpoint.exists()) {
      if (auto routed = IsBehindEndpoint(server); !routed.value_or(false)) return routed;
    }
    if (!probe_) probe_.emplace(engine_, ServingOf(local_.dir(), engine_, server));
    const auto greeting = probe_->Poll();
    if (greeting) probe_.reset();
    if (greeting != Greeting::kServes) return false;
    if (mount != earlier_) {
      const Serving serving = ServingOf(local_.dir(), engine_, server);
      for (const std::string& notice : RecipeNotices(serving.recipe_dir))
        local_.options().say(notice);
    }
    local_.options().say(absl::StrCat(engine_.title, mount == earlier_ ? " already" : "",
                                      " serves volume ", server.volume, " at ", server.address(),
                                      ", pid ", mount));
    return true;
  }

  const LocalCluster& local_;
  const Engine& engine_;
  const pid_t earlier_;
  std::optional<ServerProbe> probe_;
  std::optional<Clock::time_point> unrouted_since_;
  Clock::time_point possible_ = Clock::now();  // when a supervisor could last have started it
  Clock::time_point told_ = Clock::now();
};

}  // namespace

absl::Status AwaitServer(const LocalCluster& local, const std::string& volume, pid_t earlier) {
  auto server = LoadServer(local.dir(), volume);
  if (!server.ok()) return server.status();
  ASSIGN_OR_RETURN(const auto engine, EngineOf(*server));
  StartWatch watch(local, *engine, earlier);
  return process::WaitUntil(
      {absl::StrCat(engine->title, " to accept connections at ", server->address()),
       servers::SupervisorCore::kStartTimeout, process::Command({"logs", volume}),
       local.options().interrupted},
      [&]() -> absl::StatusOr<bool> {
        server = LoadServer(local.dir(), volume);
        if (!server.ok()) return server.status();
        return watch.Poll(*server);
      });
}

}  // namespace hexad::launcher
