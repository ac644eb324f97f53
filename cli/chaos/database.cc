#include "cli/chaos/database.h"

#include "absl/strings/str_cat.h"
#include "cli/chaos/bank_client.h"
#include "cli/chaos/workload.h"
#include "cli/interrupt.h"
#include "cli/verify/verification.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/run_program.h"
#include "launcher/servers/servers.h"
#include "process/status_macros.h"
#include "servers/engines/engine.h"

namespace hexad::chaos {
namespace {

int PortOf(const std::string& address) {
  return launcher::ParseAddress(address).value_or(launcher::HostPort()).port;
}

}  // namespace

std::string Database::volume() const {
  if (HasServer(kind)) return NameOf(kind);
  return kind == WorkloadKind::kSql ? "main" : "bench";
}

std::string Database::Url(int port) const {
  const std::string address = absl::StrCat("127.0.0.1:", port);
  if (kind == WorkloadKind::kRedis) return "redis://" + address;
  if (kind == WorkloadKind::kMariadb) return "mysql://root@" + address + "/chaos";
  return absl::StrCat("postgresql://postgres@", address, "/", volume());
}

absl::StatusOr<Database> StartDatabase(launcher::Launcher& launcher, WorkloadKind kind,
                                       const std::vector<std::string>& server_options,
                                       bool with_replica) {
  Database database{.kind = kind};
  if (!HasServer(kind)) {
    for (const launcher::ComputeRecord& compute : launcher.record().Computes()) {
      database.ports.push_back(PortOf(compute.sql));
    }
    database.replica_port = PortOf(launcher.record().reader_sql);
    return database;
  }
  launcher::ServerRequest request{.engine = NameOf(kind), .volume = database.volume()};
  request.options.set = server_options;
  if (with_replica) request.endpoint.replicas = 1;
  ASSIGN_OR_RETURN(const auto server, launcher::Serve(launcher, request));
  database.ports = {server.spec.port};
  if (with_replica) database.replica_port = server.spec.endpoint.reader_port;
  if (kind == WorkloadKind::kMariadb) RETURN_IF_ERROR(CreateMariadbDatabase(server.spec.port));
  return database;
}

std::string WhyNotHealthy(const control::ClusterPicture& cluster, const Database& database) {
  for (const control::NodePicture& node : cluster.nodes) {
    if (node.state != control::NodeState::kUp)
      return node.id + " is " + control::NameOf(node.state);
  }
  if (!cluster.unhealthy.empty()) {
    const control::UnhealthyCopy& copy = cluster.unhealthy.front();
    return absl::StrCat(copy.node, "'s copy of ", copy.volume, " is ", control::NameOf(copy.state));
  }
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (volume.name != database.volume()) continue;
    if (!HasServer(database.kind)) return "";
    const control::ServerStatus& server = volume.server_status;
    if (server.state != "up") return "the server is " + server.state;
    return server.supervisors.size() == cluster.computes.size() ? "" : "a supervisor is missing";
  }
  return "no node reports volume " + database.volume();
}

absl::Status CheckStoredData(launcher::Launcher& launcher, const Database& database,
                             bool engine_check, Check& check) {
  const launcher::Engine* engine = launcher::FindEngine(NameOf(database.kind));
  if (engine_check && engine != nullptr && !engine->checks_files) {
    const launcher::ProgramResult checked = launcher::RunProgram(engine->check(database.ports[0]));
    if (!checked.ok) {
      check.violations.push_back(
          {"damaged_data", engine->title + "'s own check failed: " + checked.text});
    }
  }
  ASSIGN_OR_RETURN(const cli::Verification copies,
                   cli::Verify(launcher, {.volume = database.volume(), .ack_log = ""},
                               {.interrupted = cli::Interrupted}));
  if (const absl::Status equal = cli::VerdictOf(copies); !equal.ok()) {
    check.violations.push_back({"damaged_data", std::string(equal.message())});
  }
  return absl::OkStatus();
}

}  // namespace hexad::chaos
