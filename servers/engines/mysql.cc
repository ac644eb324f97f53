// MySQL 8.4 or later, which Debian lacks. It has MariaDB's option syntax and protocol.
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "process/messages/explain.h"
#include "servers/engines/engine.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/scripts.h"

namespace hexad::servers {
namespace {

bool MysqlOverrides(const std::string& text, const ServerOption& option) {
  return absl::StrContains(text, "\"" + absl::StrReplaceAll(option.name, {{"-", "_"}}) + "\"");
}

// The client takes only one host.
std::string ConnectToMysqlWithTls(const RemoteServer& server) {
  return absl::StrCat(
      "MYSQL_PWD=\"$(cat <", process::Quoted(server.dir + "/password"), ")\" mysql -h ",
      process::Quoted(server.hosts.front()), " -P ", server.port,
      " -u root --ssl-mode=VERIFY_IDENTITY --ssl-ca=", process::Quoted(server.dir + "/ca.crt"));
}

}  // namespace

Engine Mysql() {
  Engine engine = Mariadb();
  engine.name = "mysql";
  engine.title = "MySQL";
  engine.program = "/usr/sbin/mysqld";
  engine.install = "install MySQL's server and client (docs/guides/engines.md)";
  engine.settings = {
      {"bind-address", "127.0.0.1", "no password is required, so only local clients may connect"},
      {"socket", "", "clients connect over TCP"},
      {"mysqlx", "OFF", "it would listen on all addresses, at one port for all servers"},
      {"innodb-doublewrite", "OFF", "page writes are atomic on a volume"},
      {"innodb-flush-method", "O_DIRECT",
       "each page is one write, and is cached only in the buffer pool"},
      {"character-set-server", "utf8mb4", "the default depends on the build"},
      {"relay-log", "relay", "the default name changes with the host"}};
  engine.script = absl::StrCat(kMysqlFamilyScript, kMysqlMaskScript, kMysqlScript);
  engine.connect = [](int port) {
    return absl::StrCat("mysql -h 127.0.0.1 -P ", port, " -u root");
  };
  engine.check = [](int port) {
    std::vector<std::string> command = Mariadb().check(port);
    command.front() = "mysqlcheck";
    return command;
  };
  engine.in_a_clone = {{"rpl-semi-sync-source-enabled", "OFF", "the parent's replicas"},
                       {"rpl-semi-sync-master-enabled", "OFF", "the parent's replicas"},
                       {"group-replication-start-on-boot", "OFF", "the parent's group"},
                       {"socket", "", "the parent's address"},
                       {"mysqlx", "OFF", "the parent's address"},
                       {"admin-address", "", "the parent's address"},
                       {"admin-port", "33062", "the parent's address"},
                       {"audit-log-file", "audit.log", "the parent's files"},
                       {"log-error", "", "the parent's files"},
                       {"general-log-file", "general.log", "the parent's files"},
                       {"slow-query-log-file", "slow.log", "the parent's files"}};
  engine.settings_file = "mysqld-auto.cnf";
  engine.overrides = MysqlOverrides;
  engine.connect_tls = ConnectToMysqlWithTls;
  engine.hash_password = HashForMysql;
  engine.host_port = 7316;
  return engine;
}

}  // namespace hexad::servers
