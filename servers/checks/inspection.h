// What `hexad doctor` reports about a running PostgreSQL's archiver, slots and pool. It runs on the
// server's machine: in doctor for a local cluster, and in the active candidate on hosts. It needs none of
// the user's passwords.
#pragma once

#include <chrono>
#include <future>

#include "process/machine/identity.h"
#include "servers/core/server_report.h"
#include "servers/engines/serve_script.h"

namespace hexad::servers {

// Finds nothing if the server has exited. The result is late while the mount hangs, and need not be
// awaited.
std::future<ServerFindings> InspectPostgres(Serving serving, process::ProcessIdentity mount);

// Repeats that for one run of a server. Not thread-safe.
class RepeatedInspection {
 public:
  // Returns the latest findings, and never blocks. Of other engines, only a shard has any.
  const ServerFindings& Poll(const Engine& engine, const Serving& serving,
                             const process::ProcessIdentity& mount);

 private:
  ServerFindings latest_;
  std::future<ServerFindings> pending_;
  std::chrono::steady_clock::time_point start_at_;
};

}  // namespace hexad::servers
