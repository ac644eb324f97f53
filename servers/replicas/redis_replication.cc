// A Redis replica has no files. It gets the primary's saved options and its current users.
#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/engines/pause_login.h"
#include "servers/replicas/redis_session.h"
#include "servers/replicas/replication.h"

namespace hexad::servers {
namespace {

// Each could make the replica accept writes. An ACL rule would not do, because clients can change it.
constexpr std::array<std::string_view, 6> kHiddenRedisCommands = {
    "replicaof", "slaveof", "failover", "config", "debug", "module"};

absl::StatusOr<LogPosition> RedisPosition(RedisSession::Info& info) {
  LogPosition position{.history = info["master_replid"]};
  if (absl::SimpleAtoi(info["master_repl_offset"], &position.offset)) return position;
  return absl::AbortedError("INFO has no replication offset");
}

// Without those that name the primary's files, addresses and peers, and those that we replace.
std::string RedisReplicaOptions(const std::vector<std::string>& words) {
  static const std::set<std::string> kLeftOut = {"include", "aclfile", "requirepass", "save"};
  const Engine& engine = *FindEngine("redis");
  std::string lines;
  for (const ServerOption& option : engine.parse(engine.OptionsOfClone(words))) {
    const std::string name = absl::AsciiStrToLower(option.name);
    const bool is_hidden = std::ranges::any_of(kHiddenRedisCommands, [&](std::string_view command) {
      return name == "rename-command " + std::string(command);
    });
    if (is_hidden || kLeftOut.contains(name) || name.starts_with("user ")) continue;
    absl::StrAppend(&lines, option.line, "\n");
  }
  for (const std::string_view command : kHiddenRedisCommands) {
    absl::StrAppend(&lines, engine.line("rename-command " + std::string(command), ""), "\n");
  }
  return lines;
}

class RedisReplication final : public Replication {
 public:
  explicit RedisReplication(ReplicationOptions options)
      : options_(std::move(options)),
        login_(WithRedisPassword(options_)),
        primary_(login_),
        standby_({.port = options_.port,
                  .user = login_.user,
                  .password = login_.password,
                  .authority = login_.authority}) {}

  absl::StatusOr<std::optional<ReplicaSource>> Prepare() override {
    ASSIGN_OR_RETURN(auto users, ListUsers());
    users_ = std::move(users);
    const Engine& engine = *FindEngine("redis");
    std::string lines = RedisReplicaOptions(options_.server_options);
    // An imported configuration may have more than the default. CONFIG may have been renamed.
    const auto databases = primary_.Call({"CONFIG", "GET", "databases"});
    if (databases.ok() && databases->size() == 2) {
      absl::StrAppend(&lines, engine.line("databases", databases->back()), "\n");
    }
    if (!login_.user.empty()) absl::StrAppend(&lines, engine.line("masteruser", login_.user), "\n");
    absl::StrAppend(&lines, engine.line("masterauth", login_.password), "\n");
    for (const std::string& user : users_) {
      std::string line;
      for (const auto word : absl::StrSplit(user, ' ')) {
        line = line.empty() ? std::string(word) : engine.line(line, std::string(word));
      }
      absl::StrAppend(&lines, line, "\n");
    }
    return ReplicaSource{.settings = lines};
  }

  absl::StatusOr<PrimaryState> AskPrimary() override {
    auto info = primary_.ReadInfo("replication");
    if (!info.ok()) return Explain(info.status());
    ASSIGN_OR_RETURN(const auto position, RedisPosition(*info));
    history_ = position.history;
    ASSIGN_OR_RETURN(const auto users, ListUsers());
    return PrimaryState{.position = position,
                        .defect = users == users_ ? RunDefect::kNone : RunDefect::kAccessChanged};
  }

  absl::StatusOr<StandbyState> AskStandby() override {
    ASSIGN_OR_RETURN(auto info, standby_.ReadInfo("replication"));
    ASSIGN_OR_RETURN(const auto position, RedisPosition(info));
    const bool is_read_only = info["role"] == "slave" && info["slave_read_only"] == "1";
    return StandbyState{
        .is_ready = info["master_sync_in_progress"] == "0" && position.history == history_,
        .position = position,
        .defect = is_read_only ? RunDefect::kNone : RunDefect::kPromoted};
  }

  absl::StatusOr<LogPosition> Barrier() override {
    ASSIGN_OR_RETURN(const auto state, AskPrimary());
    return state.position;
  }

  absl::Status Release() override { return absl::OkStatus(); }

 private:
  // A replica needs no pause account, whose commands Redis 7.0 lists in another order after each start.
  absl::StatusOr<RedisSession::Lines> ListUsers() {
    auto users = primary_.Call({"ACL", "LIST"});
    if (!users.ok()) return Explain(users.status());
    const std::string own = absl::StrCat("user ", kPauseAccount, " ");
    std::erase_if(*users, [&](const std::string& user) { return user.starts_with(own); });
    return users;
  }

  absl::Status Explain(const absl::Status& status) const {
    if (!absl::IsUnauthenticated(status)) return status;
    return process::Failed(absl::StatusCode::kFailedPrecondition,
                           {"the primary rejects its login", std::string(status.message()),
                            options_.primary.login_help});
  }

  const ReplicationOptions options_;
  const PrimaryAccess login_;
  RedisSession primary_;
  RedisSession standby_;
  RedisSession::Lines users_;
  // Each start of the primary changes it. Until the replica has it too, it may hold undone writes.
  std::string history_;
};

}  // namespace

PrimaryAccess WithRedisPassword(const ReplicationOptions& options) {
  PrimaryAccess access = options.primary;
  if (!access.password.empty()) return access;
  for (const ServerOption& option : FindEngine("redis")->parse(options.server_options)) {
    if (option.name == "requirepass") access.password = option.words.back();
  }
  return access;
}

std::unique_ptr<Replication> ReplicateRedis(ReplicationOptions options) {
  return std::make_unique<RedisReplication>(std::move(options));
}

}  // namespace hexad::servers
