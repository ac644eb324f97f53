#include "servers/checks/mysql_pause_check.h"

#include <mysql.h>
#include <mysqld_error.h>

#include <memory>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"

namespace hexad::servers {
namespace {

// An account without these privileges would see no table and no event, but no error either.
constexpr char kOwnPrivilegesSql[] =
    "SELECT privilege_type FROM information_schema.user_privileges "
    "WHERE REPLACE(grantee, '''', '') = CURRENT_USER() AND privilege_type IN ('SELECT', 'EVENT')";
constexpr char kEnabledEventSql[] =
    "SELECT CONCAT(event_schema, '.', event_name) FROM information_schema.events "
    "WHERE status = 'ENABLED' AND @@event_scheduler = 'ON' LIMIT 1";
constexpr char kMemoryTablesSql[] =
    "SELECT CONCAT('`', REPLACE(table_schema, '`', '``'), '`.`', "
    "REPLACE(table_name, '`', '``'), '`') FROM information_schema.tables "
    "WHERE engine = 'MEMORY' AND table_schema <> 'information_schema'";
// The replication positions are stored in the data.
constexpr char kMariadbSetGlobalSql[] =
    "SELECT LOWER(variable_name) FROM information_schema.system_variables "
    "WHERE global_value_origin = 'SQL' "
    "AND variable_name NOT IN ('GTID_SLAVE_POS', 'GTID_BINLOG_STATE') LIMIT 1";
// SET SESSION also makes a variable DYNAMIC. So one that sessions have counts only if a statement's
// digest names it with GLOBAL, or if digests were lost. What the start has set has no host.
constexpr char kMysqlSetGlobalSql[] =
    "SELECT variable_name FROM performance_schema.variables_info "
    "JOIN performance_schema.global_variables g USING (variable_name) "
    "LEFT JOIN performance_schema.persisted_variables p USING (variable_name) "
    "WHERE variable_source = 'DYNAMIC' AND NOT g.variable_value <=> p.variable_value "
    "AND set_host IS NOT NULL AND variable_name <> 'gtid_purged' "
    "AND (variable_name NOT IN (SELECT variable_name FROM performance_schema.variables_by_thread) "
    "OR EXISTS (SELECT 1 FROM performance_schema.events_statements_summary_by_digest "
    "WHERE digest IS NULL "
    "OR LOWER(digest_text) LIKE CONCAT('set %global%', LOWER(g.variable_name), '%'))) LIMIT 1";

// It uses TLS if the server has it. A host's certificate does not name 127.0.0.1.
absl::Status ConnectForPauseCheck(MYSQL* mysql, const PrimaryAccess& login) {
  constexpr unsigned kTimeoutSeconds = 10;
  constexpr my_bool kYes = 1;
  constexpr my_bool kNo = 0;
  for (const mysql_option timeout :
       {MYSQL_OPT_CONNECT_TIMEOUT, MYSQL_OPT_READ_TIMEOUT, MYSQL_OPT_WRITE_TIMEOUT}) {
    mysql_options(mysql, timeout, &kTimeoutSeconds);
  }
  mysql_options(mysql, MYSQL_OPT_SSL_ENFORCE, &kYes);
  mysql_options(mysql, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &kNo);
  mysql_options(mysql, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  if (mysql_real_connect(mysql, login.host.c_str(),
                         login.user.empty() ? "root" : login.user.c_str(), login.password.c_str(),
                         nullptr, static_cast<unsigned>(login.port), nullptr, 0) != nullptr) {
    return absl::OkStatus();
  }
  const bool is_rejected = std::string_view(mysql_sqlstate(mysql)) == "28000" ||
                           mysql_errno(mysql) == ER_HOST_NOT_PRIVILEGED;
  return {is_rejected ? absl::StatusCode::kUnauthenticated : absl::StatusCode::kUnavailable,
          mysql_error(mysql)};
}

absl::StatusOr<std::vector<std::string>> QueryFirstColumn(MYSQL* mysql, const std::string& sql) {
  if (mysql_real_query(mysql, sql.data(), sql.size()) != 0)
    return absl::AbortedError(mysql_error(mysql));
  const std::unique_ptr<MYSQL_RES, decltype(&mysql_free_result)> result(mysql_store_result(mysql),
                                                                        mysql_free_result);
  if (result == nullptr) return absl::AbortedError(mysql_error(mysql));
  std::vector<std::string> column;
  while (MYSQL_ROW row = mysql_fetch_row(result.get()))
    column.emplace_back(row[0] == nullptr ? "" : row[0]);
  return column;
}

}  // namespace

absl::StatusOr<PauseObjection> AskMysqlBeforePause(const std::string& engine,
                                                   const std::string& volume,
                                                   const PrimaryAccess& login) {
  const std::unique_ptr<MYSQL, decltype(&mysql_close)> connection(mysql_init(nullptr), mysql_close);
  MYSQL* const mysql = connection.get();
  if (mysql == nullptr) return absl::ResourceExhaustedError("out of memory");
  RETURN_IF_ERROR(ConnectForPauseCheck(mysql, login));
  ASSIGN_OR_RETURN(const auto privileges, QueryFirstColumn(mysql, kOwnPrivilegesSql));
  if (privileges.size() < 2)
    return absl::UnauthenticatedError("its login lacks SELECT and EVENT on all databases");
  ASSIGN_OR_RETURN(const auto events, QueryFirstColumn(mysql, kEnabledEventSql));
  if (!events.empty())
    return process::Problem{"", "a pause would skip the event " + events[0], "disable that event"};
  ASSIGN_OR_RETURN(
      const auto variables,
      QueryFirstColumn(mysql, engine == "mysql" ? kMysqlSetGlobalSql : kMariadbSetGlobalSql));
  if (!variables.empty()) {
    return process::Problem{
        "", "a pause would undo SET GLOBAL " + variables[0],
        absl::StrCat("pass it as an option, or undo it: ", process::Command({"restart", volume}))};
  }
  ASSIGN_OR_RETURN(const auto tables, QueryFirstColumn(mysql, kMemoryTablesSql));
  for (const std::string& table : tables) {
    ASSIGN_OR_RETURN(const auto rows,
                     QueryFirstColumn(mysql, absl::StrCat("SELECT 1 FROM ", table, " LIMIT 1")));
    if (rows.empty()) continue;
    return process::Problem{"", "a pause would empty the MEMORY table " + table,
                            "empty it, or give it another engine"};
  }
  return std::nullopt;
}

}  // namespace hexad::servers
