// hexad mirror promote VOLUME --force: takes over without the primary.
#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/format.h"
#include "cli/mirror/commands.h"
#include "cli/mirror/mirror_server.h"
#include "cli/mirror/region.h"
#include "cli/report.h"
#include "cli/target.h"
#include "control/volume_role.h"
#include "process/micros_since.h"
#include "process/status_macros.h"
#include "replication/core/roles.h"
#include "replication/mirror/role_changes.h"

namespace hexad::cli {
namespace {

std::string CommitsAfter(const std::optional<quorum::LogPosition>& position) {
  if (!position) return "commits that this cluster lacks";
  if (position->lsn.IsNone()) return "all commits";
  return absl::StrCat("commits after ", TimeText(position->time.value()), " (the primary's LSN ",
                      Thousands(position->lsn.value()), ")");
}

absl::Status RefusePromotion(const Session& session, const quorum::Manifest& ours,
                             const std::vector<control::Peer>& peers) {
  const std::string& volume = ours.name;
  const std::string force = process::Command({"mirror", "promote", volume, "--force"});
  process::Problem story{absl::StrCat(CommitsAfter(ours.replication.source), " may be lost, and ",
                                      peers.empty() ? "the old primary" : peers.front().label,
                                      " may still take writes"),
                         "mirroring is stopped, so the old primary would never be demoted", force};
  if (peers.empty()) return process::Refused(story);
  const auto old = Region::Of(launcher::JobCluster::Open(peers.front(), session.LauncherOptions()));
  const auto theirs = old.ok() ? old->Inspect(volume) : old.status();
  if (!theirs.ok()) {
    story.why = ReasonOf(theirs.status());
  } else if (mirror::NextSwitchStep(ours, *theirs).ok()) {
    story.why = peers.front().label + " is reachable, and a switch loses nothing";
    story.next = absl::StrCat(process::Command({"mirror", "switch", volume}), "; or: ", force);
  } else {
    story.why = absl::StrCat(peers.front().label, " is reachable, and its role is ",
                             NameOf(theirs->replication.role));
  }
  return process::Refused(story);
}

// OK once the peer's volume is not a primary.
absl::Status DemotePeer(const Session& session, const Region& local, const control::Peer& listed,
                        const std::string& volume) {
  ASSIGN_OR_RETURN(const auto peer,
                   Region::Of(launcher::JobCluster::Open(listed, session.LauncherOptions())));
  return RetryIfRaced([&] {
    const auto demoted = mirror::DemoteSuperseded(*local.site, *peer.site, volume);
    if (demoted.ok() && *demoted == mirror::Demotion::kImpossible) {
      return absl::InvalidArgumentError("it was recovered or created anew, so it is never demoted");
    }
    if (!demoted.ok() || *demoted != mirror::Demotion::kLocal) return demoted.status();
    return absl::AlreadyExistsError(listed.label + " has a newer primary, which demoted this one");
  });
}

// Returns the labels of those that may still take writes.
absl::StatusOr<std::vector<std::string>> DemotePeers(const Session& session, const Region& local,
                                                     const std::vector<control::Peer>& peers,
                                                     const std::string& volume) {
  const InterruptMessage message(absl::StrCat(
      "interrupted; ", local.label(), " is the primary, and the old one may still take writes"));
  std::vector<std::string> undemoted;
  if (peers.empty()) return undemoted;
  WarnThat("nothing will demote the old primary later",
           local.jobs.EnsureRunning(MirrorJob(volume)));
  for (const control::Peer& peer : peers) {
    const absl::Status demoted = DemotePeer(session, local, peer, volume);
    if (absl::IsAlreadyExists(demoted)) {
      return process::Failed(
          demoted.code(), {ReasonOf(demoted), "", process::Command({"mirror", "start", volume})});
    }
    if (demoted.ok()) session.Say(peer.label + " takes no writes");
    if (!demoted.ok()) undemoted.push_back(peer.label);
    WarnThat(peer.label + (absl::IsInvalidArgument(demoted)
                               ? " still takes writes"
                               : " may still take writes, and is demoted once it can be reached"),
             demoted);
  }
  return undemoted;
}

}  // namespace

absl::Status RunMirrorPromote(const Session& session, const MirrorArguments& arguments) {
  const std::string& volume = arguments.volume;
  const auto began = std::chrono::steady_clock::now();
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  const auto local =
      Region::Of(launcher::JobCluster::Open(session.dir, "", session.LauncherOptions()));
  ASSIGN_OR_RETURN(const auto ours, local.ok() ? local->Inspect(volume) : local.status());
  const quorum::ReplicationState& state = ours.replication;
  if (state.role == quorum::VolumeRole::kRestoring) return control::CheckPrimary(state, volume);
  if (state.is_default() || !state.is_readable()) {
    return process::Refused(
        {absl::StrCat("volume ", volume, " cannot be promoted"),
         state.is_default() ? "it is a primary" : "its first copy is unfinished",
         process::Command({"status"})});
  }
  // A damaged or copied job must not prevent a promotion.
  const auto spec = local->Peers(ours);
  WarnThat("the old primary is not known", spec.status());
  const std::vector<control::Peer> peers = spec.value_or(control::MirrorSpec()).peers;
  if (!state.is_primary() && !arguments.force) return RefusePromotion(session, ours, peers);

  absl::StatusOr<std::optional<quorum::LogPosition>> position;
  const absl::Status promoted = RetryIfRaced([&] {
    const InterruptMessage message("interrupted; run the command again to finish the promotion");
    position = mirror::Promote(*local->site, volume);
    return position.status();
  });
  if (!promoted.ok()) {
    return process::Failed(promoted.code(), {absl::StrCat("cannot promote volume ", volume),
                                             ReasonOf(promoted), process::Command({"status"})});
  }
  if (session.json) session.Print({{"volume", volume}, {"promoted", !state.is_primary()}});
  if (session.json && *position) {
    session.Add("last_commit",
                {{"lsn", (*position)->lsn.value()}, {"time", TimeText((*position)->time.value())}});
  }
  session.Say(state.is_primary() ? local->label() + " is the primary already"
                                 : absl::StrCat(local->label(), " is the primary; ",
                                                CommitsAfter(*position), " are not on it"));
  const auto server = StartPrimaryServer(*launcher, arguments, local->label());
  if (absl::IsCancelled(server.status())) {
    return absl::CancelledError(
        "interrupted; the old primary may still take writes. Run the command again");
  }
  if (session.json) session.Add("took_us", process::MicrosSince(began));
  if (server.ok()) ShowServer(session, *server);
  ShowWhatIsMissing(session, *local, volume);
  ASSIGN_OR_RETURN(const auto undemoted, DemotePeers(session, *local, peers, volume));
  if (session.json) session.Add("undemoted", undemoted);
  return server.status();
}

}  // namespace hexad::cli
