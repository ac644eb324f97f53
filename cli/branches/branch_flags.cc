#include "cli/branches/branch_flags.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "cli/target.h"
#include "launcher/plan_cluster.h"
#include "process/status_macros.h"
#include "servers/settings/init_scripts.h"

namespace hexad::cli {
namespace {

absl::StatusOr<std::string> ReadInitSql(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string sql(servers::kMaxInitSqlBytes + 1, '\0');
  file.read(sql.data(), std::ssize(sql));
  if (!file.is_open() || file.bad())
    return process::WrongUsage(
        {"cannot read " + path, std::generic_category().message(errno), "--init-sql FILE"});
  sql.resize(file.gcount());
  RETURN_IF_ERROR(servers::CheckInitScripts({.own = sql}));
  if (sql.starts_with("\xef\xbb\xbf")) sql.erase(0, 3);
  // With only carriage returns, a client would take all after the first comment for a part of it.
  if (sql.find('\n') == std::string::npos) std::ranges::replace(sql, '\r', '\n');
  if (!absl::StripAsciiWhitespace(sql).empty()) return sql;
  return process::WrongUsage(
      {path + " is empty", "it would mask nothing", "check the step that writes it"});
}

}  // namespace

void AddBranchFlags(CLI::App& clone, BranchFlags& flags) {
  clone
      .add_option("--branch", flags.git_name,
                  "Instead of NEW: derive the name from this Git branch")
      ->type_name("GITNAME")
      ->excludes("NEW");
  clone.add_flag("--if-missing", flags.if_missing, "Keep the clone if it exists");
  clone.add_flag(
      "--reset", flags.reset,
      "Discard the clone's data and clone again; its address, options and passwords stay");
  clone
      .add_option("--expire", flags.expire,
                  "Drop the clone after this long without a client, such as 3d")
      ->type_name("DURATION|never");
  clone.add_option("--init-sql", flags.init_sql, "Run this file before the first client connects")
      ->type_name("FILE");
  clone.add_option("--max-size", flags.max_size, "How much the clone may grow, such as 10GiB")
      ->type_name("SIZE|none");
  clone.add_flag("--serve", flags.serve,
                 "Start its server with the parent's settings, which the next options override");
  AddEndpointFlags(clone, "postgres", flags.endpoint);
}

absl::StatusOr<launcher::BranchRequest> ParseBranchFlags(const std::string& parent,
                                                         const std::string& name,
                                                         const BranchFlags& flags) {
  launcher::BranchRequest request{.clone = {},
                                  .if_missing = flags.if_missing,
                                  .reset = flags.reset,
                                  .overrides = flags.overrides};
  request.clone.set_volume(parent);
  request.clone.set_name(name.empty() ? launcher::BranchVolumeName(parent, flags.git_name) : name);
  RETURN_IF_ERROR(launcher::CheckVolumeName(parent));
  RETURN_IF_ERROR(launcher::CheckVolumeName(request.clone.name()));
  if (flags.endpoint.any() && !flags.serve)
    return process::WrongUsage({"the server's settings need --serve", "", "add --serve"});
  if (flags.expire == "never") {
    request.expire_ms = 0;
  } else if (!flags.expire.empty()) {
    ASSIGN_OR_RETURN(
        const absl::Duration period,
        ParseDurationOption("--expire", flags.expire, absl::Seconds(1), absl::Hours(24 * 365)));
    if (absl::ascii_isdigit(flags.expire.back()))
      return process::WrongUsage(
          {"--expire needs a unit", "", absl::StrCat("--expire ", flags.expire, "d")});
    if (flags.endpoint.pause_after == "never")
      return process::WrongUsage(
          {"a branch expires only while it is paused", "", "omit --pause-after"});
    request.expire_ms = absl::ToInt64Milliseconds(period);
  }
  ASSIGN_OR_RETURN(request.max_bytes, ParseMaxSize(flags.max_size));
  if (!flags.init_sql.empty()) {
    ASSIGN_OR_RETURN(request.own.init_sql, ReadInitSql(flags.init_sql));
  }
  return request;
}

}  // namespace hexad::cli
