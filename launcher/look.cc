#include "launcher/look.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "launcher/dynamodb/tables_status.h"
#include "launcher/faults.h"
#include "launcher/machine/runner_name.h"
#include "launcher/mounts.h"
#include "launcher/replicas/replica_files.h"
#include "launcher/replicas/sql_replicas.h"
#include "launcher/server_status.h"
#include "servers/reports/server_picture.h"

namespace hexad::launcher {
namespace {

// By name, including processes that exited without being stopped.
std::map<std::string, pid_t> RememberedPids(const ClusterDir& dir,
                                            const std::vector<Mount>& mounts) {
  std::map<std::string, pid_t> pids;
  for (const std::string& name : AllProcesses(dir.record())) {
    if (const auto identity = dir.Remembered(name)) pids[name] = identity->pid;
  }
  for (const Mount& mount : mounts) pids[mount.name] = mount.process.pid;
  return pids;
}

void AddPids(std::map<std::string, pid_t> pids, control::ClusterStatus& picture) {
  for (control::NodePicture& node : picture.nodes) {
    if (node.state == control::NodeState::kDown) {
      node.ended_by_itself = pids.contains(node.id);
    } else {
      node.pid = pids[node.id];
    }
  }
  for (control::ComputePicture& compute : picture.computes) {
    if (compute.state != control::ComputeState::kDown) compute.pid = pids[compute.record.id];
  }
  for (control::VolumePicture& volume : picture.volumes) volume.writer_pid = pids[volume.writer];
}

void AddLocalWriter(const ClusterRecord& record, const std::vector<Mount>& mounts,
                    control::VolumePicture& volume) {
  if (volume.writer == kBench) volume.writer_metrics = record.bench_metrics;
  const auto mount = std::ranges::find(mounts, volume.name, &Mount::name);
  if (mount != mounts.end()) volume.mounted_at = mount->folder;
}

void AddRunner(const ClusterDir& dir, control::JobsPicture& jobs) {
  if (dir.record().on_hosts()) return;
  const auto runner = dir.Remembered(kRunner);
  jobs.runner = runner ? StateOf(*runner) : ProcessState::kDown;
  if (runner && jobs.runner != ProcessState::kDown) jobs.runner_pid = runner->pid;
  std::error_code error;
  if (!std::filesystem::exists(RunnerFolder(dir.folder()), error))
    jobs.error.clear();  // it has none
}

}  // namespace

control::ClusterStatus CollectStatus(const LocalCluster& local, const CollectOptions& options) {
  const ClusterRecord& record = local.record();
  if (options.search_processes) local.dir().LookForProcesses();
  // Read before the calls, which may take seconds, so that pids and states are of the same moment.
  const std::vector<Mount> mounts = MountsOf(local.dir());
  auto pids = RememberedPids(local.dir(), mounts);
  control::CollectOptions remote{.patience = options.patience, .kept = options.kept};
  if (const std::string volume = local.BenchVolume(); !volume.empty()) {
    remote.known_writers[volume] = kBench;
  }
  for (const Mount& mount : mounts) remote.known_writers[mount.name] = mount.name;

  control::ClusterStatus picture = control::CollectStatus(local.cluster(), remote);
  servers::AddServersOnHosts(picture);
  picture.faults = FaultsOf(local.dir());
  picture.test_cluster = record.faults;
  for (control::NodePicture& node : picture.nodes) node.metrics = record.FindNode(node.id)->metrics;
  bool endpoint_is_silent = false;
  for (control::VolumePicture& volume : picture.volumes) {
    AddLocalWriter(record, mounts, volume);
    AddServerStatus(local.dir(), volume, endpoint_is_silent);
    AddReplicaStatus(local.dir(), volume);
    AddSqlReplicaStatus(local.dir(), options.patience, volume);
  }
  AddTablesStatus(local.dir(), options.patience, picture);
  AddPids(std::move(pids), picture);
  AddRunner(local.dir(), picture.jobs);
  return picture;
}

control::ClusterStatus LookUntil(
    const LocalCluster& local, const std::function<bool(const control::ClusterStatus&)>& acceptable,
    process::Millis timeout) {
  bool first = true;
  const auto look = [&] {
    return CollectStatus(local, {.search_processes = std::exchange(first, false)});
  };
  return control::LookUntil(look, local.cluster().progress(), acceptable, timeout);
}

}  // namespace hexad::launcher
