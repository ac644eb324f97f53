#include "servers/hosts/candidate.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/machine/file_lock.h"
#include "process/machine/listening_ports.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "servers/checks/inspection.h"
#include "servers/engines/renewal.h"
#include "servers/engines/server_secrets.h"
#include "servers/hosts/candidate_metrics.h"
#include "servers/hosts/clones/clone_link.h"
#include "servers/hosts/cluster_file_watch.h"
#include "servers/hosts/host_check.h"
#include "servers/hosts/host_endpoint.h"
#include "servers/hosts/log_relay.h"
#include "servers/hosts/service_port.h"
#include "servers/hosts/standby_mount.h"
#include "servers/lease_return.h"
#include "servers/mount_exit.h"
#include "servers/options/option_follower.h"
#include "servers/register_watch.h"
#include "servers/reports/candidates.h"
#include "servers/supervisor.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {
namespace {

constexpr process::Millis kRunCheckInterval{2'000};

std::string ReadServerSecret(const CandidateOptions& options, const std::string& name) {
  return hexad::process::ReadFile(options.secrets_dir + "/" + name).value_or("");
}

std::string ReadAllServerSecrets(const CandidateOptions& options) {
  std::string all;
  for (const char* name : {"ca.crt", "tls.crt", "tls.key", "password"})
    all += ReadServerSecret(options, name);
  return all;
}

class HostSite final : public ServerSite {
 public:
  HostSite(CandidateOptions options, control::Progress progress, control::Connections nodes,
           CandidateMetrics& metrics, CloneLink* clone, ServicePort* service)
      : options_(std::move(options)),
        progress_(std::move(progress)),
        nodes_(std::move(nodes)),
        metrics_(metrics),
        clone_(clone),
        service_(service) {
    if (clone_ != nullptr) Warn("manager", clone_->TakeListeners(endpoint_.listeners()));
    Warn("signals", WatchMountExits());
  }

 private:
  using Action = SupervisorCore::Action;

  struct MountRun {
    enum class Stage { kStandby, kStarted, kServed };
    std::unique_ptr<ServerProcess> process;
    uint64_t revision = 0;  // 0: outdated
    std::string secrets;    // as its recipe copied them
    Stage stage = Stage::kStandby;
    OptionFollower options{process->serving().options};
    RepeatedInspection inspection = {};
  };

  void Log(const std::string& line) const {
    progress_.say(
        absl::StrCat("hexad serve", options_.is_clone ? " " + options_.volume : "", ": ", line));
  }
  void Log(const process::Problem& story) const {
    Log(absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why,
                     story.next.empty() ? "" : ".  Next: ", story.next));
  }

  // Logs an error unless it is the topic's previous one.
  void Warn(const std::string& topic, const absl::Status& status) {
    if (std::exchange(warned_[topic], status) != status && !status.ok())
      Log(process::ProblemOf(status));
  }

  absl::Status Follow() override {
    FollowRegister();
    HostCheck::Subject subject{.spec = spec_, .report = report_};
    if (run_) subject.mount = run_->process->mount();
    if (run_ && report_.phase == ServerPhase::kServing) {
      const std::vector<int> pids = run_->process->Pids();
      if (pids.size() > 1) subject.server = pids[1];
    }
    checked_ = check_.Exchange(std::move(subject));
    const std::optional<process::Problem>& obstacle = checked_.fitness.obstacle;
    Warn("fitness", obstacle ? process::Refused(
                                   {"this host is not fit to serve", obstacle->why, obstacle->next})
                             : absl::OkStatus());
    if (run_ && !checked_.disk_failed) log_.Relay();
    return absl::OkStatus();
  }

  // Generations start again after a drop, so the core gets a number that changes with every spec.
  void FollowRegister() {
    const std::optional<absl::Status> read = watch_.last_read();
    if (!read) return;
    const bool is_empty = absl::IsNotFound(*read);
    process::Problem trouble = process::ProblemOf(*read);
    if (is_empty) trouble.what = "volume " + options_.volume + " has no server";
    Warn("register",
         read->ok() ? *read
                    : process::Failed(read->code(), {"waiting: " + trouble.what, trouble.why, ""}));
    knows_spec_ = knows_spec_ || read->ok() || is_empty;
    spec_asked_at_ = watch_.asked_at();  // first, so that it is not newer than the spec
    control::ServerSpec latest = watch_.latest();
    if (clone_ != nullptr && knows_spec_) Warn("bundle", clone_->Admit(latest, run_.has_value()));
    if (clone_ == nullptr) Warn("bundle", LeaveToCloneManager(options_, latest));
    if (latest == spec_) return;
    const bool keeps_server = latest.generation > spec_.generation && !control::IsHeld(latest) &&
                              latest.run_generation() == spec_.run_generation();
    spec_ = latest;
    if (!keeps_server) ++revision_;
    held_until_ = control::HoldsDown(spec_, options_.advertise)
                      ? MonotonicMillis() + process::Millis(control::kHoldTimeout.millis())
                      : process::Millis();
    if (spec_.generation == 0) return;
    Log(absl::StrCat("generation ", spec_.generation, ": ", spec_.engine,
                     spec_.stopped ? " is stopped" : absl::StrCat(" on port ", spec_.port)));
    if (report_.failure.what.empty()) return;
    earlier_failure_ = report_.failure;
    earlier_failure_until_ = MonotonicMillis() + Supervisor::kIncidentShownFor;
  }

  // A server that runs is not stopped: its host may only be the last to get a new bundle.
  bool MayRunHere() {
    if (run_ && run_->stage != MountRun::Stage::kStandby) return true;
    if (checked_.disk_failed) return false;
    const std::optional<std::string> objection = cluster_file_.Poll();
    if (!objection) return false;
    const std::string notice = objection->empty() ? "" : "not standing by: " + *objection;
    Warn("cluster file", notice.empty() ? absl::OkStatus() : absl::UnavailableError(notice));
    if (!run_) report_.notice = notice;
    return notice.empty();
  }

  ServerObservation Observe(ServerPhase phase, bool /*start_failed*/, bool is_exiting) override {
    watch_.RequireWriteQuorum(phase == ServerPhase::kUnresponsive);
    ServerObservation seen = ObserveRun();
    seen.should_run =
        !spec_.stopped && !is_exiting && MonotonicMillis() >= held_until_ && MayRunHere();
    StepEndpoint(phase, is_exiting, seen);
    return seen;
  }

  ServerObservation ObserveRun() {
    ServerObservation seen{.generation = revision_, .has_storage = watch_.has_storage()};
    if (!run_) return seen;
    ServerProcess& process = *run_->process;
    if (run_->stage == MountRun::Stage::kStandby && HasTakenOver(process))
      run_->stage = MountRun::Stage::kStarted;
    if (run_->stage == MountRun::Stage::kStandby) {
      if (process.serving().options != spec_.options) run_->revision = 0;
      const bool is_paused = process::StateOf(process.mount()) == process::ProcessState::kPaused;
      seen.health = is_paused ? ServerHealth::kFrozen : ServerHealth::kStandby;
    } else {
      process.NoteEpoch();
      seen.health = process.CheckHealth(run_->stage == MountRun::Stage::kServed);
    }
    if (seen.health == ServerHealth::kServing) run_->stage = MountRun::Stage::kServed;
    seen.holder = ServerObservation::Holder::kUs;
    seen.run_generation = run_->revision;
    seen.has_served = run_->stage == MountRun::Stage::kServed;
    seen.has_lease = true;
    return seen;
  }

  // The endpoint can pause the server, and can delay a stop until its clients have left.
  void StepEndpoint(ServerPhase phase, bool is_exiting, ServerObservation& seen) {
    OwnServer own{.is_exiting = is_exiting, .report = report_, .spec_asked_at = spec_asked_at_};
    if (run_ && run_->stage != MountRun::Stage::kStandby) {
      ServerProcess& process = *run_->process;
      own.has_volume = true;
      own.is_ready = phase == ServerPhase::kServing || phase == ServerPhase::kUnresponsive;
      if (own.is_ready) own.pids = process.Pids();
      own.must_stop = !seen.should_run || seen.run_generation != seen.generation;
      own.port = process.serving().port;
      own.epoch = process.epoch().value_or(EpochId()).number;
    }
    endpoint_.Step(spec_, own, MonotonicMillis());
    Warn("endpoint", endpoint_.problem());
    Warn("pause", endpoint_.objection());
    if (service_ != nullptr) Warn("service", service_->Step(spec_, MonotonicMillis()));
    seen.should_run = endpoint_.delays_stop() || (seen.should_run && endpoint_.may_run());
    if (endpoint_.delays_stop()) seen.run_generation = seen.generation;
  }

  void CheckRun(MountRun& run) {
    next_check_ = MonotonicMillis() + kRunCheckInterval;
    const Serving& serving = run.process->serving();
    if (run.stage == MountRun::Stage::kStandby) {
      if (run.secrets != ReadAllServerSecrets(options_)) run.revision = 0;
      report_.notice =
          process::PortIsFree(serving.port)
              ? ""
              : absl::StrCat("port ", serving.port, " is in use, so this host cannot take over");
    } else if (report_.phase == ServerPhase::kServing) {
      const absl::Status renewed = RenewCertificate(run.process->engine(), serving);
      Warn("certificate", renewed);
      std::vector<std::string> notices = RecipeNotices(serving.recipe_dir);
      if (!renewed.ok()) notices.push_back(process::ProblemOf(renewed).what);
      if (run.options.is_stuck()) notices.emplace_back("its saved options are not applied yet");
      engine_version_ = RecipeVersion(serving.recipe_dir);
      if (!checked_.notice.empty()) notices.push_back(checked_.notice);
      report_.notice = absl::StrJoin(notices, "; ");
      report_.findings = run.inspection.Poll(run.process->engine(), serving, run.process->mount());
      if (!endpoint_.objection().ok())
        report_.findings.notes.push_back(process::ProblemOf(endpoint_.objection()));
    }
  }

  std::optional<RunExit> PollExit() override {
    if (!run_ || !run_->process->HasExited()) return std::nullopt;
    const ServerProcess& process = *run_->process;
    const std::string log =
        checked_.disk_failed
            ? "the host's disk has failed"
            : "its log says: " + WithoutPassword(log_.Finish(), options_.secrets_dir);
    RunExit exit{.subject = absl::StrCat(process.engine().title, " on volume ", options_.volume),
                 .was_fenced = WasFenced(process.mount().pid),
                 .refusal = RecipeRefusal(process.engine(), process.serving()),
                 .cause = {"", ExplainMountExit(process.mount().pid, log),
                           CandidateLogCommand(options_.advertise, options_.volume)}};
    exit.cause_of_failed_start = exit.cause;
    const int port = process.serving().port;
    if (run_->stage != MountRun::Stage::kServed && HasTakenOver(process) &&
        !process::PortIsFree(port)) {
      exit.cause_of_failed_start = {
          "", absl::StrCat("port ", port, " is in use by ", process::WhoListensOn(port)),
          "choose another one: " +
              process::Command({process.engine().name, options_.volume, "--port", "PORT"})};
    }
    return exit;
  }

  void ForgetRun(bool return_lease) override {
    if (run_ && return_lease)
      Warn("lease", lease_return_.Send(nodes_, options_.volume, *run_->process));
    run_.reset();
    report_.notice.clear();
  }

  void Announce(process::Problem& story, Severity severity) override {
    if (severity == Severity::kRoutine) return Log(story.what);
    absl::StrAppend(&story.what, " (host ", options_.advertise, ")");
    Log(story);
    failures_.Increment();
    if (severity == Severity::kFailedStart) endpoint_.NoteFailedStart();
    if (severity == Severity::kIncident) earlier_failure_until_ = {};
  }

  absl::Status Start(StartPermit permit) override {
    if (!endpoint_.listen_error().ok()) return endpoint_.listen_error();
    // The mount of a killed predecessor locks this file until it has stopped its server.
    ASSIGN_OR_RETURN(const auto is_free,
                     process::FileLock(MountFilesOf(options_).epoch).TryAcquire());
    Warn("predecessor", is_free ? absl::OkStatus()
                                : absl::UnavailableError(
                                      "waiting for the mount of an earlier hexad serve to exit"));
    if (!is_free) return absl::OkStatus();
    const std::optional<absl::Status> allowed = permit();
    if (!allowed || !allowed->ok()) return allowed.value_or(absl::OkStatus());
    log_.Finish();
    std::string secrets = ReadAllServerSecrets(options_);
    ASSIGN_OR_RETURN(auto process, SpawnStandby(options_, nodes_, spec_));
    if (spec_.endpoint.exists()) process->ProbeEagerly();
    run_ = MountRun{std::move(process), revision_, std::move(secrets)};
    return absl::OkStatus();
  }

  void Signal(Action action) override {
    if (!run_) return;
    if (action == Action::kStop) run_->process->StopMount();
    if (action == Action::kKillServer) run_->process->KillServer();
    if (action == Action::kKillMount) run_->process->KillMount();
  }

  ServerPhase ReportedPhase(ServerPhase phase) const {
    if (!run_) return phase == ServerPhase::kFailed ? ServerPhase::kFailed : ServerPhase::kIdle;
    if (run_->stage == MountRun::Stage::kStandby) return ServerPhase::kStandby;
    if (endpoint_.delays_stop() || phase == ServerPhase::kStopOverdue)
      return ServerPhase::kStopping;
    return std::max(phase, ServerPhase::kStarting);
  }

  CandidateOptionReport StepOptions() {
    CandidateOptionReport options{.state = OptionState::kPending};
    if (run_ && run_->revision == revision_ && report_.phase == ServerPhase::kServing) {
      const OptionResult result = run_->options.Step(*run_->process, spec_);
      Warn("options", result.problem);
      options = {result.state, process::ProblemOf(result.problem)};
    }
    options.version = engine_version_;
    return options;
  }

  bool Publish(const SupervisorState& state) override {
    const ServerPhase phase = ReportedPhase(state.phase);
    if (std::exchange(report_.phase, phase) != phase) {
      Log(absl::StrCat("volume ", options_.volume, ": ", NameOf(phase)));
      report_.notice.clear();
      report_.findings = {};
      if (phase == ServerPhase::kServing && run_) CheckRun(*run_);
    }
    report_.generation = spec_.generation;
    report_.epoch = run_ ? run_->process->epoch().value_or(EpochId()).number : 0;
    report_.endpoint = endpoint_.report();
    report_.replica = endpoint_.replica();
    report_.fitness = checked_.fitness;
    report_.options = StepOptions();
    report_.failure = state.failure;
    report_.incident =
        MonotonicMillis() < earlier_failure_until_ ? earlier_failure_ : state.incident;
    if (knows_spec_) metrics_.Set(options_.volume, report_, spec_, endpoint_.state());
    SendReport();
    if (run_ && MonotonicMillis() >= next_check_) CheckRun(*run_);
    if (clone_ != nullptr && !run_ && endpoint_.SuspendIfUnused(MonotonicMillis()))
      Warn("manager", clone_->Pause(spec_.generation, endpoint_.listeners()));
    return endpoint_.delays_stop() || endpoint_.report().waiting > 0 || !watch_.last_read();
  }

  void SendReport() {
    ServerReport report = report_;
    if (report.notice.empty()) report.notice = process::ProblemOf(endpoint_.problem()).what;
    AnnounceCandidate(options_.volume, report);
    // The read carries the report. After a takeover it also shows whether our spec is still current.
    if (report.endpoint)
      report.endpoint->clients = report.endpoint->waiting = 0;  // these can wait for the next read
    if (report.replica) {
      report.replica->status = {.state = report.replica->status.state};
      report.replica->load = 0;
    }
    const std::string state = EncodeCandidate(report);
    if (std::exchange(refreshed_for_, state) != state) watch_.Refresh();
  }

  const CandidateOptions options_;
  const control::Progress progress_;
  const control::Connections nodes_;
  CandidateMetrics& metrics_;
  prometheus::Counter& failures_ = metrics_.Failures(options_.volume);
  CloneLink* const clone_;      // null unless a clone manager runs this candidate
  ServicePort* const service_;  // may be null
  RegisterWatch watch_{control::ServerRegister(nodes_, options_.volume)};
  ClusterFileWatch cluster_file_{nodes_};
  LogRelay log_{MountFilesOf(options_).log, progress_.say};
  HostEndpoint endpoint_{options_, nodes_, progress_.say};
  HostCheck check_{options_, nodes_};
  HostCheck::Result checked_;
  LeaseReturn lease_return_;
  control::ServerSpec spec_;
  process::Millis spec_asked_at_{};
  bool knows_spec_ = false;
  uint64_t revision_ = 0;
  std::optional<MountRun> run_;
  ServerReport report_{.name = options_.advertise, .is_clone = options_.is_clone};
  std::string refreshed_for_;
  std::string engine_version_;
  std::map<std::string, absl::Status> warned_;  // by topic
  process::Millis next_check_{};
  process::Problem earlier_failure_;  // under the previous spec: it explains a rollback
  process::Millis earlier_failure_until_{};
  process::Millis held_until_{};
};

}  // namespace

absl::Status RunCandidate(CandidateOptions options, const control::Progress& progress) {
  std::optional<CloneLink> clone;
  if (options.is_clone) options.state_dir = CloneDirectory(options.state_dir, options.volume);
  RETURN_IF_ERROR(CheckCandidateOptions(options));
  ASSIGN_OR_RETURN(const HostProcess host, StartHostProcess(options));
  if (options.is_clone) {
    ASSIGN_OR_RETURN(clone, CloneLink::Open(options));
    options.secrets_dir = clone->secrets_dir();
    options.metrics.clear();  // its manager reports it
  }
  ASSIGN_OR_RETURN(auto metrics, CandidateMetrics::Start(options.metrics));
  std::unique_ptr<ServicePort> service;
  if (options.forward_port != 0) {
    ASSIGN_OR_RETURN(service, ServicePort::Open(options, host.nodes));
  }
  HostSite site(options, progress, host.nodes, *metrics, clone ? &*clone : nullptr, service.get());
  return Supervisor(site, options.check, MonotonicMillis).Run([&] {
    return progress.interrupted() || (clone && clone->is_finished());
  });
}

}  // namespace hexad::servers
