#include "launcher/replicas/replica_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "launcher/record_json.h"
#include "process/json/fields.h"
#include "process/read_file.h"
#include "process/write_file.h"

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
  json.Field("state", report.state, process::NamesUpTo(control::ReplicaState::kPaused));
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

void AddReplicaStatus(const ClusterDir& dir, control::VolumePicture& volume) {
  if (volume.server.empty()) return;
  const auto server = LoadServer(dir, volume.name);
  if (!server.ok() || server->spec.stopped || server->spec.endpoint.replicas == 0) return;
  volume.reader_address = absl::StrCat("127.0.0.1:", server->spec.endpoint.reader_port);
  for (ReplicaId id{volume.name, 1}; id.index <= server->spec.endpoint.replicas; ++id.index) {
    volume.replicas.push_back(
        volume.server_status.state == control::ServerState::kPaused
            ? control::ReplicaStatus{.name = id.name(), .state = control::ReplicaState::kPaused}
            : servers::StatusOfReplica(id.name(), LoadReplicaReport(dir, id)));
  }
}

}  // namespace hexad::launcher
