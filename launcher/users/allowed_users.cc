#include "launcher/users/allowed_users.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <ctime>
#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "process/status_macros.h"
#include "process/users/accounts.h"
#include "process/users/own_filter.h"
#include "process/users/peer_user.h"

namespace hexad::launcher {
namespace {

constexpr int64_t kRefusalShownForS = 86'400;

std::set<std::string> EntriesOf(const AllowedUsers& allowed) {
  std::set<std::string> entries;
  if (allowed.all) entries.insert(process::kAllowedAll);
  for (const uid_t id : allowed.ids) entries.insert(absl::StrCat(process::kAllowedPrefix, id));
  return entries;
}

process::Problem ExplainRefusal(const process::Refusal& refusal, AllowedUsers allowed) {
  const bool is_known = refusal.user != process::kUnknownUser;
  process::Problem story;
  story.what = absl::StrCat(
      is_known ? "user " + process::AccountName(refusal.user) : "an unidentified user",
      " was refused at ", refusal.port == 0 ? "a Unix socket" : absl::StrCat("port ", refusal.port),
      absl::FormatTime(" at %H:%M UTC", absl::FromUnixSeconds(refusal.time_s),
                       absl::UTCTimeZone()));
  if (refusal.service != process::Service::kDatabase) {
    story.why = "only the cluster's owner and root may reach its storage";
    story.next = "run that program as the owner";
    return story;
  }
  story.why = is_known ? "the databases admit only the owner and the allowed users"
                       : "it had closed its socket, or that is in another network namespace";
  allowed.ids.insert(refusal.user);
  story.next = is_known
                   ? process::Command({"up", "--allow-users", absl::StrJoin(allowed.Names(), ",")})
                   : "connect from this machine's own network, and wait for the reply";
  return story;
}

}  // namespace

std::string UsersDirSetting(const std::string& cluster_dir) {
  return absl::StrCat(process::kUsersDirVariable, "=", UsersDir(cluster_dir));
}

absl::StatusOr<AllowedUsers> AllowedUsers::Parse(const std::string& list) {
  const std::vector<std::string> names =
      absl::StrSplit(list, absl::ByAnyChar(", \t\r\n"), absl::SkipEmpty());
  constexpr char kUsage[] = "give --allow-users either names or ids of users, or all, or none";
  if (names.empty()) return process::WrongUsage({"the list of users is empty", "", kUsage});
  if (names.size() == 1 && (names[0] == "all" || names[0] == "none")) {
    return AllowedUsers{.all = names[0] == "all"};
  }
  AllowedUsers allowed;
  for (const std::string& name : names) {
    uid_t id = process::AccountId(name).value_or(process::kUnknownUser);
    if (id == process::kUnknownUser &&
        (!absl::SimpleAtoi(name, &id) || id == process::kUnknownUser)) {
      return process::WrongUsage({"this machine has no user " + name, "", kUsage});
    }
    allowed.ids.insert(id);
  }
  return allowed;
}

AllowedUsers AllowedUsers::Load(const std::string& cluster_dir) {
  AllowedUsers allowed;
  std::error_code absent;
  for (std::filesystem::directory_iterator entry(UsersDir(cluster_dir), absent), end;
       !absent && entry != end; entry.increment(absent)) {
    const std::string name = entry->path().filename();
    allowed.all |= name == process::kAllowedAll;
    absl::string_view rest = name;
    uid_t id = 0;
    if (absl::ConsumePrefix(&rest, process::kAllowedPrefix) && absl::SimpleAtoi(rest, &id)) {
      allowed.ids.insert(id);
    }
  }
  return allowed;
}

absl::Status AllowedUsers::Save(const std::string& cluster_dir) const {
  const std::string path = UsersDir(cluster_dir);
  RETURN_IF_ERROR(process::CreateUsersDir(path));
  const auto failed = [&path] { return absl::ErrnoToStatus(errno, "cannot change " + path); };
  const process::UniqueFd directory(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.is_open()) return failed();
  // Additions come first, so that a user who stays is never refused.
  const std::set<std::string> wanted = EntriesOf(*this);
  for (const std::string& entry : wanted) RETURN_IF_ERROR(process::AddUsersEntry(path, entry));
  for (const std::string& entry : EntriesOf(Load(cluster_dir))) {
    if (!wanted.contains(entry) && unlinkat(directory.get(), entry.c_str(), 0) != 0)
      return failed();
  }
  return fsync(directory.get()) == 0 ? absl::OkStatus() : failed();
}

std::vector<std::string> AllowedUsers::Names() const {
  if (all) return {"all"};
  std::vector<std::string> names;
  names.reserve(ids.size());
  for (const uid_t id : ids) names.push_back(process::AccountName(id));
  return names;
}

std::string AllowedUsers::Describe() const {
  return all ? "every user of this machine" : absl::StrJoin(Names(), ", ");
}

absl::Status CheckUsersCanBeFiltered(const AllowedUsers& allowed) {
  absl::Status kernel = allowed.all ? absl::OkStatus() : process::CheckKernelNamesPeers();
  if (!absl::IsUnimplemented(kernel)) return kernel;
  return process::Refused(
      {"this cluster cannot keep other users out", std::string(kernel.message()),
       "modprobe tcp_diag, or open its databases and its storage to every user: " +
           process::Command({"up", "--allow-users", "all"})});
}

std::vector<RefusedUser> RefusedUsers(const std::string& cluster_dir) {
  const process::UniqueFd directory(open(UsersDir(cluster_dir).c_str(), O_PATH | O_CLOEXEC));
  const process::UniqueFd file(
      openat(directory.get(), process::kRefusalsFile, O_RDONLY | O_CLOEXEC));
  const process::UserFilter filter{.directory = directory.get()};
  const int64_t now = std::time(nullptr);
  std::vector<RefusedUser> refused;
  for (const process::Refusal& refusal : process::ReadRefusals(file.get())) {
    if (refusal.time_s < now - kRefusalShownForS || filter.Admits(refusal.user, refusal.service)) {
      continue;
    }
    refused.push_back(
        {refusal.user == process::kUnknownUser ? "" : process::AccountName(refusal.user),
         refusal.port, refusal.time_s, ExplainRefusal(refusal, AllowedUsers::Load(cluster_dir))});
  }
  return refused;
}

}  // namespace hexad::launcher
