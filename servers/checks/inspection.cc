#include "servers/checks/inspection.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "process/messages/explain.h"
#include "servers/checks/running_postgres.h"
#include "servers/checks/shard_role.h"
#include "servers/checks/wal_findings.h"
#include "servers/engines/pool_access.h"
#include "servers/replicas/postgres_session.h"

namespace hexad::servers {
namespace {

constexpr std::chrono::seconds kInspectionInterval{10};

PostgresProcess FindArchiver(const RunningPostgres& server) {
  for (const pid_t child : server.Children()) {
    const PostgresProcess kind = ClassifyPostgresProcess(child);
    if (kind == PostgresProcess::kArchiver || kind == PostgresProcess::kFailedArchiver) return kind;
  }
  return PostgresProcess::kOther;
}

// Logs in as the pool does to look up a client. Empty if that works, and also if the server is full or
// does not respond, which other checks report.
std::string WhyPoolAdmitsNobody(const Serving& serving) {
  const auto password = ReadPoolPassword(serving.recipe_dir, serving.secrets_dir);
  if (!password.ok()) return std::string(password.status().message());
  PostgresSession session(
      PrimaryAccess{.port = serving.port, .user = kPoolRole, .password = *password});
  const auto row = session.Query(absl::StrCat("select ", kHbaChecksumSql), 1);
  // The pool does not need the database postgres.
  if (absl::IsUnauthenticated(row.status()) &&
      !absl::StrContains(row.status().message(), " 3D000:")) {
    return absl::StrCat("the server rejects its role ", kPoolRole,
                        ", which a restore of roles or a new password can cause");
  }
  const bool has_other_rules = row.ok() && serving.secrets_dir.empty() &&
                               row->front() != ReadPoolRules(serving.recipe_dir).checksum;
  return has_other_rules ? "pg_hba.conf has changed since the server started" : "";
}

}  // namespace

std::future<ServerFindings> InspectPostgres(Serving serving, process::ProcessIdentity mount) {
  // Here, because the thread may outlast the statics that this reads.
  std::string restart = process::Command({"restart", serving.volume});
  return RunDetached([serving = std::move(serving), mount = std::move(mount),
                      restart = std::move(restart)] {
    ServerFindings findings;
    const std::optional<RunningPostgres> server = FindRunningPostgres(mount);
    if (!server) return findings;
    const std::string who = "PostgreSQL on volume " + serving.volume;
    CheckArchiver(server->directory + "/data", FindArchiver(*server), who, findings);
    CheckReplicationSlots(server->directory + "/data", who, findings);
    const std::string why = serving.has_pool ? WhyPoolAdmitsNobody(serving) : "";
    if (!why.empty())
      findings.problems.push_back({"the pool of " + who + " admits no new client", why, restart});
    return findings;
  });
}

const ServerFindings& RepeatedInspection::Poll(const Engine& engine, const Serving& serving,
                                               const process::ProcessIdentity& mount) {
  const auto now = std::chrono::steady_clock::now();
  if (pending_.valid()) {
    if (pending_.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
      latest_ = pending_.get();
  } else if (engine.name == "postgres" && now >= start_at_) {
    start_at_ = now + kInspectionInterval;
    pending_ = InspectPostgres(serving, mount);
  } else if (serving.shard.index != 0 && now >= start_at_) {
    start_at_ = now + kInspectionInterval;
    pending_ = std::async(std::launch::async, InspectHostShard, serving);
  }
  return latest_;
}

}  // namespace hexad::servers
