#include "compute/files/mount/keeper.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/read_file.h"

namespace hexad::compute::files {
namespace {

constexpr char kKeeperName[] = "hexad-keeper";
// The mount sends it to the keeper, and so does the kernel when the mount dies.
constexpr int kKillAllSignal = SIGUSR2;
constexpr int kSignalled = 128;
constexpr timespec kKillAgainAfter{0, 100'000'000};

std::vector<pid_t> Children() {
  std::vector<pid_t> children;
  const std::string parent = absl::StrCat(getpid());
  std::error_code error;
  for (std::filesystem::directory_iterator all("/proc", error), end; !error && all != end;
       all.increment(error)) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(all->path().filename().string(), &pid)) continue;
    const std::string stat = process::ReadFile(all->path() / "stat").value_or("");
    // "41021 (any text, even with parentheses) S 1 ...": the parent is the second behind the name.
    const size_t name_end = stat.rfind(')');
    if (name_end == std::string::npos) continue;
    const std::vector<std::string> fields =
        absl::StrSplit(stat.substr(name_end + 1), ' ', absl::SkipEmpty());
    if (fields.size() > 1 && fields[1] == parent) children.push_back(pid);
  }
  return children;
}

// Returns false if there is no child that this process may kill.
bool KillChildren() {
  bool has_killed = false;
  for (const pid_t child : Children()) has_killed |= kill(child, SIGKILL) == 0;
  return has_killed;
}

// A child that has ended and is not reaped yet.
struct EndedChild {
  pid_t pid = 0;
  int code = 0;
};

std::optional<EndedChild> FindEndedChild() {
  siginfo_t child{};
  if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) != 0 || child.si_pid == 0) return {};
  const bool has_exited = child.si_code == CLD_EXITED;
  return EndedChild{child.si_pid, has_exited ? child.si_status : kSignalled + child.si_status};
}

bool HasChildren() {
  siginfo_t child{};
  return waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) == 0;
}

std::optional<int> ReadReport(int pipe) {
  int number = 0;
  if (read(pipe, &number, sizeof number) != sizeof number) return std::nullopt;
  return number;
}

// The launcher and people find mounts by their names and command lines.
void TakeKeeperName() {
  prctl(PR_SET_NAME, kKeeperName);
  const size_t length = process::ReadFile("/proc/self/cmdline").value_or("").size();
  // It points at argv[0], and the other arguments follow it in memory.
  std::memset(program_invocation_name, 0, length);
  std::snprintf(program_invocation_name, length, "%s", kKeeperName);
}

// The keeper's own side. All signals are blocked, and it takes them one by one.
class KeeperProcess {
 public:
  KeeperProcess(pid_t mount, int reports) : mount_(mount), reports_(reports) {
    sigfillset(&signals_);
  }

  [[noreturn]] void Run(const std::function<void(pid_t)>& run) {
    sigprocmask(SIG_SETMASK, &signals_, nullptr);
    signal(SIGCHLD, SIG_DFL);  // ignored, it would discard the command's code
    setpgid(0, 0);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    prctl(PR_SET_PDEATHSIG, kKillAllSignal);
    if (getppid() != mount_) _exit(0);
    ForkCommand(run);
    TakeKeeperName();
    ReleaseFiles();
    Report(command_);
    Watch();
    // Each child that ends may leave children of its own.
    for (Reap(); HasChildren() && KillChildren(); Reap()) {
      sigtimedwait(&signals_, nullptr, &kKillAgainAfter);
    }
    _exit(0);
  }

 private:
  void ForkCommand(const std::function<void(pid_t)>& run) {
    const pid_t keeper = getpid();
    command_ = fork();
    if (command_ < 0) _exit(1);
    if (command_ == 0) run(keeper);
    setpgid(command_, command_);
  }

  // The keeper must keep no pipe open, and no folder busy.
  void ReleaseFiles() {
    reports_ = dup2(reports_, 0);
    closefrom(1);
    if (chdir("/") != 0) _exit(1);
  }

  // Returns when the mount has ended or asks for the end, or when no descendant is left.
  void Watch() {
    for (; HasChildren(); Reap()) {
      const int signal = sigwaitinfo(&signals_, nullptr);
      if (signal == kKillAllSignal) return;
      const bool asks_to_stop =
          signal == SIGTERM || signal == SIGINT || signal == SIGQUIT || signal == SIGHUP;
      if (asks_to_stop && command_ > 0) kill(command_, signal);
    }
  }

  void Reap() {
    while (const std::optional<EndedChild> child = FindEndedChild()) {
      // Report first: if the keeper is killed in between, the mount reaps the command.
      if (child->pid == command_) {
        Report(child->code);
        if (getppid() == mount_) kill(mount_, SIGCHLD);
        command_ = 0;
      }
      waitpid(child->pid, nullptr, 0);
    }
    // Ctrl-Z: the shell knows the mount alone, and would wait for ever.
    siginfo_t stopped{};
    if (command_ > 0 && waitid(P_PID, command_, &stopped, WSTOPPED | WNOHANG) == 0 &&
        stopped.si_pid != 0) {
      kill(-command_, SIGCONT);
    }
  }

  // It fails only if the mount has died, which kKillAllSignal tells.
  void Report(int number) const {
    [[maybe_unused]] const ssize_t written = write(reports_, &number, sizeof number);
  }

  const pid_t mount_;
  int reports_;
  pid_t command_ = 0;  // 0 once it is reaped
  sigset_t signals_{};
};

}  // namespace

absl::StatusOr<std::unique_ptr<Keeper>> Keeper::Start(const std::function<void(pid_t)>& run) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::array<int, 2> pipe{};
  if (pipe2(pipe.data(), O_CLOEXEC) != 0) return absl::ErrnoToStatus(errno, "pipe");
  auto keeper = std::unique_ptr<Keeper>(new Keeper);
  keeper->reports_ = pipe[0];
  const pid_t mount = getpid();
  keeper->keeper_ = fork();
  if (keeper->keeper_ == 0) {
    KeeperProcess(mount, pipe[1]).Run([&](pid_t parent) {
      close(pipe[1]);  // the mount must see the pipe's end if the keeper dies
      run(parent);
    });
  }
  const int error = errno;
  close(pipe[1]);
  if (keeper->keeper_ < 0) return absl::ErrnoToStatus(error, "fork");
  const std::optional<int> command = ReadReport(pipe[0]);
  if (!command.has_value()) return absl::InternalError("cannot fork a process for the command");
  keeper->command_ = *command;
  fcntl(pipe[0], F_SETFL, O_NONBLOCK);
  return keeper;
}

Keeper::~Keeper() { close(reports_); }

std::optional<int> Keeper::CommandEnded() {
  bool has_lost_keeper = false;
  while (const std::optional<EndedChild> child = FindEndedChild()) {
    waitpid(child->pid, nullptr, 0);
    if (child->pid == command_ && !code_.has_value()) code_ = child->code;
    if (child->pid == keeper_) {
      keeper_ = 0;
      has_lost_keeper = true;
    }
  }
  if (!code_.has_value()) code_ = ReadReport(reports_);
  // A command that has changed its user has lost its parent-death signal.
  if (has_lost_keeper && !code_.has_value()) kill(command_, SIGKILL);
  return code_;
}

bool Keeper::KillDescendants() {
  CommandEnded();
  if (keeper_ == 0) return KillChildren();
  // The keeper ends last, so the descendants also die if this process is killed now.
  kill(keeper_, kKillAllSignal);
  return true;
}

}  // namespace hexad::compute::files
