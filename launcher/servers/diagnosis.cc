#include "launcher/servers/diagnosis.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "launcher/mounts.h"
#include "launcher/server_files.h"
#include "launcher/server_status.h"
#include "launcher/servers/local_server.h"
#include "servers/checks/inspection.h"
#include "servers/checks/shard_role.h"
#include "servers/engines/mariadb_session.h"
#include "servers/engines/probe.h"
#include "servers/engines/superuser.h"

namespace hexad::launcher {
namespace {

enum class ServerCondition { kOk, kUnchecked, kFull, kNoStandby, kNoMemory, kCannotPersist };

// Both queries count their own session, which may use a slot that is reserved for administrators.
constexpr std::string_view kPostgresDiagnosis = R"sql(set search_path = pg_catalog;
select 'hexad:' || case
  when standbys <> '' and not pg_is_in_recovery()
    and current_setting('synchronous_commit') not in ('off', 'local')
    and (select count(*) from pg_stat_replication where sync_state in ('sync', 'quorum'))
      < coalesce(substring(standbys from '([0-9]+) *[(]')::int, 1) then 'standby'
  when (select count(*) from pg_stat_activity where backend_type = 'client backend')
    > current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
      - coalesce(current_setting('reserved_connections', true)::int, 0) then 'full'
  else 'ok' end
from current_setting('synchronous_standby_names') standbys)sql";
constexpr char kMariadbDiagnosis[] =
    "select concat('hexad:', if(variable_value > @@max_connections, 'full', 'ok')) as result "
    "from $0.global_status where variable_name = 'THREADS_CONNECTED'";

ServerCondition ConditionInResult(const std::string& result) {
  if (absl::StrContains(result, "hexad:standby")) return ServerCondition::kNoStandby;
  if (absl::StrContains(result, "hexad:full")) return ServerCondition::kFull;
  return absl::StrContains(result, "hexad:ok") ? ServerCondition::kOk : ServerCondition::kUnchecked;
}

// The body is under 64 KiB.
std::string PostgresMessage(char type, const std::string& body) {
  const size_t size = body.size() + 4;
  return std::string{type, 0, 0, static_cast<char>(size >> 8), static_cast<char>(size)} + body;
}

ServerCondition DiagnosePostgres(const std::string& hello, const servers::ServerProbe& probe) {
  const std::string authentication_ok = PostgresMessage('R', std::string(4, '\0'));
  std::string response = probe.Exchange(hello);
  if (response.starts_with(authentication_ok)) {
    response += probe.ExchangeLast(PostgresMessage('Q', std::string(kPostgresDiagnosis) + '\0') +
                                   PostgresMessage('X', ""));
  }
  if (absl::StrContains(response, "C53300")) return ServerCondition::kFull;  // too_many_connections
  return ConditionInResult(response);
}

ServerCondition DiagnoseMariadb(const servers::ServerProbe& probe, const char* schema) {
  const std::string response = servers::LogInToMariadb(probe, "root", "");
  if (response.starts_with("\xff\x10\x04")) return ServerCondition::kFull;  // ER_CON_COUNT_ERROR
  if (!response.starts_with('\0')) return ServerCondition::kUnchecked;
  return ConditionInResult(
      servers::QueryMariadb(probe, absl::Substitute(kMariadbDiagnosis, schema)));
}

ServerCondition DiagnoseRedis(const servers::ServerProbe& probe) {
  // Redis admits this like any write, but an empty value neither creates nor changes the key.
  std::string response = probe.Exchange("SETRANGE hexad:doctor 0 \"\"\r\n");
  for (int tag = 0; tag < 500 && (response.starts_with("-MOVED") || response.starts_with("-ASK"));
       ++tag)  // another shard's key
    response = probe.Exchange(absl::StrCat("SETRANGE hexad:doctor{", tag, "} 0 \"\"\r\n"));
  if (response.starts_with("-OOM")) return ServerCondition::kNoMemory;
  if (response.starts_with("-NOREPLICAS")) return ServerCondition::kNoStandby;
  if (response.starts_with("-MISCONF")) return ServerCondition::kCannotPersist;
  // This error has no code of its own.
  if (response.starts_with("-ERR max number of clients")) return ServerCondition::kFull;
  const bool is_replica = response.starts_with("-READONLY");
  return response.starts_with(':') || is_replica ? ServerCondition::kOk
                                                 : ServerCondition::kUnchecked;
}

void DiagnoseServer(const servers::Engine& engine, const servers::SavedServer& server,
                    const std::string& recipe_dir, ServerDiagnosis& diagnosis) {
  const servers::ServerProbe probe(engine, server.spec.server_port());
  const bool is_redis = engine.name == "redis";
  ServerCondition condition = ServerCondition::kUnchecked;
  if (engine.name == "postgres")
    condition = DiagnosePostgres(servers::HelloAsSuperuser(engine, recipe_dir), probe);
  if (engine.name == "mariadb") condition = DiagnoseMariadb(probe, "information_schema");
  if (engine.name == "mysql") condition = DiagnoseMariadb(probe, "performance_schema");
  if (is_redis) condition = DiagnoseRedis(probe);
  const std::string who = absl::StrCat(engine.title, " on volume ", server.volume);
  const auto restart_with = [&](const char* option, const char* redis_option) {
    return absl::StrCat(", or restart the server: ", process::Command({engine.name, server.volume}),
                        " -- ", is_redis ? redis_option : option);
  };
  switch (condition) {
    case ServerCondition::kOk:
      return;
    case ServerCondition::kUnchecked:
      return diagnosis.notes.push_back(
          {who + " responds, but was not checked further",
           "it requires a password, rejected the check or did not finish it in time",
           "try it with your credentials: " +
               servers::ConnectAsSuperuser(engine, recipe_dir, server.spec.port)});
    case ServerCondition::kFull:
      return diagnosis.problems.push_back(
          {who + " has too many clients", "it rejects new connections of ordinary users",
           "close idle connections" + restart_with("--max-connections=N", "--maxclients N")});
    case ServerCondition::kNoStandby:
      return diagnosis.problems.push_back(
          {who + " cannot commit", "a synchronous standby that its settings require is missing",
           "start that standby" +
               restart_with("-c synchronous_standby_names=", "--min-replicas-to-write 0")});
    case ServerCondition::kNoMemory:
      return diagnosis.problems.push_back({who + " rejects writes",
                                           "it has reached maxmemory and cannot evict keys",
                                           "delete keys" + restart_with("", "--maxmemory SIZE")});
    case ServerCondition::kCannotPersist:
      return diagnosis.problems.push_back({who + " rejects writes",
                                           "it failed to write its snapshot or append-only file",
                                           process::Command({"logs", server.volume})});
  }
}

void AddPostgresFindings(const ClusterDir& dir, const servers::Serving& serving,
                         ServerDiagnosis& diagnosis) {
  const Mount mount = DescribeMount(dir, serving.volume);
  if (mount.state != ProcessState::kUp) return;  // AddServerStatus reports that
  auto inspection = servers::InspectPostgres(serving, mount.process);
  if (inspection.wait_for(std::chrono::seconds(5)) != std::future_status::ready) {
    return diagnosis.notes.push_back({"the archiver, slots and pool of PostgreSQL on volume " +
                                          serving.volume + " were not checked",
                                      "its mount did not respond in time",
                                      process::Command({"status"})});
  }
  const servers::ServerFindings found = inspection.get();
  diagnosis.problems.insert(diagnosis.problems.end(), found.problems.begin(), found.problems.end());
  diagnosis.notes.insert(diagnosis.notes.end(), found.notes.begin(), found.notes.end());
}

}  // namespace

ServerDiagnosis DiagnoseServers(const ClusterDir& dir) {
  ServerDiagnosis diagnosis;
  for (const std::string& volume : ServerNames(dir)) {
    const auto server = LoadServer(dir, volume);
    if (!server.ok()) continue;  // AddServerStatus reports that, and every server that is not up
    const servers::ServerView view = LocalViewOf(dir, *server);
    const servers::Engine* engine = servers::FindEngine(server->spec.engine);
    if (!ServesSpec(view) || engine == nullptr) continue;
    const servers::Serving serving = ServingOf(dir, *engine, *server);
    DiagnoseServer(*engine, *server, serving.recipe_dir, diagnosis);
    // Without a quorum, a read of its files could not even be interrupted.
    if (engine->name == "postgres" && std::ranges::count(view.reports, servers::WriteQuorum::kLost,
                                                         &servers::ServerReport::quorum) == 0)
      AddPostgresFindings(dir, serving, diagnosis);
    if (!server->spec.shard.exists()) continue;
    const servers::RunningServer shard{volume, server->spec,
                                       absl::StrCat("127.0.0.1:", server->spec.port)};
    if (const auto demoted =
            servers::FindDemotedShard(volume, servers::AccessToShard(dir.secrets_folder(), shard)))
      diagnosis.problems.push_back(*demoted);
  }
  return diagnosis;
}

}  // namespace hexad::launcher
