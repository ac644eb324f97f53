// Redis or Valkey, whose append-only file is the database.
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "process/messages/explain.h"
#include "servers/engines/access_dir.h"
#include "servers/engines/engine.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/scripts.h"

namespace hexad::servers {
namespace {

std::string RedisLine(const std::string& name, const std::string& value) {
  const std::string escaped =
      absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}, {"\r", "\\r"}});
  return absl::StrCat(name, " \"", escaped, "\"");
}

// Must agree with name_lines in the script.
std::string RedisOptionName(const std::string& line) {
  static const std::set<std::string> kRepeatable = {"user", "rename-command", "loadmodule",
                                                    "client-output-buffer-limit"};
  const std::vector<std::string> words =
      absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  if (words.empty()) return "";
  std::string name =
      absl::StrReplaceAll(absl::AsciiStrToLower(words[0].substr(0, words[0].find('='))),
                          {{"slave", "replica"},
                           {"primaryauth", "masterauth"},
                           {"primaryuser", "masteruser"},
                           {"ziplist", "listpack"},
                           {"lua-time-limit", "busy-reply-threshold"}});
  if (kRepeatable.contains(name) && words.size() > 1) absl::StrAppend(&name, " ", words[1]);
  return absl::StrReplaceAll(name, {{"\"", ""}, {"'", ""}});
}

ServerOption RedisOption(std::vector<std::string> words) {
  const std::string first = words.front();
  std::string line = first.starts_with("--") ? first.substr(2) : first.substr(0, 2);
  for (size_t i = 1; i < words.size(); ++i) line = RedisLine(line, words[i]);
  if (line == "save") line = RedisLine(line, "");
  ServerOption option{.name = RedisOptionName(line), .words = std::move(words), .line = line};
  if (!first.starts_with("--") || line.find(' ') >= line.find('=')) {
    option.refusal = "write options as --NAME VALUE";
  } else if (option.name == "port") {
    option.refusal = "set the port with --port, before the --";
  } else if (option.name == "dir") {
    option.refusal = absl::StrCat("the data must be in the volume; import ", option.words.back(),
                                  " instead (docs/guides/mariadb-redis.md)");
  } else if (option.name == "daemonize" && !option.words.back().ends_with("no")) {
    option.refusal = "the server must stay in the foreground to be supervised";
  }
  return option;
}

// As in redis-server, the first value of an option may itself start with "--".
std::vector<ServerOption> ParseRedisOptions(const std::vector<std::string>& words) {
  std::vector<ServerOption> options;
  for (auto first = words.begin(); first != words.end();) {
    auto end = first + 1;
    const bool needs_value = *first != "--save" && first->find_first_of(" =") == std::string::npos;
    if (needs_value && end != words.end()) ++end;
    while (end != words.end() && !end->starts_with("--")) ++end;
    options.push_back(RedisOption(std::vector<std::string>(first, end)));
    first = end;
  }
  return options;
}

// Also true if CONFIG REWRITE only spelled the value differently.
bool RedisOverrides(const std::string& text, const ServerOption& option) {
  static const std::set<std::string> kNotStored = {"include", "daemonize", "supervised"};
  return !kNotStored.contains(option.name) &&
         !absl::StrContains("\n" + text, "\n" + option.line + "\n");
}

// The script removes these, so the values are Redis's defaults.
std::vector<Setting> RedisCloneSettings() {
  return {{"replicaof", "no one", "the parent's master"},
          {"masterauth", "", "the parent's master"},
          {"masteruser", "", "the parent's master"},
          {"min-replicas-to-write", "0", "the parent's replicas"},
          {"replica-announce-ip", "", "the parent's address"},
          {"replica-announce-port", "0", "the parent's address"},
          {"tls-port", "0", "the parent's address"},
          {"rdma-port", "0", "the parent's address"},
          {"unixsocket", "", "the parent's address"},
          {"cluster-enabled", "no", "the parent's Redis Cluster"},
          {"cluster-port", "0", "the parent's Redis Cluster"},
          {"cluster-config-file", "nodes.conf", "the parent's Redis Cluster"},
          {"logfile", "", "the parent's files"},
          {"pidfile", "", "the parent's files"}};
}

Greeting UnderstandRedis(std::string_view answer) {
  constexpr std::string_view kLoggedIn = "+OK\r\n";
  if (answer.starts_with(kLoggedIn)) answer.remove_prefix(kLoggedIn.size());
  if (answer.starts_with("-LOADING")) return Greeting::kNotYet;
  if (answer.starts_with("-BUSY")) return Greeting::kIsNoSuchServer;  // a script blocks all clients
  // PING may be forbidden or renamed.
  const bool talks = answer.starts_with("+PONG") || answer.starts_with('-');
  return talks ? Greeting::kServes : Greeting::kIsNoSuchServer;
}

// Without a login, Redis does not say whether it is still loading.
std::string LogInToRedis(const std::string& token) {
  return absl::StrCat("AUTH ", kSupervisorAccount, " ", token, "\r\n");
}

// redis-cli takes only one host.
std::string ConnectToRedisWithTls(const RemoteServer& server) {
  return absl::StrCat("REDISCLI_AUTH=\"$(cat <", process::Quoted(server.dir + "/password"),
                      ")\" redis-cli -h ", process::Quoted(server.hosts.front()), " -p ",
                      server.port, " --tls --cacert ", process::Quoted(server.dir + "/ca.crt"));
}

}  // namespace

Engine Redis() {
  return {
      .name = "redis",
      .title = "Redis",
      .user = "redis",
      .program = "/usr/bin/{valkey,redis}-server",
      .install = "apt-get install redis-server",
      .settings = {{"bind", "127.0.0.1",
                    "no password is required, so only local clients may connect"},
                   {"appendonly", "yes", "each write is logged before the reply"},
                   {"appendfsync", "always",
                    "acknowledged writes are durable; concurrent clients share an fsync"},
                   {"save", "", "the append-only file makes snapshots redundant"}},
      .line = RedisLine,
      .parse = ParseRedisOptions,
      .script =
          absl::StrCat(kRedisScript, kRedisReplicaScript, kRedisRoleScript, kRedisShardScript),
      .hello = "PING\r\n",
      .understand = UnderstandRedis,
      .connect = [](int port) { return absl::StrCat("redis-cli -p ", port); },
      .check = [](int /*port*/) -> std::vector<std::string> {
        return {"redis-check-aof", "redis/data/appendonlydir/appendonly.aof.manifest"};
      },
      .checks_files = true,
      .in_a_clone = RedisCloneSettings(),
      .option_syntax = "--SETTING VALUE",
      .settings_file = "redis.conf",
      .overrides = RedisOverrides,
      .connect_tls = ConnectToRedisWithTls,
      .hash_password = HashForRedis,
      .log_in = LogInToRedis,
      .host_port = 7379,
  };
}

}  // namespace hexad::servers
