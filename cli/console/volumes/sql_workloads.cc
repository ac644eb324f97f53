#include "cli/console/volumes/sql_workloads.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "launcher/launcher.h"
#include "launcher/look.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "servers/engines/superuser.h"

namespace hexad::console {
namespace {

constexpr int kWorkloadClients = 4;
constexpr char kWorkloadTable[] = "hexad_console_workload";
// Long, because each abandoned connection would hold one of a stalled server's connection slots.
constexpr std::chrono::minutes kWorkloadCommitTimeout{5};
constexpr std::chrono::seconds kWorkloadConnectTimeout{10};

absl::Status NoWorkload(std::string what) { return process::Refused({std::move(what), "", ""}); }

// Looks the address up each time, because another server may have taken the old port.
// `timeline` is 0 at first. It keeps the workload off a later volume with the same name.
absl::StatusOr<std::vector<Workload::Client>> ConnectClients(launcher::ClusterDir dir,
                                                             const std::string& volume,
                                                             uint64_t& timeline) {
  RETURN_IF_ERROR(dir.Reload());
  const launcher::Launcher local(std::move(dir), {});
  const control::ClusterStatus cluster = launcher::CollectStatus(
      local, {.patience = process::Millis(1'000), .search_processes = false});
  ASSIGN_OR_RETURN(auto login, WorkloadLogin(cluster, volume));
  const auto seen = std::ranges::find(cluster.volumes, volume, &control::VolumePicture::name);
  if (seen->sql.empty())
    login.user = servers::ReadSuperuser(local.dir().server_folder(volume) + "/recipe");
  if (timeline == 0) timeline = seen->timeline;
  if (timeline != seen->timeline) return NoWorkload("another volume now has the name " + volume);
  const auto deadline = Workload::Clock::now() + kWorkloadConnectTimeout;
  std::vector<Workload::Client> clients;
  for (int i = 1; i <= kWorkloadClients; ++i) {
    ASSIGN_OR_RETURN(auto connected,
                     SqlReader::Connect(login, SqlReader::kNoStatementTimeout, deadline));
    const auto connection = std::make_shared<SqlReader>(std::move(connected));
    if (i == 1) {  // also after a reconnect: a backtrack may have removed the table
      RETURN_IF_ERROR(
          connection
              ->Ask(
                  absl::StrCat("create table if not exists ", kWorkloadTable,
                               "(at timestamptz not null default now(), client integer not null)"),
                  0, deadline)
              .status());
    }
    clients.emplace_back([connection, insert = absl::StrCat("insert into ", kWorkloadTable,
                                                            "(client) values (", i, ")")] {
      return connection->Ask(insert, 0, Workload::Clock::now() + kWorkloadCommitTimeout).status();
    });
  }
  return clients;
}

}  // namespace

absl::StatusOr<SqlReader::Login> WorkloadLogin(const control::ClusterStatus& cluster,
                                               const std::string& volume) {
  if (cluster.on_hosts) return NoWorkload("the console has no password for a cluster on hosts");
  const auto seen = std::ranges::find(cluster.volumes, volume, &control::VolumePicture::name);
  if (seen == cluster.volumes.end()) return NoWorkload("no node lists volume " + volume);
  if (!seen->sql.empty()) {
    return SqlReader::Login{.address = seen->sql, .user = "hexad", .database = volume};
  }
  if (seen->server.empty()) return NoWorkload("no database server runs on volume " + volume);
  if (seen->server != "postgres") {
    return NoWorkload(absl::StrCat("the workload needs PostgreSQL or the SQL endpoint; run a ",
                                   seen->server, " client against ", seen->server_address));
  }
  const control::ServerState state = seen->server_status.state;
  if (state != control::ServerState::kUp && state != control::ServerState::kPaused) {
    return NoWorkload(absl::StrCat("PostgreSQL on volume ", volume, " is ", NameOf(state)));
  }
  // Through the endpoint, if there is one: it wakes the server and keeps it awake.
  return SqlReader::Login{
      .address = seen->server_address, .user = "postgres", .database = "postgres"};
}

VerbEnd SqlWorkloads::Run(const std::vector<std::string>& words) {
  const std::string& volume = words[2];
  const std::shared_ptr<Workload> running = Find(volume);
  if (words[1] == "start") {
    if (running == nullptr) return Start(volume);
    return {.status = absl::OkStatus(), .lines = {"a workload already runs on volume " + volume}};
  }
  if (running == nullptr) {
    return {.status = absl::OkStatus(), .lines = {"no workload runs on volume " + volume}};
  }
  running->Stop();
  const auto commits = running->Progress()["commits"].get<uint64_t>();
  return {.status = absl::OkStatus(),
          .lines = {absl::StrCat("workload stopped after ", cli::Count(commits, "commit"),
                                 "; its rows remain in ", kWorkloadTable)}};
}

VerbEnd SqlWorkloads::Start(const std::string& volume) {
  auto connect = [dir = dir_, volume, timeline = uint64_t{0}]() mutable {
    return ConnectClients(dir, volume, timeline);
  };
  auto clients = connect();
  if (!clients.ok()) return {.status = clients.status()};
  const auto workload = std::make_shared<Workload>(std::move(connect), Workload::Options());
  std::thread([workload, first = *std::move(clients)]() mutable {
    workload->Run(std::move(first));
  }).detach();
  const absl::MutexLock lock(&mutex_);
  workloads_[volume] = workload;
  return {.status = absl::OkStatus(),
          .lines = {absl::StrCat(kWorkloadClients, " clients insert rows into ", kWorkloadTable)}};
}

void SqlWorkloads::StopAll() {
  const absl::MutexLock lock(&mutex_);
  for (const auto& [volume, workload] : workloads_) workload->Stop();
}

std::shared_ptr<Workload> SqlWorkloads::Find(const std::string& volume) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = workloads_.find(volume);
  return found != workloads_.end() && found->second->IsRunning() ? found->second : nullptr;
}

nlohmann::ordered_json SqlWorkloads::Describe(const control::ClusterStatus& cluster,
                                              const std::string& volume) const {
  nlohmann::ordered_json json = {{"running", nullptr}, {"refusal", nullptr}};
  if (const auto running = Find(volume)) json["running"] = running->Progress();
  if (const auto login = WorkloadLogin(cluster, volume); !login.ok()) {
    json["refusal"] = process::ProblemOf(login.status()).what;
  }
  return json;
}

}  // namespace hexad::console
