#include "launcher/servers/metrics_port.h"

#include <fstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/wait.h"
#include "launcher/record_json.h"
#include "launcher/server_files.h"
#include "launcher/servers/file_lock.h"

namespace hexad::launcher {
namespace {

// Servers use the metrics ports of absent nodes, from this one down. Standbys use those above it.
constexpr int kTopMetricsSlot = 29;
constexpr Millis kMetricsLockTimeout{5'000};

std::string MetricsPortFile(const ClusterDir& dir, const std::string& volume) {
  return dir.server_folder(volume) + "/metrics-port";
}

// 0 if the file is missing or damaged.
int SavedMetricsPort(const ClusterDir& dir, const std::string& volume) {
  int port = 0;
  std::ifstream(MetricsPortFile(dir, volume)) >> port;
  return port;
}

// Processes that are down keep their ports.
bool IsMetricsPortAvailable(const ClusterDir& dir, const std::string& volume, int port) {
  for (const std::string& name : ServerNames(dir)) {
    const auto server = LoadServer(dir, name);
    if (server.ok() && server->spec.port == port) return false;
    if (name != volume && SavedMetricsPort(dir, name) == port) return false;
  }
  return IsInBlock(port, dir.record().port_block) &&
         !absl::StrContains(EncodeRecord(dir.record()), absl::StrCat(":", port, "\"")) &&
         PortIsFree(port);
}

}  // namespace

absl::StatusOr<int> AssignMetricsPort(const ClusterDir& dir, const std::string& volume) {
  const int previous = SavedMetricsPort(dir, volume);
  if (IsMetricsPortAvailable(dir, volume, previous)) return previous;

  FileLock lock(dir.folder() + "/pids/metrics-ports.lock");  // servers start concurrently
  absl::Status done =
      WaitUntil({"another server to choose its metrics port", kMetricsLockTimeout, ""},
                [&] { return lock.TryAcquire(); });
  if (!done.ok()) return done;
  for (int slot = kTopMetricsSlot; slot >= 0; --slot) {
    const int port = NodeMetricsPort(dir.record().port_block, slot);
    if (!IsMetricsPortAvailable(dir, volume, port)) continue;
    done = WriteFileAtomically(MetricsPortFile(dir, volume), absl::StrCat(port, "\n"));
    if (!done.ok()) return done;
    return port;
  }
  return 0;
}

}  // namespace hexad::launcher
