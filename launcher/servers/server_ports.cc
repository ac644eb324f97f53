#include "launcher/servers/server_ports.h"

#include <algorithm>
#include <array>
#include <set>

#include "absl/strings/str_cat.h"
#include "launcher/machine/ports.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

std::array<int*, 6> PortsOf(control::ServerSpec& spec) {
  control::EndpointSpec& endpoint = spec.endpoint;
  return {&spec.port,
          &endpoint.reader_port,
          &endpoint.server_port,
          &endpoint.pooled_port,
          &endpoint.pooled_reader_port,
          &spec.shard.bus_port};
}

class PortChooser {
 public:
  PortChooser(const ClusterDir& dir, control::ServerSpec own, const servers::RetiredPorts& retired)
      : dir_(dir), retired_(retired) {
    for (const int* port : PortsOf(own)) taken_.insert(*port);
    for (const std::string& volume : ServerNames(dir)) {
      auto server = LoadServer(dir, volume);
      if (!server.ok()) continue;
      for (const int* port : PortsOf(server->spec)) taken_.insert(*port);
    }
  }

  void TakeBack(servers::SavedServer& server) {
    std::vector<int> blocks = ExtraPortBlocks(dir_.folder());
    blocks.push_back(dir_.record().port_block);
    retired_.GiveBack(server.volume, server.spec, [&](int port) {
      return std::ranges::any_of(blocks, [port](int block) { return IsInBlock(port, block); }) &&
             TakeIfFree(port);
    });
  }

  absl::Status FillPublic(int& port) {
    for (int index = 0; index < kServerPortsInBlock && port == 0; ++index) {
      const int candidate = ServerPort(dir_.record().port_block, index);
      if (Take(candidate)) port = candidate;
    }
    return Fill(port, kPublicPorts);
  }

  absl::Status Fill(int& port, PortRange range) {
    if (port != 0) return absl::OkStatus();
    const auto found = FindExtraPort(dir_, range, [this](int one) { return Take(one); });
    port = found.value_or(0);
    return found.status();
  }

 private:
  bool Take(int port) { return retired_.Recency(port) == 0 && TakeIfFree(port); }
  bool TakeIfFree(int port) { return taken_.insert(port).second && PortIsFree(port); }

  const ClusterDir& dir_;
  const servers::RetiredPorts& retired_;
  std::set<int> taken_;
};

}  // namespace

absl::StatusOr<int> FindExtraPort(const ClusterDir& dir, PortRange range,
                                  const std::function<bool(int port)>& is_available) {
  std::vector<int> blocks = ExtraPortBlocks(dir.folder());
  for (size_t i = 0;; ++i) {
    if (i == blocks.size()) {
      ASSIGN_OR_RETURN(const auto claimed, ClaimExtraPortBlock(dir.folder()));
      blocks.push_back(claimed);
    }
    for (int port = blocks[i] + range.first; port <= blocks[i] + range.last; ++port) {
      if (is_available(port)) return port;
    }
  }
}

absl::Status AssignServerPorts(const ClusterDir& dir, servers::SavedServer& server,
                               const servers::RetiredPorts& retired) {
  control::EndpointSpec& endpoint = server.spec.endpoint;
  const bool has_readers = endpoint.replicas > 0;
  PortChooser chooser(dir, server.spec, retired);
  chooser.TakeBack(server);
  if (endpoint.exists() && dir.StateOf(server.volume) == ProcessState::kDown &&
      !PortIsFree(endpoint.server_port)) {
    endpoint.server_port = 0;
  }
  absl::Status done = chooser.FillPublic(server.spec.port);
  if (has_readers) done.Update(chooser.FillPublic(endpoint.reader_port));
  if (endpoint.exists()) done.Update(chooser.Fill(endpoint.server_port, kInternalPorts));
  if (endpoint.pool) done.Update(chooser.Fill(endpoint.pooled_port, kInternalPorts));
  if (server.spec.shard.exists())
    done.Update(chooser.Fill(server.spec.shard.bus_port, kInternalPorts));
  if (endpoint.pool && has_readers) {
    done.Update(chooser.Fill(endpoint.pooled_reader_port, kInternalPorts));
  }
  return done;
}

absl::Status LeaveLostPortBlocks(const LocalCluster& local) {
  const ClusterDir& dir = local.dir();
  ASSIGN_OR_RETURN(const std::vector<int> lost, KeepExtraPortBlocks(dir.folder()));
  if (lost.empty()) return absl::OkStatus();
  for (const std::string& volume : ServerNames(dir)) {
    auto server = LoadServer(dir, volume);
    if (!server.ok()) continue;  // its start reports that
    const control::ServerSpec before = server->spec;
    for (int* port : PortsOf(server->spec)) {
      if (std::ranges::any_of(lost, [&](int block) { return IsInBlock(*port, block); })) *port = 0;
    }
    if (server->spec == before) continue;
    absl::Status done = AssignServerPorts(dir, *server);
    ++server->spec.generation;
    if (done.ok()) done = SaveServer(dir, *server);  // the register follows at its next use
    if (!done.ok()) return done;
    if (server->spec.port == before.port) continue;
    local.options().say(absl::StrCat("port ", before.port, " belongs to another cluster: ", volume,
                                     " has port ", server->spec.port, " from now on"));
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher
