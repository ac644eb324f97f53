// hexad sqlite [VOLUME] [--at LSN|TIME|-30s]: SQLite's own shell on a volume, to read only. What it
// loads for that (cli/sqlite/extension.cc) starts `hexad sqlite --serve` in turn.
#include <unistd.h>

#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/history/snapshot_text.h"
#include "cli/sqlite/file_server.h"
#include "cli/syntax/value_options.h"
#include "cli/verbs/verbs.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

using process::Failed;

struct SqliteOptions {
  std::string volume;
  std::string at;
  bool serve = false;
};

// As a URI's parameter has it, between quotes of the shell's.
std::string Escaped(const std::string& path) {
  std::string escaped;
  for (const char c : path) {
    const bool plain = absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '/' || c == '.';
    if (plain) escaped += c;
    if (!plain) absl::StrAppendFormat(&escaped, "%%%02x", static_cast<unsigned char>(c));
  }
  return escaped;
}

// The shell takes this process's place. A script ends at its first error.
absl::Status BecomeShell(const std::string& extension, const std::string& database, bool json) {
  const std::string load = absl::StrCat(".load '", extension, "'");
  const std::string open = absl::StrCat(".open '", database, "'");
  const char* const how = isatty(STDIN_FILENO) == 0 ? "-bail" : "-interactive";
  execlp("sqlite3", "sqlite3", how, json ? "-json" : how, "-cmd", load.c_str(), "-cmd",
         open.c_str(), static_cast<char*>(nullptr));
  return Failed(absl::StatusCode::kNotFound,
                {"sqlite3 is not installed", "this subcommand runs the sqlite3 shell",
                 absl::StrCat("apt install sqlite3, or use the SQL endpoint: ",
                              process::Command({"sql", "--at", "-30s"}))});
}

absl::Status RunSqlite(const Session& session, SqliteOptions options) {
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (options.volume.empty()) options.volume = launcher->record().volume;
  if (absl::Status named = launcher::CheckVolumeName(options.volume); !named.ok()) return named;
  RETURN_IF_ERROR(ResolveSnapshot(launcher->cluster(), options.volume, options.at));
  const auto read_point = FindReadPoint(*launcher, options.volume, options.at);
  if (!read_point.ok()) return read_point.status();
  if (options.serve) return ServeFile(*launcher, options.volume, *read_point);
  // None(): nothing was committed yet, which is no place to go back to.
  const std::string at = read_point->IsNone() ? "" : absl::StrCat("&at=", read_point->value());
  return BecomeShell(launcher->options().bin_dir + "/hexad-sqlite",
                     absl::StrCat("file:", options.volume, "?vfs=hexad", at,
                                  "&dir=", Escaped(launcher->dir().folder())),
                     session.json);
}

}  // namespace

void AddSqlite(CLI::App& app, Session& session) {
  CLI::App* verb = app.add_subcommand("sqlite", "Open a read-only sqlite3 shell on a volume");
  auto options = std::make_shared<SqliteOptions>();
  verb->add_option("VOLUME", options->volume, "Volume name (default: the cluster's main volume)");
  AddTimeOption(*verb, options->at,
                "Read as of an LSN, a timestamp (2026-01-31T12:00:00Z) or a relative time (-30s)");
  verb->add_flag("--serve", options->serve, "Serve pages to the shell's extension")->group("");
  verb->callback([&session, options] {
    session.run = [&session, options] { return RunSqlite(session, *options); };
  });
}

}  // namespace hexad::cli
