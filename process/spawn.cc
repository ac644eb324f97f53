#include "process/spawn.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

namespace hexad::process {
namespace {

std::string_view KeyOf(std::string_view pair) { return pair.substr(0, pair.find('=')); }

}  // namespace

SpawnPlan::SpawnPlan(ChildOptions options) : options_(std::move(options)) {
  if (options_.program.empty()) options_.program = options_.argv.at(0);
  for (std::string& word : options_.argv) argv_.push_back(word.data());
  argv_.push_back(nullptr);
  for (std::string& pair : options_.environment) environment_.push_back(pair.data());
  for (char** pair = environ; pair != nullptr && *pair != nullptr; ++pair) {
    // Of two pairs with one key, getenv takes the first, and a shell the last.
    const std::string_view key = KeyOf(*pair);
    const auto replaces = [key](const std::string& own) { return KeyOf(own) == key; };
    if (std::ranges::none_of(options_.environment, replaces)) environment_.push_back(*pair);
  }
  environment_.push_back(nullptr);

  posix_spawn_file_actions_init(&actions_);
  SetStream(STDIN_FILENO, options_.input, O_RDONLY);
  SetStream(STDOUT_FILENO, options_.output, O_WRONLY | O_CREAT | O_APPEND);
  if (options_.errors_to_output) SetStream(STDERR_FILENO, STDOUT_FILENO, 0);
  if (options_.descriptors) PassOnly(*options_.descriptors);
  if (!options_.directory.empty()) {
    posix_spawn_file_actions_addchdir_np(&actions_, options_.directory.c_str());
  }

  posix_spawnattr_init(&attributes_);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&attributes_, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&attributes_, &signals);
  const int reset = options_.reset_signals ? POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF : 0;
  posix_spawnattr_setflags(&attributes_,
                           static_cast<int16_t>(static_cast<int>(options_.detach) | reset));
}

SpawnPlan::~SpawnPlan() {
  posix_spawnattr_destroy(&attributes_);
  posix_spawn_file_actions_destroy(&actions_);
}

Spawned SpawnPlan::Run() const {
  Spawned spawned;
  spawned.error = posix_spawnp(&spawned.pid, options_.program.c_str(), &actions_, &attributes_,
                               argv_.data(), environment_.data());
  return spawned;
}

void SpawnPlan::SetStream(int stream, const Redirect& to, int open_flags) {
  if (const int* fd = std::get_if<int>(&to)) {
    posix_spawn_file_actions_adddup2(&actions_, *fd, stream);
  } else if (const std::string* path = std::get_if<std::string>(&to)) {
    posix_spawn_file_actions_addopen(&actions_, stream, path->c_str(), open_flags, 0600);
  }
}

// Each takes a detour, because its target may be the number of another one.
void SpawnPlan::PassOnly(const std::vector<int>& descriptors) {
  constexpr int kFirst = STDERR_FILENO + 1;
  const int count = static_cast<int>(descriptors.size());
  int spare = kFirst + count;
  for (const int fd : descriptors) spare = std::max(spare, fd + 1);
  for (int i = 0; i < count; ++i) {
    posix_spawn_file_actions_adddup2(&actions_, descriptors[i], spare + i);
  }
  for (int i = 0; i < count; ++i) {
    posix_spawn_file_actions_adddup2(&actions_, spare + i, kFirst + i);
  }
  posix_spawn_file_actions_addclosefrom_np(&actions_, kFirst + count);
}

Spawned Spawn(ChildOptions options) { return SpawnPlan(std::move(options)).Run(); }

bool WaitForExit(pid_t child) {
  int status = 0;
  // If SIGCHLD is ignored, the kernel discards the status, and that counts as success.
  TEMP_FAILURE_RETRY(waitpid(child, &status, 0));
  return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

}  // namespace hexad::process
