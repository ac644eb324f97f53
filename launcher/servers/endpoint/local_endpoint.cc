#include "launcher/servers/endpoint/local_endpoint.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "launcher/mounts.h"
#include "launcher/replicas/replica_files.h"
#include "launcher/servers/local_server.h"
#include "process/log_line.h"
#include "process/status_macros.h"
#include "servers/replicas/step_scaler.h"
#include "servers/supervisor_times.h"

namespace hexad::launcher {
namespace {

using endpoint::Activity;
using endpoint::Route;

constexpr process::Millis kWakeRetryDelay{1'000};
constexpr Duration kReplicaStartWait = Duration::Seconds(3);

std::string LoopbackAt(int port) { return absl::StrCat("127.0.0.1:", port); }

}  // namespace

void EndpointLog(const std::string& line) {
  std::fputs((process::LogLine("endpoint", line) + "\n").c_str(), stderr);
}

LocalEndpoint::LocalEndpoint(const LocalCluster& local, endpoint::Forwarder& forwarder,
                             std::string volume, std::function<void()> notify)
    : local_(local),
      forwarder_(forwarder),
      volume_(std::move(volume)),
      notify_(std::move(notify)) {}

void LocalEndpoint::SetProblem(process::Problem& slot, process::Problem problem) const {
  if (!problem.what.empty() && problem.what != slot.what) {
    EndpointLog(absl::StrCat(problem.what, ": ", problem.why));
  }
  slot = std::move(problem);
}

void LocalEndpoint::Open() {
  const ClusterDir& dir = local_.dir();
  const bool is_paused = IsPaused(dir, volume_);
  endpoint_.emplace(forwarder_, endpoint::EndpointOptions{.is_postgres = spec_.engine == "postgres",
                                                          .is_paused = is_paused,
                                                          .on_request = notify_});
  scaling_ = saved_scaling_ = LoadScaling(dir, {volume_, spec_});
  // The last endpoint process ended during a pause or a wake.
  if (is_paused && !job_.valid() &&
      (!DescribeMount(dir, volume_).serves.empty() || !LoadReports(dir, volume_).empty())) {
    StartPause();
  }
}

absl::Status LocalEndpoint::Listen(Route route, int port) {
  if (port == 0) endpoint_->StopListening(route);
  const absl::Status status =
      port == 0 ? absl::OkStatus() : endpoint_->Listen(route, LoopbackAt(port)).status();
  if (status.ok()) return absl::OkStatus();
  return process::Failed(
      status.code(),
      {absl::StrCat("the endpoint of volume ", volume_, " cannot listen on port ", port),
       PortIsFree(port) ? std::string(status.message()) : "another process uses it",
       route == Route::kWriter && port == spec_.port
           ? "choose another one: " + process::Command({spec_.engine, volume_, "--port", "PORT"})
           : "stop that process"});
}

void LocalEndpoint::ApplyRelays() {
  const absl::Status status =
      relays_.Apply(forwarder_, spec_, local_.dir().server_folder(volume_) + "/recipe");
  SetProblem(relay_problem_,
             status.ok() ? process::Problem()
                         : process::Problem{
                               "the endpoint of volume " + volume_ + " lacks a loopback address",
                               std::string(status.message()),
                               "choose another port: " +
                                   process::Command({spec_.engine, volume_, "--port", "PORT"})});
}

void LocalEndpoint::Apply(const std::optional<control::ServerSpec>& spec) {
  if (!spec || spec->stopped || !spec->endpoint.exists()) {
    relays_.Close();
    pools_ = {};
    endpoint_.reset();
    offers_.clear();
    scaling_.reset();
    return PublishScaling();
  }
  if (spec->generation != spec_.generation) objection_ = {};
  spec_ = *spec;
  if (!endpoint_) Open();
  const control::EndpointSpec& settings = spec_.endpoint;
  endpoint_->RequireGeneration(spec_.run_generation());
  endpoint_->SetPauseAfter(Duration::Millis(settings.pause_after_ms));
  endpoint_->SetReplicaWait(settings.replicas > 0 ? kReplicaStartWait : Duration());
  scaling_ = control::ScalingWithin(settings, scaling_);
  PublishScaling();
  endpoint_->SetDrainTimeout(
      Duration::Millis(settings.pool ? servers::DrainTimeout(true).count() : 0));
  pools_.CloseSurplus(spec_);
  const int reader_port = settings.pool ? settings.pooled_reader_port : settings.reader_port;
  absl::Status listens = Listen(Route::kWriter, settings.pool ? settings.pooled_port : spec_.port);
  listens.Update(Listen(Route::kReader, settings.replicas > 0 ? reader_port : 0));
  if (const ClusterDir& dir = local_.dir(); settings.pool) {
    listens.Update(pools_.Open(
        spec_, {.serving = ServingOf(dir, *servers::FindEngine("postgres"), {volume_, spec_}),
                .directory = dir.server_folder(volume_),
                .log = dir.log_file(volume_)}));
  }
  SetProblem(listen_problem_, listens.ok() ? process::Problem() : process::ProblemOf(listens));
  ApplyRelays();
  const Activity activity = endpoint_->state().activity;
  if (activity == Activity::kPaused && !job_.valid() && !IsPaused(local_.dir(), volume_)) {
    endpoint_->NoteRunning();  // a command has woken it
    job_problem_ = {};
  }
}

void LocalEndpoint::Offer(LinkId link, const endpoint::BackendOffer& offer) {
  if (!endpoint_) return;
  if (!has_writer_) StepPools(endpoint_->state());  // counts those who still wait
  const pid_t pid = offer.pids.size() > 1 ? offer.pids[1] : 0;
  // A new server may have other addresses.
  if (offer.index == endpoint::kWriterIndex && std::exchange(server_pid_, pid) != pid)
    ApplyRelays();
  const absl::Status offered = endpoint_->Offer({.index = offer.index,
                                                 .generation = offer.generation,
                                                 .address = LoopbackAt(offer.port),
                                                 .pids = offer.pids});
  if (!offered.ok()) return EndpointLog(absl::StrCat(volume_, ": ", offered.message()));
  if (offer.index != endpoint::kWriterIndex) endpoint_->SetRetired(offer.index, offer.is_retired);
  offers_[offer.index] = {link, servers::MonotonicMillis()};
}

void LocalEndpoint::Withdraw(LinkId link, int index) {
  const auto found = offers_.find(index);
  if (found == offers_.end() || found->second.link != link) return;
  offers_.erase(found);
  endpoint_->Withdraw(index);
}

// A primary serves without its supervisor. A replica could then lag unnoticed.
void LocalEndpoint::NoteLinkClosed(LinkId link) {
  for (const auto& [index, offered] : std::map(offers_)) {
    if (index != endpoint::kWriterIndex) Withdraw(link, index);
  }
}

void LocalEndpoint::StartJob(Job job) {
  LauncherOptions options = local_.options();
  options.say = EndpointLog;
  // A ClusterDir is not thread-safe, and neither are its copies.
  std::packaged_task<absl::StatusOr<PauseOutcome>()> task(
      [job = std::move(job), options,
       folder = local_.dir().folder()]() -> absl::StatusOr<PauseOutcome> {
        ASSIGN_OR_RETURN(auto dir, ClusterDir::Open(folder));
        return job(LocalCluster(std::move(dir), options));
      });
  job_ = task.get_future();
  job_thread_ =
      std::async(std::launch::async, [task = std::move(task), notify = notify_]() mutable {
        task();
        notify();
      });
}

void LocalEndpoint::StartPause() {
  is_waking_ = false;
  const pid_t pid = offers_.contains(endpoint::kWriterIndex) ? server_pid_ : 0;
  const Duration unused_for = endpoint_ ? endpoint_->state().unused_for : Duration();
  StartJob([volume = volume_, pid, unused_for](const LocalCluster& local) {
    return PauseServer(local, volume, pid, unused_for);
  });
}

void LocalEndpoint::StartWake() {
  is_waking_ = true;
  EndpointLog("a client wakes volume " + volume_);
  StartJob([volume = volume_](const LocalCluster& local) -> absl::StatusOr<PauseOutcome> {
    process::FileLock awake = AwakeLock(local.dir(), volume);
    absl::Status woken = local.dir().CheckNotRecovering();
    if (woken.ok()) woken = WakeServer(local, volume, awake);
    if (!woken.ok() && IsPaused(local.dir(), volume)) return woken;
    if (!woken.ok()) EndpointLog(std::string(woken.message()));  // status shows what is missing
    return PauseOutcome();
  });
}

void LocalEndpoint::FinishJob() {
  const absl::StatusOr<PauseOutcome> paused = job_.get();
  process::Problem problem;
  if (!paused.ok()) {
    const process::Problem cause = process::ProblemOf(paused.status());
    problem = {absl::StrCat(spec_.engine, " on volume ", volume_, " did not ",
                            is_waking_ ? "wake" : "pause"),
               absl::StrCat(cause.what, cause.why.empty() ? "" : ": ", cause.why),
               cause.next.empty() ? process::Command({"logs", volume_}) : cause.next};
    retry_at_ = servers::MonotonicMillis() + kWakeRetryDelay;
  }
  SetProblem(job_problem_, std::move(problem));
  const PauseOutcome outcome = paused.value_or(PauseOutcome());
  process::Problem objection =
      outcome.objection.ok() ? process::Problem() : process::ProblemOf(outcome.objection);
  if (objection.why != objection_.why) objection_ = {};  // so that a new reason is logged
  SetProblem(objection_, std::move(objection));
  if (outcome.is_paused) EndpointLog("volume " + volume_ + " is paused");
  if (!endpoint_) return;
  if (IsPaused(local_.dir(), volume_)) {
    endpoint_->NotePaused();
    offers_.clear();
  } else if (absl::IsFailedPrecondition(outcome.objection)) {
    endpoint_->NoteObjection();
  } else {
    endpoint_->NoteRunning();
  }
}

void LocalEndpoint::Step() {
  if (job_.valid() && job_.wait_for(process::Millis(0)) == std::future_status::ready) FinishJob();
  if (!endpoint_) return;
  const process::Millis now = servers::MonotonicMillis();
  for (const auto& [index, offered] : std::map(offers_)) {
    const bool has_lapsed = now - offered.renewed >= endpoint::BackendLink::kOfferLifetime;
    if (index != endpoint::kWriterIndex && has_lapsed) Withdraw(offered.link, index);
  }
  const endpoint::EndpointState state = endpoint_->state();
  StepPools(state);
  StepScaling(state);
  if (job_.valid()) return;
  if (state.activity == Activity::kPausing) StartPause();
  if (state.activity == Activity::kWaking && now >= retry_at_) StartWake();
}

void LocalEndpoint::StepPools(const endpoint::EndpointState& state) {
  pools_.Step(state, servers::MonotonicMillis());
  const servers::PoolState pools = pools_.state();
  if (std::exchange(has_writer_, state.writer_generation.has_value()) && !has_writer_) {
    waited_ = aborted_ = 0;
  }
  if (!has_writer_)
    waited_ = std::max(waited_, spec_.endpoint.pool ? pools.waiting : state.waiting);
  SetProblem(pool_problem_, pools.problem.ok()
                                ? process::Problem()
                                : process::Problem{"the pool of volume " + volume_ + " failed",
                                                   std::string(pools.problem.message()),
                                                   process::Command({"logs", volume_})});
}

void LocalEndpoint::StepScaling(const endpoint::EndpointState& state) {
  const bool had_reader =
      std::exchange(accepted_readers_, state.accepted_readers) < state.accepted_readers;
  if (!scaling_) {
    scaler_ = {};
    return;
  }
  servers::ReadLoad load{state.loads, had_reader || state.readers > 0};
  load.replicas.erase(endpoint::kWriterIndex);
  if (const auto line = servers::StepScaler(scaler_, volume_, load, *scaling_)) EndpointLog(*line);
  if (scaling_ != saved_scaling_) PublishScaling();
}

void LocalEndpoint::PublishScaling() {
  if (endpoint_) endpoint_->SetScaledToZero(scaling_ && scaling_->wanted == 0);
  const absl::Status saved =
      scaling_ == saved_scaling_ ? absl::OkStatus() : SaveScaling(local_.dir(), volume_, scaling_);
  if (saved.ok()) saved_scaling_ = scaling_;
  SetProblem(
      scaling_problem_,
      saved.ok()
          ? process::Problem()
          : process::Problem{"the replicas of volume " + volume_ + " cannot follow the load",
                             std::string(saved.message()), process::Command({"logs", "endpoint"})});
}

bool LocalEndpoint::FinishDrain(int index, process::Millis since) {
  if (!endpoint_) return true;
  const endpoint::EndpointState state = endpoint_->state();
  const bool is_writer = index == endpoint::kWriterIndex;
  const uint32_t sessions = state.draining + (is_writer ? state.writer_sessions : 0);
  if (sessions > 0 &&
      servers::MonotonicMillis() - since < servers::DrainTimeout(spec_.endpoint.pool))
    return false;
  if (is_writer && spec_.endpoint.pool) aborted_ = state.writer_sessions;
  return true;
}

std::optional<endpoint::EndpointState> LocalEndpoint::state() const {
  return endpoint_ ? std::optional(endpoint_->state()) : std::nullopt;
}

endpoint::EndpointReport LocalEndpoint::Report() const {
  constexpr std::array<const char*, 4> kNames = {"running", "pausing", "paused", "waking"};
  if (!endpoint_) return {.is_known = !is_finished()};
  const endpoint::EndpointState now = endpoint_->state();
  process::Problem problem = listen_problem_.what.empty() ? job_problem_ : listen_problem_;
  if (problem.what.empty()) problem = pool_problem_;
  if (problem.what.empty()) problem = relay_problem_;
  if (problem.what.empty()) problem = scaling_problem_;
  return {.is_known = true,
          .generation = spec_.generation,
          .activity = kNames.at(static_cast<size_t>(now.activity)),
          .writer_generation = now.writer_generation.value_or(0),
          .replicas = now.replicas,
          .clients = now.clients,
          .waiting = spec_.endpoint.pool ? pools_.state().waiting : now.waiting,
          .draining = now.draining,
          .held = now.held,
          .waited = waited_,
          .aborted = aborted_,
          .is_pooling = pools_.state().is_running,
          .is_listening = listen_problem_.what.empty(),
          .problem = std::move(problem),
          .objection = objection_,
          .drained = now.drained};
}

}  // namespace hexad::launcher
