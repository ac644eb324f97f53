#include "servers/engines/serve_script.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "process/machine/identity.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "servers/engines/access_dir.h"
#include "servers/engines/bus_credentials.h"
#include "servers/engines/password_hash.h"
#include "servers/engines/pause_login.h"
#include "servers/engines/pool_access.h"
#include "servers/engines/scripts.h"
#include "servers/engines/server_options.h"
#include "servers/engines/server_secrets.h"

namespace hexad::servers {
namespace {

void AddScriptLine(std::string& text, const std::string& line) {
  absl::StrAppend(&text, text.empty() ? "" : "\n", line);
}

absl::Status RefusedToServe(const Engine& engine, const Serving& serving, const std::string& why,
                            const std::string& next) {
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat(engine.title, " could not start on volume ", serving.volume), why, next});
}

// Shell variables are not exported, so options appear in no process's arguments or environment.
std::string ScriptVariables(const Engine& engine, const Serving& serving,
                            const std::string& options) {
  std::string engines;
  for (const Engine& known : AllEngines()) AddScriptLine(engines, known.name);
  std::string defaults;
  for (const Setting& setting : engine.settings) {
    AddScriptLine(defaults, engine.line(setting.name, setting.value));
  }
  std::string clone_names;
  std::string clone_settings;
  for (const Setting& setting : engine.in_a_clone) {
    AddScriptLine(clone_names, setting.name);
    AddScriptLine(clone_settings, engine.line(setting.name, setting.value));
  }
  std::string text;
  const auto assign = [&text](const char* name, const std::string& value) {
    absl::StrAppend(&text, name, "=", process::Quoted(value), "\n");
  };
  assign("engines", engines);
  assign("engine", engine.name);
  assign("title", engine.title);
  assign("program_dirs", absl::StrJoin(serving.program_dirs, "\n"));
  assign("bin_advice",
         serving.secrets_dir.empty()
             ? process::Command({engine.name, serving.volume, "--bin", "DIR"})
             : absl::StrCat("hexad init --bin ", engine.name, "=DIR, and join each host"));
  assign("hexad_programs", std::filesystem::path(process::OwnExecutable()).parent_path());
  assign("upgrade", serving.upgrade_version);
  assign("upgrade_lsn", absl::StrCat(serving.upgrade_lsn));
  assign("volume", serving.volume);
  assign("user", serving.user);
  // The servers of other tasks listen only on a socket in a private directory.
  const bool is_filtered = !serving.users_dir.empty() && serving.task == "serve";
  assign("user_filter", is_filtered ? "/proc/self/fd/3" : "");
  assign("temporary", serving.temporary);
  assign("recipe_dir", serving.recipe_dir);
  assign("port", absl::StrCat(serving.port));
  assign("public_endpoint", serving.has_public_endpoint ? "true" : "false");
  assign("cluster_flag", process::Command({}).substr(std::string_view("hexad").size()));
  assign("defaults", defaults);
  assign("options", options);
  assign("task", serving.task);
  assign("clone_names", clone_names);
  assign("clone_settings", clone_settings);
  assign("replicas", serving.replicas ? absl::StrCat(*serving.replicas) : "");
  const ShardPlace& shard = serving.shard;
  assign("shard", shard.index == 0 ? "" : absl::StrCat(shard.index));
  assign("shard_count", absl::StrCat(shard.count));
  assign("group_id", absl::StrCat(absl::Hex(shard.group_id, absl::kZeroPad16)));
  assign("bus_port", absl::StrCat(shard.bus_port));
  assign("shard_host", shard.host);
  assign("shard_addresses", absl::StrJoin(shard.addresses, " "));
  const ReplicaSource source = serving.replica.value_or(ReplicaSource());
  assign("primary_host", source.host);
  assign("primary_port", serving.replica ? absl::StrCat(source.port) : "");
  assign("primary_user", source.user);
  assign("primary_password", source.password);
  assign("slot", source.slot);
  assign("replica_settings", source.settings);
  return text;
}

// Creates the AccessDir, and returns its shell variables.
absl::StatusOr<std::string> PrepareAccess(const Engine& engine, const Serving& serving) {
  if (serving.secrets_dir.empty()) return "access=\n";
  ASSIGN_OR_RETURN(const auto pem, ReadServerCertificate(serving.secrets_dir, engine.name));
  ASSIGN_OR_RETURN(const auto password, ReadServerPassword(serving.secrets_dir));
  ASSIGN_OR_RETURN(const auto token, AccessDir(serving.recipe_dir, serving.user).Create(pem));
  BusCredentials bus;
  if (serving.shard.index != 0) {
    ASSIGN_OR_RETURN(const std::string authorities,
                     process::ReadFile(serving.secrets_dir + "/ca.crt"));
    ASSIGN_OR_RETURN(bus, DeriveBusCredentials(password, serving.shard.group_id, authorities));
  }
  return absl::StrCat("access=", kAccessPath, "\nbus_identity=", process::Quoted(bus.identity),
                      "\nbus_trust=", process::Quoted(bus.trust),
                      "\nsupervisor=", kSupervisorAccount,
                      "\nauthority=", process::Quoted(serving.secrets_dir + "/ca.crt"),
                      "\npassword_hash=", process::Quoted(engine.hash_password(password)),
                      "\ntoken_hash=", process::Quoted(engine.hash_password(token)), "\n");
}

// Returns the shell variable with their file names.
absl::StatusOr<std::string> StoreInitScripts(const Serving& serving) {
  std::vector<std::string> names;
  for (const std::string& sql : serving.init_scripts) {
    names.push_back(absl::StrCat("init-", names.size(), "-",
                                 absl::BytesToHexString(Sha256Of(sql).substr(0, 16))));
    RETURN_IF_ERROR(process::WriteFileAtomically(serving.recipe_dir + "/" + names.back(), sql,
                                                 {.mode = 0600, .sync = false}));
  }
  return absl::StrCat("init_scripts='", absl::StrJoin(names, " "), "'\n");
}

std::string OptionsAndLoginsScript(const Engine& engine) {
  const std::string common = absl::StrCat(kOptionsScript, kLoginsScript);
  if (engine.name == "postgres") return common + kPostgresOptionsScript + kPostgresLoginsScript;
  if (engine.name == "redis") return common + kRedisOptionsScript + kRedisLoginsScript;
  return common + kMysqlFamilyOptionsScript + kMysqlFamilyLoginsScript;
}

absl::Status ResetRecipeDirectory(const std::filesystem::path& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (!error) std::filesystem::permissions(directory, std::filesystem::perms::owner_all, error);
  for (const char* file : {"serve.sh", "lineage", "refusal", "notices", "imported"}) {
    if (!error) std::filesystem::remove(directory / file, error);
  }
  if (!error) return absl::OkStatus();
  return absl::ErrnoToStatus(error.value(), absl::StrCat("cannot prepare ", directory.string()));
}

}  // namespace

absl::StatusOr<std::vector<std::string>> CommandToServe(const Engine& engine,
                                                        const Serving& serving) {
  RETURN_IF_ERROR(ResetRecipeDirectory(serving.recipe_dir));
  std::string options;
  for (const ServerOption& option : ParseOptions(engine, serving.options)) {
    if (!option.refusal.empty()) {
      return RefusedToServe(
          engine, serving,
          absl::StrCat("its saved option ", option.name, " cannot be used: ", option.refusal),
          process::Command({engine.name, serving.volume, "--reset=" + option.name}));
    }
    AddScriptLine(options, absl::StrCat(option.name, "\t", option.line));
  }
  ASSIGN_OR_RETURN(const auto access, PrepareAccess(engine, serving));
  ASSIGN_OR_RETURN(const auto pool, serving.has_pool
                                        ? PoolScript(serving.recipe_dir, serving.secrets_dir)
                                        : NoPoolScript());
  ASSIGN_OR_RETURN(const std::string endpoint, EndpointScript(engine, serving));
  ASSIGN_OR_RETURN(const std::string init_scripts, StoreInitScripts(serving));
  const std::string path = serving.recipe_dir + "/serve.sh";
  std::ofstream script(path);
  script << ScriptVariables(engine, serving, options) << init_scripts << access << pool << endpoint
         << kUserFilterScript << kLibraryScript << kMaintenanceScript
         << OptionsAndLoginsScript(engine) << engine.script << "\n"
         << kStepsScript;
  script.close();
  if (script.fail()) return absl::ErrnoToStatus(errno, absl::StrCat("cannot write ", path));
  std::error_code error;
  std::filesystem::permissions(path, std::filesystem::perms::owner_read, error);
  if (error) return absl::ErrnoToStatus(error.value(), absl::StrCat("cannot protect ", path));
  return std::vector<std::string>{
      "/usr/bin/env",
      "-i",
      "PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin",
      "LANG=C.UTF-8",
      "/bin/sh",
      path};
}

std::string LineageFile(const std::string& recipe_dir) { return recipe_dir + "/lineage"; }

bool MayBeOverridden(const Engine& engine, const std::vector<std::string>& words,
                     const std::string& root) {
  if (words.empty() || engine.overrides == nullptr) return false;
  const auto text = hexad::process::ReadFile(
      absl::StrCat(root, "/", engine.name, "/data/", engine.settings_file));
  std::error_code unmounted;  // MySQL creates the file only when needed
  if (absl::IsNotFound(text.status()) &&
      std::filesystem::exists(root + "/" + engine.name, unmounted))
    return false;
  return !text.ok() || std::ranges::any_of(engine.parse(words), [&](const ServerOption& option) {
    return engine.overrides(*text, option);
  });
}

absl::Status RepeatOptions(const Engine& engine, const std::vector<std::string>& words,
                           const std::string& recipe_dir) {
  std::string lines;
  for (const ServerOption& option : engine.parse(words)) {
    absl::StrAppend(&lines, option.name, "\t", option.line, "\n");
  }
  std::error_code error;
  std::filesystem::create_directories(recipe_dir, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot create " + recipe_dir);
  return process::WriteFileAtomically(recipe_dir + "/repeated", lines, 0600);
}

bool ServesImportedData(const std::string& recipe_dir) {
  return hexad::process::ReadFile(recipe_dir + "/imported").ok();
}

std::string NextAfterFailedStart(const Engine& engine, const std::string& volume,
                                 bool uses_reserve) {
  const char* for_space = uses_reserve ? "its crash recovery does not fit into the reserve: drop "
                                         "another volume or enlarge the disks"
                                       : "add --use-reserve";
  return absl::StrCat(process::Command({"logs", volume}), "; if it has no space left, ", for_space,
                      " (docs/guides/troubleshooting.md); if a setting is the cause, override it: ",
                      process::Command({engine.name, volume}), " -- ", engine.option_syntax);
}

absl::Status RecipeRefusal(const Engine& engine, const Serving& serving) {
  const auto text = hexad::process::ReadFile(serving.recipe_dir + "/refusal");
  if (!text.ok()) return absl::IsNotFound(text.status()) ? absl::OkStatus() : text.status();
  const std::pair<std::string, std::string> parts = absl::StrSplit(*text, absl::ByChar('\0'));
  return RefusedToServe(engine, serving, parts.first, parts.second);
}

std::vector<std::string> RecipeNotices(const std::string& recipe_dir) {
  const std::string text = hexad::process::ReadFile(recipe_dir + "/notices").value_or("");
  return absl::StrSplit(text, '\n', absl::SkipEmpty());
}

}  // namespace hexad::servers
