#include "cli/chaos/keeper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>
#include <thread>

#include "absl/strings/str_cat.h"
#include "cli/interrupt.h"
#include "cli/started_processes.h"
#include "launcher/machine/process.h"
#include "process/messages/explain.h"
#include "process/spawn.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"

namespace hexad::chaos {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kTimeToReport{3};
constexpr std::chrono::seconds kTimeToStop{8};

absl::StatusOr<pid_t> StartHexad(process::ChildOptions options) {
  options.argv.insert(options.argv.begin(), launcher::OwnExecutable());
  const process::Spawned child = process::Spawn(options);
  if (child.error != 0) return absl::ErrnoToStatus(child.error, "cannot start " + options.argv[0]);
  return child.pid;
}

// Returns the child's wait status, or nothing once `gives_up`. It also reaps adopted processes.
std::optional<int> AwaitChild(pid_t child, const std::function<bool()>& gives_up) {
  while (true) {
    int status = 0;
    const pid_t ended = waitpid(-1, &status, WNOHANG);
    if (ended == child) return status;
    if (ended > 0) continue;
    if (gives_up()) return std::nullopt;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

std::optional<int> AwaitChild(pid_t child, Clock::duration timeout) {
  return AwaitChild(child, [end = Clock::now() + timeout] { return Clock::now() >= end; });
}

absl::StatusOr<int> ExitCodeOf(std::optional<int> status) {
  if (!status) return absl::CancelledError("interrupted");
  if (WIFEXITED(*status)) return WEXITSTATUS(*status);
  return absl::AbortedError(absl::StrCat("the run was ended by signal ", WTERMSIG(*status)));
}

// The command holds the other end of our standard input, and writes nothing to it.
bool CommandHasEnded() {
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return poll(&input, 1, 0) > 0 || cli::Interrupted();
}

// Each process that dies leaves its children to us.
bool KillDescendants() {
  const auto are_gone = [] {
    cli::KillStarted(cli::Started::kAll);
    return waitpid(-1, nullptr, WNOHANG) < 0 && errno == ECHILD;
  };
  const Clock::time_point end = Clock::now() + kTimeToStop;
  AwaitChild(/*child=*/-2, [&] { return are_gone() || Clock::now() >= end; });
  return are_gone();
}

// This also gives back the cluster's ports, and lets a database server free its shared memory.
void WipeCluster(const std::string& directory) {
  const auto down = StartHexad({.argv = {"down", "--wipe", "--ignore-protection", "--ignore-backup",
                                         "--ignore-mirror", "--dir", ClusterIn(directory)},
                                .output = std::string("/dev/null"),
                                .errors_to_output = true});
  if (down.ok()) AwaitChild(*down, kTimeToStop);
}

// Only the result counts: the first wipe may fail on a cluster that is half started or still broken.
absl::Status RemoveEverything(const std::string& directory) {
  WipeCluster(directory);
  KillDescendants();
  std::error_code error;
  if (std::filesystem::exists(ClusterIn(directory), error)) WipeCluster(directory);
  const bool are_gone = KillDescendants();
  std::filesystem::remove_all(directory, error);
  if (are_gone && !error) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kInternal,
      {"the run in " + directory + " is not removed completely",
       are_gone ? error.message() : "a process that it started cannot be killed", ""});
}

// A database server's own user must be able to enter it.
absl::StatusOr<std::string> MakeDirectory() {
  const char* chosen = std::getenv("TMPDIR");
  const std::string parent = chosen == nullptr || *chosen == '\0' ? "/tmp" : chosen;
  std::string directory = std::filesystem::absolute(parent) / "hexad-chaos-XXXXXX";
  if (mkdtemp(directory.data()) != nullptr && chmod(directory.c_str(), 0711) == 0) return directory;
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {"cannot make a directory for the cluster in " + parent,
                          std::generic_category().message(errno), "set TMPDIR to another place"});
}

}  // namespace

absl::StatusOr<int> StartKeeper(std::vector<std::string> words) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return absl::ErrnoToStatus(errno, "cannot make a pipe");
  const process::UniqueFd read_end(ends[0]);
  process::UniqueFd write_end(ends[1]);
  words.insert(words.begin() + 1, kKeeperFlag);
  ASSIGN_OR_RETURN(
      const pid_t keeper,
      StartHexad({.argv = words, .input = read_end.get(), .detach = process::Detach::kSession}));
  return ExitCodeOf(AwaitChild(keeper, [&] {
    if (cli::Interrupted()) write_end.Reset();
    return false;
  }));
}

absl::StatusOr<int> Keep(std::vector<std::string> words) {
  if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0)
    return absl::ErrnoToStatus(errno, "cannot adopt processes");
  ASSIGN_OR_RETURN(const std::string directory, MakeDirectory());
  std::erase(words, kKeeperFlag);
  words.insert(words.begin() + 1, {kInsideFlag, directory});
  const auto run = StartHexad({.argv = words, .input = std::string("/dev/null")});
  std::optional<int> status = run.ok() ? AwaitChild(*run, CommandHasEnded) : std::nullopt;
  if (run.ok() && !status) {
    kill(*run, SIGTERM);
    status = AwaitChild(*run, kTimeToReport);
    if (!status) kill(*run, SIGKILL);
  }
  RETURN_IF_ERROR(RemoveEverything(directory));
  RETURN_IF_ERROR(run.status());
  return ExitCodeOf(status);
}

}  // namespace hexad::chaos
