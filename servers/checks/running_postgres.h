// What a running PostgreSQL shows to its own machine without a login: its files, and the titles of its
// processes. That works whatever its passwords and its pg_hba.conf are.
#pragma once

#include <sys/types.h>

#include <future>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "process/machine/identity.h"

namespace hexad::servers {

struct RunningPostgres {
  // The volume's postgres/, through the mount's process, because the mount is private. Any access can
  // block for as long as the mount hangs or has no quorum: see RunDetached.
  std::string directory;
  process::ProcessIdentity postmaster;

  std::vector<pid_t> Children() const;
};

// Nothing if the mount or its server has exited.
std::optional<RunningPostgres> FindRunningPostgres(const process::ProcessIdentity& mount);

enum class PostgresProcess {
  kUndecided,  // it has no title yet, or is a WAL sender that has sent no physical WAL
  kOther,      // it stays that
  kWalSender,  // of physical WAL or a base backup. Those of Hexad's replicas show no activity.
  kArchiver,
  kFailedArchiver,  // its last attempt failed
};
PostgresProcess ClassifyPostgresTitle(std::string_view title);
PostgresProcess ClassifyPostgresProcess(pid_t pid);

// Unlike with std::async, the future's destructor does not wait. So `function` must own its data.
template <class Function>
std::future<std::invoke_result_t<Function>> RunDetached(Function function) {
  std::packaged_task<std::invoke_result_t<Function>()> task(std::move(function));
  auto result = task.get_future();
  std::thread(std::move(task)).detach();
  return result;
}

}  // namespace hexad::servers
