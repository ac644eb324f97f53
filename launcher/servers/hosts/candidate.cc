#include "launcher/servers/hosts/candidate.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "control/servers/candidates.h"
#include "control/servers/cluster_file_watch.h"
#include "control/volume_role.h"
#include "launcher/machine/ports.h"
#include "launcher/servers/file_lock.h"
#include "launcher/servers/hosts/candidate_metrics.h"
#include "launcher/servers/hosts/host_endpoint.h"
#include "launcher/servers/hosts/log_relay.h"
#include "launcher/servers/hosts/standby_mount.h"
#include "launcher/servers/lease_return.h"
#include "launcher/servers/mount_exit.h"
#include "launcher/servers/register_watch.h"
#include "launcher/servers/renewal.h"
#include "launcher/servers/supervisor_times.h"
#include "process/read_file.h"
#include "process/tls/program_tls.h"
#include "servers/supervisor_core.h"

namespace hexad::launcher {
namespace {

constexpr control::Millis kHostCheckInterval{2'000};

std::string ReadServerSecret(const CandidateOptions& options, const std::string& name) {
  return hexad::process::ReadFile(options.secrets_dir + "/" + name).value_or("");
}

std::string ReadAllServerSecrets(const CandidateOptions& options) {
  std::string all;
  for (const char* name : {"ca.crt", "tls.crt", "tls.key", "password"})
    all += ReadServerSecret(options, name);
  return all;
}

class CandidateLoop {
 public:
  CandidateLoop(CandidateOptions options, LauncherOptions launcher, control::Connections nodes,
                CandidateMetrics& metrics)
      : options_(std::move(options)),
        launcher_(std::move(launcher)),
        nodes_(std::move(nodes)),
        metrics_(metrics) {}

  void Run() {
    Warn("signals", WatchMountExits());
    for (bool is_exiting = false; !is_exiting || run_.has_value();) {
      is_exiting = launcher_.interrupted();
      FollowRegister();
      if (run_) log_.Relay();
      if (run_) start_check_.NoteRunning(MonotonicMillis());
      if (run_ && run_->process->HasExited()) HandleExit();
      servers::ServerObservation seen = Observe();
      seen.should_run =
          !spec_.stopped && !is_exiting && MonotonicMillis() >= held_until_ && MayRunHere();
      StepEndpoint(is_exiting, seen);
      const Action action = core_.Step(seen, MonotonicMillis());
      Execute(action);
      Publish();
      if (run_ && MonotonicMillis() >= next_check_) CheckHost(*run_);
      const bool is_changing =
          action != Action::kNone || core_.phase() == servers::ServerPhase::kStarting ||
          core_.phase() == servers::ServerPhase::kStopping || endpoint_.delays_stop();
      std::this_thread::sleep_for(is_changing ? kTransitionTick : kSteadyTick);
    }
  }

 private:
  using Action = servers::SupervisorCore::Action;
  using Phase = control::CandidatePhase;

  struct MountRun {
    enum class Stage { kStandby, kStarted, kServed };
    std::unique_ptr<ServerProcess> process;
    uint64_t revision = 0;  // 0: outdated
    std::string secrets;    // as its recipe copied them
    Stage stage = Stage::kStandby;
  };

  void Log(const std::string& line) const { launcher_.say("hexad serve: " + line); }
  void Log(const control::Story& story) const {
    Log(absl::StrCat(story.what, story.why.empty() ? "" : ": ", story.why,
                     story.next.empty() ? "" : ".  Next: ", story.next));
  }

  // Logs an error unless it is the topic's previous one.
  void Warn(const std::string& topic, const absl::Status& status) {
    if (std::exchange(warned_[topic], status) != status && !status.ok())
      Log(control::StoryOf(status));
  }

  // Generations start again after a drop, so the core gets a number that changes with every spec.
  void FollowRegister() {
    const std::optional<absl::Status> read = watch_.last_read();
    if (!read) return;
    const bool is_empty = absl::IsNotFound(*read);
    control::Story trouble = control::StoryOf(*read);
    if (is_empty) trouble.what = "volume " + options_.volume + " has no server";
    Warn("register",
         read->ok() ? *read
                    : control::Failed(read->code(), {"waiting: " + trouble.what, trouble.why, ""}));
    knows_spec_ = knows_spec_ || read->ok() || is_empty;
    const control::ServerSpec latest = watch_.latest();
    if (latest == spec_) return;
    const bool keeps_server = latest.generation > spec_.generation && !control::IsHeld(latest) &&
                              latest.run_generation() == spec_.run_generation();
    spec_ = latest;
    if (!keeps_server) ++revision_;
    held_until_ =
        control::IsHeld(spec_) ? MonotonicMillis() + control::kHoldTimeout : control::Millis();
    if (spec_.generation == 0) return;
    Log(absl::StrCat("generation ", spec_.generation, ": ", spec_.engine,
                     spec_.stopped ? " is stopped" : absl::StrCat(" on port ", spec_.port)));
    if (!report_.failure.what.empty()) NoteIncident(report_.failure);  // it explains a rollback
  }

  // A server that runs is not stopped: its host may only be the last to get a new bundle.
  bool MayRunHere() {
    if (run_ && run_->stage != MountRun::Stage::kStandby) return true;
    const std::optional<std::string> objection = cluster_file_.Poll();
    if (!objection) return false;
    const std::string notice = objection->empty() ? "" : "not standing by: " + *objection;
    Warn("cluster file", notice.empty() ? absl::OkStatus() : absl::UnavailableError(notice));
    if (!run_) report_.notice = notice;
    return notice.empty();
  }

  servers::ServerObservation Observe() {
    watch_.RequireWriteQuorum(core_.phase() == servers::ServerPhase::kUnresponsive);
    servers::ServerObservation seen{.generation = revision_, .has_storage = watch_.has_storage()};
    if (!run_) return seen;
    ServerProcess& process = *run_->process;
    if (run_->stage == MountRun::Stage::kStandby && HasTakenOver(process))
      run_->stage = MountRun::Stage::kStarted;
    if (run_->stage == MountRun::Stage::kStandby) {
      const bool is_paused = StateOf(process.mount()) == ProcessState::kPaused;
      seen.health = is_paused ? servers::ServerHealth::kFrozen : servers::ServerHealth::kStandby;
    } else {
      process.NoteEpoch();
      seen.health = process.CheckHealth(run_->stage == MountRun::Stage::kServed);
    }
    if (seen.health == servers::ServerHealth::kServing) run_->stage = MountRun::Stage::kServed;
    seen.holder = servers::ServerObservation::Holder::kUs;
    seen.run_generation = run_->revision;
    seen.has_served = run_->stage == MountRun::Stage::kServed;
    seen.has_lease = true;
    return seen;
  }

  // The endpoint can pause the server, and can delay a stop until its clients have left.
  void StepEndpoint(bool is_exiting, servers::ServerObservation& seen) {
    OwnServer own{.is_exiting = is_exiting};
    if (run_ && run_->stage != MountRun::Stage::kStandby) {
      ServerProcess& process = *run_->process;
      own.has_volume = true;
      own.is_ready = core_.phase() == servers::ServerPhase::kServing ||
                     core_.phase() == servers::ServerPhase::kUnresponsive;
      if (own.is_ready) own.pids = process.Pids();
      own.must_stop = !seen.should_run || seen.run_generation != seen.generation;
      own.port = process.serving().port;
      own.epoch = process.epoch().value_or(EpochId()).number;
    }
    endpoint_.Step(spec_, own, MonotonicMillis());
    Warn("endpoint", endpoint_.problem());
    seen.should_run = endpoint_.delays_stop() || (seen.should_run && endpoint_.may_run());
    if (endpoint_.delays_stop()) seen.run_generation = seen.generation;
  }

  void CheckHost(MountRun& run) {
    next_check_ = MonotonicMillis() + kHostCheckInterval;
    const Serving& serving = run.process->serving();
    if (run.stage == MountRun::Stage::kStandby) {
      if (run.secrets != ReadAllServerSecrets(options_)) run.revision = 0;
      report_.notice =
          PortIsFree(serving.port)
              ? ""
              : absl::StrCat("port ", serving.port, " is in use, so this host cannot take over");
    } else if (core_.phase() == servers::ServerPhase::kServing) {
      const absl::Status renewed = RenewCertificate(run.process->engine(), serving);
      Warn("certificate", renewed);
      std::vector<std::string> notices = RecipeNotices(serving.recipe_dir);
      if (!renewed.ok()) notices.push_back(control::StoryOf(renewed).what);
      report_.notice = absl::StrJoin(notices, "; ");
    }
  }

  void NoteIncident(const control::Story& story) {
    report_.incident = story;
    incident_until_ = MonotonicMillis() + kIncidentShownFor;
  }

  // Every client of a node can read the report, and a server may log a statement that failed.
  std::string WithoutPassword(const std::string& text) const {
    const std::string password = ReadServerSecret(options_, "password");
    return absl::StrReplaceAll(text,
                               {{absl::StripTrailingAsciiWhitespace(password), "(password)"}});
  }

  void HandleExit() {
    const MountRun run = *std::exchange(run_, std::nullopt);
    ServerProcess& process = *run.process;
    const std::string last_lines = WithoutPassword(log_.Finish());
    const absl::Status refusal = RecipeRefusal(process.engine(), process.serving());
    const auto why = WasFenced(process.mount().pid)
                         ? core_.Fenced(MonotonicMillis())
                         : core_.Exited(MonotonicMillis(), absl::IsFailedPrecondition(refusal));
    report_.notice.clear();
    if (why == servers::SupervisorCore::Exit::kStopped && run.stage == MountRun::Stage::kStandby)
      return;
    control::Story story{absl::StrCat(process.engine().title, " on volume ", options_.volume, " ",
                                      DescribeExit(why)),
                         ExplainMountExit(process.mount().pid, "its log says: " + last_lines),
                         control::CandidateLogCommand(options_.advertise, options_.volume)};
    if (why == servers::SupervisorCore::Exit::kStopped) return Log(story.what);
    Warn("lease", lease_return_.Send(nodes_, options_.volume, process));
    // Two standbys can open the volume at once, and one of them loses.
    if (why == servers::SupervisorCore::Exit::kFenced && run.stage != MountRun::Stage::kServed)
      return;
    if (const int port = process.serving().port;
        why == servers::SupervisorCore::Exit::kStartFailed && HasTakenOver(process) &&
        !PortIsFree(port)) {
      story.why = absl::StrCat("port ", port, " is in use by ", WhoListensOn(port));
      story.next = "choose another one: " +
                   control::Command({process.engine().name, options_.volume, "--port", "PORT"});
    }
    ReportFailure(refusal.ok() ? story : control::StoryOf(refusal));
  }

  void ReportFailure(control::Story story) {
    absl::StrAppend(&story.what, " (host ", options_.advertise, ")");
    Log(story);
    metrics_.CountFailure();
    if (core_.phase() == servers::ServerPhase::kFailed) {
      report_.failure = std::move(story);
      endpoint_.NoteFailedStart();
    } else {
      NoteIncident(story);
    }
  }

  // Also OK if the start has to wait.
  absl::Status Start() {
    if (!endpoint_.listen_error().ok()) return endpoint_.listen_error();
    // The mount of a killed predecessor locks this file until it has stopped its server.
    const auto is_free = FileLock(MountFilesOf(options_).epoch).TryAcquire();
    if (!is_free.ok()) return is_free.status();
    Warn("predecessor", *is_free ? absl::OkStatus()
                                 : absl::UnavailableError(
                                       "waiting for the mount of an earlier hexad serve to exit"));
    if (!*is_free) return absl::OkStatus();
    const std::optional<absl::Status> allowed = start_check_.Poll(MonotonicMillis());
    if (!allowed || !allowed->ok()) return allowed.value_or(absl::OkStatus());
    log_.Finish();
    std::string secrets = ReadAllServerSecrets(options_);
    auto process = SpawnStandby(options_, spec_, launcher_.bin_dir);
    if (!process.ok()) return process.status();
    run_ = MountRun{*std::move(process), revision_, std::move(secrets)};
    return absl::OkStatus();
  }

  void Execute(Action action) {
    if (action == Action::kNone) return;
    if (action == Action::kStart) {
      if (const absl::Status started = Start(); !started.ok()) {
        core_.Exited(MonotonicMillis(), control::IsRoleRefusal(started));
        ReportFailure(control::StoryOf(started));
      }
    } else if (run_) {
      if (action == Action::kStop) run_->process->StopMount();
      if (action == Action::kKillServer) run_->process->KillServer();
      if (action == Action::kKillMount) run_->process->KillMount();
    }
  }

  Phase CurrentPhase() const {
    if (!run_)
      return core_.phase() == servers::ServerPhase::kFailed ? Phase::kFailed : Phase::kIdle;
    if (run_->stage == MountRun::Stage::kStandby) return Phase::kStandby;
    if (endpoint_.delays_stop()) return Phase::kStopping;
    switch (core_.phase()) {
      case servers::ServerPhase::kServing:
        return Phase::kServing;
      case servers::ServerPhase::kUnresponsive:
        return Phase::kUnresponsive;
      case servers::ServerPhase::kStopping:
      case servers::ServerPhase::kStopOverdue:
        return Phase::kStopping;
      default:
        return Phase::kStarting;
    }
  }

  void Publish() {
    const Phase phase = CurrentPhase();
    if (std::exchange(report_.phase, phase) != phase) {
      Log(absl::StrCat("volume ", options_.volume, ": ", NameOf(phase)));
      report_.notice.clear();
      if (phase == Phase::kServing && run_) CheckHost(*run_);
    }
    report_.generation = spec_.generation;
    report_.epoch = run_ ? run_->process->epoch().value_or(EpochId()).number : 0;
    if (!core_.start_failed()) report_.failure = {};
    if (MonotonicMillis() >= incident_until_) report_.incident = {};
    if (knows_spec_) metrics_.Set(phase, spec_, endpoint_.report(), endpoint_.state());
    control::Candidate report = report_;
    if (report.notice.empty()) report.notice = control::StoryOf(endpoint_.problem()).what;
    report.endpoint = endpoint_.report();
    std::string state = control::EncodeCandidate(report);
    if (state == published_) return;
    published_ = std::move(state);
    proto::AnnounceCaller({.kind = control::kCandidateCaller,
                           .volume = options_.volume,
                           .name = options_.advertise,
                           .state = published_});
    // The read carries the report. After a takeover it also shows whether our spec is still current.
    report.endpoint->clients = report.endpoint->waiting = 0;  // these can wait for the next read
    state = control::EncodeCandidate(report);
    if (std::exchange(refreshed_for_, state) != state) watch_.Refresh();
  }

  const CandidateOptions options_;
  const LauncherOptions launcher_;
  const control::Connections nodes_;
  CandidateMetrics& metrics_;
  RegisterWatch watch_{control::ServerRegister(nodes_, options_.volume)};
  control::ClusterFileWatch cluster_file_{nodes_};
  LogRelay log_{MountFilesOf(options_).log, launcher_.say};
  HostEndpoint endpoint_{options_, nodes_, launcher_.say};
  servers::StartCheck start_check_{options_.check};
  servers::SupervisorCore core_;
  LeaseReturn lease_return_;
  control::ServerSpec spec_;
  bool knows_spec_ = false;
  uint64_t revision_ = 0;
  std::optional<MountRun> run_;
  control::Candidate report_;
  std::string published_;
  std::string refreshed_for_;
  std::map<std::string, absl::Status> warned_;  // by topic
  control::Millis next_check_{};
  control::Millis incident_until_{};
  control::Millis held_until_{};
};

// Also makes the paths absolute, because the mount and the server run in other directories.
absl::Status CheckCandidateOptions(CandidateOptions& options) {
  constexpr size_t kMaxHostBytes = 253;
  const std::string help = "hexad serve --help";
  std::string& host = options.advertise;
  host = HostPort{host, 0}.BareHost();
  const auto is_legal = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_' || c == ':';
  };
  if (host.empty() || host.size() > kMaxHostBytes || host.front() == '-' ||
      !std::ranges::all_of(host, is_legal)) {
    return control::WrongUsage({"--advertise is not a host name or IP address", "", help});
  }
  const auto metrics = topology::ParseListenAddress(options.metrics);
  if (!options.metrics.empty() && (!metrics || metrics->port + kMountMetricsOffset > UINT16_MAX)) {
    return control::WrongUsage({"--metrics is not HOST:PORT",
                                absl::StrCat("the mount also needs PORT + ", kMountMetricsOffset),
                                help});
  }
  if (!options.listen.empty() && !topology::ParseListenAddress(options.listen)) {
    return control::WrongUsage({"--listen is not HOST:PORT", "", help});
  }
  // Without secrets the server would have no password.
  if (options.secrets_dir.empty() || options.state_dir.empty()) {
    return control::WrongUsage({"--secrets and --state-dir must name directories", "", help});
  }
  std::error_code error;
  for (std::string* path :
       {&options.topology, &options.tls_dir, &options.secrets_dir, &options.state_dir}) {
    if (!path->empty() && !error) *path = std::filesystem::absolute(*path, error);
  }
  if (!error && std::filesystem::create_directories(options.state_dir, error)) {
    std::filesystem::permissions(options.state_dir, std::filesystem::perms::owner_all, error);
  }
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + options.state_dir);
  options.state_dir =
      std::filesystem::canonical(options.state_dir, error);  // as the mount table has it
  return absl::ErrnoToStatus(error.value(), "cannot resolve --state-dir");
}

}  // namespace

absl::Status RunCandidate(CandidateOptions options, const LauncherOptions& launcher) {
  if (absl::Status usable = CheckCandidateOptions(options); !usable.ok()) return usable;
  // This process serves no gRPC.
  const auto tls =
      hexad::process::StartTls(options.tls_dir, proto::tls::Role::kWriter, "127.0.0.1:0");
  if (!tls.ok()) return tls.status();
  auto listed = topology::LoadTopology(options.topology);
  if (!listed.ok()) return listed.status();
  control::ClusterSpec cluster;
  cluster.source = options.topology;
  cluster.topology = *std::move(listed);
  cluster.topology.tls_dir = options.tls_dir;
  FileLock lock(options.state_dir + "/serve.lock");
  const auto locked = lock.TryAcquire();
  if (!locked.ok()) return locked.status();
  if (!*locked) {
    return control::Refused(
        {"another hexad serve uses " + options.state_dir, "", "give each one its own --state-dir"});
  }
  auto metrics = CandidateMetrics::Start(options.metrics, options.volume);
  if (!metrics.ok()) return metrics.status();
  CandidateLoop(std::move(options), launcher, control::Connections(std::move(cluster)), **metrics)
      .Run();
  return absl::OkStatus();
}

}  // namespace hexad::launcher
