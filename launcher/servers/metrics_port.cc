#include "launcher/servers/metrics_port.h"

#include <algorithm>
#include <fstream>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "launcher/record_json.h"
#include "launcher/server_files.h"
#include "launcher/servers/server_ports.h"
#include "process/machine/file_lock.h"
#include "process/wait.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

// Servers use the metrics ports of absent nodes, from this one down. Standbys use those above it.
constexpr int kTopMetricsSlot = 29;
constexpr process::Millis kMetricsLockTimeout{5'000};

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
std::set<int> PortsOfOtherServers(const ClusterDir& dir, const std::string& volume) {
  std::set<int> ports;
  for (const std::string& name : ServerNames(dir)) {
    if (const auto server = LoadServer(dir, name); server.ok()) ports.insert(server->spec.port);
    if (name != volume) ports.insert(SavedMetricsPort(dir, name));
  }
  return ports;
}

bool IsMetricsPortAvailable(const ClusterDir& dir, const std::set<int>& taken, int port) {
  std::vector<int> blocks = ExtraPortBlocks(dir.folder());
  blocks.push_back(dir.record().port_block);
  return !taken.contains(port) &&
         std::ranges::any_of(blocks, [&](int block) { return IsInBlock(port, block); }) &&
         !absl::StrContains(EncodeRecord(dir.record()), absl::StrCat(":", port, "\"")) &&
         PortIsFree(port);
}

}  // namespace

absl::StatusOr<int> AssignMetricsPort(const ClusterDir& dir, const std::string& volume) {
  const int previous = SavedMetricsPort(dir, volume);
  if (IsMetricsPortAvailable(dir, PortsOfOtherServers(dir, volume), previous)) return previous;

  process::FileLock lock(dir.folder() + "/pids/metrics-ports.lock");  // servers start concurrently
  absl::Status done =
      process::WaitUntil({"another server to choose its metrics port", kMetricsLockTimeout, ""},
                         [&] { return lock.TryAcquire(); });
  if (!done.ok()) return done;
  const std::set<int> taken = PortsOfOtherServers(dir, volume);
  const auto is_available = [&](int port) { return IsMetricsPortAvailable(dir, taken, port); };
  const int block = dir.record().port_block;
  int slot = kTopMetricsSlot;
  while (slot >= 0 && !is_available(NodeMetricsPort(block, slot))) --slot;
  auto port = slot >= 0 ? absl::StatusOr<int>(NodeMetricsPort(block, slot))
                        : FindExtraPort(dir, kMountMetricsPorts, is_available);
  if (!port.ok()) return port;
  done = process::WriteFileAtomically(MetricsPortFile(dir, volume), absl::StrCat(*port, "\n"));
  if (!done.ok()) return done;
  return port;
}

}  // namespace hexad::launcher
