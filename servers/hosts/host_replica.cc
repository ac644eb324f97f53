#include "servers/hosts/host_replica.h"

#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "servers/commands/endpoint_change.h"
#include "servers/commands/saved_server.h"
#include "servers/engines/server_secrets.h"
#include "servers/hosts/standby_mount.h"
#include "servers/pool/pool.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {
namespace {

// Longer than a report needs to reach another host or a command.
constexpr process::Millis kReplicaNewsShownFor{3'000};

Instant LeaseInstant(process::Millis time) { return Instant() + Duration::Millis(time.count()); }

}  // namespace

HostReplica::HostReplica(CandidateOptions options, endpoint::Forwarder& forwarder, Target target,
                         control::ServerSpec spec, LogRelay::Sink log)
    : options_(std::move(options)),
      target_(std::move(target)),
      spec_(std::move(spec)),
      log_([log = std::move(log), name = ReplicaName(options_.volume, target_.index)](
               const std::string& line) { log(absl::StrCat("replica ", name, ": ", line)); }),
      max_lag_ms_(spec_.endpoint.max_lag_ms),
      lease_(target_.generation),
      report_{target_.index, target_.epoch, {.state = control::ReplicaState::kStarting}},
      gate_(forwarder, {.is_postgres = spec_.engine == "postgres",
                        .wait_timeout = Duration::Seconds(3),
                        .may_pass = [this] { return HoldsLease(); }}),
      relay_(options_.state_dir + "/replica.log", log_),
      thread_(std::async(std::launch::async, &HostReplica::Run, this)) {}

void HostReplica::NoteRead(const control::ServerSpec& spec, process::Millis asked_at) {
  max_lag_ms_ = spec.endpoint.max_lag_ms;
  const absl::MutexLock lock(&mutex_);
  lease_.NoteRead(control::ServingGeneration(spec), LeaseInstant(asked_at),
                  LeaseInstant(MonotonicMillis()));
}

bool HostReplica::HoldsLease() const {
  const absl::MutexLock lock(&mutex_);
  return lease_.Holds(LeaseInstant(MonotonicMillis()));
}

CandidateReplica HostReplica::Report() const {
  const absl::MutexLock lock(&mutex_);
  if (!is_stopping_) return report_;
  return {target_.index, target_.epoch, {.state = control::ReplicaState::kStarting}};
}

bool HostReplica::has_stopped() const {
  return thread_.wait_for(process::Millis(0)) == std::future_status::ready;
}

void HostReplica::Run() {
  constexpr process::Millis kCertificateCheckInterval{10'000};
  const std::string certificate = ReadServerCertificate(options_.secrets_dir).value_or("");
  {
    Replica replica(Options());
    for (process::Millis check_at{}; !is_stopping_;) {
      const process::Millis pause =
          replica.Step(target_.generation, process::Millis(max_lag_ms_.load()));
      const ReplicaReport report = replica.Report();
      Publish(report, Admit(report));
      relay_.Relay();
      std::this_thread::sleep_for(pause);
      if (MonotonicMillis() < check_at) continue;
      check_at = MonotonicMillis() + kCertificateCheckInterval;
      if (ReadServerCertificate(options_.secrets_dir).value_or(certificate) != certificate) Stop();
    }
  }
  relay_.Finish();
}

ReplicaOptions HostReplica::Options() {
  return {
      .place = {.volume = options_.volume,
                .index = target_.index,
                .bin_dir = options_.bin_dir,
                .topology_file = options_.topology,
                .tls_dir = options_.tls_dir,
                .secrets_dir = options_.secrets_dir,
                .state_dir = options_.state_dir + "/replica",
                .log_file = options_.state_dir + "/replica.log",
                .log = log_,
                .last_log_lines =
                    [this] { return WithoutPassword(relay_.LastLines(), options_.secrets_dir); }},
      .primary = [this] { return Primary(); },
      .primary_serves = [this] { return HoldsLease(); },
      .withdraw = [this](bool is_planned) { Withdraw(is_planned); }};
}

absl::StatusOr<ReplicaPrimary> HostReplica::Primary() const {
  ASSIGN_OR_RETURN(const Engine* engine, EngineOf({options_.volume, spec_}));
  RETURN_IF_ERROR(CheckEndpointSupported(engine->name, {.replicas = 1}));
  ASSIGN_OR_RETURN(const std::string password, ReadServerPassword(options_.secrets_dir));
  ASSIGN_OR_RETURN(const auto program_dirs, ProgramDirsOnHost(options_, spec_.engine));
  return ReplicaPrimary{engine,
                        {.host = target_.primary,
                         .port = spec_.server_port(),
                         .password = password,
                         .login_help = "after a change of the password, run " +
                                       process::Command({"restart", options_.volume}),
                         .authority = options_.secrets_dir + "/ca.crt"},
                        spec_.options,
                        CacheOnHost(options_, spec_),
                        program_dirs};
}

// Other endpoints choose another backend while the port refuses them.
absl::Status HostReplica::Admit(const ReplicaReport& report) {
  if (!report.is_routed() || !HoldsLease()) {
    Withdraw(/*is_planned=*/false);
    return absl::UnavailableError("its host cannot read the server's register");
  }
  RETURN_IF_ERROR(gate_.Offer({.address = absl::StrCat("127.0.0.1:", report.port),
                               .pids = {report.process.pid},
                               .source = "127.0.0.2"}));
  const std::string address = absl::StrCat(PublicListenHost(options_), ":", target_.port);
  return gate_.Listen(endpoint::Route::kWriter, address).status();
}

void HostReplica::Withdraw(bool is_planned) {
  gate_.StopListening(endpoint::Route::kWriter);
  {
    const absl::MutexLock lock(&mutex_);
    if (report_.serves())
      report_.status.state = control::ReplicaState::kStarting;  // so that the pools drain
  }
  const process::Millis deadline = MonotonicMillis() + DrainTimeout(spec_.endpoint.pool);
  while (is_planned && gate_.state().clients > 0 && MonotonicMillis() < deadline)
    std::this_thread::sleep_for(kTransitionTick);
  gate_.Remove(endpoint::kWriterIndex);
}

void HostReplica::Publish(const ReplicaReport& report, const absl::Status& admitted) {
  const process::Millis now = MonotonicMillis();
  endpoint::EndpointState gate = gate_.state();
  if (std::exchange(accepted_, gate.accepted) != gate.accepted || gate.clients > 0)
    used_until_ = now + kReplicaNewsShownFor;
  control::ReplicaStatus status =
      StatusOfReplica(ReplicaName(options_.volume, target_.index), report);
  const std::string logs = CandidateLogCommand(options_.advertise, options_.volume);
  if (status.problem.next.starts_with(process::Command({"logs"}))) status.problem.next = logs;
  bool has_failed = !report.is_routed() && report.failed_at_ms != 0 &&
                    now - process::Millis(report.failed_at_ms) < kReplicaNewsShownFor;
  if (report.is_routed() && !admitted.ok()) {
    status.state = control::ReplicaState::kDown;
    status.problem = {"replica " + status.name + " takes no clients",
                      std::string(admitted.message()), logs};
    has_failed = !absl::IsUnavailable(admitted);
  }
  const absl::MutexLock lock(&mutex_);
  report_ = {target_.index,     target_.epoch, std::move(status),
             now < used_until_, has_failed,    gate.loads[endpoint::kWriterIndex]};
}

}  // namespace hexad::servers
