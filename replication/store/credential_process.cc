#include "replication/store/credential_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "process/spawn.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"

namespace hexad::backup {
namespace {

constexpr std::chrono::seconds kProcessTimeout{60};
constexpr size_t kMaxOutputBytes = size_t{1} << 20;
constexpr int kProcessPollMs = 20;

// Until the child has exited, which leaves it to be reaped. Its own children may keep the pipe open.
absl::StatusOr<std::string> CollectOutput(pid_t child, process::UniqueFd pipe,
                                          const std::stop_token& stop) {
  const auto deadline = std::chrono::steady_clock::now() + kProcessTimeout;
  std::string output;
  while (std::chrono::steady_clock::now() < deadline) {
    if (stop.stop_requested()) return absl::CancelledError("interrupted");
    siginfo_t ended = {};
    const bool has_exited =
        waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WNOHANG | WNOWAIT) != 0 ||
        ended.si_pid != 0;
    pollfd readable = {pipe.get(), POLLIN, 0};
    if (poll(&readable, 1, has_exited ? 0 : kProcessPollMs) <= 0) {
      if (has_exited) return output;
      continue;
    }
    std::array<char, 4096> buffer = {};
    const ssize_t count = read(pipe.get(), buffer.data(), buffer.size());
    if (count > 0) output.append(buffer.data(), static_cast<size_t>(count));
    if (count == 0 || (count < 0 && errno != EINTR)) pipe.Reset();
    if (output.size() > kMaxOutputBytes) return absl::UnavailableError("printed more than 1 MiB");
  }
  return absl::UnavailableError(absl::StrCat("did not end within ", kProcessTimeout.count(), " s"));
}

}  // namespace

absl::StatusOr<std::vector<std::string>> SplitCommand(const std::string& command) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = 0;
  for (size_t i = 0; i < command.size(); ++i) {
    const char c = command[i];
    if (quote == 0 && absl::ascii_isspace(c)) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) words.emplace_back();
    const char next = i + 1 < command.size() ? command[i + 1] : '\0';
    const bool may_escape = quote == 0 ? next != 0 : quote == '"' && (next == '"' || next == '\\');
    if (c == '\\' && may_escape) {
      words.back() += command[++i];
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  if (quote == 0 && !words.empty()) return words;
  return absl::InvalidArgumentError("credential_process is empty, or has an open quote");
}

absl::StatusOr<std::string> RunCredentialProcess(const std::string& command,
                                                 const std::stop_token& stop) {
  ASSIGN_OR_RETURN(const auto words, SplitCommand(command));
  const std::string name = "credential_process " + words.front();
  std::array<int, 2> ends = {};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return absl::ErrnoToStatus(errno, "cannot run " + name);
  process::UniqueFd from(ends[0]);
  process::UniqueFd to(ends[1]);
  const process::Spawned child = process::Spawn({.argv = words,
                                                 .output = to.get(),
                                                 .descriptors = std::vector<int>(),
                                                 .reset_signals = true});
  if (child.error != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot run ", name, ": ", std::generic_category().message(child.error)));
  }
  to.Reset();
  auto output = CollectOutput(child.pid, std::move(from), stop);
  if (!output.ok()) kill(child.pid, SIGKILL);
  const bool has_succeeded = process::WaitForExit(child.pid);
  if (absl::IsUnavailable(output.status())) {
    return absl::FailedPreconditionError(absl::StrCat(name, " ", output.status().message()));
  }
  if (output.ok() && !has_succeeded) {
    // Not UNAVAILABLE, which is retried: the program may ask its user for a code each time.
    return absl::FailedPreconditionError(name +
                                         " failed; its errors are above, or in the runner's log");
  }
  return output;
}

}  // namespace hexad::backup
