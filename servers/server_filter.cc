#include "servers/server_filter.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "process/machine/identity.h"
#include "process/machine/run_program.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/users/accounts.h"
#include "process/users/own_filter.h"

namespace hexad::servers {
namespace {

constexpr char kServerAccount[] = "hexad-server";

}  // namespace

absl::Status EnsureServerAccount(const std::string& user) {
  if (user != kServerAccount || process::AccountId(user)) return absl::OkStatus();
  const std::vector<std::string> command = {
      "/usr/sbin/useradd", "--system", "--user-group",      "--no-create-home", "--home-dir",
      "/nonexistent",      "--shell",  "/usr/sbin/nologin", kServerAccount};
  const process::ProgramResult added = process::RunProgram(command);
  // It also fails if another server has just added the account.
  if (process::AccountId(user)) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {"cannot create the user " + user + " for the server",
       std::string(absl::StripAsciiWhitespace(added.text)), absl::StrJoin(command, " ")});
}

std::string ServerUser(const Engine& engine) {
  if (geteuid() != 0) return "";
  return process::AccountId(engine.user) ? engine.user : kServerAccount;
}

absl::StatusOr<ServerFilter> ServerFilter::Prepare(const Serving& serving) {
  ServerFilter filter;
  if (serving.users_dir.empty()) return filter;
  const std::string library =
      std::filesystem::path(process::OwnExecutable()).replace_filename("hexad-user-filter.so");
  filter.files_.emplace_back(open(library.c_str(), O_RDONLY | O_CLOEXEC));
  if (!filter.files_.back().is_open()) {
    const std::string why = std::strerror(errno);
    return process::Failed(absl::StatusCode::kFailedPrecondition,
                           {"cannot open " + library + ", which keeps other users out", why,
                            "build Hexad (cluster-scripts/build), or install it again"});
  }
  ASSIGN_OR_RETURN(auto files, process::UserFilterFiles::Open(serving.users_dir));
  for (process::UniqueFd* file : {&files.directory, &files.refusals, &files.diag}) {
    filter.files_.push_back(std::move(*file));
  }
  if (serving.user.empty()) return filter;
  const auto id = process::AccountId(serving.user);
  if (!id) return absl::NotFoundError("this machine has no user " + serving.user);
  RETURN_IF_ERROR(
      process::AddUsersEntry(serving.users_dir, absl::StrCat(process::kServerUserPrefix, *id)));
  return filter;
}

std::vector<int> ServerFilter::After(std::vector<int> first) const {
  for (const process::UniqueFd& file : files_) first.push_back(file.get());
  return first;
}

}  // namespace hexad::servers
