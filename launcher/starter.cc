#include "launcher/starter.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "launcher/dynamodb/addresses.h"
#include "launcher/faults.h"
#include "launcher/machine/restart_loop.h"
#include "launcher/machine/runner_name.h"
#include "launcher/server_files.h"
#include "process/status_macros.h"
#include "process/wait.h"
#include "process/write_file.h"
#include "servers/endpoint/link.h"

namespace hexad::launcher {
namespace {

void AddDynamodbFlags(const ClusterDir& dir, const std::string& process,
                      std::vector<std::string>& command) {
  const ClusterRecord& record = dir.record();
  const std::string address = DynamodbAddressOf(record, process);
  if (address.empty()) return;
  command.insert(command.end(), {"--dynamodb", address, "--dynamodb-writer",
                                 DynamodbAddressOf(record, kEndpoint)});
  if (record.dynamodb_listener.has_keys)
    command.insert(command.end(), {"--dynamodb-keys", DynamodbKeysFileOf(dir)});
}

std::vector<std::string> WithCacheFlags(const LocalCluster& launcher,
                                        std::vector<std::string> command) {
  launcher.record().cache.OrInDirectory(launcher.dir().folder()).AppendFlagsTo(command);
  return command;
}

// Only a compute that starts alone opens its volumes at once: it would fence any other.
std::vector<std::string> CommandLine(const LocalCluster& launcher, const ComputeRecord& compute) {
  std::vector<std::string> command = {launcher.options().bin_dir + "/hexad-compute",
                                      "--id",
                                      compute.id,
                                      "--topology",
                                      TopologyFileOf(launcher.dir(), compute.id),
                                      "--listen",
                                      compute.address,
                                      "--metrics",
                                      compute.metrics,
                                      "--sql",
                                      compute.sql,
                                      "--volume",
                                      absl::StrJoin(VolumesToOpen(launcher.record()), ","),
                                      "--computes",
                                      ComputesFileOf(launcher.dir(), compute.id),
                                      "--backtrack-file",
                                      launcher.dir().backtrack_file()};
  if (launcher.record().repair_after_ms != 0) {
    command.insert(command.end(),
                   {"--repair-after", absl::StrCat(launcher.record().repair_after_ms, "ms")});
  }
  AddDynamodbFlags(launcher.dir(), compute.id, command);
  if (launcher.WriterState() != ProcessState::kDown) command.emplace_back("--standby");
  return command;
}

std::vector<std::string> ReplicaCommandLine(const LocalCluster& launcher,
                                            const ComputeRecord& replica) {
  std::vector<std::string> writers;
  for (const ComputeRecord& compute : launcher.record().Computes()) writers.push_back(compute.sql);
  std::vector<std::string> command = {launcher.options().bin_dir + "/hexad-compute",
                                      "--replica",
                                      "--id",
                                      replica.id,
                                      "--az",
                                      replica.az,
                                      "--topology",
                                      TopologyFileOf(launcher.dir(), replica.id),
                                      "--metrics",
                                      replica.metrics,
                                      "--sql",
                                      replica.sql,
                                      "--volume",
                                      launcher.record().volume,
                                      "--writer-sql",
                                      absl::StrJoin(writers, " or "),
                                      "--backtrack-file",
                                      launcher.dir().backtrack_file()};
  AddDynamodbFlags(launcher.dir(), replica.id, command);
  return command;
}

// The file system that holds the path, or will hold it once it is created.
dev_t FileSystemOfPath(std::filesystem::path path) {
  struct stat found = {};
  while (stat(path.c_str(), &found) != 0 && path.has_relative_path()) path = path.parent_path();
  return found.st_dev;
}

int64_t NodesOnDiskOf(const ClusterDir& dir, const NodeRecord& node) {
  const dev_t own = FileSystemOfPath(dir.data_folder(node.id));
  return std::ranges::count_if(dir.record().nodes, [&](const NodeRecord& other) {
    return FileSystemOfPath(dir.data_folder(other.id)) == own;
  });
}

std::vector<std::string> CommandLine(const LocalCluster& launcher, const std::string& name) {
  if (name == kRelay) {
    const std::string folder = launcher.dir().folder() + "/faults";
    return {launcher.options().bin_dir + "/hexad-relay", folder + "/links", folder + "/rules"};
  }
  if (const auto compute = launcher.record().FindCompute(name)) {
    return WithCacheFlags(launcher, CommandLine(launcher, *compute));
  }
  if (const ComputeRecord* replica = launcher.record().FindReplica(name)) {
    return WithCacheFlags(launcher, ReplicaCommandLine(launcher, *replica));
  }
  const NodeRecord* node = launcher.record().FindNode(name);
  std::vector<std::string> command = {launcher.options().bin_dir + "/hexad-storage-node",
                                      "--id",
                                      node->id,
                                      "--az",
                                      node->az,
                                      "--listen",
                                      node->address,
                                      "--data",
                                      launcher.dir().data_folder(node->id),
                                      "--topology",
                                      TopologyFileOf(launcher.dir(), name),
                                      "--metrics",
                                      node->metrics,
                                      "--raise-level",
                                      "--log-level",
                                      launcher.options().log_level};
  command.insert(command.end(),
                 {"--nodes-on-disk", absl::StrCat(NodesOnDiskOf(launcher.dir(), *node))});
  if (!launcher.record().direct_log) command.emplace_back("--no-direct-log");
  if (launcher.record().fill_rate != 0) {
    command.insert(command.end(), {"--fill-rate", absl::StrCat(launcher.record().fill_rate)});
  }
  const ScrubMode scrub = launcher.options().scrub;
  if (scrub == ScrubMode::kContinuous) command.insert(command.end(), {"--scrub-period", "0"});
  if (scrub == ScrubMode::kOff) command.insert(command.end(), {"--scrub-pages", "0"});
  return command;
}

}  // namespace

absl::StatusOr<SpawnOptions> Starter::Prepare(const std::string& name) const {
  if (name != kRelay && launcher_.record().FindNode(name) == nullptr) {
    RETURN_IF_ERROR(launcher_.dir().CheckNotRecovering());
  }
  if (launcher_.record().faults) {
    RETURN_IF_ERROR(PrepareFaults(launcher_.dir(), name));
  }
  return SpawnOptions{CommandLine(launcher_, name), launcher_.dir().log_file(name),
                      EnvironmentOf(launcher_, name), launcher_.dir().folder()};
}

absl::Status Starter::Adopt(const std::string& name,
                            const absl::StatusOr<ProcessIdentity>& identity) {
  if (!identity.ok()) return identity.status();
  if (absl::Status kept = launcher_.dir().Remember(name, *identity); !kept.ok()) {
    // Nobody would find it again, and it holds ports and data.
    Signal(*identity, SIGKILL).IgnoreError();
    return kept;
  }
  started_.push_back(name);
  return absl::OkStatus();
}

absl::Status Starter::StartOne(const std::string& name) {
  const auto options = Prepare(name);
  return options.ok() ? Adopt(name, Spawn(*options)) : options.status();
}

// In one session, a node's background work gives way to the others' answers (decision 0016).
ProcessNames Starter::StartNodes(const ProcessNames& nodes, std::vector<absl::Status>& errors) {
  ProcessNames prepared;
  std::vector<SpawnOptions> all;
  for (const std::string& node : nodes) {
    auto options = Prepare(node);
    if (!options.ok()) {
      errors.push_back(options.status());
      continue;
    }
    prepared.push_back(node);
    all.push_back(*std::move(options));
  }
  const auto identities = SpawnTogether(all);
  ProcessNames begun;
  for (size_t i = 0; i < prepared.size(); ++i) {
    absl::Status status = Adopt(prepared[i], identities[i]);
    if (status.ok()) begun.push_back(prepared[i]);
    if (!status.ok()) errors.push_back(std::move(status));
  }
  return begun;
}

absl::Status MakeRunnerFolder(const ClusterDir& dir) {
  const std::string folder = RunnerFolder(dir.folder());
  if (mkdir(folder.c_str(), 0700) == 0 || errno == EEXIST) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot create " + folder);
}

absl::Status StartRunner(const LocalCluster& local) {
  const ClusterDir& dir = local.dir();
  RETURN_IF_ERROR(dir.CheckNotRecovering());
  if (const auto known = dir.Remembered(kRunner)) {
    if (absl::Status resumed = Signal(*known, SIGCONT); !absl::IsNotFound(resumed)) return resumed;
  }
  const std::string marker = RestartMarker(dir, kRunner);
  RETURN_IF_ERROR(process::WriteFileAtomically(marker, ""));
  const SpawnOptions shell{
      .argv = {"/bin/sh", "-c", "eval \"$HEXAD_LOOP\"", "hexad-restarter"},
      .log_file = dir.log_file(kRunner),
      .environment = {absl::StrCat("HEXAD_LOOP=", kRestartLoopScript),
                      "HEXAD_LOOP_MARKER=" + marker,
                      "HEXAD_LOOP_PROGRAM=" + local.options().bin_dir + "/hexad",
                      "HEXAD_LOOP_ARGUMENTS=runner", "HEXAD_LOOP_DELAY=1",
                      "HEXAD_LOOP_CLUSTER=" + dir.folder()},
      .directory = "/"};
  // Not as our child, which an interrupted command would kill.
  ASSIGN_OR_RETURN(const auto spawned, SpawnTogether({shell}).front());
  const std::string logs = process::Command({"logs", kRunner, "--dir", dir.shown()});
  const auto has_started = [&]() -> absl::StatusOr<bool> {
    const bool gave_up = StateOf(spawned) == ProcessState::kDown;
    const auto runner = dir.Remembered(kRunner);
    if (runner && StateOf(*runner) != ProcessState::kDown) {
      local.options().say(absl::StrCat(kRunner, " started, pid ", runner->pid));
      return true;
    }
    if (!gave_up) return false;
    return process::Failed(absl::StatusCode::kAborted, {"the runner exited during startup",
                                                        local.LastLogLines(kRunner, 3), logs});
  };
  return process::WaitUntil(
      {"the runner to start", process::Millis(20'000), logs, local.options().interrupted},
      has_started);
}

absl::StatusOr<ProcessIdentity> SpawnEndpoint(const LocalCluster& local) {
  const ClusterDir& dir = local.dir();
  return SpawnTogether({{.argv = {local.options().bin_dir + "/hexad", "serve", "--endpoint",
                                  "--dir", dir.folder()},
                         .log_file = dir.log_file(kEndpoint),
                         .directory = "/"}})
      .front();
}

absl::Status StartEndpoint(const LocalCluster& local, const std::string& volume) {
  const ClusterDir& dir = local.dir();
  const auto responds = [&] { return endpoint::QueryEndpoint(dir.folder(), volume).has_value(); };
  const auto known = dir.Remembered(kEndpoint);
  const std::string marker = RestartMarker(dir, kEndpoint);
  if (!std::filesystem::exists(marker)) {
    RETURN_IF_ERROR(process::WriteFileAtomically(marker, ""));
  }
  if (known && Signal(*known, SIGCONT).ok() && responds()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto spawned, SpawnEndpoint(local));
  const std::string logs = process::Command({"logs", kEndpointAlias});
  const auto has_started = [&]() -> absl::StatusOr<bool> {
    const bool has_exited = StateOf(spawned) == ProcessState::kDown;
    if (responds()) return true;
    if (!has_exited) return false;
    return process::Failed(absl::StatusCode::kAborted, {"the endpoint exited during startup",
                                                        local.LastLogLines(kEndpoint, 3), logs});
  };
  absl::Status started = process::WaitUntil(
      {"the endpoint to start", process::Millis(30'000), logs, local.options().interrupted},
      has_started);
  if (started.ok() && volume.empty()) local.options().say(absl::StrCat(kEndpoint, " started"));
  return started;
}

}  // namespace hexad::launcher
