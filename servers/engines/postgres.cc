// PostgreSQL of any major version that Debian or apt.postgresql.org installs, several beside each
// other: data of one version is served by that version.
#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "process/messages/explain.h"
#include "servers/engines/engine.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/scripts.h"
#include "servers/engines/superuser.h"

namespace hexad::servers {
namespace {

std::string PostgresLine(const std::string& name, const std::string& value) {
  const std::string escaped =
      absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"'", "''"}, {"\n", "\\n"}, {"\r", "\\r"}});
  return absl::StrCat(name == "config_file" ? "include" : name + " =", " '", escaped, "'");
}

// No rule may do without TLS or a password.
bool IsSafeAccessRule(const std::vector<std::string>& fields) {
  const auto is_plain = [](unsigned char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("_$+.:/,-", static_cast<char>(c));
  };
  if (fields.size() != 5 || !std::ranges::all_of(absl::StrJoin(fields, ""), is_plain)) return false;
  if (fields[4] == "reject") return fields[0] == "host" || fields[0] == "hostssl";
  return fields[0] == "hostssl" && fields[4] == "scram-sha-256";
}

// The option's line has them without comments, and separated by semicolons.
void ParseAccessRules(const std::string& text, ServerOption& option) {
  std::vector<std::string> rules;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    for (const absl::string_view rule :
         absl::StrSplit(line.substr(0, line.find('#')), ';', absl::SkipWhitespace())) {
      const std::vector<std::string> fields =
          absl::StrSplit(rule, absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
      rules.push_back(absl::StrJoin(fields, " "));
      if (IsSafeAccessRule(fields)) continue;
      option.refusal =
          absl::StrCat("rule ", rules.size(),
                       " is not hostssl DATABASE USER ADDRESS, and then scram-sha-256 or reject");
      return;
    }
  }
  option.line = PostgresLine(option.name, absl::StrJoin(rules, ";"));
}

bool IsParallelQueryMode(const std::string& value) {
  return value == "off" || value == "auto" || value == "always";
}

ServerOption PostgresOption(const std::string& assignment, std::vector<std::string> words) {
  const size_t equals = assignment.find('=');
  const std::string name =
      absl::StrReplaceAll(absl::AsciiStrToLower(assignment.substr(0, equals)), {{"-", "_"}});
  ServerOption option{.name = name, .words = std::move(words)};
  const bool is_identifier = std::ranges::all_of(name, [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '_' || c == '.' || c == '$';
  });
  if (equals == std::string::npos || !is_identifier) {
    option.refusal = "write options as -c NAME=VALUE";
  } else if (name == "port") {
    option.refusal = "set the port with --port, before the --";
  } else if (name == "hexad.hba") {
    ParseAccessRules(assignment.substr(equals + 1), option);
  } else if (name == "hexad.parallel_query" &&
             !IsParallelQueryMode(assignment.substr(equals + 1))) {
    option.refusal = "it must be off, auto or always";
  } else if (name == "data_directory") {
    option.refusal =
        absl::StrCat("the data must be in the volume; import ", assignment.substr(equals + 1),
                     " instead (docs/guides/postgres.md)");
  } else {
    option.line = PostgresLine(name, assignment.substr(equals + 1));
  }
  return option;
}

std::vector<ServerOption> ParsePostgresOptions(const std::vector<std::string>& words) {
  // The short options of postgres(1), as the settings that they stand for.
  static const std::map<std::string, std::string> kWithValue = {{"--", ""},
                                                                {"-c", ""},
                                                                {"-B", "shared_buffers="},
                                                                {"-D", "data_directory="},
                                                                {"-d", "log_min_messages=debug"},
                                                                {"-h", "listen_addresses="},
                                                                {"-k", "unix_socket_directories="},
                                                                {"-N", "max_connections="},
                                                                {"-p", "port="},
                                                                {"-S", "work_mem="},
                                                                {"-W", "post_auth_delay="}};
  static const std::map<std::string, std::string> kSwitches = {{"-E", "log_statement=all"},
                                                               {"-e", "datestyle=euro"},
                                                               {"-F", "fsync=off"},
                                                               {"-i", "listen_addresses=*"},
                                                               {"-l", "ssl=on"},
                                                               {"-O", "allow_system_table_mods=on"},
                                                               {"-P", "ignore_system_indexes=on"},
                                                               {"-s", "log_statement_stats=on"}};
  std::vector<ServerOption> options;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const auto flag = kWithValue.find(word.substr(0, 2));
    if (kSwitches.contains(word)) {
      options.push_back(PostgresOption(kSwitches.at(word), {word}));
    } else if (flag != kWithValue.end() && word.size() > 2) {
      options.push_back(PostgresOption(flag->second + word.substr(2), {word}));
    } else if (flag != kWithValue.end() && i + 1 < words.size()) {
      ++i;
      options.push_back(PostgresOption(flag->second + words[i], {word, words[i]}));
    } else {
      options.push_back({.name = word.substr(0, word.find('=')),
                         .words = {word},
                         .refusal = "write options as -c NAME=VALUE"});
    }
  }
  return options;
}

bool PostgresOverrides(const std::string& text, const ServerOption& option) {
  return absl::StrContains("\n" + absl::AsciiStrToLower(text), "\n" + option.name + " =");
}

std::vector<Setting> PostgresCloneSettings() {
  return {{"archive_mode", "off", "the parent's archive"},
          {"archive_command", "", "the parent's archive"},
          {"archive_library", "", "the parent's archive"},
          {"archive_cleanup_command", "", "the parent's archive"},
          {"restore_command", "", "the parent's archive"},
          {"recovery_end_command", "", "the parent's archive"},
          {"primary_conninfo", "", "the parent's primary"},
          {"primary_slot_name", "", "the parent's primary"},
          {"synchronous_standby_names", "", "the parent's standbys"},
          {"synchronized_standby_slots", "", "the parent's standbys"},
          {"promote_trigger_file", "", "the parent's files"},
          {"external_pid_file", "external.pid", "the parent's files"},
          {"log_directory", "log", "the parent's files"},
          {"stats_temp_directory", "pg_stat_tmp", "the parent's files"}};
}

Greeting UnderstandPostgres(std::string_view answer) {
  constexpr std::string_view kStartingUp = "C57P03";
  constexpr std::string_view kTooMany = "C53300";  // clients: it serves them
  if (answer.starts_with('R')) return Greeting::kServes;
  if (!answer.starts_with('E')) return Greeting::kIsNoSuchServer;
  if (answer.find(kTooMany) != answer.npos) return Greeting::kServes;
  return answer.find(kStartingUp) != answer.npos ? Greeting::kNotYet : Greeting::kServes;
}

std::string ConninfoValue(const std::string& value) {
  if (value.find_first_of(" \t\r\n'\\") == std::string::npos) return value;
  return absl::StrCat("'", absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"'", "\\'"}}), "'");
}

// libpq tries each host in turn.
std::string ConnectToPostgresWithTls(const RemoteServer& server) {
  const std::string conninfo =
      absl::StrCat("host=", ConninfoValue(absl::StrJoin(server.hosts, ",")), " port=", server.port,
                   " user=postgres connect_timeout=", server.connect_timeout_s,
                   " sslmode=verify-full sslrootcert=", ConninfoValue(server.dir + "/ca.crt"),
                   " passfile=", ConninfoValue(server.dir + "/pgpass"));
  const bool is_plain = conninfo.find_first_of("\"$`\\!") == std::string::npos;
  return "psql " + (is_plain ? absl::StrCat("\"", conninfo, "\"") : process::Quoted(conninfo));
}

}  // namespace

Engine Postgres() {
  return {
      .name = "postgres",
      .title = "PostgreSQL",
      .user = "postgres",
      .program = "/usr/lib/postgresql/*/bin/postgres",
      .install = "apt-get install postgresql",
      .settings = {{"listen_addresses", "127.0.0.1",
                    "no password is required, so only local clients may connect"},
                   {"unix_socket_directories", "", "clients connect over TCP"},
                   {"full_page_writes", "off", "page writes are atomic on a volume"},
                   {"wal_init_zero", "off",
                    "unwritten blocks are free, but zeros would be replicated"},
                   {"wal_recycle", "off", "a new file is cheaper than overwriting an old one"},
                   {"commit_delay", "700",
                    "group commit delay in microseconds; each fsync flushes six disks"},
                   {"commit_siblings", "1", "delay only if another transaction is active"},
                   {"checkpoint_timeout", "1min",
                    "limits WAL replay after a crash, clone or backtrack"},
                   {"max_wal_size", "1GB", "limits WAL replay under heavy writes"},
                   {"checkpoint_flush_after", "0", "the kernel holds no dirty pages to flush"},
                   {"bgwriter_flush_after", "0", "the kernel holds no dirty pages to flush"},
                   {"logging_collector", "off", "server output goes to the mount's log"}},
      .line = PostgresLine,
      .parse = ParsePostgresOptions,
      .stop_signal = SIGINT,  // fast: clients are disconnected, not waited for
      .script = absl::StrCat(kPostgresScript, kPostgresCloneScript, kPostgresMaintenanceScript,
                             kPostgresReplicaScript, kPostgresWalScript, kPostgresIdentityScript,
                             kPostgresParallelQueryScript),
      .hello = HelloPostgres("postgres"),
      .understand = UnderstandPostgres,
      .connect =
          [](int port) {
            return absl::StrCat("psql postgresql://postgres@127.0.0.1:", port, "/postgres");
          },
      .check = [](int port) -> std::vector<std::string> {
        return {LastOf("/usr/lib/postgresql/*/bin/pg_amcheck"),
                "--host=127.0.0.1",
                absl::StrCat("--port=", port),
                "--username=postgres",
                "--all",
                "--install-missing",
                "--heapallindexed"};
      },
      .in_a_clone = PostgresCloneSettings(),
      .option_syntax = "-c NAME=VALUE",
      .settings_file = "postgresql.auto.conf",
      .overrides = PostgresOverrides,
      .connect_tls = ConnectToPostgresWithTls,
      .hash_password = HashForPostgres,
      .host_port = 7432,
  };
}

}  // namespace hexad::servers
