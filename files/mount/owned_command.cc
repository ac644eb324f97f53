#include "files/mount/owned_command.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "process/read_file.h"

namespace hexad::compute::files {
namespace {

constexpr int kCannotRun = 126;
constexpr int kNotFound = 127;
constexpr std::chrono::milliseconds kPause{5};

struct User {
  std::string name;
  std::string home;
  uid_t id = 0;
  gid_t group = 0;
};

[[noreturn]] void Fail(const char* what, int code) {
  std::fprintf(stderr, "hexad-mount: %s: %s\n", what, std::strerror(errno));
  _exit(code);
}

void Become(const User& user) {
  if (user.name.empty()) return;
  if (initgroups(user.name.c_str(), user.group) != 0 || setgid(user.group) != 0 ||
      setuid(user.id) != 0) {
    Fail(user.name.c_str(), kCannotRun);
  }
  setenv("HOME", user.home.c_str(), 1);
  setenv("USER", user.name.c_str(), 1);
  setenv("LOGNAME", user.name.c_str(), 1);
}

void ResetSignals() {
  struct sigaction standard{};
  standard.sa_handler = SIG_DFL;
  for (int signal = 1; signal < NSIG; ++signal) sigaction(signal, &standard, nullptr);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
}

// The keeper's child: waits for the folder's name, and is the command from then on.
[[noreturn]] void Run(std::vector<std::string> words, const User& user, int go, pid_t parent,
                      LeaseDeadline* lease) {
  std::array<char, PATH_MAX> folder{};
  ssize_t length = 0;
  do {
    length = read(go, folder.data(), folder.size() - 1);
  } while (length < 0 && errno == EINTR);
  if (length <= 0) _exit(0);  // it was never mounted
  close(go);
  ResetSignals();
  Become(user);
  // A change of user clears this. The command ends with its keeper.
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(0);
  if (chdir(folder.data()) != 0) Fail(folder.data(), kCannotRun);
  setenv("PWD", folder.data(), 1);
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  if (lease != nullptr && !lease->IsValid()) _exit(kCannotRun);
  execvp(argv[0], argv.data());
  Fail(argv[0], errno == ENOENT ? kNotFound : kCannotRun);
}

absl::StatusOr<User> FindUser(const std::string& name) {
  User user{.name = name, .home = {}, .id = geteuid(), .group = getegid()};
  if (name.empty()) return user;
  const passwd* found = getpwnam(name.c_str());
  if (found == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat("there is no user ", name, " here"));
  }
  user.home = found->pw_dir;
  if (found->pw_uid == user.id) user.name.clear();  // nothing changes
  if (found->pw_uid != user.id && geteuid() != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("only root can run a command as ", name, "; this is another user"));
  }
  user.id = found->pw_uid;
  user.group = found->pw_gid;
  return user;
}

}  // namespace

absl::StatusOr<std::unique_ptr<OwnedCommand>> OwnedCommand::Prepare(std::vector<std::string> words,
                                                                    const CommandOptions& options) {
  const auto as = FindUser(options.user);
  if (!as.ok()) return as.status();
  auto command = std::unique_ptr<OwnedCommand>(new OwnedCommand);
  command->user_ = as->id;
  command->group_ = as->group;
  if (words.empty()) return command;
  command->stop_signal_ = options.stop_signal;
  if (options.leased) {
    auto lease = LeaseDeadline::Create();
    if (!lease.ok()) return lease.status();
    command->lease_ = *std::move(lease);
  }
  std::array<int, 2> pipe{};
  if (pipe2(pipe.data(), O_CLOEXEC) != 0) return absl::ErrnoToStatus(errno, "pipe");
  const auto run = [&](pid_t parent) {
    close(pipe[1]);
    Run(std::move(words), *as, pipe[0], parent, command->lease_.get());
  };
  auto keeper = Keeper::Start(run, command->lease_.get());
  close(pipe[0]);
  command->go_ = pipe[1];
  if (!keeper.ok()) return keeper.status();
  command->keeper_ = *std::move(keeper);
  command->pid_ = command->keeper_->command();
  return command;
}

OwnedCommand::~OwnedCommand() {
  if (go_ >= 0) close(go_);
  if (pid_ > 0) KillAll();
}

void OwnedCommand::Start(const std::string& folder) {
  if (pid_ <= 0) return;
  has_terminal_ = isatty(STDIN_FILENO) != 0 && tcgetpgrp(STDIN_FILENO) == getpgrp();
  if (has_terminal_) {
    signal(SIGTTOU, SIG_IGN);
    tcsetpgrp(STDIN_FILENO, pid_);
  }
  if (write(go_, folder.data(), folder.size()) < 0) kill(pid_, SIGKILL);
  close(std::exchange(go_, -1));
}

void OwnedCommand::Signal(int signal) const {
  if (pid_ > 0 && !code_.has_value()) kill(-pid_, signal);
}

void OwnedCommand::RequestStop() const {
  if (stop_signal_ == 0) return Signal(SIGTERM);
  if (pid_ > 0 && !code_.has_value()) kill(pid_, stop_signal_);
}

std::optional<int> OwnedCommand::Ended() {
  if (pid_ <= 0) return std::nullopt;
  const bool was_running = !code_.has_value();
  code_ = keeper_->CommandEnded();
  if (was_running && code_.has_value()) TakeTerminalBack();
  return code_;
}

void OwnedCommand::TakeTerminalBack() const {
  if (has_terminal_) tcsetpgrp(STDIN_FILENO, getpgrp());
}

// Every fatal signal leaves SIGKILL pending for each thread that has not ended yet.
bool OwnedCommand::IsDying() const {
  constexpr absl::string_view kPending = "\nSigPnd:\t";
  constexpr size_t kDigits = 16;
  if (pid_ <= 0 || code_.has_value()) return false;
  std::error_code error;
  for (std::filesystem::directory_iterator task(absl::StrCat("/proc/", pid_, "/task"), error), end;
       !error && task != end; task.increment(error)) {
    const std::string status = process::ReadFile(task->path() / "status").value_or("");
    const size_t at = absl::string_view(status).find(kPending);
    uint64_t pending = 0;
    if (at != std::string::npos &&
        absl::SimpleHexAtoi(status.substr(at + kPending.size(), kDigits), &pending) &&
        (pending >> (SIGKILL - 1) & 1) != 0) {
      return true;
    }
  }
  return false;
}

bool OwnedCommand::KillAll(std::chrono::milliseconds patience) {
  if (pid_ <= 0) return true;
  Signal(SIGKILL);
  TakeTerminalBack();
  const auto give_up = std::chrono::steady_clock::now() + patience;
  while (keeper_->KillDescendants() && std::chrono::steady_clock::now() < give_up) {
    std::this_thread::sleep_for(kPause);
  }
  Ended();
  return !keeper_->KillDescendants();
}

}  // namespace hexad::compute::files
