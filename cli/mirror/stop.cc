#include "cli/mirror/stop.h"

#include <nlohmann/json.hpp>
#include <variant>

#include "absl/strings/str_cat.h"
#include "cli/mirror/commands.h"
#include "cli/mirror/region.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

absl::Status LeavePeer(const Session& session, const control::Peer& peer,
                       const launcher::JobCluster& local, const std::string& volume) {
  ASSIGN_OR_RETURN(const auto cluster, launcher::JobCluster::Open(peer, session.LauncherOptions()));
  auto spec = cluster.Read(MirrorJob(volume));
  if (!spec.ok()) return absl::IsNotFound(spec.status()) ? absl::OkStatus() : spec.status();
  auto& peers = std::get<control::MirrorSpec>(spec->work).peers;
  const auto is_us = [&](const control::Peer& one) { return LeadsTo(one, local); };
  if (std::erase_if(peers, is_us) == 0) return absl::OkStatus();
  return peers.empty() ? cluster.Stop(spec->id()) : cluster.Register(*spec).status();
}

}  // namespace

void LeavePeers(const Session& session, const control::JobSpec& job) {
  const auto local = launcher::JobCluster::Open(session.dir, "", session.LauncherOptions());
  // A copied directory's peers are the original's.
  if (job.mirror() == nullptr || !local.ok() || !local->CheckOwn(job).ok()) return;
  for (const control::Peer& peer : job.mirror()->peers) {
    WarnThat(absl::StrCat(peer.label, " still lists this cluster; stop the mirror there too"),
             LeavePeer(session, peer, *local, job.volume));
  }
}

absl::Status RunMirrorStop(const Session& session, const MirrorArguments& arguments) {
  const std::string& volume = arguments.volume;
  ASSIGN_OR_RETURN(const auto local,
                   launcher::JobCluster::Open(session.dir, "", session.LauncherOptions()));
  // First, so that a repeated command still knows them.
  if (const auto job = local.Read(MirrorJob(volume)); job.ok()) LeavePeers(session, *job);
  RETURN_IF_ERROR(local.Stop(MirrorJob(volume)));
  if (session.json) session.Print({{"volume", volume}, {"stopped", true}});
  session.Say(
      absl::StrCat("mirroring of ", volume,
                   " is stopped. The mirror keeps its last complete state, and can be read, "
                   "cloned, promoted or started again"));
  return absl::OkStatus();
}

}  // namespace hexad::cli
