#include "process/machine/identity.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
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
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/spawn.h"
#include "process/unique_fd.h"

namespace hexad::process {
namespace {

// Empty: it cannot be read, as when the process has ended meanwhile.
std::string ReadAll(const std::string& path) { return ReadFile(path).value_or(""); }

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

// No descriptor, signal disposition or mask is inherited from whoever runs the launcher.
ChildOptions Detached(const SpawnOptions& options, Detach detach) {
  return {.argv = options.argv,
          .environment = options.environment,
          .directory = options.directory,
          .input = "/dev/null",
          .output = options.log_file,
          .errors_to_output = true,
          .descriptors = options.sockets,
          .detach = detach,
          .reset_signals = true};
}

// A session can only be inherited. So a child of ours begins one, starts them all, writes each
// result to a pipe, and ends.
std::vector<Spawned> RunInOneSession(const std::deque<SpawnPlan>& plans) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return {plans.size(), Spawned{.error = errno}};
  const UniqueFd reader(ends[0]);
  UniqueFd writer(ends[1]);
  const pid_t leader = fork();
  if (leader == 0) {
    const int error = setsid() < 0 ? errno : 0;
    for (const SpawnPlan& plan : plans) {
      const Spawned spawned = error == 0 ? plan.Run() : Spawned{.error = error};
      if (TEMP_FAILURE_RETRY(write(writer.get(), &spawned, sizeof spawned)) < 0) break;
    }
    _exit(0);
  }
  std::vector<Spawned> all(plans.size(), Spawned{.error = leader < 0 ? errno : ECHILD});
  writer.Reset();
  for (Spawned& spawned : all) {
    if (TEMP_FAILURE_RETRY(read(reader.get(), &spawned, sizeof spawned)) <= 0) break;
  }
  if (leader > 0) WaitForExit(leader);
  return all;
}

absl::StatusOr<ProcessIdentity> IdentityOf(const SpawnOptions& options, Spawned spawned) {
  if (spawned.error != 0) {
    return Failed(absl::StatusCode::kInternal,
                  {absl::StrCat("cannot start ", options.argv[0]), std::strerror(spawned.error),
                   "build Hexad (cluster-scripts/build), or install it again"});
  }
  // Spawn returned after the exec, so /proc shows the new program. A process that has ended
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

absl::StatusOr<ProcessIdentity> SpawnInSession(const SpawnOptions& options) {
  return IdentityOf(options, Spawn(Detached(options, Detach::kSession)));
}

std::vector<absl::StatusOr<ProcessIdentity>> SpawnTogether(const std::vector<SpawnOptions>& all) {
  if (all.empty()) return {};
  std::deque<SpawnPlan> plans;
  for (const SpawnOptions& options : all) {
    plans.emplace_back(Detached(options, Detach::kGroup));
  }
  std::vector<absl::StatusOr<ProcessIdentity>> identities;
  std::ranges::transform(all, RunInOneSession(plans), std::back_inserter(identities), IdentityOf);
  return identities;
}

std::string OwnExecutable() { return ReadLink("/proc/self/exe"); }

std::vector<std::string> ArgumentsOf(pid_t pid) {
  const std::string line = ReadAll(absl::StrCat("/proc/", pid, "/cmdline"));
  return absl::StrSplit(absl::StripSuffix(line, std::string(1, '\0')), '\0');
}

}  // namespace hexad::process
