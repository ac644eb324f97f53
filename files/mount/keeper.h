// The keeper: a process between a mount and its command. It kills the command and all of its
// descendants when the mount ends, which a mount that gets SIGKILL cannot do itself.
//
//   hexad-mount -> hexad-keeper -> command -> ...
//
// The keeper is a subreaper: a descendant that loses its parent becomes the keeper's child, whatever
// its process group or session. That needs no privilege. The mount is a subreaper too, and does the
// same work if the keeper is killed. Only SIGKILL for both at once leaves descendants behind, so
// the keeper has a name, a command line and a process group of its own.
//
// The launcher stops a server by a signal to the mount's only child. The keeper therefore passes
// SIGTERM, SIGINT, SIGQUIT and SIGHUP on to the command, and the command dies with the keeper.
//
// The keeper also enforces the command's lease, because a mount that hangs cannot.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "files/mount/lease/lease_deadline.h"

namespace hexad::compute::files {

// The mount's side of the keeper. Not thread-safe.
class Keeper {
 public:
  // Forks the keeper, which forks a process that leads a new process group and calls `run` with the
  // keeper's pid. `run` must not return. The keeper closes all files that it inherits.
  // `lease` may be null.
  // REQUIRES: no other thread runs, and the calling thread lives as long as this process.
  static absl::StatusOr<std::unique_ptr<Keeper>> Start(const std::function<void(pid_t)>& run,
                                                       LeaseDeadline* lease);
  ~Keeper();
  Keeper(const Keeper&) = delete;
  Keeper& operator=(const Keeper&) = delete;

  pid_t command() const { return command_; }
  // The command's exit code, or 128 plus its signal; nothing while it runs. SIGCHLD announces it.
  // Reaps every child of this process that has ended.
  std::optional<int> CommandEnded();
  // Has every descendant killed, and does not wait. Returns false once none is left.
  bool KillDescendants();

 private:
  Keeper() = default;

  pid_t keeper_ = 0;  // 0 once it is reaped
  pid_t command_ = 0;
  int reports_ = -1;  // a pipe from the keeper: the command's pid, and later its code
  std::optional<int> code_;
};

}  // namespace hexad::compute::files
