#include "files/mount/keeper.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "process/read_file.h"

namespace hexad::compute::files {
namespace {

constexpr char kKeeperName[] = "hexad-keeper";
// The mount sends it to the keeper, and so does the kernel when the mount dies.
constexpr int kKillAllSignal = SIGUSR2;
constexpr int kSignalled = 128;
constexpr timespec kKillAgainAfter{0, 100'000'000};
// Bounds the delay after a suspend, which sigtimedwait does not count.
constexpr Duration kLeaseCheckInterval = Duration::Millis(100);
constexpr Duration kHungMountTimeout = Duration::Millis(300);

std::multimap<pid_t, pid_t> ChildrenByParent() {
  std::multimap<pid_t, pid_t> children;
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
    pid_t parent = 0;
    if (fields.size() > 1 && absl::SimpleAtoi(fields[1], &parent)) children.emplace(parent, pid);
  }
  return children;
}

// Kills all generations at once: a parent that waits for a hung mount does not die, and its children
// would keep answering clients. Returns false if there is no child that this process may kill.
bool KillChildren() {
  bool has_killed = false;
  std::multimap<pid_t, pid_t> children = ChildrenByParent();
  std::vector<pid_t> tree = {getpid()};
  for (size_t i = 0; i < tree.size(); ++i) {
    while (const auto child = children.extract(tree[i])) {
      has_killed |= kill(child.mapped(), SIGKILL) == 0 && i == 0;
      tree.push_back(child.mapped());
    }
  }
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
  KeeperProcess(pid_t mount, int reports, LeaseDeadline* lease)
      : mount_(mount), reports_(reports), lease_(lease) {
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
    KillAll();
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

  // Returns when the mount has ended or asks for the end, the lease has expired, or no descendant
  // is left.
  void Watch() {
    for (; HasChildren() && !LeaseExpired(); Reap()) {
      const int signal = NextSignal();
      if (signal == kKillAllSignal) return;
      const bool asks_to_stop =
          signal == SIGTERM || signal == SIGINT || signal == SIGQUIT || signal == SIGHUP;
      if (asks_to_stop && command_ > 0) kill(command_, signal);
    }
  }

  bool LeaseExpired() const { return lease_ != nullptr && lease_->HasExpired(); }

  // Returns -1 when the lease is due for a check.
  int NextSignal() const {
    if (lease_ == nullptr) return sigwaitinfo(&signals_, nullptr);
    const Duration remaining = lease_->Remaining().value_or(kLeaseCheckInterval);
    const timespec timeout{0, std::min(remaining, kLeaseCheckInterval).nanos()};
    return sigtimedwait(&signals_, nullptr, &timeout);
  }

  // A killed process keeps its sockets until the mount answers its last request. After the lease,
  // the next server may need that port, so a mount that does not answer is killed too.
  void KillAll() {
    Instant kill_mount_at = Instant::Never();
    // Repeated, because a descendant may fork during the scan.
    for (Reap(); HasChildren() && KillChildren(); Reap()) {
      if (LeaseExpired() && getppid() == mount_) {
        const Instant now = LeaseClockNow();
        kill_mount_at = std::min(kill_mount_at, now + kHungMountTimeout);
        kill(mount_, now < kill_mount_at ? SIGCHLD : SIGKILL);
      }
      sigtimedwait(&signals_, nullptr, &kKillAgainAfter);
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
  LeaseDeadline* const lease_;
  pid_t command_ = 0;  // 0 once it is reaped
  sigset_t signals_{};
};

}  // namespace

absl::StatusOr<std::unique_ptr<Keeper>> Keeper::Start(const std::function<void(pid_t)>& run,
                                                      LeaseDeadline* lease) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::array<int, 2> pipe{};
  if (pipe2(pipe.data(), O_CLOEXEC) != 0) return absl::ErrnoToStatus(errno, "pipe");
  auto keeper = std::unique_ptr<Keeper>(new Keeper);
  keeper->reports_ = pipe[0];
  const pid_t mount = getpid();
  keeper->keeper_ = fork();
  if (keeper->keeper_ == 0) {
    KeeperProcess(mount, pipe[1], lease).Run([&](pid_t parent) {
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
  kill(keeper_, SIGCONT);
  return true;
}

}  // namespace hexad::compute::files
