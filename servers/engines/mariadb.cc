// MariaDB, as Debian's mariadb-server or mariadb-server-core has it.
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "process/messages/explain.h"
#include "servers/engines/engine.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/scripts.h"

namespace hexad::servers {
namespace {

std::string MariadbLine(const std::string& name, const std::string& value) {
  const std::string escaped =
      absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}, {"\r", "\\r"}});
  return absl::StrCat(name, "=\"", escaped, "\"");
}

// --skip-log-bin replaces --log-bin, but some settings have "skip" in their name.
std::string MariadbOptionName(const std::string& spelling) {
  static const std::set<std::string> kOwnNames = {"skip-grant-tables", "skip-name-resolve",
                                                  "skip-networking", "skip-show-database",
                                                  "skip-slave-start"};
  std::string name = absl::StrReplaceAll(absl::AsciiStrToLower(spelling), {{"_", "-"}});
  for (const char* prefix : {"loose-", "enable-", "disable-", "skip-"}) {
    if (!kOwnNames.contains(name)) name = std::string(absl::StripPrefix(name, prefix));
  }
  return name;
}

std::string MariadbRefusal(const std::string& name, const std::string& value) {
  static const std::set<std::string> kNoServer = {"bootstrap", "help", "print-defaults", "version"};
  if (name.empty() ||
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") != std::string::npos) {
    return "write options as --NAME=VALUE";
  }
  if (name == "port") return "set the port with --port, before the --";
  if (name == "datadir" || name == "chroot") {
    return absl::StrCat("the data must be in the volume; import ", value,
                        " instead (docs/guides/mariadb-redis.md)");
  }
  if (name.starts_with("defaults-"))
    return "copy the file to my.cnf in the volume's data directory";
  if (value.empty() && (name == "skip-networking" || kNoServer.contains(name))) {
    return "the server must accept TCP connections";
  }
  return "";
}

std::vector<ServerOption> ParseMariadbOptions(const std::vector<std::string>& words) {
  static const std::map<std::string, std::string> kShortOptions = {
      {"-a", "ansi"},    {"-b", "basedir"},         {"-C", "character-set-server"},
      {"-h", "datadir"}, {"-L", "lc-messages-dir"}, {"-P", "port"},
      {"-r", "chroot"},  {"-s", "symbolic-links"},  {"-t", "tmpdir"},
      {"-u", "user"},    {"-W", "log-warnings"}};
  std::vector<ServerOption> options;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    ServerOption option{.name = word.substr(0, 2), .words = {word}};
    std::string spelling;
    std::optional<std::string> value;
    if (word.starts_with("--")) {
      const size_t equals = word.find('=');
      spelling = word.substr(0, equals).substr(2);
      if (equals != std::string::npos) value = word.substr(equals + 1);
    } else if (kShortOptions.contains(option.name)) {
      spelling = kShortOptions.at(option.name);
      if (word.size() > 2) value = word.substr(2);
    }
    if (!value && i + 1 < words.size() && !words[i + 1].starts_with('-')) {
      value = words[++i];
      option.words.push_back(*value);
    }
    if (!spelling.empty()) option.name = MariadbOptionName(spelling);
    option.line = value ? MariadbLine(spelling, *value) : spelling;
    option.refusal = MariadbRefusal(MariadbOptionName(spelling), value.value_or(""));
    options.push_back(std::move(option));
  }
  return options;
}

std::vector<Setting> MariadbCloneSettings() {
  return {{"rpl-semi-sync-master-enabled", "OFF", "the parent's replicas"},
          {"init-rpl-role", "MASTER", "a replica's recovery truncates its binary log"},
          {"socket", "", "the parent's address"},
          {"extra-port", "0", "the parent's address"},
          {"handlersocket-port", "", "the parent's address"},
          {"handlersocket-port-wr", "", "the parent's address"},
          {"log-error", "", "the parent's files"},
          {"general-log-file", "general.log", "the parent's files"},
          {"slow-query-log-file", "slow.log", "the parent's files"},
          {"log-slow-query-file", "slow.log", "the parent's files"},
          {"server-audit-file-path", "server_audit.log", "the parent's files"},
          {"sql-error-log-filename", "sql_errors.log", "the parent's files"}};
}

// The server begins: protocol 10 and its version, or an error.
Greeting UnderstandMariadb(std::string_view answer) {
  constexpr size_t kHeader = 4;
  if (answer.size() <= kHeader) return Greeting::kIsNoSuchServer;
  const auto first = static_cast<unsigned char>(answer[kHeader]);
  return first == 10 || first == 0xff ? Greeting::kServes : Greeting::kIsNoSuchServer;
}

// Connector/C tries each host in turn, but needs the port with each.
std::string ConnectToMariadbWithTls(const RemoteServer& server) {
  const auto address = [&server](std::string* out, const std::string& host) {
    const bool is_ipv6 = host.find(':') != std::string::npos;
    absl::StrAppend(out, is_ipv6 ? "[" + host + "]" : host, ":", server.port);
  };
  const std::string hosts =
      server.hosts.size() == 1 ? server.hosts.front() : absl::StrJoin(server.hosts, ",", address);
  return absl::StrCat(
      "MYSQL_PWD=\"$(cat <", process::Quoted(server.dir + "/password"), ")\" mariadb -h ",
      process::Quoted(hosts), " -P ", server.port,
      " -u root --connect-timeout=", server.connect_timeout_s,
      " --ssl-verify-server-cert --ssl-ca=", process::Quoted(server.dir + "/ca.crt"));
}

}  // namespace

Engine Mariadb() {
  return {
      .name = "mariadb",
      .title = "MariaDB",
      .user = "mysql",
      .program = "/usr/sbin/mariadbd",
      .install = "apt-get install mariadb-server",
      .settings = {{"bind-address", "127.0.0.1",
                    "no password is required, so only local clients may connect"},
                   {"socket", "", "clients connect over TCP"},
                   {"innodb-doublewrite", "OFF", "page writes are atomic on a volume"},
                   {"innodb-flush-method", "O_DIRECT",
                    "each page is one write, and is cached only in the buffer pool"},
                   {"innodb-flush-neighbors", "0", "helps only on rotating disks"},
                   {"innodb-flush-log-at-trx-commit", "1", "acknowledged commits are durable"},
                   {"sync-binlog", "1", "recovery rolls back commits that the binary log lacks"},
                   {"sync-relay-log-info", "1", "a replica's position survives a crash"},
                   {"symbolic-links", "OFF", "DATA DIRECTORY would put tables outside the volume"},
                   {"character-set-server", "utf8mb4", "as in Debian's configuration"}},
      .line = MariadbLine,
      .parse = ParseMariadbOptions,
      .script = absl::StrCat(kMysqlFamilyScript, kMysqlMaskScript, kMariadbScript),
      .hello = "",
      .understand = UnderstandMariadb,
      .connect =
          [](int port) { return absl::StrCat("mariadb -h 127.0.0.1 -P ", port, " -u root"); },
      .check = [](int port) -> std::vector<std::string> {
        return {"mariadb-check", "--no-defaults", "--host=127.0.0.1", absl::StrCat("--port=", port),
                "--user=root",   "--check",       "--extended",       "--all-databases"};
      },
      .in_a_clone = MariadbCloneSettings(),
      .pauses_syncs = true,
      .option_syntax = "--NAME=VALUE",
      .password_flag = " -p",
      .connect_tls = ConnectToMariadbWithTls,
      .hash_password = HashForMariadb,
      .host_port = 7306,
  };
}

}  // namespace hexad::servers
