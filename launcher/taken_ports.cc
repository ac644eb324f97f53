#include "launcher/taken_ports.h"

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "launcher/faults.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/record_json.h"
#include "launcher/server_files.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"

namespace hexad::launcher {
namespace {

// An address of the record, and whose it is.
struct Door {
  std::string process;
  std::string what;  // "n3", "SQL"
  std::string* address;
  bool known_to_peers = false;
};

// With the addresses of the database servers, by volume.
struct PortOwners : ClusterRecord {
  std::map<std::string, std::string> servers;
  std::map<std::string, std::string> readers;
  std::set<std::string> behind_endpoint;  // while that runs
};

std::vector<Door> DoorsOf(PortOwners& record) {
  std::vector<Door> doors;
  for (NodeRecord& node : record.nodes) {
    doors.push_back({node.id, node.id, &node.address, /*known_to_peers=*/true});
    doors.push_back({node.id, absl::StrCat("the metrics of ", node.id), &node.metrics});
  }
  doors.push_back({kCompute, "the compute", &record.compute_address});
  doors.push_back({kCompute, "the metrics of the compute", &record.compute_metrics});
  doors.push_back({kCompute, "SQL", &record.compute_sql});
  for (ComputeRecord& standby : record.standbys) {
    doors.push_back({standby.id, standby.id, &standby.address});
    doors.push_back({standby.id, absl::StrCat("the metrics of ", standby.id), &standby.metrics});
    doors.push_back({standby.id, absl::StrCat("SQL of ", standby.id), &standby.sql});
  }
  for (ComputeRecord& replica : record.replicas) {
    doors.push_back({replica.id, absl::StrCat("the metrics of ", replica.id), &replica.metrics});
    doors.push_back({replica.id, absl::StrCat("SQL of ", replica.id), &replica.sql});
  }
  if (!record.reader_sql.empty()) {
    doors.push_back({kEndpoint, "the reader address of SQL", &record.reader_sql});
  }
  for (ListenerRecord& listener : record.dynamodb) {
    doors.push_back({listener.process, "DynamoDB of " + listener.process, &listener.address});
  }
  doors.push_back({kBench, "the metrics of the bench", &record.bench_metrics});
  const auto listener = [&](const std::string& volume) {
    return record.behind_endpoint.contains(volume) ? kEndpoint : volume;
  };
  for (auto& [volume, address] : record.servers) {
    doors.push_back({listener(volume), volume, &address});
  }
  for (auto& [volume, address] : record.readers) {
    doors.push_back({listener(volume), "the reader address of " + volume, &address});
  }
  return doors;
}

// Nothing for an address that a topology file gave.
std::optional<int> ChosenPort(const std::string& address, int block) {
  const auto parsed = ParseAddress(address);
  const bool ours = parsed && parsed->host == "127.0.0.1" && IsInBlock(parsed->port, block);
  return ours ? std::optional(parsed->port) : std::nullopt;
}

std::string AtPort(int port) { return absl::StrCat("127.0.0.1:", port); }

// Claims are lost with /tmp, so the directory also stores the path for which it made them.
std::string PortOwnerFile(const ClusterDir& dir) { return dir.folder() + "/pids/port-owner"; }

// Otherwise a copy that starts first would get the original's ports, and with them its clients.
void ClaimPortsForOriginal(const ClusterDir& dir) {
  const std::string original = process::ReadFile(PortOwnerFile(dir)).value_or("");
  std::error_code error;
  if (original.empty() || !std::filesystem::exists(original + "/cluster.json", error) ||
      std::filesystem::equivalent(original, dir.folder(), error)) {
    return;
  }
  KeepPortBlock(dir.record().port_block, original);
  for (const int block : ExtraPortBlocks(dir.folder())) KeepPortBlock(block, original);
}

absl::Status RecordPortOwner(const ClusterDir& dir) {
  if (process::ReadFile(PortOwnerFile(dir)).value_or("") == dir.folder()) return absl::OkStatus();
  return process::WriteFileAtomically(PortOwnerFile(dir), dir.folder());
}

absl::Status MoveToAnotherBlock(Launcher& launcher, PortOwners& record) {
  ASSIGN_OR_RETURN(const auto block, ClaimPortBlock(launcher.dir().folder()));
  for (const Door& door : DoorsOf(record)) {
    const auto port = ChosenPort(*door.address, record.port_block);
    if (port) *door.address = AtPort(*port - record.port_block + block);
  }
  launcher.options().say(
      absl::StrCat("ports ", record.port_block, " to ", record.port_block + kPortsPerBlock - 1,
                   " belong to another cluster: this one has ", block, " to ",
                   block + kPortsPerBlock - 1, " from now on, SQL at ", record.compute_sql));
  record.port_block = block;
  return absl::OkStatus();
}

// 0: there is none.
int FreePortBeside(PortOwners& record) {
  std::set<int> in_use;
  for (const Door& door : DoorsOf(record)) {
    if (const auto port = ChosenPort(*door.address, record.port_block)) in_use.insert(*port);
  }
  for (int port = record.port_block; port < record.port_block + kPortsPerBlock; ++port) {
    if (!in_use.contains(port) && PortIsFree(port)) return port;
  }
  return 0;
}

void MoveSinglePorts(Launcher& launcher, bool all_down, PortOwners& record) {
  for (const Door& door : DoorsOf(record)) {
    if (door.known_to_peers && !all_down) continue;
    if (launcher.StateOf(door.process) != ProcessState::kDown) continue;
    // Between two runs of a supervised server, its own processes may hold the port.
    if (!LoadReports(launcher.dir(), door.process).empty()) continue;
    const auto port = ChosenPort(*door.address, record.port_block);
    if (!port || PortIsFree(*port)) continue;
    const int other = FreePortBeside(record);
    if (other == 0) continue;  // its start will say who has the port
    *door.address = AtPort(other);
    launcher.options().say(absl::StrCat("port ", *port, " is in use by ", WhoListensOn(*port), ": ",
                                        door.what, " has port ", other, " from now on"));
  }
}

// The registers follow once the nodes are up.
absl::Status SaveServerPorts(const ClusterDir& dir, PortOwners& record) {
  for (LegacyServer& old : record.legacy_servers) {
    if (const auto entry = record.servers.extract(old.volume)) old.address = entry.mapped();
  }
  for (const auto& [volume, address] : record.servers) {
    ASSIGN_OR_RETURN(auto server, LoadServer(dir, volume));
    const control::ServerSpec before = server.spec;
    server.spec.port = ParseAddress(address)->port;
    if (const auto reader = record.readers.find(volume); reader != record.readers.end()) {
      server.spec.endpoint.reader_port = ParseAddress(reader->second)->port;
    }
    if (server.spec == before) continue;
    ++server.spec.generation;
    RETURN_IF_ERROR(SaveServer(dir, server));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status LeaveTakenPorts(Launcher& launcher) {
  PortOwners record{launcher.record(), {}, {}, {}};
  for (const std::string& volume : ServerNames(launcher.dir())) {
    const auto server = LoadServer(launcher.dir(), volume);  // its start reports an error
    if (!server.ok() || server->spec.port == 0) continue;
    record.servers[volume] = server->address();
    const control::EndpointSpec& settings = server->spec.endpoint;
    if (settings.reader_port != 0) record.readers[volume] = AtPort(settings.reader_port);
    if (settings.exists() && !server->spec.stopped &&
        launcher.StateOf(kEndpoint) != ProcessState::kDown) {
      record.behind_endpoint.insert(volume);
    }
  }
  const bool all_down = launcher.InState(ProcessState::kUp).empty() &&
                        launcher.InState(ProcessState::kPaused).empty() &&
                        launcher.StateOf(kRelay) == ProcessState::kDown;
  ClaimPortsForOriginal(launcher.dir());
  const bool kept = KeepPortBlock(record.port_block, launcher.dir().folder());
  if (!kept && all_down) {
    RETURN_IF_ERROR(MoveToAnotherBlock(launcher, record));
  }
  MoveSinglePorts(launcher, all_down, record);
  RETURN_IF_ERROR(SaveServerPorts(launcher.dir(), record));
  if (EncodeRecord(record) != EncodeRecord(launcher.record())) {
    RETURN_IF_ERROR(launcher.Save(record));
    if (launcher.StateOf(kRelay) == ProcessState::kUp) RETURN_IF_ERROR(RenewLinks(launcher));
  }
  return kept || all_down ? RecordPortOwner(launcher.dir()) : absl::OkStatus();
}

}  // namespace hexad::launcher
