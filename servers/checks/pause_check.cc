#include "servers/checks/pause_check.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "control/cluster.h"
#include "control/jobs/job_registers.h"
#include "control/snapshots.h"
#include "process/log_line.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "servers/checks/mysql_pause_check.h"
#include "servers/core/branch_expiry.h"
#include "servers/endpoint/server_sockets.h"
#include "servers/engines/access_dir.h"
#include "servers/replicas/postgres_session.h"
#include "servers/replicas/redis_session.h"

namespace hexad::servers {
namespace {

// Names the server's way in that the socket belongs to. Empty if that is the endpoint's, or Hexad's own.
std::string DescribeBypass(const IdleServer& server, const endpoint::ServerSocket& socket) {
  if (!socket.path.empty())
    return socket.path.starts_with(kAccessPath) ? "" : "Unix socket " + socket.path;
  if (socket.port != server.logins.front().port) return absl::StrCat("port ", socket.port);
  if (socket.is_loopback || server.is_on_host) return "";
  return absl::StrCat("port ", socket.port, " for other machines");
}

using SocketKind = endpoint::ServerSocket::Kind;

PauseObjection AskSockets(const IdleServer& server, SocketKind counted) {
  for (const auto read : {endpoint::ReadUnixSockets, endpoint::ReadTcpSockets}) {
    for (const endpoint::ServerSocket& socket : read(server.pid)) {
      const std::string bypass = socket.kind == counted ? DescribeBypass(server, socket) : "";
      if (bypass.empty()) continue;
      if (counted == SocketKind::kAccepted)
        return process::Problem{"", "it has a client at its " + bypass, "close that connection"};
      return process::Problem{"", absl::StrCat("clients of its ", bypass, " could not wake it"),
                              "remove the setting that opens it"};
    }
  }
  return std::nullopt;
}

bool RunsPgCron(pid_t postmaster) {
  return std::ranges::any_of(endpoint::ChildrenOfServer(postmaster), [](pid_t child) {
    const auto title = process::ReadFile(absl::StrCat("/proc/", child, "/cmdline"));
    return absl::StrContains(title.value_or(""), " pg_cron ");
  });
}

// A clean shutdown keeps all data, also that of unlogged tables. So most servers need no login.
absl::StatusOr<PauseObjection> AskPostgres(pid_t postmaster, PrimaryAccess login) {
  if (!RunsPgCron(postmaster)) return std::nullopt;
  ASSIGN_OR_RETURN(const auto settings,
                   PostgresSession(login).Query(
                       "SELECT current_setting('cron.database_name'), "
                       "current_setting('cron.launch_active_jobs', true), "
                       "current_setting('cron.database_name') IN (SELECT datname FROM pg_database)",
                       3));
  if (settings[1] == "off" || settings[2] == "f") return std::nullopt;
  login.database = settings[0];
  PostgresSession session(login);
  ASSIGN_OR_RETURN(const auto extension,
                   session.Query("SELECT 1 FROM pg_extension WHERE extname = 'pg_cron'", 0));
  if (extension.empty()) return std::nullopt;
  ASSIGN_OR_RETURN(const auto job,
                   session.Query("SELECT jobid FROM cron.job WHERE active ORDER BY 1 LIMIT 1", 0));
  if (job.empty()) return std::nullopt;
  return process::Problem{"", absl::StrCat("a pause would skip pg_cron's job ", job[0]),
                          "UPDATE cron.job SET active = false"};
}

// Redis 6 does not count subcommands. CONFIG RESETSTAT may have hidden any of the others.
bool HasChangedRedisSettings(const RedisSession::Info& calls) {
  constexpr std::array kCommands = {"config|set",    "config|resetstat", "config",  "acl|setuser",
                                    "acl|deluser",   "replicaof",        "slaveof", "module|load",
                                    "module|loadex", "module|unload"};
  return std::ranges::any_of(kCommands, [&](const char* command) {
    const auto found = calls.find(absl::StrCat("cmdstat_", command));
    return found != calls.end() && !found->second.starts_with("calls=0,");
  });
}

// Redis cannot tell whether its settings are saved, so they are saved again if any may have changed.
absl::StatusOr<PauseObjection> AskRedis(const std::string& volume, const PrimaryAccess& login) {
  RedisSession session(login);
  ASSIGN_OR_RETURN(auto files, session.ReadInfo("persistence"));
  if (files["aof_rewrite_in_progress"] != "0" || files["aof_rewrite_scheduled"] != "0")
    return process::Problem{"", "it is rewriting its append-only file", "wait until that is done"};
  if (files["aof_enabled"] != "1" && files["rdb_changes_since_last_save"] != "0") {
    return process::Problem{"", "it has no append-only file, and changes since its last snapshot",
                            "run SAVE"};
  }
  ASSIGN_OR_RETURN(const auto calls, session.ReadInfo("commandstats"));
  if (!HasChangedRedisSettings(calls)) return std::nullopt;
  ASSIGN_OR_RETURN(const auto acl_file, session.Call({"CONFIG", "GET", "aclfile"}));
  if (acl_file.size() == 2 && !acl_file[1].empty()) {
    return process::Problem{
        "", "its users or settings have changed since its start, and its aclfile may lack that",
        "run ACL SAVE and CONFIG REWRITE, then " + process::Command({"restart", volume})};
  }
  RETURN_IF_ERROR(session.Call({"CONFIG", "REWRITE"}).status());
  return std::nullopt;
}

absl::StatusOr<PauseObjection> AskServer(const IdleServer& server, const PrimaryAccess& login) {
  if (server.engine == "postgres") return AskPostgres(server.pid, login);
  if (server.engine == "redis") return AskRedis(server.volume, login);
  return AskMysqlBeforePause(server.engine, server.volume, login);
}

PauseObjection FindPauseObjection(const IdleServer& server) {
  const SocketKind counted = server.is_clone ? SocketKind::kAccepted : SocketKind::kListening;
  if (PauseObjection objection = AskSockets(server, counted)) return objection;
  absl::StatusOr<PauseObjection> response;
  for (const PrimaryAccess& login : server.logins) {
    response = AskServer(server, login);
    if (!absl::IsUnauthenticated(response.status())) break;
  }
  if (response.ok()) return *response;
  return process::Problem{
      "", absl::StrCat("Hexad cannot check what a pause would lose: ", response.status().message()),
      absl::IsUnauthenticated(response.status()) ? server.logins.back().login_help
                                                 : process::Command({"logs", server.volume})};
}

absl::StatusOr<bool> IsDueToExpire(const control::Connections& cluster, const IdleServer& server) {
  ASSIGN_OR_RETURN(const auto engine, cluster.ConnectEngine());
  ASSIGN_OR_RETURN(const compute::VolumeEntry branch, engine->Find(server.volume));
  if (!BranchExpiry::OverrulesServer(branch.policy, {}, server.unused_for)) return false;
  ASSIGN_OR_RETURN(const auto children, control::Children::List(*engine));
  ASSIGN_OR_RETURN(const auto nodes, cluster.ConnectNodes());
  ASSIGN_OR_RETURN(const auto jobs, control::JobRegisters(nodes).List());
  const control::Cluster asked(cluster, std::make_shared<control::AdminClient>(cluster), {});
  BranchExpiry::Facts facts;
  facts.readers = GuardStateOf(VolumeReaders::Find(asked, server.local_readers).CheckNone(branch));
  for (const control::JobStatus& job : jobs) facts.has_job |= job.id.volume == branch.name;
  facts.has_child = children.AnyOf(branch);
  return BranchExpiry::OverrulesServer(branch.policy, facts, server.unused_for);
}

}  // namespace

absl::Status CheckMayPause(const control::Connections& cluster, const IdleServer& server) {
  PauseObjection objection = FindPauseObjection(server);
  if (!objection) return absl::OkStatus();
  objection->what = absl::StrCat(server.engine, " on volume ", server.volume, " stays awake");
  if (AskSockets(server, SocketKind::kAccepted))
    return process::Failed(absl::StatusCode::kAborted, *objection);
  const absl::StatusOr<bool> is_due = IsDueToExpire(cluster, server);
  if (!is_due.ok()) absl::StrAppend(&objection->why, "; its expiry cannot be read now");
  if (!is_due.value_or(false))
    return process::Failed(absl::StatusCode::kFailedPrecondition, *objection);
  const std::string line = absl::StrCat("volume ", server.volume,
                                        " pauses so that it can expire, although ", objection->why);
  std::fputs((process::LogLine("endpoint", line) + "\n").c_str(), stderr);
  return absl::OkStatus();
}

}  // namespace hexad::servers
