#include "cli/mirror/serve_check.h"

#include <filesystem>
#include <memory>
#include <utility>

#include "cli/mirror/region.h"
#include "control/volume_role.h"
#include "launcher/jobs/host_files.h"
#include "process/status_macros.h"
#include "replication/core/roles.h"
#include "replication/follow/grpc/grpc_site.h"
#include "replication/mirror/role_changes.h"

namespace hexad::cli {
namespace {

// JobCluster::Open costs several round trips, which a start has no time for. But only a directory can
// tell at once that its cluster is down.
absl::StatusOr<std::unique_ptr<follow::Site>> ConnectToPeer(const control::Peer& peer,
                                                            const std::stop_token& stop) {
  std::error_code error;
  if (std::filesystem::is_directory(peer.path, error)) {
    const auto cluster = launcher::JobCluster::Open(peer, {});
    return cluster.ok() ? cluster->ConnectSite(stop) : cluster.status();
  }
  ASSIGN_OR_RETURN(auto nodes, topology::LoadTopology(peer.path));
  nodes.tls_dir = peer.tls_dir;
  return follow::ConnectSite(nodes, Duration::Seconds(3), stop);
}

}  // namespace

absl::Status CheckMayServe(const ServedVolume& volume, const std::stop_token& stop) {
  const auto local =
      Region::Of(launcher::JobCluster::Open(volume.cluster, volume.tls_dir, {}), stop);
  if (!local.ok()) return absl::OkStatus();
  const auto ours = local->Inspect(volume.name);
  if (!ours.ok()) return absl::OkStatus();
  if (!ours->replication.is_primary()) return control::CheckPrimary(ours->replication, volume.name);
  control::JobSpec job{.volume = volume.name,
                       .work = local->Peers(*ours).value_or(control::MirrorSpec())};
  if (local->jobs.dir() == nullptr) {  // /etc/hexad/jobs
    const auto files = std::filesystem::path(volume.cluster).parent_path() / "jobs";
    job = launcher::WithHostFiles(std::move(job), files);
  }
  for (const control::Peer& listed : job.mirror()->peers) {
    if (stop.stop_requested()) break;
    const auto peer = ConnectToPeer(listed, stop);
    const auto theirs = peer.ok() ? follow::Inspect(**peer, volume.name) : peer.status();
    if (!theirs.ok() || !mirror::IsSuperseded(*ours, *theirs)) continue;
    WarnThat("volume " + volume.name + " is not demoted yet", RetryIfRaced([&] {
               return mirror::DemoteSuperseded(*local->site, **peer, volume.name).status();
             }));
    return control::CheckPrimary(quorum::ReplicationState::Empty(quorum::VolumeRole::kDemoted),
                                 volume.name);
  }
  return absl::OkStatus();
}

}  // namespace hexad::cli
