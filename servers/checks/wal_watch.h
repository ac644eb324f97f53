// Turns full page writes on in a running PostgreSQL once a base backup, a standby or an archive takes its
// WAL. servers/engines/scripts/postgres_wal.sh does that at a start, and otherwise asks for this watch.
//
// A base backup leaves a lasting trace in pg_wal, and a standby shows in the title of its WAL sender.
// pg_stat_replication would need a login, and miss a short backup. The server's log depends on the
// user's settings. Not thread-safe.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <future>
#include <set>
#include <string>

#include "process/machine/identity.h"

namespace hexad::servers {

class WalWatch {
 public:
  // What it does, or fails to do, is appended to the server's `log`.
  WalWatch(process::ProcessIdentity mount, const std::string& recipe_dir, std::string log);

  // Never blocks. REQUIRES: the server has served, so its recipe has finished.
  void Step();

 private:
  // Belongs to one thread at a time: to the check that runs, if any.
  struct State {
    process::ProcessIdentity mount;
    std::string request;  // this file exists until the server has been told
    std::string log;
    std::set<pid_t> others = {};  // children that need no second look
    std::string logged = {};
  };

  static State Check(State state);

  State state_;
  std::future<State> check_;
  std::chrono::steady_clock::time_point check_at_;
};

}  // namespace hexad::servers
