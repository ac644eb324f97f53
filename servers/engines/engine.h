// Database servers that run unchanged on the files of a volume: what each needs in order to be made,
// started, asked whether it serves, stopped and checked. One recipe each (postgres.cc, mariadb.cc,
// mysql.cc, redis.cc); serve_script.h runs them.
//
// A volume is a prefix of what was written to it, whatever ended its mount, and no write() is torn
// (docs/guides/databases.md). Several settings follow from that, and each says how.
#pragma once

#include <csignal>
#include <string>
#include <string_view>
#include <vector>

namespace hexad::servers {

struct Setting {
  std::string name;
  std::string value;
  std::string why;
};

// One option that the user gave after "--" (server_options.h).
struct ServerOption {
  std::string name;                // canonical: all spellings of a setting have the same name
  std::vector<std::string> words;  // as typed
  std::string line = {};           // the same setting in the engine's configuration file
  std::string refusal = {};        // why it cannot be used; empty if it can
};

// A server with Serving::secrets_dir, as its clients see it.
struct RemoteServer {
  std::vector<std::string> hosts;  // at least one; the active host first, if it is known
  int port = 0;
  std::string dir;            // with ca.crt, password and pgpass
  int connect_timeout_s = 2;  // for each host
};

enum class Greeting { kServes, kNotYet, kIsNoSuchServer };

struct Engine {
  std::string name;  // its verb, its volume unless another one is named, and the folder of its data
  std::string title;              // "PostgreSQL"
  std::string user;               // of its Debian package
  std::string program;            // a pattern of paths; nothing matches it: not installed
  std::string install;            // the command that installs it
  std::vector<Setting> settings;  // defaults; the engine's own configuration overrides them
  // Formats a setting as a line of the engine's configuration file, without the newline.
  std::string (*line)(const std::string& name, const std::string& value);
  // Splits arguments into options. Every word belongs to one, and a malformed one has a refusal.
  std::vector<ServerOption> (*parse)(const std::vector<std::string>& words);
  int stop_signal = SIGTERM;
  // Shell functions for serve_script.h.
  std::string script;
  // What a client says first (nothing: the server begins), and what the answer means.
  std::string hello;
  Greeting (*understand)(std::string_view answer);
  // Commands to paste or to run; each goes to 127.0.0.1 at this port.
  std::string (*connect)(int port);
  // The engine's own check of all its data. On files: run in the volume's root while no server runs.
  std::vector<std::string> (*check)(int port);
  bool checks_files = false;
  // Settings that refer to the parent's archive or peers, by canonical name, with neutral values.
  std::vector<Setting> in_a_clone = {};
  // Its commits share syncs, but it cannot wait for more of them: its mount does.
  bool pauses_syncs = false;
  std::string option_syntax = {};  // for messages
  std::string password_flag = {};  // appended to `connect` if the client does not prompt by itself
  // The file in data/ where the server itself stores settings, if any, and whether its text may
  // override an option.
  std::string settings_file = {};
  bool (*overrides)(const std::string& text, const ServerOption& option) = nullptr;
  // With Serving::secrets_dir: a command to paste, which verifies the server and shows no password;
  // the stored form of a password; and what must precede `hello`, if anything (access_dir.h).
  std::string (*connect_tls)(const RemoteServer& server) = nullptr;
  std::string (*hash_password)(const std::string& password) = nullptr;
  std::string (*log_in)(const std::string& token) = nullptr;
  int host_port = 0;  // the default on hosts, where Debian's own servers have the usual ports

  // The server's program; empty if there is none.
  std::string ProgramIn(const std::string& directory) const;
  // In one of Serving::program_dirs, or where Debian has it.
  bool IsInstalled(const std::vector<std::string>& program_dirs = {}) const;
  // The parent's options, without those of `in_a_clone`.
  std::vector<std::string> OptionsOfClone(const std::vector<std::string>& of_parent) const;
};

// Of the paths that match the pattern, in the order of their letters; empty: none does.
std::string LastOf(const std::string& pattern);

// For --bin: makes `directory` the first of a few, so that a backtrack still finds the older programs.
// kDefaultPrograms removes them all.
inline constexpr char kDefaultPrograms[] = "default";
void PreferPrograms(const std::string& directory, std::vector<std::string>& program_dirs);

Engine Postgres();
Engine Mariadb();
Engine Mysql();
Engine Redis();

const std::vector<Engine>& AllEngines();
const Engine* FindEngine(std::string_view name);  // nullptr: there is none

}  // namespace hexad::servers
