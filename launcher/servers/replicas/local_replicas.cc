#include "launcher/servers/replicas/local_replicas.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/faults.h"
#include "launcher/servers/endpoint/pausing.h"
#include "launcher/servers/local_supervisors.h"
#include "launcher/servers/replicas/primary_access.h"
#include "launcher/users/allowed_users.h"
#include "process/log_line.h"
#include "process/log_rotation.h"
#include "process/machine/file_lock.h"
#include "process/status_macros.h"
#include "process/users/own_filter.h"
#include "servers/endpoint/link.h"
#include "servers/engines/secret_store.h"
#include "servers/replicas/replica.h"
#include "servers/server_process.h"
#include "servers/supervisor_times.h"

namespace hexad::launcher {
namespace {

constexpr process::Millis kReplicaReportInterval{500};
constexpr process::Millis kReplicaProgressInterval{5'000};
constexpr process::Millis kReplicaSupervisorTimeout{20'000};
constexpr process::Millis kSlotDropInterval{5'000};

class ReplicaLoop {
 public:
  ReplicaLoop(LocalCluster& local, ReplicaId id, servers::SavedServer server)
      : local_(local),
        id_(std::move(id)),
        server_(std::move(server)),
        link_(local.dir().folder(), id_.volume) {}

  absl::Status Run() {
    const ClusterDir& dir = local_.dir();
    absl::Status ended;
    while (ended.ok() && !local_.options().interrupted()) {
      const auto saved = LoadServer(dir, id_.volume);
      if (saved.ok()) server_ = *saved;
      Warn(saved.status());
      if (!WorksIn(getpid(), dir.folder())) {
        ended = absl::NotFoundError(dir.shown() + " was moved or deleted");
      } else if (server_.spec.stopped || id_.index > server_.spec.endpoint.replicas) {
        replica_.reset();  // a command stops this process
        std::this_thread::sleep_for(servers::kSteadyTick);
      } else {
        std::this_thread::sleep_for(Step());
      }
    }
    replica_.reset();
    ended.Update(RemoveReplicaState(dir, id_));
    return ended;
  }

 private:
  process::Millis Step() {
    const bool is_retired = id_.index > WantedReplicas(local_.dir(), server_);
    if (is_retired && !replica_) return StepDormant();
    if (!replica_) replica_.emplace(Options());
    const process::Millis pause = replica_->Step(server_.spec.run_generation(),
                                                 process::Millis(server_.spec.endpoint.max_lag_ms));
    servers::ReplicaReport report = replica_->Report();
    if (report.is_routed()) {
      link_.Offer({id_.index, report.generation, report.port, {report.process.pid}, is_retired});
    } else {
      link_.Withdraw();
    }
    if (is_retired && (!report.is_routed() || IsDrained())) {
      Log("it is retired, and stops");
      replica_.reset();
      return StepDormant();
    }
    if (is_retired) report.state = control::ReplicaState::kRetiring;
    report.supervisor = getpid();
    if (report.state != published_.state || report.process != published_.process ||
        report.written_at_ms - published_.written_at_ms >= kReplicaReportInterval.count()) {
      Warn(SaveReplicaReport(local_.dir(), id_, report));
      Warn(process::RotateLog(local_.dir().log_file(id_.name())));
      published_ = std::move(report);
    }
    return pause;
  }

  // Only this supervisor can have the endpoint send it clients again, so the answer stays true.
  bool IsDrained() const {
    const auto report = endpoint::QueryEndpoint(local_.dir().folder(), id_.volume);
    return report && std::ranges::count(report->drained, id_.index) > 0;
  }

  // A replica that was killed, or could not reach the primary, has left a slot that retains WAL.
  process::Millis StepDormant() {
    if (published_.state != control::ReplicaState::kPaused) {
      published_ = {.supervisor = getpid(), .state = control::ReplicaState::kPaused};
      Warn(RemoveReplicaState(local_.dir(), id_));
      Warn(SaveReplicaReport(local_.dir(), id_, published_));
      if (server_.spec.engine == "postgres") drop_slots_at_ = process::Millis();
    }
    if (drop_slots_at_ && servers::MonotonicMillis() >= *drop_slots_at_ && PrimaryServes()) {
      const auto access = LocalPrimaryAccess(local_.dir(), server_);
      const absl::Status dropped =
          access.ok() ? servers::DropSlotsOfReplica(*access, id_.index) : access.status();
      Warn(dropped);
      drop_slots_at_ = servers::MonotonicMillis() + kSlotDropInterval;
      if (dropped.ok()) drop_slots_at_.reset();
    }
    return servers::kSteadyTick;
  }

  servers::ReplicaOptions Options() {
    const ClusterDir& dir = local_.dir();
    return {.place = {.volume = id_.volume,
                      .index = id_.index,
                      .bin_dir = local_.options().bin_dir,
                      .topology_file = TopologyFileOf(dir, id_.volume),
                      .tls_dir = dir.tls_dir(),
                      .users_dir = UsersDir(dir.folder()),
                      .state_dir = dir.temporary_folder(id_.name()),
                      .log_file = dir.log_file(id_.name()),
                      .log = [this](const std::string& line) { Log(line); },
                      .last_log_lines = [this] { return LastWords(); }},
            .primary = [this] { return Primary(); },
            .primary_serves = [this] { return PrimaryServes(); },
            .withdraw = [this](bool is_planned) { Withdraw(is_planned); }};
  }

  // PostgreSQL logs a few more lines after the cause of a crash.
  std::string LastWords() const {
    const std::string lines = local_.LastLogLines(id_.name(), 8);
    const size_t panic = lines.rfind("PANIC:");
    if (panic == std::string::npos) return local_.LastLogLines(id_.name(), 4);
    return lines.substr(panic, lines.find('\n', panic) - panic);
  }

  void Withdraw(bool is_planned) {
    if (!is_planned) return link_.Withdraw();
    while (!link_.Drain()) std::this_thread::sleep_for(servers::kTransitionTick);
  }

  absl::StatusOr<servers::ReplicaPrimary> Primary() const {
    ASSIGN_OR_RETURN(const auto engine, servers::EngineOf(server_));
    ASSIGN_OR_RETURN(auto access, LocalPrimaryAccess(local_.dir(), server_));
    ASSIGN_OR_RETURN(auto options, servers::SecretStore(local_.dir().secrets_folder(), id_.volume)
                                       .Reveal(*engine, server_.spec.options));
    const process::CacheSettings cache = local_.record().cache.With(server_.spec.cache);
    return servers::ReplicaPrimary{engine, std::move(access), std::move(options),
                                   cache.OrInDirectory(local_.dir().folder()),
                                   server_.spec.program_dirs};
  }

  // A backtrack raises the generation first, and keeps its primary from starting until it is done.
  bool PrimaryServes() const {
    const ServerRun run = LoadServerRun(local_.dir(), id_.volume);
    return run.generation == server_.spec.run_generation() && run.has_served &&
           std::ranges::count(LoadReports(local_.dir(), id_.volume), servers::ServerPhase::kServing,
                              &servers::ServerReport::phase) > 0;
  }

  void Log(const std::string& line) const {
    local_.options().say(process::LogLine("replica " + id_.name(), line));
  }

  void Warn(const absl::Status& status) {
    if (status.ok() || servers::MonotonicMillis() < quiet_until_) return;
    quiet_until_ = servers::MonotonicMillis() + std::chrono::minutes(1);
    Log(std::string(status.message()));
  }

  LocalCluster& local_;
  const ReplicaId id_;
  servers::SavedServer server_;
  endpoint::BackendLink link_;
  servers::ReplicaReport published_;
  process::Millis quiet_until_{};
  std::optional<process::Millis> drop_slots_at_;
  std::optional<servers::Replica> replica_;
};

// Returns the names of the replicas that the reader address does not lead to yet.
absl::StatusOr<ProcessNames> MissingReplicas(const ClusterDir& dir,
                                             const servers::SavedServer& server,
                                             process::Millis since) {
  ProcessNames missing;
  std::optional<endpoint::EndpointReport> endpoint;
  const int wanted = WantedReplicas(dir, server);
  for (int index = 1; index <= wanted; ++index) {
    const ReplicaId id{server.volume, index};
    const auto report = LoadReplicaReport(dir, id);
    if (!report && servers::MonotonicMillis() - since > kReplicaSupervisorTimeout) {
      return process::Failed(absl::StatusCode::kUnavailable,
                             {absl::StrCat("replica ", id.name(), " has no supervisor"), "",
                              process::Command({"logs", id.name()})});
    }
    const bool serves = report && report->is_routed() && report->is_alive() &&
                        report->generation == server.spec.run_generation();
    if (report && !serves && report->failed_at_ms > since.count()) {
      return process::Failed(absl::StatusCode::kFailedPrecondition, report->problem);
    }
    if (serves && !endpoint) endpoint = endpoint::QueryEndpoint(dir.folder(), server.volume);
    if (!serves || !endpoint || std::ranges::count(endpoint->replicas, index) == 0) {
      missing.push_back(id.name());
    }
  }
  return missing;
}

}  // namespace

absl::Status SuperviseReplica(LocalCluster& local, const ReplicaId& replica, bool detached) {
  const ClusterDir& dir = local.dir();
  const auto server = LoadServer(dir, replica.volume);
  if (!server.ok() && !absl::IsNotFound(server.status())) return server.status();
  if (!server.ok() || (!detached && replica.index > server->spec.endpoint.replicas)) {
    return process::Failed(
        absl::StatusCode::kNotFound,
        {"there is no replica " + replica.name(), "",
         process::Command({server.ok() ? server->spec.engine : "postgres", replica.volume,
                           "--replicas", absl::StrCat(replica.index)})});
  }
  process::FileLock lock(ReplicaLockFile(dir, replica));
  // A command may be deleting the files of its predecessor.
  absl::Status locked = process::WaitUntil({"its lock", process::Millis(3'000), ""},
                                           [&] { return lock.TryAcquire(); });
  if (absl::IsDeadlineExceeded(locked)) {
    return process::Refused({"replica " + replica.name() + " already has a supervisor", "",
                             process::Command({"status"})});
  }
  if (!locked.ok()) return locked;
  const auto self = Inspect(getpid());
  if (!self) return absl::InternalError("cannot read /proc/self");
  // A command that stopped the supervisors just now may not have seen this one.
  if (detached && access(RestartMarker(dir, replica.supervisor()).c_str(), F_OK) != 0) {
    return absl::OkStatus();
  }
  absl::Status ready = RemoveReplicaState(dir, replica);
  if (ready.ok()) ready = dir.Remember(replica.supervisor(), self->identity);
  if (ready.ok()) ready = process::StartUserFilter(UsersDir(dir.folder()));  // for its guard
  return ready.ok() ? ReplicaLoop(local, replica, *server).Run() : ready;
}

absl::StatusOr<int> AwaitReplicas(const LocalCluster& local, const std::string& volume) {
  const process::Millis began = servers::MonotonicMillis();
  process::Millis said_at = began;
  int count = 0;
  absl::Status waited = process::WaitUntil(
      {"the replicas of volume " + volume,
       std::chrono::duration_cast<process::Millis>(servers::ReplicaCore::kStartTimeout),
       process::Command({"status"}), local.options().interrupted},
      [&]() -> absl::StatusOr<bool> {
        ASSIGN_OR_RETURN(const auto server, LoadServer(local.dir(), volume));
        count = server.spec.stopped || IsPaused(local.dir(), volume)
                    ? 0
                    : WantedReplicas(local.dir(), server);
        if (count == 0) return true;
        ASSIGN_OR_RETURN(const auto missing, MissingReplicas(local.dir(), server, began));
        if (!missing.empty() && servers::MonotonicMillis() - said_at >= kReplicaProgressInterval) {
          said_at = servers::MonotonicMillis();
          local.options().say("waiting for replica " + missing.front() + " to catch up");
        }
        return missing.empty();
      });
  if (!waited.ok()) return waited;
  return count;
}

absl::Status DropSlotsOfRemovedReplicas(const ClusterDir& dir, const servers::SavedServer& server) {
  if (server.spec.engine != "postgres") return absl::OkStatus();
  const auto access = LocalPrimaryAccess(dir, server);
  return access.ok() ? servers::DropSurplusSlots(*access, server.spec.endpoint.replicas)
                     : access.status();
}

absl::StatusOr<pid_t> SignalReplica(const ClusterDir& dir, const ReplicaId& replica, int number) {
  const auto report = LoadReplicaReport(dir, replica);
  if (!report || !report->is_alive()) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {"replica " + replica.name() + " is not running", "",
                            process::Command({"restart", replica.name()})});
  }
  const ProcessIdentity& process = report->process;
  absl::Status done = Signal(process, number);
  if (done.ok() && number == SIGKILL) {
    done = process::WaitUntil(
        {replica.name() + " to exit", process::Millis(5'000), process::Command({"doctor"})},
        [&]() -> absl::StatusOr<bool> { return StateOf(process) == ProcessState::kDown; });
  }
  if (!done.ok()) return done;
  return process.pid;
}

absl::Status RestartReplica(LocalCluster& local, const ReplicaId& replica) {
  process::FileLock awake = AwakeLock(local.dir(), replica.volume);
  {
    ASSIGN_OR_RETURN(const auto lock, local.Lock());
    ASSIGN_OR_RETURN(const auto server, LoadServer(local.dir(), replica.volume));
    if (server.spec.stopped) {
      return process::Failed(absl::StatusCode::kFailedPrecondition,
                             {"the server of volume " + replica.volume + " is not running", "",
                              process::Command({server.spec.engine, replica.volume})});
    }
    absl::Status done = WakeServer(local, replica.volume, awake);
    if (done.ok()) done = StopReplicas(local, {replica});
    if (done.ok()) done = EnsureSupervisors(local, replica.volume);
    if (!done.ok()) return done;
  }
  return AwaitReplicas(local, replica.volume).status();
}

}  // namespace hexad::launcher
