// What `hexad doctor` reports about a running PostgreSQL's archiver, slots and pool. It runs on the
// server's machine: in doctor for a local cluster, and in the active candidate on hosts. It needs none of
// the user's passwords.
#pragma once

#include <chrono>
#include <future>

#include "launcher/machine/process.h"
#include "servers/core/server_report.h"
#include "servers/engines/serve_script.h"

namespace hexad::launcher {

// Finds nothing if the server has exited. The result is late while the mount hangs, and need not be
// awaited.
std::future<servers::ServerFindings> InspectPostgres(Serving serving, ProcessIdentity mount);

// Repeats that for one run of a server. Not thread-safe.
class RepeatedInspection {
 public:
  // Returns the latest findings, and never blocks. Of other engines, only a shard has any.
  const servers::ServerFindings& Poll(const Engine& engine, const Serving& serving,
                                      const ProcessIdentity& mount);

 private:
  servers::ServerFindings latest_;
  std::future<servers::ServerFindings> pending_;
  std::chrono::steady_clock::time_point start_at_;
};

}  // namespace hexad::launcher
