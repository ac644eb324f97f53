#include "servers/pool/pool.h"

#include <poll.h>
#include <pwd.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "process/machine/listening_ports.h"
#include "process/machine/run_program.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/engines/pool_access.h"
#include "servers/engines/scripts.h"
#include "servers/server_filter.h"
#include "servers/supervisor_times.h"

namespace hexad::servers {
namespace {

constexpr char kPoolProgram[] = "/usr/sbin/pgbouncer";
constexpr process::Millis kPoolHangTimeout{10'000};
constexpr process::Millis kPoolRestartDelay{1'000};
constexpr process::Millis kPoolProblemShownFor{5'000};

// Descriptors 3 and 4 are PgBouncer's sockets, and a ServerFilter's follow.
constexpr char kPreloadPoolFilter[] = R"sh(
as_user() { "$@"; }
refuse() { echo "hexad: $1.  Next: $2" >&2; exit 1; }
preload_filter /proc/self/fd/5 "$0"
)sh";

// PgBouncer refuses to run as root. It gets SIGKILL when the calling thread exits.
std::vector<std::string> PoolCommand(const Serving& serving) {
  const std::string& user = serving.user;
  std::vector<std::string> command = {"/usr/bin/setpriv"};
  if (!user.empty()) {
    passwd entry{};
    passwd* found = nullptr;
    std::array<char, 4'096> strings{};
    getpwnam_r(user.c_str(), &entry, strings.data(), strings.size(), &found);
    command.insert(command.end(),
                   {"--reuid=" + user, "--clear-groups",
                    "--regid=" + (found == nullptr ? user : absl::StrCat(found->pw_gid))});
  }
  const std::string script = absl::StrCat(
      "unset LD_PRELOAD\n",
      serving.users_dir.empty() ? "" : absl::StrCat(kUserFilterScript, kPreloadPoolFilter),
      R"(exec env -i ${LD_PRELOAD:+LD_PRELOAD=$LD_PRELOAD} LISTEN_PID=$$ LISTEN_FDS=2 "$0" "$1")");
  command.insert(command.end(),
                 {"--pdeathsig=KILL", "/bin/sh", "-c", script, kPoolProgram, kPoolConfigFile});
  return command;
}

// Version 1.21 has the setting, but does not notice that DISCARD ALL removes the statements.
bool CanTrackStatements() {
  const std::string version = process::RunProgram({kPoolProgram, "--version"}).text;
  return version.starts_with("PgBouncer ") && strverscmp(version.c_str(), "PgBouncer 1.22") >= 0;
}

std::string ConsoleText(const ConsoleRows::value_type& row, const char* column) {
  const auto found = row.find(column);
  return found == row.end() ? "" : found->second;
}

uint32_t ConsoleSum(const ConsoleRows::value_type& row,
                    std::initializer_list<const char*> columns) {
  uint32_t sum = 0;
  for (const char* column : columns) {
    if (uint32_t value = 0; absl::SimpleAtoi(ConsoleText(row, column), &value)) sum += value;
  }
  return sum;
}

}  // namespace

absl::Status CheckPoolInstalled() {
  if (access(kPoolProgram, X_OK) == 0) return absl::OkStatus();
  return process::Failed(absl::StatusCode::kNotFound,
                         {"PgBouncer is not installed", absl::StrCat("--pool needs ", kPoolProgram),
                          "apt-get install pgbouncer"});
}

absl::StatusOr<std::unique_ptr<Pool>> Pool::Start(PoolOptions options) {
  RETURN_IF_ERROR(CheckPoolInstalled());
  std::error_code error;
  std::filesystem::create_directories(options.directory, error);
  if (!error) {
    std::filesystem::permissions(options.directory, std::filesystem::perms::owner_all, error);
  }
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + options.directory);
  auto listener = options.listen(absl::StrCat(options.host, ":", options.port));
  if (!listener.ok()) {
    if (process::PortIsFree(options.port)) return listener.status();
    return process::Failed(
        absl::StatusCode::kUnavailable,
        {absl::StrCat("port ", options.port, " is in use by ", process::WhoListensOn(options.port)),
         "",
         "choose another one: " +
             process::Command({"postgres", options.serving.volume, "--port", "PORT"})});
  }
  endpoint::Socket wake(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!wake.is_open()) return absl::ErrnoToStatus(errno, "cannot create an eventfd");
  return std::make_unique<Pool>(std::move(options), *std::move(listener), std::move(wake));
}

Pool::Pool(PoolOptions options, endpoint::Socket listener, endpoint::Socket wake)
    : options_(std::move(options)),
      listener_(std::move(listener)),
      wake_(std::move(wake)),
      thread_([this] { Run(); }) {}

Pool::~Pool() {
  {
    const absl::MutexLock lock(&mutex_);
    is_stopping_ = true;
  }
  Wake();
  thread_.join();
}

absl::StatusOr<std::string> Pool::ReadPassword() const {
  return ReadPoolPassword(options_.serving.recipe_dir, options_.serving.secrets_dir);
}

void Pool::Wake() const { eventfd_write(wake_.fd(), 1); }

void Pool::SetDraining(bool is_draining) {
  const absl::MutexLock lock(&mutex_);
  if (std::exchange(is_draining_, is_draining) == is_draining) return;
  password_ = ReadPassword();
  Wake();
}

void Pool::Tune(int size, int64_t pause_after_ms) {
  const absl::MutexLock lock(&mutex_);
  tuning_ = {.size = size, .idle_timeout = PoolIdleTimeout(pause_after_ms)};
}

PoolState Pool::state() const {
  const absl::MutexLock lock(&mutex_);
  PoolState state = state_;
  if (MonotonicMillis() >= problem_until_) state.problem = absl::OkStatus();
  return state;
}

void Pool::Run() {
  for (process::Millis launch_at{};;) {
    const bool may_launch = !process_ && MonotonicMillis() >= launch_at;
    std::array<pollfd, 2> ready = {{{wake_.fd(), POLLIN, 0}, {listener_.fd(), POLLIN, 0}}};
    poll(ready.data(), may_launch ? 2 : 1, may_launch ? -1 : static_cast<int>(kSteadyTick.count()));
    eventfd_t wakes = 0;
    eventfd_read(wake_.fd(), &wakes);
    {
      const absl::MutexLock lock(&mutex_);
      if (is_stopping_) break;
      if (ready[1].revents != 0) state_.is_running = true;
    }
    absl::Status status;
    if (ready[1].revents != 0) {
      status = Launch();
    } else if (!process_) {
      continue;
    }
    if (process_) status = Watch(process::ProcessIdentity(*process_));
    if (!status.ok() && !process_) launch_at = MonotonicMillis() + kPoolRestartDelay;
    const absl::MutexLock lock(&mutex_);
    state_.is_running = process_.has_value();
    if (!process_) state_.waiting = 0;
    if (status.ok()) continue;
    state_.problem = status;
    problem_until_ = MonotonicMillis() + kPoolProblemShownFor;
  }
  Kill();
}

absl::StatusOr<bool> Pool::UpdateFiles() {
  mutex_.Lock();
  PoolTuning tuning = tuning_;
  absl::StatusOr<std::string> password = password_;
  mutex_.Unlock();
  // A local server creates it at its first start.
  if (!password.ok()) password = ReadPassword();
  if (!password.ok() && !absl::IsNotFound(password.status())) return password.status();
  tuning.tracks_statements = tracks_statements_;
  if (capacity_.is_scarce()) tuning.idle_timeout = process::Millis(100);
  PoolFiles files = MakePoolFiles(options_, password.value_or(""), tuning);
  if (files == files_) return false;
  RETURN_IF_ERROR(WritePoolFiles(files, options_.directory + "/config"));
  files_ = std::move(files);
  return true;
}

absl::Status Pool::Launch() {
  tracks_statements_ = CanTrackStatements();
  files_.clear();
  RETURN_IF_ERROR(UpdateFiles().status());
  ASSIGN_OR_RETURN(const auto console, PoolConsole::Listen(options_.directory));
  ASSIGN_OR_RETURN(const auto filter, ServerFilter::Prepare(options_.serving));
  ASSIGN_OR_RETURN(auto process, process::SpawnInSession(
                                     {.argv = PoolCommand(options_.serving),
                                      .log_file = options_.log,
                                      .directory = options_.directory + "/config",
                                      .sockets = filter.After({listener_.fd(), console.get()})}));
  process_ = std::move(process);
  has_short_lifetime_ = false;
  responded_ = used_ = MonotonicMillis();
  return absl::OkStatus();
}

absl::Status Pool::Watch(const process::ProcessIdentity& process) {
  const auto pools = console_.Run("SHOW POOLS");
  if (!pools.ok()) {
    const bool has_exited = process::StateOf(process) == process::ProcessState::kDown;
    if (!has_exited && MonotonicMillis() - responded_ < kPoolHangTimeout) return absl::OkStatus();
    Kill();
    return absl::UnavailableError(has_exited ? "PgBouncer exited"
                                             : "PgBouncer hung and was killed");
  }
  responded_ = MonotonicMillis();
  Count(*pools);
  const auto has_changed = UpdateFiles();
  absl::Status status = has_changed.status();
  if (has_changed.value_or(false)) {
    status = console_.Run("RELOAD").status();
    has_short_lifetime_ = false;
    if (!status.ok()) files_.clear();  // tries again
  }
  mutex_.Lock();
  const bool is_draining = is_draining_;
  const bool may_stop = responded_ - used_ >= tuning_.idle_timeout;
  mutex_.Unlock();
  if (is_draining != has_short_lifetime_) {
    RETURN_IF_ERROR(
        console_
            .Run(absl::StrCat("SET server_lifetime = ", is_draining ? 0 : kServerLifetimeSeconds))
            .status());
    has_short_lifetime_ = is_draining;
  }
  const absl::Status has_room = is_draining ? absl::OkStatus() : CheckCapacity(*pools);
  if (!has_room.ok()) failed_logins_.clear();
  status.Update(has_room.ok() ? RejectStuckLogins(*pools) : has_room);
  if (may_stop) status.Update(StopIfUnused(process));
  return status;
}

void Pool::Count(const ConsoleRows& pools) {
  const absl::MutexLock lock(&mutex_);
  state_.waiting = 0;
  for (const auto& pool : pools) {
    if (ConsoleText(pool, "database") == "pgbouncer") continue;
    if (ConsoleSum(pool, {"cl_active", "cl_waiting"}) > 0) used_ = responded_;
    state_.waiting += ConsoleSum(pool, {"cl_waiting"});
  }
}

absl::Status Pool::CheckCapacity(const ConsoleRows& pools) {
  ServerCapacity::Use use;
  for (const auto& pool : pools) {
    const uint32_t open = ConsoleSum(pool, {"sv_active", "sv_idle", "sv_used", "sv_tested"});
    use.connections += static_cast<int>(open);
    use.is_refused |=
        open + ConsoleSum(pool, {"sv_login"}) == 0 && ConsoleSum(pool, {"cl_waiting"}) > 0;
  }
  return capacity_.Step(use, MonotonicMillis(), [this]() -> absl::StatusOr<int> {
    mutex_.Lock();
    const absl::StatusOr<std::string> known = password_;
    mutex_.Unlock();
    ASSIGN_OR_RETURN(const std::string password, known.ok() ? known : ReadPassword());
    return CountFreeConnections(
        {options_.UpstreamHost(), options_.upstream_port, kPoolRole, password});
  });
}

// PgBouncer looks a client's password up in the client's database. If that does not exist, the client
// would wait for a minute. A login that the endpoint holds counts as sv_login, so it is not affected.
absl::Status Pool::RejectStuckLogins(const ConsoleRows& pools) {
  constexpr int kMaxFailedLogins = 15;  // a crash of the server causes at most four
  std::map<std::string, int> failed;
  for (const auto& pool : pools) {
    if (ConsoleText(pool, "user") != kPoolRole || ConsoleSum(pool, {"cl_waiting"}) == 0) continue;
    const std::string database = ConsoleText(pool, "database");
    failed[database] = failed_logins_[database] + (ConsoleSum(pool, {"sv_login"}) == 0 ? 1 : 0);
  }
  for (const auto& pool : pools) {
    if (ConsoleSum(pool, {"cl_active", "sv_active", "sv_idle", "sv_used", "sv_tested"}) == 0)
      continue;
    failed.erase(ConsoleText(pool, "database"));
  }
  failed_logins_ = std::move(failed);
  for (const auto& [database, count] : failed_logins_) {
    if (count < kMaxFailedLogins) continue;
    const std::string name =
        absl::StrCat("\"", absl::StrReplaceAll(database, {{"\"", "\"\""}}), "\"");
    // Unless its first command was refused, PgBouncer may hold that database's clients for ever.
    const absl::Status killed = console_.Run("KILL " + name).status();
    if (absl::IsFailedPrecondition(killed)) continue;
    if (killed.ok() && console_.Run("RESUME " + name).ok()) continue;
    Kill();
    return absl::UnavailableError("PgBouncer hung and was killed");
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Pool::IsUnused() {
  ASSIGN_OR_RETURN(const auto lists, console_.Run("SHOW LISTS"));
  uint32_t sockets = 0;
  for (const auto& list : lists) {
    const std::string name = ConsoleText(list, "list");
    if (name == "used_clients" || name == "used_servers") sockets += ConsoleSum(list, {"items"});
  }
  return sockets == 1;  // the console's
}

// SUSPEND stops accepting, so a client that arrives now stays in the socket's queue.
absl::Status Pool::StopIfUnused(const process::ProcessIdentity& process) {
  if (const auto is_unused = IsUnused(); !is_unused.value_or(false)) return is_unused.status();
  if (console_.Run("SUSPEND").ok() && IsUnused().value_or(false)) {
    Kill();
    return absl::OkStatus();
  }
  used_ = MonotonicMillis();
  return process::Signal(process,
                         SIGUSR2);  // RESUME; a suspended console accepts no new connection
}

void Pool::Kill() {
  console_.Disconnect();
  const std::optional<process::ProcessIdentity> process = std::exchange(process_, std::nullopt);
  while (process && process::Signal(*process, SIGKILL).ok())
    std::this_thread::sleep_for(process::Millis(1));
}

}  // namespace hexad::servers
