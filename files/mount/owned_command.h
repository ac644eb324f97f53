// A command that works on the mounted files, and whatever it starts: they do not outlive the mount.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "files/mount/keeper.h"

namespace hexad::compute::files {

struct CommandOptions {
  std::string user;     // empty for the caller
  int stop_signal = 0;  // for the command alone; 0 means SIGTERM for its process group
  bool leased = false;  // it runs only while lease() is valid
};

class OwnedCommand {
 public:
  // Makes the process that becomes the command: here, where it may still be forked.
  // INVALID_ARGUMENT if there is no such user, or this one may not become it.
  // REQUIRES: no other thread runs.
  static absl::StatusOr<std::unique_ptr<OwnedCommand>> Prepare(std::vector<std::string> words,
                                                               const CommandOptions& options);
  // Kills what is left of it.
  ~OwnedCommand();
  OwnedCommand(const OwnedCommand&) = delete;
  OwnedCommand& operator=(const OwnedCommand&) = delete;

  // It runs in `folder`, in a process group of its own: the terminal's, if this process has that.
  void Start(const std::string& folder);
  void Signal(int signal) const;
  void RequestStop() const;
  // What it ended with, as a shell says it: 128 and more for a signal. To be asked on SIGCHLD.
  std::optional<int> Ended();
  // A signal has killed it. It ends only when the mount has answered its last request.
  bool IsDying() const;
  // Also those that left its process group, as PostgreSQL's do. Waits so long for them to end.
  // Returns whether all of them have exited.
  bool KillAll(std::chrono::milliseconds patience = std::chrono::seconds(5));

  // Null without CommandOptions::leased.
  const std::shared_ptr<LeaseDeadline>& lease() const { return lease_; }
  pid_t pid() const { return pid_; }  // 0 without a command
  uid_t user() const { return user_; }
  gid_t group() const { return group_; }

 private:
  OwnedCommand() = default;

  void TakeTerminalBack() const;

  std::unique_ptr<Keeper> keeper_;  // null without a command
  pid_t pid_ = 0;                   // the command's, and its process group's
  int go_ = -1;                     // a pipe: the folder's name starts it
  std::shared_ptr<LeaseDeadline> lease_;
  int stop_signal_ = 0;
  bool has_terminal_ = false;
  uid_t user_ = 0;
  gid_t group_ = 0;
  std::optional<int> code_;
};

}  // namespace hexad::compute::files
