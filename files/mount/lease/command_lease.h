// Passes the deadlines of a volume's lease to a mount's command, and returns the lease at the end.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "files/mount/opened_volume.h"
#include "files/mount/owned_command.h"
#include "files/mount/serving.h"

namespace hexad::compute::files {

// Does nothing for a command without a lease. Belongs to the mount's main thread.
class CommandLease {
 public:
  // Fails the mount through `events`, which must live as long as the process, if it is fenced.
  CommandLease(const OpenedVolume& opened, OwnedCommand& command, Events& events);
  // Closes the volume and kills the command. Returns the lease if all its processes have exited.
  ~CommandLease();
  CommandLease(const CommandLease&) = delete;
  CommandLease& operator=(const CommandLease&) = delete;

  // Waits for the first deadline. CANCELLED on a stop signal, or the reason why the mount failed.
  absl::Status Acquire();

 private:
  const OpenedVolume& opened_;
  OwnedCommand& command_;
  Events& events_;
  const std::string volume_;
  const std::shared_ptr<WriterLease> lease_;
};

}  // namespace hexad::compute::files
