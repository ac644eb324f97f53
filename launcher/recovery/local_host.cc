#include "launcher/recovery/local_host.h"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "compute/engine.h"
#include "compute/host/clone_run.h"
#include "compute/io/grpc_node_calls.h"
#include "control/recovery/disks.h"
#include "control/recovery/plan_json.h"
#include "launcher/repair/empty_folder.h"
#include "launcher/serving.h"
#include "process/status_macros.h"
#include "process/write_file.h"

namespace hexad::launcher {

absl::StatusOr<LocalHost> LocalHost::Create(Launcher& launcher, ShowProgress progress) {
  ASSIGN_OR_RETURN(auto nodes, launcher.cluster().ToNodes(launcher.record().Topology().nodes));
  LocalHost host;
  host.launcher_ = &launcher;
  host.progress_ = std::move(progress);
  host.nodes_ = std::move(nodes);
  return host;
}

control::Deployment LocalHost::Describe() {
  const ClusterRecord& record = launcher_->record();
  control::Deployment deployment{ClusterId(record.cluster), record.Roster()};
  for (const NodeRecord& node : record.nodes) {
    deployment.nodes.emplace_back(NodeId(node.id), AzId(node.az));
    if (launcher_->StateOf(node.id) == ProcessState::kUp) deployment.running.emplace_back(node.id);
  }
  deployment.volumes = VolumesToOpen(record);
  return deployment;
}

std::shared_ptr<compute::NodeCalls> LocalHost::Connect(
    ClusterId cluster, const std::vector<quorum::RosterNode>& roster) {
  auto nodes = std::make_shared<compute::ClusterNodes>(*nodes_);
  nodes->id = cluster;
  nodes->roster = roster;
  nodes_ = std::move(nodes);
  return std::make_shared<compute::GrpcNodeCalls>(nodes_);
}

absl::StatusOr<std::string> LocalHost::SetDataAside(const NodeId& node) {
  const std::string& name = node.value();
  if (launcher_->record().FindNode(name) == nullptr) {
    return absl::NotFoundError(name + " was removed from the cluster");
  }
  if (launcher_->record().on_hosts()) {
    return absl::FailedPreconditionError(name + " is on another host, where its data stays");
  }
  if (launcher_->StateOf(name) != ProcessState::kDown) {
    RETURN_IF_ERROR(launcher_->Kill({name}));
  }
  emptied_.push_back(name);
  return launcher::SetDataAside(*launcher_, name);
}

absl::Status LocalHost::Start(const std::vector<NodeId>& nodes) {
  if (launcher_->record().on_hosts()) return absl::OkStatus();  // systemd starts them
  // A taken port is easy to free, so the first run stops for it.
  for (const std::string& name : emptied_) {
    const absl::Status free = launcher_->CheckPortFree(name);
    if (free.ok()) continue;
    return process::Failed(free.code(), {process::ProblemOf(free).what,
                                         "free it, or the next run continues without " + name, ""});
  }
  ProcessNames down, paused;
  for (const NodeId& node : nodes) {
    if (launcher_->record().FindNode(node.value()) == nullptr) continue;
    const ProcessState state = launcher_->StateOf(node.value());
    if (state == ProcessState::kDown) down.push_back(node.value());
    if (state == ProcessState::kPaused) paused.push_back(node.value());
  }
  RETURN_IF_ERROR(launcher_->Resume(paused));
  const size_t known = launcher_->troubles().size();
  RETURN_IF_ERROR(launcher_->StartEach(down));
  for (size_t i = known; i < launcher_->troubles().size(); ++i) {
    Say(std::string(launcher_->troubles()[i].message()));
  }
  return absl::OkStatus();
}

absl::Status LocalHost::Store(const control::Plan& plan) {
  std::error_code error;  // the write reports it
  std::filesystem::create_directory(launcher_->dir().recovery_folder(), error);
  return process::WriteFileAtomically(launcher_->dir().recovery_file(),
                                      control::PlanJson(plan).dump(1) + "\n");
}

absl::Status LocalHost::Clone(const backtrack::CloneOptions& options) {
  return compute::RunClone(nodes_, options).status;
}

absl::StatusOr<Lsn> LocalHost::Open(const std::string& volume) {
  ASSIGN_OR_RETURN(const auto lock, launcher_->Lock());
  const ClusterRecord& record = launcher_->record();
  ASSIGN_OR_RETURN(const auto cluster, ConnectionsOf(launcher_->dir(), record.Topology())
                                           .ConnectEngineUnchecked(control::kNodeTimeout));
  compute::OpenOptions options;
  // A writer that was started during the rebuild must not be fenced.
  options.read_only = std::ranges::any_of(
      launcher_->InState(ProcessState::kUp),
      [&](const std::string& name) { return record.FindNode(name) == nullptr; });
  options.read_only |= compute::IsSnapshotVolumeName(volume);
  ASSIGN_OR_RETURN(const auto open, cluster->Open(volume, options));
  return open->vdl();
}

absl::Status LocalHost::Progress(uint64_t segments_rebuilt, uint64_t segments) {
  if (progress_) progress_(segments_rebuilt, segments);
  return launcher_->options().interrupted() ? absl::CancelledError("interrupted")
                                            : absl::OkStatus();
}

}  // namespace hexad::launcher
