#include "launcher/volumes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/admin_client.h"
#include "launcher/faults.h"
#include "launcher/mounts.h"
#include "launcher/server_files.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "proto/release.h"
#include "servers/commands/server_request.h"

namespace hexad::launcher {

absl::StatusOr<std::unique_ptr<compute::Cluster>> ConnectToNodes(const ClusterDir& dir,
                                                                 const std::string& as) {
  if (as.empty()) return ConnectionsOf(dir).ConnectEngine();
  topology::Topology nodes = dir.record().TopologyOf(as);
  nodes.file = TopologyFileOf(dir, as);
  return ConnectionsOf(dir, std::move(nodes)).ConnectEngine();
}

absl::StatusOr<std::string> SqlAddressOf(const ClusterDir& dir) {
  const ComputeRecord writer = control::AdminClient(ConnectionsOf(dir)).Writer();
  if (dir.StateOf(writer.id) != ProcessState::kDown) return writer.sql;
  return process::Failed(
      absl::StatusCode::kUnavailable,
      {absl::StrCat("SQL is unavailable: the compute of ", dir.shown(), " is down"), "",
       process::Command({"up"})});
}

absl::StatusOr<control::ServerSpec> FindServerSpec(const Launcher& launcher,
                                                   const std::string& volume) {
  if (launcher.record().on_hosts())
    return control::ServerRegister(launcher.cluster(), volume).Read();
  ASSIGN_OR_RETURN(const auto server, LoadServer(launcher.dir(), volume));
  return server.spec;
}

absl::StatusOr<std::optional<control::ShardSpec>> FindGroup(const Launcher& launcher,
                                                            const std::string& name) {
  if (!quorum::CheckVolumeName(name + "-1").ok()) return std::nullopt;
  const auto first = FindServerSpec(launcher, name + "-1");
  if (first.ok() && first->shard.group == name) return first->shard;
  // The damaged settings of another volume must not block this one.
  if (first.ok() || absl::IsNotFound(first.status()) || absl::IsDataLoss(first.status()))
    return std::nullopt;
  return first.status();
}

absl::Status CheckIsNoGroup(const Launcher& launcher, const std::string& name) {
  const auto group = FindGroup(launcher, name);
  if (!group.ok() || !group->has_value()) return group.status();
  return process::Refused({name + " is a group of Redis shards", "", "choose another name"});
}

std::string KnownWriterOf(const Launcher& launcher, const std::string& volume) {
  if (FindMount(launcher.dir(), volume)) return "its mount";
  const auto server = FindServerSpec(launcher, volume);
  if (server.ok() && !server->stopped) return "its server";
  const bool opened = std::ranges::count(VolumesToOpen(launcher.record()), volume) > 0;
  if (opened && launcher.WriterState() != ProcessState::kDown) return kCompute;
  return launcher.BenchVolume() == volume ? kBench : "";
}

absl::Status UnknownVolume(const std::string& name) {
  return process::Failed(absl::StatusCode::kNotFound, {absl::StrCat("there is no volume ", name),
                                                       "", process::Command({"volume", "list"})});
}

absl::Status CannotFindVolume(const std::string& name, const absl::Status& cause) {
  return process::Failed(cause.code(),
                         {absl::StrCat("cannot find out whether volume ", name, " exists"),
                          std::string(cause.message()), process::Command({"status"})});
}

compute::CreateOptions WithDefaultQuorum(const ClusterRecord& record,
                                         compute::CreateOptions options) {
  if (!record.three_copies) return options;
  options.write = 2;
  options.of = 3;
  return options;
}

absl::Status EnsureVolume(const Launcher& launcher, compute::Cluster& cluster,
                          const std::string& name, const compute::CreateOptions& options) {
  absl::Status found = cluster.Find(name).status();
  if (found.ok()) return found;
  if (!absl::IsNotFound(found)) return CannotFindVolume(name, found);
  RETURN_IF_ERROR(CheckIsNoGroup(launcher, name));
  const absl::Status created = cluster.Create(name, WithDefaultQuorum(launcher.record(), options));
  if (absl::IsAlreadyExists(created)) return absl::OkStatus();
  if (!created.ok()) {
    return process::Failed(created.code(),
                           {absl::StrCat("cannot create volume ", name),
                            std::string(created.message()), process::Command({"status"})});
  }
  launcher.options().say(absl::StrCat("volume ", name, " created"));
  return absl::OkStatus();
}

absl::Status EnsureServerVolume(const Launcher& launcher, compute::Cluster& cluster,
                                const std::string& name, control::ServerSpec& before,
                                control::ServerSpec& after) {
  if (after.endpoint.elastic_replicas > 0 && before.endpoint.elastic_replicas == 0) {
    const uint32_t level = cluster.Condition().level;
    if (level == 0) return absl::UnavailableError("no node responds");
    if (level < proto::kReplicaRangeLevel) {
      return process::Failed(absl::StatusCode::kFailedPrecondition,
                             {"a range of replicas needs the cluster's upgrade to be finished", "",
                              process::Command({"upgrade", "--finish"})});
    }
  }
  compute::CreateOptions pages;
  pages.page_size = servers::kServerPageSize;
  RETURN_IF_ERROR(EnsureVolume(launcher, cluster, name, pages));
  ASSIGN_OR_RETURN(const compute::VolumeEntry entry, cluster.Find(name));
  return servers::BindServer(entry, before, after);
}

}  // namespace hexad::launcher
