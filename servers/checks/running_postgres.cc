#include "servers/checks/running_postgres.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "servers/endpoint/server_sockets.h"

namespace hexad::servers {

std::vector<pid_t> RunningPostgres::Children() const {
  return endpoint::ChildrenOfServer(postmaster.pid);
}

std::optional<RunningPostgres> FindRunningPostgres(const process::ProcessIdentity& mount) {
  const std::vector<std::string> words = process::ArgumentsOf(mount.pid);
  const auto flag = std::ranges::find(words, "--dir");
  const std::vector<pid_t> keepers = endpoint::ChildrenOfServer(mount.pid);
  if (words.end() - flag < 2 || keepers.empty()) return std::nullopt;
  const std::vector<pid_t> servers = endpoint::ChildrenOfServer(keepers.front());
  const auto server = servers.empty() ? std::nullopt : process::Inspect(servers.front());
  if (!server || process::StateOf(mount) == process::ProcessState::kDown) return std::nullopt;
  return RunningPostgres{absl::StrCat("/proc/", mount.pid, "/root", flag[1], "/postgres"),
                         server->identity};
}

// "postgres: [CLUSTER: ]walsender ROLE HOST(PORT) streaming 0/3000148", or "postgres: archiver failed
// on FILE". A session's title begins with its role, which may have any name, and has a client's address.
PostgresProcess ClassifyPostgresTitle(std::string_view title) {
  const std::string text = std::string(title) + " ";
  const auto has = [&text](const char* part) { return absl::StrContains(text, part); };
  if (!text.starts_with("postgres: ")) return PostgresProcess::kUndecided;
  if (has(": walsender ")) {
    return has(" streaming ") || has(" sending backup ") ? PostgresProcess::kWalSender
                                                         : PostgresProcess::kUndecided;
  }
  if (!has(": archiver ") || has("(") || has("[local]")) return PostgresProcess::kOther;
  return has(" failed on ") ? PostgresProcess::kFailedArchiver : PostgresProcess::kArchiver;
}

PostgresProcess ClassifyPostgresProcess(pid_t pid) {
  return ClassifyPostgresTitle(process::ArgumentsOf(pid).front());
}

}  // namespace hexad::servers
