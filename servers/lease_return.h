// Returns the lease of a mount that was killed and so could not. If that fails too, the next mount
// waits for the expiry.
#pragma once

#include <future>
#include <string>

#include "absl/status/status.h"
#include "control/connections.h"
#include "servers/server_process.h"

namespace hexad::servers {

class LeaseReturn {
 public:
  // Does nothing while a process of `run` is left, or an earlier return is pending. It waits for half
  // a second at most, so the error may be that of an earlier call.
  absl::Status Send(const control::Connections& nodes, const std::string& volume,
                    ServerProcess& run);

 private:
  std::future<absl::Status> pending_;
};

}  // namespace hexad::servers
