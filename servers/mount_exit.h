// How a supervisor's mount exited. StateOf reaps children and discards their status, so it is taken
// from SIGCHLD.
#pragma once

#include <sys/types.h>

#include <string>

#include "absl/status/status.h"

namespace hexad::servers {

absl::Status WatchMountExits();
// Whether `mount` was our last child to exit, and had lost its volume or its lease.
bool WasFenced(pid_t mount);
// The signal, or else the exit code and `log`. Only `log` unless `mount` was our last child to exit.
std::string ExplainMountExit(pid_t mount, const std::string& log);

}  // namespace hexad::servers
