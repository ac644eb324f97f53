// Starts a program, without a shell. Uses no Abseil, because the SQLite extension contains it.
#pragma once

#include <spawn.h>
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace hexad::process {

// A standard stream of the child: ours, a descriptor, or a path. Output is appended to its file,
// which is created with mode 0600.
using Redirect = std::variant<std::monostate, int, std::string>;

enum class Detach : int16_t {
  kNo = 0,
  kGroup = POSIX_SPAWN_SETPGROUP,  // it leads a new process group
  kSession = POSIX_SPAWN_SETSID,   // and a new session, which Ctrl-C does not reach
};

// By default the child inherits all that a child of fork and exec does.
struct ChildOptions {
  std::vector<std::string> argv;
  std::string program = {};  // empty: argv[0]. Looked up in PATH unless it has a slash
  std::vector<std::string> environment = {};  // KEY=VALUE; they add to ours, or replace them
  std::string directory = {};                 // to work in; paths of redirects are relative to ours
  Redirect input = {};
  Redirect output = {};
  bool errors_to_output = false;
  // If set, it gets these as descriptors 3, 4, ..., and no others.
  std::optional<std::vector<int>> descriptors = std::nullopt;
  Detach detach = Detach::kNo;
  bool reset_signals = false;  // none is blocked or ignored
};

struct Spawned {
  int error = 0;  // an errno; 0 if the program runs
  pid_t pid = 0;
};

// A start that is prepared now and made later, also in the child of a fork.
class SpawnPlan {
 public:
  explicit SpawnPlan(ChildOptions options);
  ~SpawnPlan();
  SpawnPlan(const SpawnPlan&) = delete;
  SpawnPlan& operator=(const SpawnPlan&) = delete;

  // Returns after the exec. Allocates nothing.
  Spawned Run() const;

 private:
  void SetStream(int stream, const Redirect& to, int open_flags);
  void PassOnly(const std::vector<int>& descriptors);

  ChildOptions options_;
  posix_spawn_file_actions_t actions_;
  posix_spawnattr_t attributes_;
  std::vector<char*> argv_;         // points into options_
  std::vector<char*> environment_;  // points into options_ and environ
};

Spawned Spawn(ChildOptions options);

// Waits for a child to end. True if it exited with 0.
bool WaitForExit(pid_t child);

}  // namespace hexad::process
