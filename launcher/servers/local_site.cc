#include "launcher/servers/local_site.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "launcher/fault_journal.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/servers/endpoint/pausing.h"
#include "launcher/servers/local_server.h"
#include "launcher/servers/local_supervisors.h"
#include "launcher/servers/server_specs.h"
#include "launcher/starter.h"
#include "process/log_line.h"
#include "process/log_rotation.h"
#include "process/machine/file_lock.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/endpoint/link.h"
#include "servers/lease_return.h"
#include "servers/mount_exit.h"
#include "servers/register_watch.h"
#include "servers/supervisor.h"
#include "servers/supervisor_times.h"

namespace hexad::launcher {
namespace {

using servers::ServerHealth;
using servers::ServerObservation;
using servers::ServerPhase;
using servers::WriteQuorum;

constexpr process::Millis kPortReleaseTimeout{1'000};
constexpr process::Millis kEndpointRestartInterval{1'000};

// Otherwise the console would show a restarted server as killed or paused until the next command.
absl::Status EndInjectedFaults(const ClusterDir& dir, const std::string& volume) {
  absl::Status written;
  for (FaultEntry& fault : NewestOfEach(ReadFaults(dir.fault_journal()).entries)) {
    if (fault.until_ms || fault.processes != ProcessNames{volume}) continue;
    if (fault.what != "kill" && fault.what != "pause") continue;
    fault.until_ms = absl::ToUnixMillis(absl::Now());
    written.Update(AppendFault(dir.fault_journal(), fault));
  }
  return written;
}

class LocalSite final : public servers::ServerSite {
 public:
  LocalSite(LocalCluster& local, const servers::SavedServer& server,
            const SupervisorOptions& options)
      : local_(local),
        volume_(server.volume),
        candidate_(options.candidate),
        server_(server),
        link_(local.dir().folder(), server.volume) {
    report_.pid = getpid();
    Warn(servers::WatchMountExits());
  }

 private:
  using Action = servers::SupervisorCore::Action;
  using Holder = ServerObservation::Holder;

  ClusterDir& dir() { return local_.dir(); }

  void Log(const std::string& line) const {
    local_.options().say(process::LogLine(absl::StrCat("supervisor (", candidate_, ")"), line));
  }

  // Supervision continues when a file cannot be written, as on a full disk.
  void Warn(const absl::Status& status) {
    if (status.ok() || servers::MonotonicMillis() < quiet_until_) return;
    quiet_until_ = servers::MonotonicMillis() + std::chrono::minutes(1);
    Log(std::string(status.message()));
  }

  absl::Status Follow() override {
    std::error_code gone;  // then one of the checks below fails
    const auto written = std::filesystem::last_write_time(dir().folder() + "/cluster.json", gone);
    if (watch_ != nullptr && written == record_written_) return absl::OkStatus();
    record_written_ = written;
    if (!WorksIn(getpid(), dir().folder())) {
      return process::Failed(absl::StatusCode::kNotFound, {dir().shown() + " was moved or deleted",
                                                           "", process::Command({"up"})});
    }
    RETURN_IF_ERROR(dir().Reload());
    watch_ = std::make_unique<servers::RegisterWatch>(
        control::ServerRegister(ZoneConnections(), volume_));
    return absl::OkStatus();
  }

  // Through the links that our mount uses. They do not refer to the ClusterDir, which is not thread-safe.
  control::Connections ZoneConnections() {
    const auto own = local_.record().FindCompute(candidate_);
    control::ClusterSpec nodes = ConnectionsOf(dir()).spec();
    nodes.topology =
        local_.record().TopologyOf(own && !own->az.empty() ? ServersIn(own->az) : volume_);
    return control::Connections(std::move(nodes));
  }

  void ReturnLease(servers::ServerProcess& exited) {
    Warn(lease_return_.Send(ZoneConnections(), volume_, exited));
  }

  void FollowSpec() {
    // In this order, because commands write the copy first.
    const control::ServerSpec registered = watch_->latest();
    const auto copy = LoadServer(dir(), volume_);
    Warn(copy.status());
    if (copy.ok() && copy->spec.generation >= server_.spec.generation) server_ = *copy;
    if (registered.generation <= server_.spec.generation) return;
    server_ = servers::SavedServer{.volume = volume_, .spec = registered};
    Warn(SaveServer(dir(), server_));
  }

  // The candidate that started the server is responsible for it. While that one is down or paused, the
  // first of the others is.
  ServerObservation Observe(ServerPhase phase, bool start_failed, bool is_exiting) override {
    // The reverse of the order of writing, so that neither run nor spec is older than the mount.
    const Mount mount = DescribeMount(dir(), volume_);
    ServerRun run = LoadServerRun(dir(), volume_);
    FollowSpec();
    const std::vector<servers::ServerReport> reports = LoadReports(dir(), volume_);
    ServerObservation seen{.generation = server_.spec.run_generation(),
                           .should_run = !server_.spec.stopped && !is_exiting,
                           .has_storage = watch_->has_storage()};
    std::string responsible = reports.empty() ? candidate_ : reports.front().name;
    bool suspects_outage = start_failed || phase == ServerPhase::kUnresponsive;
    for (const servers::ServerReport& report : reports) {
      if (report.name == run.candidate) responsible = run.candidate;
      const bool has_storage = report.quorum == WriteQuorum::kReached;
      if (report.name != candidate_ && has_storage) seen.peer_has_storage = true;
      if (!has_storage) suspects_outage = true;
    }
    watch_->RequireWriteQuorum(suspects_outage);
    seen.is_preferred = responsible == candidate_;
    if (!seen.is_preferred) process_.reset();
    if (seen.is_preferred && process_ == nullptr) process_ = Track(mount.serves, mount.process);
    if (!seen.is_preferred && run.has_served) FollowPeer(mount);
    if (mount.state != ProcessState::kDown) seen.holder = Holder::kOther;
    if (process_ != nullptr) {
      seen.holder = Holder::kUs;
      peer_process_.reset();
      seen.health = process_->CheckHealth(run.has_served);
      seen.has_lease = process_->has_lease();
      if (seen.health == ServerHealth::kServing && !std::exchange(run.has_served, true)) {
        Warn(SaveServerRun(dir(), volume_, run));
        Warn(EndInjectedFaults(dir(), volume_));
      }
    }
    seen.run_generation = run.generation;
    seen.has_served = run.has_served;
    has_served_ = process_ != nullptr && run.has_served;
    return seen;
  }

  // A user's own mount has no engine, and is left alone.
  std::unique_ptr<servers::ServerProcess> Track(const std::string& engine_name,
                                                const ProcessIdentity& mount) {
    const servers::Engine* engine = servers::FindEngine(engine_name);
    if (engine == nullptr) return nullptr;
    return std::make_unique<servers::ServerProcess>(
        *engine, ServingOf(dir(), *engine, server_),
        servers::MountFiles{dir().log_file(volume_), EpochFile(dir(), volume_)}, mount);
  }

  // So that we can return the lease of a mount that is killed together with its supervisor.
  void FollowPeer(const Mount& mount) {
    if (mount.serves.empty()) return;
    if (peer_process_ == nullptr || peer_process_->mount() != mount.process) {
      peer_process_ = Track(mount.serves, mount.process);
    }
    if (peer_process_ != nullptr && !peer_process_->HasExited()) peer_process_->NoteEpoch();
  }

  std::optional<servers::RunExit> PollExit() override {
    if (process_ == nullptr || !process_->HasExited()) return std::nullopt;
    const servers::Engine& engine = process_->engine();
    const pid_t mount = process_->mount().pid;
    const std::string why =
        servers::ExplainMountExit(mount, "its log says: " + local_.LastLogLines(volume_, 4));
    return servers::RunExit{
        .subject = absl::StrCat(engine.title, " on volume ", volume_),
        // Local mounts never race for the volume, so losing it during a start is a failure.
        .was_fenced = servers::WasFenced(mount) && has_served_,
        .refusal = servers::RecipeRefusal(engine, ServingOf(dir(), engine, server_)),
        .cause = {"", why, process::Command({"logs", volume_})},
        .cause_of_failed_start = {
            "", why, servers::NextAfterFailedStart(engine, volume_, server_.spec.use_reserve)}};
  }

  void ForgetRun(bool return_lease) override {
    if (return_lease) ReturnLease(*process_);
    process_.reset();
  }

  void Announce(process::Problem& story, Severity /*severity*/) override { Log(story.what); }

  // The start check concerns mirrors, which a cluster without jobs does not have.
  bool IsPlainWake() {
    return access(ResumeFile(dir(), volume_).c_str(), F_OK) == 0 &&
           access(RunnerFolder(dir().folder()).c_str(), F_OK) != 0;
  }

  absl::Status Start(StartPermit permit) override {
    // Another candidate's server may still be exiting. SpawnServer reports a port that stays in use.
    const bool peer_runs = peer_process_ != nullptr && !peer_process_->HasExited();
    // Without a lease, only its exit rules out stale reads.
    if (peer_runs && !peer_process_->has_lease()) return absl::OkStatus();
    const bool lingers = peer_runs || !PortIsFree(server_.spec.server_port());
    if (lingers && servers::MonotonicMillis() < port_free_by_) return absl::OkStatus();
    if (peer_process_ != nullptr) ReturnLease(*std::exchange(peer_process_, nullptr));
    const std::optional<absl::Status> allowed = IsPlainWake() ? absl::OkStatus() : permit();
    if (!allowed || !allowed->ok()) return allowed.value_or(absl::OkStatus());
    process::FileLock lock = StartLock(dir(), volume_);
    const auto locked = lock.TryAcquire();
    if (!locked.value_or(false)) {
      Warn(ResumeLockHolder(dir(), lock.path()));
      return locked.status();
    }
    dir().LookForProcesses();  // a mount that took the volume by force has no pid file
    if (dir().StateOf(volume_) != ProcessState::kDown) return absl::OkStatus();
    const auto mount = SpawnServer(local_, server_, candidate_);
    if (mount.ok()) process_ = Track(server_.spec.engine, *mount);
    if (process_ != nullptr && server_.spec.endpoint.exists()) process_->ProbeEagerly();
    return mount.status();
  }

  void Signal(Action action) override {
    if (action == Action::kStop) stops_after_drain_ = true;
    if (action == Action::kKillServer) process_->KillServer();
    if (action == Action::kKillMount) process_->KillMount();
  }

  // A server gets its stop signal only after the endpoint has stopped sending it clients.
  void TellEndpoint(const ServerObservation& seen, ServerPhase phase) {
    if (process_ == nullptr) stops_after_drain_ = false;
    if (stops_after_drain_) {
      stops_after_drain_ = !link_.Drain();
      if (!stops_after_drain_) process_->Stop();
      return;
    }
    // A busy server keeps its clients: one of them may want to end a long Redis script.
    const bool is_busy =
        phase == ServerPhase::kUnresponsive && seen.health == ServerHealth::kSilent;
    const bool is_ready = phase == ServerPhase::kServing || is_busy;
    if (!is_ready || !server_.spec.endpoint.exists()) return link_.Withdraw();
    link_.Offer({.generation = seen.run_generation,
                 .port = server_.spec.server_port(),
                 .pids = process_->Pids()});
    if (link_.is_connected() || servers::MonotonicMillis() < restart_endpoint_at_) return;
    restart_endpoint_at_ = servers::MonotonicMillis() + kEndpointRestartInterval;
    if (access(RestartMarker(dir(), kEndpoint).c_str(), F_OK) == 0 &&
        dir().StateOf(kEndpoint) == ProcessState::kDown) {
      Warn(SpawnEndpoint(local_).status());
    }
  }

  bool Publish(const servers::SupervisorState& state) override {
    if (state.action != Action::kStart)
      port_free_by_ = servers::MonotonicMillis() + kPortReleaseTimeout;
    TellEndpoint(state.seen, state.phase);
    report_.generation = state.seen.generation;
    report_.phase = state.phase;
    report_.quorum = state.seen.has_storage ? WriteQuorum::kReached : WriteQuorum::kLost;
    report_.mount = process_ == nullptr ? 0 : process_->mount().pid;
    report_.failure = state.failure;
    report_.incident = state.incident;
    WriteReport();
    if (state.seen.is_preferred) Warn(process::RotateLog(dir().log_file(volume_)));
    return false;
  }

  void WriteReport() {
    std::string text = EncodeReport(report_);
    if (text == published_) return;
    const std::string path = ReportPath(dir(), volume_, candidate_);
    const absl::Status written = process::WriteFileAtomically(path, text, 0600);
    Warn(written);
    if (!written.ok()) {
      unlink(path.c_str());  // an outdated report could claim that the server is healthy
      text.clear();
    }
    published_ = std::move(text);
  }

  LocalCluster& local_;
  const std::string volume_;
  const std::string candidate_;
  servers::SavedServer server_;
  endpoint::BackendLink link_;
  bool has_served_ = false;  // process_
  bool stops_after_drain_ = false;
  process::Millis restart_endpoint_at_{};
  std::unique_ptr<servers::RegisterWatch> watch_;
  std::unique_ptr<servers::ServerProcess> process_;  // that we are responsible for
  std::unique_ptr<servers::ServerProcess>
      peer_process_;  // that another candidate is responsible for
  std::filesystem::file_time_type record_written_;
  servers::LeaseReturn lease_return_;
  servers::ServerReport report_;
  std::string published_;
  process::Millis port_free_by_ = servers::MonotonicMillis() + kPortReleaseTimeout;
  process::Millis quiet_until_{};
};

absl::StatusOr<servers::SavedServer> FetchServerToSupervise(LocalCluster& local,
                                                            const std::string& volume) {
  ASSIGN_OR_RETURN(const auto lock, local.Lock());
  // In a copied directory, the nodes' addresses lead to the original cluster.
  if (const auto nodes = local.cluster().ConnectNodes(); !nodes.ok()) return nodes.status();
  auto server = SyncServer(local, volume);
  if (!absl::IsNotFound(server.status())) return server;
  return process::Failed(absl::StatusCode::kNotFound,
                         {absl::StrCat("volume ", volume, " has no database server"), "",
                          "create one, for example: " + process::Command({"postgres", volume})});
}

}  // namespace

absl::Status Supervise(LocalCluster& local, const SupervisorOptions& options) {
  const ClusterDir& dir = local.dir();
  const std::string& volume = options.volume;
  if (!local.record().FindCompute(options.candidate)) {
    return process::WrongUsage(
        {"there is no compute " + options.candidate, "", process::Command({"status"})});
  }
  ASSIGN_OR_RETURN(const auto server, options.detached ? LoadServer(dir, volume)
                                                       : FetchServerToSupervise(local, volume));
  process::FileLock lock(absl::StrCat(dir.server_folder(volume), "/", options.candidate, ".lock"));
  for (bool first = true;; first = false) {
    if (local.options().interrupted()) return absl::OkStatus();
    ASSIGN_OR_RETURN(const auto locked, lock.TryAcquire());
    if (locked) break;
    const std::string taken =
        absl::StrCat("volume ", volume, " already has a supervisor for ", options.candidate);
    if (options.detached) return process::Refused({taken, "", process::Command({"status"})});
    if (first) local.options().say(taken + "; this one takes over if it exits");
    std::this_thread::sleep_for(servers::kSteadyTick);
  }
  const auto self = Inspect(getpid());
  if (!self) return absl::InternalError("cannot read /proc/self");
  const std::string name = SupervisorName(volume, options.candidate);
  // A command that stopped the supervisors just now may not have seen this one.
  if (options.detached && access(RestartMarker(dir, name).c_str(), F_OK) != 0)
    return absl::OkStatus();
  RETURN_IF_ERROR(dir.Remember(name, self->identity));
  LocalSite site(local, server, options);
  return servers::Supervisor(site, options.check, servers::MonotonicMillis)
      .Run(local.options().interrupted);
}

}  // namespace hexad::launcher
