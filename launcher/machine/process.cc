#include "launcher/machine/process.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstring>
#include <deque>
#include <fstream>
#include <iterator>
#include <sstream>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "control/base/explain.h"
#include "process/read_file.h"

namespace hexad::launcher {
namespace {

// Empty: it cannot be read, as when the process has ended meanwhile.
std::string ReadAll(const std::string& path) { return hexad::process::ReadFile(path).value_or(""); }

std::string BootId() {
  static const std::string id(
      absl::StripAsciiWhitespace(ReadAll("/proc/sys/kernel/random/boot_id")));
  return id;
}

std::string ReadLink(const std::string& path) {
  char target[PATH_MAX];
  const ssize_t length = readlink(path.c_str(), target, sizeof target);
  if (length < 0) return "";
  // A binary that was rebuilt while its process runs still names the same program.
  return std::string(absl::StripSuffix(absl::string_view(target, length), " (deleted)"));
}

// A killed process's first thread may be dead while others are not yet: until the last has gone,
// its ports and files are still taken.
bool OtherThreadsLive(pid_t pid) {
  DIR* tasks = opendir(absl::StrCat("/proc/", pid, "/task").c_str());
  if (tasks == nullptr) return false;
  int threads = 0;
  while (const dirent* entry = readdir(tasks)) threads += entry->d_name[0] != '.' ? 1 : 0;
  closedir(tasks);
  return threads > 1;
}

struct Spawned {
  int error = 0;
  pid_t pid = 0;
};

// All that posix_spawn needs, released on every path out. `options` must outlive it.
class SpawnPlan {
 public:
  enum class Apart : int16_t { kSession = POSIX_SPAWN_SETSID, kGroup = POSIX_SPAWN_SETPGROUP };

  SpawnPlan(const SpawnOptions& options, Apart apart) {
    posix_spawn_file_actions_init(&actions_);
    posix_spawnattr_init(&attributes_);
    SendOutputTo(options.log_file);
    PassOnly(options.sockets);
    WorkIn(options.directory);
    Detach(apart);
    for (const std::string& word : options.argv) argv_.push_back(const_cast<char*>(word.c_str()));
    argv_.push_back(nullptr);
    // The first of two equal keys counts.
    for (const std::string& pair : options.environment) {
      environment_.push_back(const_cast<char*>(pair.c_str()));
    }
    for (char** pair = environ; *pair != nullptr; ++pair) environment_.push_back(*pair);
    environment_.push_back(nullptr);
  }
  ~SpawnPlan() {
    posix_spawnattr_destroy(&attributes_);
    posix_spawn_file_actions_destroy(&actions_);
  }
  SpawnPlan(const SpawnPlan&) = delete;
  SpawnPlan& operator=(const SpawnPlan&) = delete;

  // Allocates nothing, so it may follow a fork.
  Spawned Run() const {
    Spawned spawned;
    spawned.error = posix_spawn(&spawned.pid, argv_[0], &actions_, &attributes_, argv_.data(),
                                environment_.data());
    return spawned;
  }

 private:
  void SendOutputTo(const std::string& log_file) {
    posix_spawn_file_actions_addopen(&actions_, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&actions_, STDOUT_FILENO, log_file.c_str(),
                                     O_WRONLY | O_CREAT | O_APPEND, 0600);
    posix_spawn_file_actions_adddup2(&actions_, STDOUT_FILENO, STDERR_FILENO);
  }

  // Each takes a detour, because its target may be the number of another one.
  void PassOnly(const std::vector<int>& sockets) {
    constexpr int kFirst = STDERR_FILENO + 1;
    const int count = static_cast<int>(sockets.size());
    int spare = kFirst + count;
    for (const int socket : sockets) spare = std::max(spare, socket + 1);
    for (int i = 0; i < count; ++i) {
      posix_spawn_file_actions_adddup2(&actions_, sockets[i], spare + i);
    }
    for (int i = 0; i < count; ++i) {
      posix_spawn_file_actions_adddup2(&actions_, spare + i, kFirst + i);
    }
    posix_spawn_file_actions_addclosefrom_np(&actions_, kFirst + count);
  }

  void WorkIn(const std::string& directory) {
    if (!directory.empty()) posix_spawn_file_actions_addchdir_np(&actions_, directory.c_str());
  }

  // No signal disposition or mask is inherited from whoever runs the launcher.
  void Detach(Apart apart) {
    sigset_t none;
    sigset_t every;
    sigemptyset(&none);
    sigfillset(&every);
    posix_spawnattr_setsigmask(&attributes_, &none);
    posix_spawnattr_setsigdefault(&attributes_, &every);
    posix_spawnattr_setflags(
        &attributes_, static_cast<int16_t>(apart) | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  }

  posix_spawn_file_actions_t actions_;
  posix_spawnattr_t attributes_;
  std::vector<char*> argv_;
  std::vector<char*> environment_;
};

// A session can only be inherited. So a child of ours begins one, starts them all, writes each
// result to a pipe, and ends.
std::vector<Spawned> RunInOneSession(const std::deque<SpawnPlan>& plans) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return {plans.size(), Spawned{.error = errno}};
  const pid_t leader = fork();
  if (leader == 0) {
    const int error = setsid() < 0 ? errno : 0;
    for (const SpawnPlan& plan : plans) {
      const Spawned spawned = error == 0 ? plan.Run() : Spawned{.error = error};
      if (TEMP_FAILURE_RETRY(write(ends[1], &spawned, sizeof spawned)) < 0) break;
    }
    _exit(0);
  }
  std::vector<Spawned> all(plans.size(), Spawned{.error = leader < 0 ? errno : ECHILD});
  close(ends[1]);
  for (Spawned& spawned : all) {
    if (TEMP_FAILURE_RETRY(read(ends[0], &spawned, sizeof spawned)) <= 0) break;
  }
  close(ends[0]);
  if (leader > 0) TEMP_FAILURE_RETRY(waitpid(leader, nullptr, 0));
  return all;
}

absl::StatusOr<ProcessIdentity> IdentityOf(const SpawnOptions& options, Spawned spawned) {
  if (spawned.error != 0) {
    return control::Failed(
        absl::StatusCode::kInternal,
        {absl::StrCat("cannot start ", options.argv[0]), std::strerror(spawned.error),
         "build Hexad (cluster-scripts/build), or install it again"});
  }
  // posix_spawn returned after the exec, so /proc shows the new program. A process that has ended
  // already is known by its pid alone, and is down for every later question.
  if (const auto process = Inspect(spawned.pid)) return process->identity;
  return ProcessIdentity{
      .pid = spawned.pid, .start_ticks = 0, .exe = options.argv[0], .boot_id = BootId()};
}

}  // namespace

std::optional<RunningProcess> Inspect(pid_t pid) {
  const std::string proc = absl::StrCat("/proc/", pid);
  const std::string stat = ReadAll(proc + "/stat");
  // "41021 (any text, even with parentheses) S ...": the fields begin after the last ')'.
  const size_t name_end = stat.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  const std::vector<std::string> fields =
      absl::StrSplit(absl::string_view(stat).substr(name_end + 1), ' ', absl::SkipEmpty());
  constexpr size_t kState = 0;       // field 3 of proc(5)
  constexpr size_t kStartTime = 19;  // field 22
  RunningProcess process;
  if (fields.size() <= kStartTime) return std::nullopt;
  if ((fields[kState] == "Z" || fields[kState] == "X") && !OtherThreadsLive(pid)) {
    return std::nullopt;
  }
  process.stopped = fields[kState] == "T";
  process.identity.pid = pid;
  if (!absl::SimpleAtoi(fields[kStartTime], &process.identity.start_ticks)) return std::nullopt;
  process.identity.exe = ReadLink(proc + "/exe");
  process.identity.boot_id = BootId();
  return process;
}

ProcessState StateOf(const ProcessIdentity& identity) {
  if (identity.pid <= 0) return ProcessState::kDown;
  waitpid(identity.pid, nullptr, WNOHANG);
  const auto process = Inspect(identity.pid);
  if (!process || process->identity != identity) return ProcessState::kDown;
  return process->stopped ? ProcessState::kPaused : ProcessState::kUp;
}

absl::Status Signal(const ProcessIdentity& identity, int signal) {
  if (StateOf(identity) == ProcessState::kDown) {
    return absl::NotFoundError(absl::StrCat("pid ", identity.pid, " has ended"));
  }
  if (kill(identity.pid, signal) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, absl::StrCat("kill(", identity.pid, ", ", signal, ")"));
}

absl::StatusOr<ProcessIdentity> Spawn(const SpawnOptions& options) {
  return IdentityOf(options, SpawnPlan(options, SpawnPlan::Apart::kSession).Run());
}

std::vector<absl::StatusOr<ProcessIdentity>> SpawnTogether(const std::vector<SpawnOptions>& all) {
  if (all.empty()) return {};
  std::deque<SpawnPlan> plans;
  for (const SpawnOptions& options : all) plans.emplace_back(options, SpawnPlan::Apart::kGroup);
  std::vector<absl::StatusOr<ProcessIdentity>> identities;
  std::ranges::transform(all, RunInOneSession(plans), std::back_inserter(identities), IdentityOf);
  return identities;
}

std::string OwnExecutable() { return ReadLink("/proc/self/exe"); }

std::vector<std::string> ArgumentsOf(pid_t pid) {
  const std::string line = ReadAll(absl::StrCat("/proc/", pid, "/cmdline"));
  return absl::StrSplit(absl::StripSuffix(line, std::string(1, '\0')), '\0');
}

}  // namespace hexad::launcher
