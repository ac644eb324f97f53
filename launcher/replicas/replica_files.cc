#include "launcher/replicas/replica_files.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "launcher/record_json.h"
#include "process/read_file.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

// The endpoint drops a replica whose supervisor is silent for this long.
constexpr int64_t kReplicaReportLifetimeMs = 5'000;

template <class T>
void ReadOptionalField(const nlohmann::json& from, const char* name, std::optional<T>& to) {
  if (from.contains(name)) to = from.at(name).get<T>();
}

std::optional<ReplicaReport> DecodeReplicaReport(const std::string& text) {
  try {
    const auto from = nlohmann::json::parse(text);
    const auto process = DecodeIdentity(from.at("process").get<std::string>());
    ReplicaReport report{.supervisor = from.at("supervisor"),
                         .written_at_ms = from.at("written_at_ms"),
                         .state = from.at("state"),
                         .restarts = from.at("restarts"),
                         .problem = {from.at("what"), from.at("why"), from.at("next")},
                         .failed_at_ms = from.at("failed_at_ms"),
                         .generation = from.at("generation"),
                         .port = from.at("port"),
                         .process = process.value_or(ProcessIdentity()),
                         .base_moves = from.at("base_moves")};
    ReadOptionalField(from, "lag_us", report.lag_us);
    ReadOptionalField(from, "base_taken_at_ms", report.base_taken_at_ms);
    ReadOptionalField(from, "local_bytes", report.local_bytes);
    return report;
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;  // the supervisor replaces it within a second
  }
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
  nlohmann::json out = {{"supervisor", report.supervisor},
                        {"written_at_ms", report.written_at_ms},
                        {"state", report.state},
                        {"restarts", report.restarts},
                        {"what", report.problem.what},
                        {"why", report.problem.why},
                        {"next", report.problem.next},
                        {"failed_at_ms", report.failed_at_ms},
                        {"generation", report.generation},
                        {"port", report.port},
                        {"process", EncodeIdentity(report.process)},
                        {"base_moves", report.base_moves}};
  if (report.lag_us) out["lag_us"] = *report.lag_us;
  if (report.base_taken_at_ms) out["base_taken_at_ms"] = *report.base_taken_at_ms;
  if (report.local_bytes) out["local_bytes"] = *report.local_bytes;
  const std::string text =
      out.dump(1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace) + "\n";
  return process::WriteFileAtomically(ReplicaReportFile(dir, replica), text, {.sync = false});
}

std::optional<ReplicaReport> LoadReplicaReport(const ClusterDir& dir, const ReplicaId& replica) {
  const auto supervisor = dir.Remembered(replica.supervisor());
  if (!supervisor || StateOf(*supervisor) == ProcessState::kDown) return std::nullopt;
  auto report =
      DecodeReplicaReport(hexad::process::ReadFile(ReplicaReportFile(dir, replica)).value_or(""));
  if (report && report->supervisor != supervisor->pid) return std::nullopt;
  return report;
}

control::ReplicaStatus StatusOfReplica(const ReplicaId& replica,
                                       const std::optional<ReplicaReport>& report) {
  const int64_t now = std::chrono::duration_cast<std::chrono::milliseconds>(
                          std::chrono::steady_clock::now().time_since_epoch())
                          .count();
  control::ReplicaStatus status{.name = replica.name()};
  const std::string what = "replica " + status.name + " is down";
  if (!report || now - report->written_at_ms > kReplicaReportLifetimeMs) {
    status.problem = {what, report ? "its supervisor does not report" : "it has no supervisor",
                      control::Command({"restart", status.name})};
    return status;
  }
  status.problem = report->problem;
  if (!report->is_alive()) {
    if (report->state == "starting") status.state = report->state;
    if (report->is_routed())
      status.problem = {what, "it has exited", control::Command({"logs", status.name})};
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
    volume.replicas.push_back(volume.server_status.state == "paused"
                                  ? control::ReplicaStatus{.name = id.name(), .state = "paused"}
                                  : StatusOfReplica(id, LoadReplicaReport(dir, id)));
  }
}

}  // namespace hexad::launcher
