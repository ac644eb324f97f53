#include "cli/console/volumes/service_rows.h"

#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/console/json_values.h"
#include "cli/format.h"
#include "cli/replicas/replica_text.h"
#include "control/status/job_health.h"
#include "control/status/placement.h"
#include "launcher/server_files.h"

namespace hexad::console {
namespace {

struct ServiceRow {
  std::string kind;
  std::string name = {};
  std::string state = {};
  std::string address = {};
  std::string detail = {};
  std::vector<process::Problem> problems = {};  // the first one follows the detail
};

nlohmann::ordered_json ServiceJson(ServiceRow row) {
  if (!row.problems.empty()) {
    const process::Problem& problem = row.problems.front();
    absl::StrAppend(&row.detail, row.detail.empty() ? "" : "; ", problem.what,
                    problem.why.empty() ? "" : ": ", problem.why);
  }
  return {{"kind", row.kind},
          {"name", NullIfEmpty(row.name)},
          {"state", NullIfEmpty(row.state)},
          {"bad", !row.problems.empty()},
          {"address", NullIfEmpty(row.address)},
          {"detail", row.detail}};
}

ServiceRow ServerRow(const control::VolumePicture& volume) {
  const control::ServerStatus& status = volume.server_status;
  ServiceRow row{.kind = "server",
                 .name = volume.server,
                 .state = status.stopped && status.state == control::ServerState::kDown
                              ? "stopped"
                              : NameOf(status.state),
                 .address = volume.server_address,
                 .problems = status.problems};
  for (const auto& [name, problem] : status.standby_problems) std::erase(row.problems, problem);
  if (status.state == control::ServerState::kPaused) {
    row.detail = "a connection wakes it";
  } else if (status.endpoint && status.endpoint->clients) {
    row.detail = cli::Count(*status.endpoint->clients,
                            status.endpoint->pool ? "pooled connection" : "client");
  }
  return row;
}

ServiceRow StandbyRow(const control::Standby& standby, const control::ServerStatus& server) {
  ServiceRow row{.kind = "standby",
                 .name = standby.name,
                 .state = standby.ready && !standby.is_cut_off ? "ready" : "down",
                 .detail = standby.zone.empty() ? "" : "zone " + standby.zone};
  if (const auto known = server.standby_problems.find(standby.name);
      known != server.standby_problems.end()) {
    row.problems.push_back({known->second.why});
  } else if (!standby.ready) {
    row.problems.push_back({"it cannot take over"});
  } else if (standby.is_cut_off) {
    row.problems.push_back({"a partition leaves it without a write quorum"});
  }
  return row;
}

ServiceRow ReplicaRow(const control::ReplicaStatus& replica) {
  std::vector<std::string> parts;
  if (replica.lag_us) parts.push_back(cli::Micros(*replica.lag_us) + " behind");
  if (!replica.az.empty()) parts.push_back("zone " + replica.az);
  ServiceRow row{.kind = "replica",
                 .name = replica.name,
                 .state = NameOf(replica.state),
                 .address = replica.address,
                 .detail = absl::StrJoin(parts, ", ")};
  if (!replica.problem.what.empty()) row.problems = {replica.problem};
  return row;
}

ServiceRow JobRow(const control::JobStatus& job, const control::JobsPicture& jobs) {
  control::JobHealth text = control::DescribeJob(job, jobs);
  // The row has the kind and the volume, with which the summary begins.
  const size_t colon = text.summary.find(": ");
  const bool has_url = job.id.kind == control::JobKind::kBackup && job.spec.ok();
  return {.kind = control::NameOf(job.id.kind),
          .state = text.state,
          .address = has_url ? job.spec->backup()->location.url : "",
          .detail = text.summary.substr(colon == std::string::npos ? 0 : colon + 2),
          .problems = std::move(text.problems)};
}

}  // namespace

nlohmann::ordered_json HotKeysOf(const control::VolumePicture& volume) {
  const auto json =
      nlohmann::ordered_json::parse(volume.tables ? volume.tables->description : "{}");
  return json.contains("hot_keys") ? json["hot_keys"] : nlohmann::ordered_json::array();
}

nlohmann::ordered_json ServiceRows(const control::VolumePicture& volume,
                                   const control::ClusterStatus& cluster) {
  const control::JobsPicture& jobs = cluster.jobs;
  const std::vector<process::Problem>& dynamodb_problems = cluster.dynamodb_problems;
  const control::Placement placement = control::PlacementOf(volume, cluster);
  auto rows = nlohmann::ordered_json::array();
  const auto add = [&](ServiceRow row) {
    if (row.kind == "server" && !placement.zone.empty()) {
      row.detail =
          absl::StrCat("zone ", placement.zone, row.detail.empty() ? "" : ", ", row.detail);
    }
    rows.push_back(ServiceJson(std::move(row)));
  };
  if (!volume.server.empty()) {
    add(ServerRow(volume));
  } else if (const auto& tables = volume.tables) {
    add({.kind = "server",
         .name = "dynamodb",
         .state = tables->problems.empty() ? "up" : "down",
         .address = tables->url,
         .detail = tables->summary,
         .problems = dynamodb_problems});
  } else if (!dynamodb_problems.empty()) {
    add({.kind = "server", .name = "dynamodb", .state = "failing", .problems = dynamodb_problems});
  } else if (!volume.sql.empty()) {
    add({.kind = "server", .name = "sql", .state = "up", .address = volume.sql});
  }
  for (const control::Standby& standby : placement.standbys)
    add(StandbyRow(standby, volume.server_status));
  if (!volume.reader_address.empty()) {
    add({.kind = "readers",
         .address = volume.reader_address,
         .detail = cli::ReplicaSummary(volume)});
  }
  for (std::string& line : cli::ScalingLines(volume))
    add({.kind = "scaling", .detail = std::move(line)});
  for (const control::ReplicaStatus& replica : volume.replicas) add(ReplicaRow(replica));
  bool has_backup = false;
  for (const control::JobStatus& job : jobs.all) {
    if (job.id.volume != volume.name) continue;
    has_backup = has_backup || job.id.kind == control::JobKind::kBackup;
    add(JobRow(job, jobs));
  }
  if (!has_backup) {
    add({.kind = "backup", .state = jobs.error.empty() ? "none" : "unknown", .detail = jobs.error});
  }
  return rows;
}

std::string CloneEngine(const launcher::ClusterDir& dir, const control::VolumePicture& volume) {
  if (volume.parent_timeline == 0 || dir.record().on_hosts()) return "";
  const auto server = launcher::LoadServer(dir, volume.name);
  return server.ok() ? server->spec.engine : "";
}

}  // namespace hexad::console
