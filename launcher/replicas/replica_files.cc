#include "launcher/replicas/replica_files.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "launcher/record_json.h"
#include "process/json/fields.h"
#include "process/read_file.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

// The endpoint drops a replica whose supervisor is silent for this long.
constexpr int64_t kReplicaReportLifetimeMs = 5'000;

// A string with the text of pids/NAME.json. A damaged one stands for no process.
void QuotedIdentity(process::JsonValue json, ProcessIdentity& identity) {
  std::string text = EncodeIdentity(identity);
  json.Bind(text);
  identity = DecodeIdentity(text).value_or(ProcessIdentity());
}

void ReplicaReportFields(process::JsonValue json, ReplicaReport& report) {
  json.Field("supervisor", report.supervisor);
  json.Field("written_at_ms", report.written_at_ms);
  json.Field("state", report.state);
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
    if (ReplicaName(volume, index) == name) return ReplicaId{volume, index};
  }
  return std::nullopt;
}

// Without fsync: it is written twice a second, and means nothing after a reboot.
absl::Status SaveReplicaReport(const ClusterDir& dir, const ReplicaId& replica,
                               const ReplicaReport& report) {
  const std::string text = process::WriteJson(report, ReplicaReportFields, {.indent = 1}) + "\n";
  return process::WriteFileAtomically(ReplicaReportFile(dir, replica), text, {.sync = false});
}

std::optional<ReplicaReport> LoadReplicaReport(const ClusterDir& dir, const ReplicaId& replica) {
  const auto supervisor = dir.Remembered(replica.supervisor());
  if (!supervisor || StateOf(*supervisor) == ProcessState::kDown) return std::nullopt;
  const std::string text = process::ReadFile(ReplicaReportFile(dir, replica)).value_or("");
  const auto report = process::ReadJson(text, ReplicaReport(), ReplicaReportFields);
  // The supervisor replaces a damaged one within a second.
  if (!report.ok() || report->supervisor != supervisor->pid) return std::nullopt;
  return *report;
}

control::ReplicaStatus StatusOfReplica(const ReplicaId& replica,
                                       const std::optional<ReplicaReport>& report) {
  const int64_t now = std::chrono::duration_cast<std::chrono::milliseconds>(
                          std::chrono::steady_clock::now().time_since_epoch())
                          .count();
  control::ReplicaStatus status{.name = replica.name()};
  if (report) {
    status.restarts = report->restarts;
    status.base_moves = report->base_moves;
  }
  const std::string what = "replica " + status.name + " is down";
  if (!report || now - report->written_at_ms > kReplicaReportLifetimeMs) {
    status.problem = {what, report ? "its supervisor does not report" : "it has no supervisor",
                      process::Command({"restart", status.name})};
    return status;
  }
  status.problem = report->problem;
  if (!report->is_alive()) {
    if (report->state == "starting") status.state = report->state;
    if (report->is_routed())
      status.problem = {what, "it has exited", process::Command({"logs", status.name})};
    return status;
  }
  status.state = report->state;
  status.address = absl::StrCat("127.0.0.1:", report->port);
  status.pid = report->process.pid;
  status.lag_us = report->lag_us;
  status.local_bytes = report->local_bytes;
  if (report->base_taken_at_ms) {
    status.base_age_ms = std::max<int64_t>(now - *report->base_taken_at_ms, 0);
  }
  return status;
}

void AddReplicaStatus(const ClusterDir& dir, control::VolumePicture& volume) {
  if (volume.server.empty()) return;
  const auto server = LoadServer(dir, volume.name);
  if (!server.ok() || server->spec.stopped || server->spec.endpoint.replicas == 0) return;
  volume.reader_address = absl::StrCat("127.0.0.1:", server->spec.endpoint.reader_port);
  for (ReplicaId id{volume.name, 1}; id.index <= server->spec.endpoint.replicas; ++id.index) {
    volume.replicas.push_back(volume.server_status.state == control::ServerState::kPaused
                                  ? control::ReplicaStatus{.name = id.name(), .state = "paused"}
                                  : StatusOfReplica(id, LoadReplicaReport(dir, id)));
  }
}

}  // namespace hexad::launcher
