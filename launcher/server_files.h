// What commands and supervisors share about a database server, in servers/VOLUME/ (docs/reference/formats.md).
// Reading it needs no quorum, so a server can be inspected and stopped during an outage.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "control/server_register.h"
#include "launcher/cluster_dir.h"
#include "process/messages/explain.h"
#include "servers/commands/saved_server.h"
#include "servers/core/server_report.h"

namespace hexad::process {
class JsonValue;
}  // namespace hexad::process

namespace hexad::launcher {

// The field list (process/json/fields.h) of a story in these files, and in a replica's report.
void ProblemFields(process::JsonValue json, process::Problem& story);

// The local copy of the register. Of the two, the higher generation applies. NOT_FOUND if the volume
// has no server. One that is still in cluster.json lacks its options.
absl::StatusOr<servers::SavedServer> LoadServer(const ClusterDir& dir, const std::string& volume);
absl::Status SaveServer(const ClusterDir& dir, const servers::SavedServer& server);
bool HasServer(const ClusterDir& dir, const std::string& volume);

// The endpoint has stopped the server and its supervisors for lack of clients, or is doing so.
bool IsPaused(const ClusterDir& dir, const std::string& volume);
std::string PauseMarker(const ClusterDir& dir, const std::string& volume);

// The latest start, so that another supervisor can adopt the server.
struct ServerRun {
  std::string candidate = kCompute;  // the compute whose zone and links it shares
  uint64_t generation = 1;           // the defaults describe a server of an earlier release
  bool has_served = false;
  // The first start of this generation need not wait for the last writer, which was a backtrack.
  uint64_t backtracked_for = 0;
};

ServerRun LoadServerRun(const ClusterDir& dir, const std::string& volume);
absl::Status SaveServerRun(const ClusterDir& dir, const std::string& volume, const ServerRun& run);
// Empty without standbys, or if the volume has no server.
std::string ActiveCandidate(const ClusterDir& dir, const std::string& volume);

std::string EncodeReport(const servers::ServerReport& report);
std::string ReportPath(const ClusterDir& dir, const std::string& volume,
                       const std::string& candidate);
// Of the supervisors that run and are not paused, in the order of the computes.
std::vector<servers::ServerReport> LoadReports(const ClusterDir& dir, const std::string& volume);

// Every supervisor that this compute, or any compute, may have.
ProcessNames SupervisorNames(const ClusterDir& dir, const std::string& candidate = "");
// A supervisor that exits is started again while this file exists.
std::string RestartMarker(const ClusterDir& dir, const std::string& supervisor);
absl::Status DisableRestart(const ClusterDir& dir, const std::string& supervisor);

}  // namespace hexad::launcher
