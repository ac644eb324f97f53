#include "servers/replicas/replica_run.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/sockets.h"
#include "process/status_macros.h"
#include "servers/endpoint/forwarder.h"
#include "servers/replicas/moving_base.h"
#include "servers/server_filter.h"
#include "servers/server_process.h"

namespace hexad::servers {
namespace {

constexpr process::Millis kReplicaStopTimeout{3'000};
constexpr process::Millis kQuickReplicaStart{3'000};  // probed at every step for this long
constexpr process::Millis kLongestReplicaOpening{5'000};

// If another process takes the port before the server does, the next run gets another one.
absl::StatusOr<int> UnusedLoopbackPort() {
  const process::SocketAddress any_port = process::LoopbackAddress(0);
  const process::UniqueFd probe = process::NewSocket(any_port);
  if (!probe.is_open() || bind(probe.get(), any_port.raw(), any_port.size) != 0) {
    return absl::ErrnoToStatus(errno, "cannot find a free port");
  }
  return process::LocalPort(probe.get());
}

absl::Status RemoveRunDirectory(const std::string& directory) {
  std::error_code error;
  std::filesystem::remove_all(directory, error);
  return absl::ErrnoToStatus(error.value(), "cannot delete " + directory);
}

}  // namespace

ReplicaTime ReplicaClock() {
  return std::chrono::duration_cast<ReplicaTime>(
      std::chrono::steady_clock::now().time_since_epoch());
}

ReplicaRun::ReplicaRun(const ReplicaPlace& place, const absl::StatusOr<ReplicaPrimary>& primary,
                       uint64_t generation, const ReplicaRun* beside)
    : place_(place),
      primary_(primary.value_or(ReplicaPrimary())),
      letter_(beside != nullptr && beside->letter_ == 'a' ? 'b' : 'a'),
      directory_(place.state_dir + "/" + letter_),
      seen_{.generation = generation} {
  const auto port = primary.ok() ? UnusedLoopbackPort() : primary.status();
  if (!port.ok()) {
    Fail(port.status());
    return;
  }
  serving_.volume = place.volume;
  serving_.user = ServerUser(*primary_.engine);
  serving_.users_dir = place.users_dir;
  serving_.temporary = directory_ + "/temporary";
  serving_.recipe_dir = directory_ + "/recipe";
  serving_.port = *port;
  serving_.program_dirs = primary_.program_dirs;
  serving_.secrets_dir = place.secrets_dir;
  if (!place.secrets_dir.empty()) serving_.options = primary_.options;  // for hexad.hba
  const bool is_postgres = primary_.engine->name == "postgres";
  replication_ =
      (is_postgres ? ReplicatePostgres : ReplicateRedis)({.volume = place.volume,
                                                          .index = place.index,
                                                          .letter = letter_,
                                                          .alone = beside == nullptr,
                                                          .port = *port,
                                                          .primary = primary_.access,
                                                          .server_options = primary_.options});
  if (is_postgres) base_ = std::make_unique<MovingBase>(directory_ + "/overlay");
}

ReplicaRun::~ReplicaRun() { End(); }

std::unique_ptr<Replication> ReplicaRun::End() {
  StopServer();
  process_.reset();
  guard_.reset();
  base_.reset();
  if (const absl::Status removed = RemoveRunDirectory(directory_); !removed.ok()) {
    place_.log(std::string(removed.message()));
  }
  if (replication_ == nullptr) return nullptr;
  const absl::Status released = replication_->Release();
  if (released.ok()) {
    replication_.reset();
  } else {
    place_.log(absl::StrCat("its slot is dropped later: ", released.message()));
  }
  return std::move(replication_);
}

// Unlike SIGKILL, the mount's stop signal lets PostgreSQL remove its shared memory.
void ReplicaRun::StopServer() {
  if (!process_) return;
  for (const int number : {base_ == nullptr ? SIGKILL : SIGTERM, SIGKILL}) {
    process::Signal(*process_, number).IgnoreError();  // the wait shows whether it has exited
    process::Signal(*process_, SIGCONT).IgnoreError();
    const absl::Status exited = process::WaitUntil(
        {"its server to exit", has_opened_ ? kReplicaStopTimeout : kReplicaStopTimeout / 3, ""},
        [this]() -> absl::StatusOr<bool> {
          return process::StateOf(*process_) == process::ProcessState::kDown;
        });
    if (exited.ok()) return;
    place_.log(process::ProblemOf(exited).what);
  }
}

void ReplicaRun::NoteDefect(RunDefect defect) { seen_.defect = std::max(seen_.defect, defect); }

void ReplicaRun::Fail(absl::Status why) {
  failure_ = std::move(why);
  NoteDefect(RunDefect::kExited);
}

// A standby would continue on a backtracked primary's log, and keep the rows that were undone.
absl::StatusOr<int> ReplicaRun::StartGuard() {
  ASSIGN_OR_RETURN(auto forwarder, endpoint::Forwarder::Start());
  forwarder_ = std::move(forwarder);
  guard_ = std::make_unique<endpoint::Endpoint>(
      *forwarder_,
      endpoint::EndpointOptions{.guard = [base = base_.get()] { return base->ConfirmHistory(); }});
  const PrimaryAccess& primary = primary_.access;
  const bool is_ipv6 = primary.host.find(':') != std::string::npos;
  RETURN_IF_ERROR(
      guard_->Offer({.address = absl::StrCat(is_ipv6 ? "[" + primary.host + "]" : primary.host, ":",
                                             primary.port)}));
  return guard_->Listen(endpoint::Route::kWriter, "127.0.0.1:0");
}

std::vector<std::string> ReplicaRun::OverlayCommand() const {
  std::vector<std::string> command = {place_.bin_dir + "/hexad-mount",
                                      "--topology",
                                      place_.topology_file,
                                      "--volume",
                                      place_.volume,
                                      "--overlay",
                                      directory_ + "/overlay",
                                      "--dir",
                                      serving_.user.empty() ? directory_ + "/files" : kServerFolder,
                                      "--reader-name",
                                      "replica " + ReplicaName(place_.volume, place_.index),
                                      "--serves",
                                      primary_.engine->name,
                                      "--stop-signal",
                                      absl::StrCat(SIGQUIT),
                                      "--private"};
  if (!place_.tls_dir.empty()) command.insert(command.end(), {"--tls", place_.tls_dir});
  primary_.cache.AppendFlagsTo(command);
  command.emplace_back("--");
  return command;
}

// Also OK if it has to wait.
absl::Status ReplicaRun::Start() {
  auto source = replication_->Prepare();
  if (!source.ok() || !*source) return source.status();
  serving_.replica = **std::move(source);
  serving_.replica->host = base_ == nullptr ? primary_.access.host : "127.0.0.1";
  ASSIGN_OR_RETURN(const auto port,
                   base_ == nullptr ? absl::StatusOr<int>(primary_.access.port) : StartGuard());
  serving_.replica->port = port;
  absl::Status prepared = RemoveRunDirectory(directory_);
  if (prepared.ok()) prepared = PrepareServerDirectories(serving_);
  if (!prepared.ok()) return prepared;
  std::error_code error;
  std::filesystem::create_directory(directory_ + "/files", error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + directory_ + "/files");
  ASSIGN_OR_RETURN(const auto recipe, CommandToServe(*primary_.engine, serving_));
  std::vector<std::string> command = {"/usr/bin/setpriv", "--pdeathsig", "KILL"};
  if (base_ != nullptr) std::ranges::move(OverlayCommand(), std::back_inserter(command));
  command.insert(command.end(), recipe.begin(), recipe.end());
  ASSIGN_OR_RETURN(const auto filter, ServerFilter::Prepare(serving_));
  ASSIGN_OR_RETURN(auto process, process::SpawnInSession({.argv = command,
                                                          .log_file = place_.log_file,
                                                          .directory = "/",
                                                          .sockets = filter.After()}));
  process_ = std::move(process);
  spawned_at_ = ReplicaClock();
  return absl::OkStatus();
}

void ReplicaRun::Step(ReplicaTime sample_interval) {
  if (seen_.defect >= RunDefect::kStuck) return;
  if (!process_) {
    if (absl::Status started = Start(); !started.ok()) Fail(std::move(started));
    return;
  }
  if (process::StateOf(*process_) == process::ProcessState::kDown) {
    const absl::Status refusal = RecipeRefusal(*primary_.engine, serving_);
    Fail(refusal.ok() ? process::Failed(
                            absl::StatusCode::kAborted,
                            {"its server exited", "its log says: " + place_.last_log_lines(), ""})
                      : refusal);
    return;
  }
  const ReplicaTime now = ReplicaClock();
  const bool is_opening = !lag_ && now - spawned_at_ < kQuickReplicaStart;
  if (is_opening || now - sampled_at_ >= sample_interval) Sample();
  if (base_ != nullptr) StepBase();
}

void ReplicaRun::Sample() {
  sampled_at_ = ReplicaClock();
  obstacle_.clear();
  const auto primary = replication_->AskPrimary();
  seen_.reaches_primary = primary.ok();
  if (primary.ok()) {
    meter_.NotePrimary(primary->position, sampled_at_);
    NoteDefect(primary->defect);
  } else if (absl::IsFailedPrecondition(primary.status())) {
    return Fail(primary.status());
  } else {
    obstacle_ = absl::StrCat("the primary cannot be asked: ", primary.status().message());
  }
  SampleStandby();
  const ReplicaTime now = ReplicaClock();
  seen_.fresh_at = meter_.fresh_at();
  if (seen_.fresh_at) lag_ = now - *seen_.fresh_at;
  if (has_opened_ || !primary.ok() || !primary->streams || !obstacle_.empty()) {
    closed_since_.reset();
  } else if (!closed_since_) {
    closed_since_ = now;
  }
}

// A short wait for the newest sample measures a small lag better than the interval can.
void ReplicaRun::SampleStandby() {
  for (process::Millis pause(1);; pause *= 2) {
    const auto standby = replication_->AskStandby();
    if (!standby.ok()) {
      obstacle_ = absl::StrCat("it cannot be asked: ", standby.status().message());
      if (!absl::IsUnauthenticated(standby.status())) return;
      return Fail(
          process::Failed(absl::StatusCode::kFailedPrecondition,
                          {"it rejects its supervisor's login",
                           std::string(standby.status().message()), primary_.access.login_help}));
    }
    NoteDefect(standby->defect);
    seen_.ready_at = standby->is_ready ? std::optional(ReplicaClock()) : std::nullopt;
    if (!standby->is_ready) return;
    has_opened_ = true;
    meter_.NoteReplayed(standby->position);
    if (meter_.is_caught_up() || pause > process::Millis(8)) return;
    std::this_thread::sleep_for(pause);
  }
}

void ReplicaRun::StepBase() {
  const ReplicaTime now = ReplicaClock();
  base_->PollStatus(now);
  // After an incomplete sample, the move's queries would only time out as well.
  const absl::Status moved =
      has_opened_ && obstacle_.empty() ? base_->Move(*replication_, now) : absl::OkStatus();
  if (!moved.ok() && now >= quiet_until_) {
    quiet_until_ = now + std::chrono::minutes(1);
    place_.log(absl::StrCat("its base did not move: ", moved.message()));
  }
  if (!base_->status()) return;
  if (base_->status()->hold_lost) NoteDefect(RunDefect::kBaseLost);
  if (base_->status()->backtracked) NoteDefect(RunDefect::kBacktracked);
}

bool ReplicaRun::waits_for_transaction() const {
  return closed_since_ && sampled_at_ - *closed_since_ >= kLongestReplicaOpening;
}

void ReplicaRun::Describe(ReplicaReport& report) const {
  if (!process_) return;
  report.port = serving_.port;
  report.process = *process_;
  if (lag_) report.lag_us = lag_->count();
  if (base_ == nullptr || !base_->status()) return;
  report.base_taken_at_ms =
      std::chrono::duration_cast<process::Millis>(base_->base_taken_at()).count();
  report.local_bytes = base_->status()->local_bytes;
  report.base_moves = base_->status()->moves;
}

}  // namespace hexad::servers
