#include "launcher/replicas/sql_replicas.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <future>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "launcher/machine/http_get.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/record_json.h"
#include "process/messages/explain.h"
#include "servers/endpoint/link.h"

namespace hexad::launcher {
namespace {

// Replicas take the ports of nodes, below those that standbys may need.
std::optional<int> FreeReplicaSlot(const ClusterRecord& record) {
  const std::string text = EncodeRecord(record);
  const auto is_used = [&](int port) {
    // A cluster that is only planned has no block yet.
    return text.find(absl::StrCat(":", port, "\"")) != std::string::npos ||
           (record.port_block != 0 && !PortIsFree(port));
  };
  for (int slot = kLastReplicaSlot; slot >= std::ssize(record.Founders().nodes); --slot) {
    const int block = record.port_block;
    if (!is_used(NodePort(block, slot)) && !is_used(NodeMetricsPort(block, slot))) return slot;
  }
  return std::nullopt;
}

std::optional<double> ReplicaMetric(const std::string& page, const std::string& name,
                                    const std::string& volume) {
  const std::string series = absl::StrCat("hexad_replica_", name, "{volume=\"", volume, "\"} ");
  for (absl::string_view line : absl::StrSplit(page, '\n')) {
    double value = 0;
    if (absl::ConsumePrefix(&line, series) && absl::SimpleAtod(line, &value)) return value;
  }
  return std::nullopt;
}

control::ReplicaStatus SqlReplicaStatus(const ClusterDir& dir, const ComputeRecord& replica,
                                        const std::optional<SqlReplicaReport>& report) {
  control::ReplicaStatus status{.name = replica.id, .az = replica.az, .address = replica.sql};
  const std::string& id = replica.id;
  const ProcessState state = dir.StateOf(id);
  const auto process = dir.Remembered(id);
  if (state == ProcessState::kDown || !process) {
    status.problem = {id + " is down", "", process::Command({"up"})};
    return status;
  }
  status.pid = process->pid;
  if (report) status.lag_us = report->lag_us;
  if (state == ProcessState::kPaused) {
    status.state = control::ReplicaState::kPaused;
    status.problem = {id + " is paused", "", process::Command({"resume", id})};
  } else if (report && report->serving) {
    status.state = control::ReplicaState::kStreaming;
  } else {
    status.state =
        status.lag_us ? control::ReplicaState::kLagging : control::ReplicaState::kStarting;
    status.problem = {id + " serves no reads",
                      report ? "it has not caught up with the volume" : "it does not respond",
                      process::Command({"logs", id})};
  }
  return status;
}

// Empty if it has none.
process::Problem ReaderAddressProblem(const ClusterDir& dir) {
  const bool runs = dir.StateOf(kEndpoint) == ProcessState::kUp;
  const auto report = runs ? endpoint::QueryEndpoint(dir.folder(), kCompute) : std::nullopt;
  if (report && report->problem.why.empty()) return {};
  return {"the replicas cannot be reached at " + dir.record().reader_sql,
          report ? report->problem.why : "the endpoint does not respond",
          report ? process::Command({"down"}) + " && " + process::Command({"up"})
                 : process::Command({"restart", kEndpoint})};
}

}  // namespace

absl::StatusOr<ClusterRecord> WithSqlReplicas(ClusterRecord record, int count) {
  const auto invalid = [count](const std::string& why, int most) {
    return process::WrongUsage({absl::StrCat("--replicas ", count, " is invalid"), why,
                                process::Command({"up", "--replicas", absl::StrCat(most)})});
  };
  if (count < 0 || count > kMaxSqlReplicas) {
    return invalid(absl::StrCat("a cluster has 0 to ", kMaxSqlReplicas, " replicas"),
                   std::clamp(count, 0, kMaxSqlReplicas));
  }
  const auto at = [](int port) { return absl::StrCat("127.0.0.1:", port); };
  const std::vector<std::string> azs = record.Azs();
  record.replicas.resize(std::min(record.replicas.size(), static_cast<size_t>(count)));
  for (int i = static_cast<int>(record.replicas.size()); i < count; ++i) {
    const std::string id = absl::StrCat("replica-", i + 1);
    if (record.FindNode(id) != nullptr) {
      return process::WrongUsage(
          {"a replica cannot be called " + id, "a node of this cluster has that name", ""});
    }
    const auto slot = FreeReplicaSlot(record);
    if (!slot) return invalid(absl::StrCat("the nodes leave ports for ", i, " replicas"), i);
    // The writer starts in the first zone.
    record.replicas.push_back({.id = id,
                               .az = azs[(i + 1) % azs.size()],
                               .metrics = at(NodeMetricsPort(record.port_block, *slot)),
                               .sql = at(NodePort(record.port_block, *slot))});
  }
  if (count == 0) record.reader_sql.clear();
  if (count > 0 && record.reader_sql.empty()) {
    record.reader_sql = at(SqlReaderPort(record.port_block));
  }
  return record;
}

std::optional<SqlReplicaReport> ProbeSqlReplica(const ClusterDir& dir, const ComputeRecord& replica,
                                                process::Millis timeout) {
  const auto address = ParseAddress(replica.metrics);
  if (!address || dir.StateOf(replica.id) != ProcessState::kUp) return std::nullopt;
  const std::string page = HttpGet("/metrics", address->port, timeout);
  const auto serving = ReplicaMetric(page, "serving", dir.record().volume);
  if (!serving) return std::nullopt;
  SqlReplicaReport report{.serving = *serving == 1};
  if (const auto lag = ReplicaMetric(page, "lag_seconds", dir.record().volume); lag >= 0) {
    report.lag_us = static_cast<uint64_t>(*lag * 1e6);
  }
  return report;
}

std::vector<std::optional<SqlReplicaReport>> ProbeSqlReplicas(const ClusterDir& dir,
                                                              process::Millis timeout) {
  std::vector<std::future<std::optional<SqlReplicaReport>>> probes;
  probes.reserve(dir.record().replicas.size());
  for (const ComputeRecord& replica : dir.record().replicas) {
    probes.push_back(std::async(std::launch::async, [&dir, &replica, timeout] {
      return ProbeSqlReplica(dir, replica, timeout);
    }));
  }
  std::vector<std::optional<SqlReplicaReport>> reports;
  reports.reserve(probes.size());
  for (auto& probe : probes) reports.push_back(probe.get());
  return reports;
}

absl::StatusOr<std::string> SqlReaderAddressOf(const ClusterDir& dir) {
  if (dir.record().replicas.empty()) {
    return process::Failed(
        absl::StatusCode::kNotFound,
        {"this cluster has no SQL replica", "", process::Command({"up", "--replicas", "1"})});
  }
  for (const ComputeRecord& replica : dir.record().replicas) {
    const auto report = ProbeSqlReplica(dir, replica, process::Millis(5'000));
    if (report && report->serving) return replica.sql;
  }
  return process::Failed(absl::StatusCode::kUnavailable,
                         {"no replica serves reads", "", process::Command({"status"})});
}

void AddSqlReplicaStatus(const ClusterDir& dir, process::Millis timeout,
                         control::VolumePicture& volume) {
  const ClusterRecord& record = dir.record();
  if (volume.name != record.volume || record.replicas.empty()) return;
  const auto reports = ProbeSqlReplicas(dir, timeout);
  for (size_t i = 0; i < reports.size(); ++i) {
    volume.replicas.push_back(SqlReplicaStatus(dir, record.replicas[i], reports[i]));
  }
  volume.reader_address = record.reader_sql;
  const auto streaming = std::ranges::find(volume.replicas, control::ReplicaState::kStreaming,
                                           &control::ReplicaStatus::state);
  if (streaming != volume.replicas.end()) streaming->problem = ReaderAddressProblem(dir);
}

}  // namespace hexad::launcher
