#include "cli/chaos/database.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "cli/chaos/bank_client.h"
#include "cli/chaos/run.h"
#include "cli/chaos/workload.h"
#include "cli/interrupt.h"
#include "cli/verify/verification.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/servers/servers.h"
#include "launcher/servers/shards/shard_group.h"
#include "process/machine/run_program.h"
#include "process/status_macros.h"
#include "servers/engines/engine.h"

namespace hexad::chaos {
namespace {

int PortOf(const std::string& address) {
  return launcher::ParseAddress(address).value_or(launcher::HostPort()).port;
}

}  // namespace

std::vector<std::string> Database::volumes() const {
  if (kind == WorkloadKind::kShards) return {"shards-1", "shards-2", "shards-3"};
  if (HasServer(kind) || kind == WorkloadKind::kDynamodb) return {NameOf(kind)};
  return {kind == WorkloadKind::kSql ? "main" : "bench"};
}

std::string Database::Url(int port) const {
  const std::string address = absl::StrCat("127.0.0.1:", port);
  if (kind == WorkloadKind::kDynamodb) return "http://" + address;
  if (IsRedis(kind)) return "redis://" + address;
  if (IsMysqlFamily(kind)) return "mysql://root@" + address + "/chaos";
  return absl::StrCat("postgresql://postgres@", address, "/", volume());
}

absl::StatusOr<Database> StartDatabase(launcher::Launcher& launcher, const RunOptions& options) {
  const WorkloadKind kind = options.workload;
  Database database{.kind = kind, .program_dir = options.program_dir};
  if (kind == WorkloadKind::kDynamodb) {
    RETURN_IF_ERROR(launcher::ServeTables(launcher, database.volume()).status());
    database.ports = {PortOf(launcher::DynamodbAddressOf(launcher.record(), launcher::kEndpoint))};
    database.replica_port = PortOf(launcher::DynamodbAddressOf(launcher.record(), "replica-1"));
    return database;
  }
  if (!HasServer(kind)) {
    for (const launcher::ComputeRecord& compute : launcher.record().Computes()) {
      database.ports.push_back(PortOf(compute.sql));
    }
    database.replica_port = PortOf(launcher.record().reader_sql);
    return database;
  }
  servers::ServerRequest request{.engine = IsRedis(kind) ? "redis" : NameOf(kind),
                                 .volume = database.volume()};
  request.options.set = options.server_options;
  request.program_dir = options.program_dir;
  RETURN_IF_ERROR(launcher::CheckServerRequest(launcher, request));
  if (kind == WorkloadKind::kShards) {
    ASSIGN_OR_RETURN(
        const auto group,
        launcher::PlanGroup(launcher, NameOf(kind), static_cast<int>(database.volumes().size())));
    RETURN_IF_ERROR(launcher::CreateGroup(launcher, group));
    ASSIGN_OR_RETURN(const auto shards, launcher::ServeGroup(launcher, group, request));
    for (const servers::RunningServer& shard : shards) database.ports.push_back(shard.spec.port);
    return database;
  }
  if (options.read_replica) request.endpoint.replicas = 1;
  ASSIGN_OR_RETURN(const auto server, launcher::Serve(launcher, request));
  database.ports = {server.spec.port};
  if (options.read_replica) database.replica_port = server.spec.endpoint.reader_port;
  if (IsMysqlFamily(kind)) RETURN_IF_ERROR(CreateMariadbDatabase(server.spec.port));
  return database;
}

std::string WhyNotHealthy(const control::ClusterStatus& cluster, const Database& database) {
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state != control::NodeState::kUp)
      return node.id + " is " + control::NameOf(node.state);
  }
  if (!cluster.unhealthy.empty()) {
    const control::UnhealthyCopy& copy = cluster.unhealthy.front();
    return absl::StrCat(copy.node, "'s copy of ", copy.volume, " is ", control::NameOf(copy.state));
  }
  for (const std::string& name : database.volumes()) {
    const auto volume = std::ranges::find(cluster.volumes, name, &control::VolumePicture::name);
    if (volume == cluster.volumes.end()) return "no node reports volume " + name;
    if (!HasServer(database.kind)) continue;
    const control::ServerStatus& server = volume->server_status;
    if (server.state != control::ServerState::kUp)
      return absl::StrCat("the server is ", NameOf(server.state));
    if (server.supervisors.size() != cluster.computes.size()) return "a supervisor is missing";
  }
  return "";
}

absl::Status CheckStoredData(launcher::Launcher& launcher, const Database& database,
                             bool engine_check, Check& check) {
  const servers::Engine* engine = servers::FindEngine(NameOf(database.kind));
  if (engine_check && engine != nullptr && !engine->checks_files) {
    std::vector<std::string> command = engine->check(database.ports[0]);
    const std::string own =
        database.program_dir / std::filesystem::path(command.front()).filename();
    if (!database.program_dir.empty() && std::filesystem::exists(own)) command.front() = own;
    const process::ProgramResult checked = process::RunProgram(command);
    if (!checked.ok) {
      check.violations.push_back(
          {"damaged_data", engine->title + "'s own check failed: " + checked.text});
    }
  }
  for (const std::string& volume : database.volumes()) {
    ASSIGN_OR_RETURN(const cli::Verification copies,
                     cli::Verify(launcher, {.volume = volume, .ack_log = ""},
                                 {.interrupted = cli::Interrupted}));
    if (const absl::Status equal = cli::VerdictOf(copies); !equal.ok()) {
      check.violations.push_back({"damaged_data", std::string(equal.message())});
    }
  }
  return absl::OkStatus();
}

}  // namespace hexad::chaos
