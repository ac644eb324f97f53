#include "launcher/replicas/replica_files.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "launcher/record_json.h"
#include "process/json/fields.h"
#include "process/read_file.h"
#include "process/write_file.h"
#include "servers/reports/scaling_fields.h"

namespace hexad::launcher {
namespace {

// A string with the text of pids/NAME.json. A damaged one stands for no process.
void QuotedIdentity(process::JsonValue json, ProcessIdentity& identity) {
  std::string text = EncodeIdentity(identity);
  json.Bind(text);
  identity = DecodeIdentity(text).value_or(ProcessIdentity());
}

void ReplicaReportFields(process::JsonValue json, servers::ReplicaReport& report) {
  json.Field("supervisor", report.supervisor);
  json.Field("written_at_ms", report.written_at_ms);
  json.Field("state", report.state, process::NamesUpTo(control::ReplicaState::kRetiring));
  json.Field("restarts", report.restarts);
  ProblemFields(json, report.problem);
  json.Field("failed_at_ms", report.failed_at_ms);
  json.Field("generation", report.generation);
  json.Field("port", report.port);
  json.Field("process", report.process, QuotedIdentity);
  json.Field("base_moves", report.base_moves);
  json.Optional("lag_us", report.lag_us);
  json.Optional("base_taken_at_ms", report.base_taken_at_ms);
  json.Optional("local_bytes", report.local_bytes);
}

std::string ScalingFile(const ClusterDir& dir, const std::string& volume) {
  return dir.server_folder(volume) + "/scaling.json";
}

}  // namespace

std::optional<ReplicaId> FindReplica(const ClusterDir& dir, const std::string& name) {
  const std::string volume = name.substr(0, name.find('.'));
  if (volume == name || !HasServer(dir, volume)) return std::nullopt;
  const auto server = LoadServer(dir, volume);
  for (int index = 1; server.ok() && index <= server->spec.endpoint.replicas; ++index) {
    if (servers::ReplicaName(volume, index) == name) return ReplicaId{volume, index};
  }
  return std::nullopt;
}

// Without fsync: it is written twice a second, and means nothing after a reboot.
absl::Status SaveReplicaReport(const ClusterDir& dir, const ReplicaId& replica,
                               const servers::ReplicaReport& report) {
  const std::string text = process::WriteJson(report, ReplicaReportFields, {.indent = 1}) + "\n";
  return process::WriteFileAtomically(ReplicaReportFile(dir, replica), text, {.sync = false});
}

std::optional<servers::ReplicaReport> LoadReplicaReport(const ClusterDir& dir,
                                                        const ReplicaId& replica) {
  const auto supervisor = dir.Remembered(replica.supervisor());
  if (!supervisor || StateOf(*supervisor) == ProcessState::kDown) return std::nullopt;
  const std::string text = process::ReadFile(ReplicaReportFile(dir, replica)).value_or("");
  const auto report = process::ReadJson(text, servers::ReplicaReport(), ReplicaReportFields);
  // The supervisor replaces a damaged one within a second.
  if (!report.ok() || report->supervisor != supervisor->pid) return std::nullopt;
  return *report;
}

absl::Status SaveScaling(const ClusterDir& dir, const std::string& volume,
                         const std::optional<control::ReplicaScaling>& scaling) {
  const std::string path = ScalingFile(dir, volume);
  if (scaling) {
    return process::WriteFileAtomically(
        path, process::WriteJson(*scaling, servers::ScalingFields) + "\n", {.sync = false});
  }
  std::error_code error;
  std::filesystem::remove(path, error);
  return absl::ErrnoToStatus(error.value(), "cannot delete " + path);
}

std::optional<control::ReplicaScaling> LoadScaling(const ClusterDir& dir,
                                                   const servers::SavedServer& server) {
  if (server.spec.endpoint.elastic_replicas == 0) return std::nullopt;
  const std::string text = process::ReadFile(ScalingFile(dir, server.volume)).value_or("");
  const control::ReplicaScaling none;
  return control::ScalingWithin(
      server.spec.endpoint, process::ReadJson(text, none, servers::ScalingFields).value_or(none));
}

int WantedReplicas(const ClusterDir& dir, const servers::SavedServer& server) {
  return control::WantedReplicas(server.spec.endpoint, LoadScaling(dir, server));
}

// The supervisor of a replica that is not wanted reports kPaused.
std::vector<control::ReplicaStatus> LoadReplicaStatuses(const ClusterDir& dir,
                                                        const servers::SavedServer& server) {
  using control::ReplicaState;
  std::vector<control::ReplicaStatus> statuses;
  const int wanted = WantedReplicas(dir, server);
  for (ReplicaId id{server.volume, 1}; id.index <= server.spec.endpoint.replicas; ++id.index) {
    const auto report = LoadReplicaReport(dir, id);
    const bool is_dormant = report && report->state == ReplicaState::kPaused;
    if (id.index > wanted && (!report || is_dormant)) continue;
    statuses.push_back(
        is_dormant ? control::ReplicaStatus{.name = id.name(), .state = ReplicaState::kStarting}
                   : servers::StatusOfReplica(id.name(), report));
  }
  return statuses;
}

void AddReplicaStatus(const ClusterDir& dir, control::VolumePicture& volume) {
  if (volume.server.empty()) return;
  const auto server = LoadServer(dir, volume.name);
  if (!server.ok() || server->spec.stopped || server->spec.endpoint.replicas == 0) return;
  volume.reader_address = absl::StrCat("127.0.0.1:", server->spec.endpoint.reader_port);
  volume.replica_scaling = LoadScaling(dir, *server);
  if (volume.server_status.state != control::ServerState::kPaused) {
    volume.replicas = LoadReplicaStatuses(dir, *server);
    return;
  }
  const int wanted = control::WantedReplicas(server->spec.endpoint, volume.replica_scaling);
  for (ReplicaId id{volume.name, 1}; id.index <= wanted; ++id.index)
    volume.replicas.push_back({.name = id.name(), .state = control::ReplicaState::kPaused});
}

}  // namespace hexad::launcher
