#include "cli/guards/mirror_guard.h"

#include "absl/strings/str_cat.h"
#include "cli/backup/last_commit.h"
#include "cli/format.h"
#include "cli/interrupt.h"
#include "cli/mirror/region.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "process/wait.h"
#include "replication/core/roles.h"

namespace hexad::cli {

absl::StatusOr<std::optional<MirrorGuard>> MirrorGuard::Of(const launcher::Launcher& launcher,
                                                           const compute::VolumeEntry& volume) {
  ASSIGN_OR_RETURN(const auto nodes, launcher.cluster().ConnectNodes());
  const auto job = control::JobRegisters(nodes).Read(MirrorJob(volume.name));
  if (absl::IsNotFound(job.status())) return std::nullopt;
  RETURN_IF_ERROR(job.status());
  if (job->timeline != volume.timeline) return std::nullopt;
  ASSIGN_OR_RETURN(const bool is_copy, launcher::IsJobOfAnotherDirectory(launcher.dir(), *job));
  if (is_copy) return std::nullopt;
  ASSIGN_OR_RETURN(const Region local, Region::Of(launcher::JobCluster::Open(
                                           launcher.dir().shown(), "", launcher.options())));
  ASSIGN_OR_RETURN(const quorum::Manifest ours, local.Inspect(volume.name));
  if (ours.replication.role == quorum::VolumeRole::kMirror) return std::nullopt;
  return MirrorGuard(local.jobs, *job, mirror::FamilyOf(ours));
}

absl::Status MirrorGuard::CatchUpAndCheck(std::optional<Lsn> last_commit) const {
  return CheckPeers(last_commit, process::Millis(15'000));
}

absl::Status MirrorGuard::Check() const { return CheckPeers(std::nullopt, process::Millis(0)); }

absl::Status MirrorGuard::CheckPeers(std::optional<Lsn> last_commit,
                                     process::Millis timeout) const {
  const absl::StatusOr<Lsn> commit = last_commit ? *last_commit : LastCommitOf(cluster_, job_);
  for (const control::Peer& peer : job_.mirror()->peers) {
    absl::Status checked = commit.ok() ? CheckPeer(peer, *commit, timeout) : commit.status();
    if (checked.ok()) continue;
    if (absl::IsCancelled(checked)) return checked;
    const bool lags = absl::IsOutOfRange(checked);
    const process::Problem problem{absl::StrCat("the mirror of ", job_.volume, " in ", peer.label,
                                                lags ? " lacks" : " may lack", " the last commits"),
                                   ReasonOf(checked),
                                   "bring that cluster up to date, or end the mirroring: " +
                                       process::Command(job_.id().StopWords())};
    return lags ? process::Refused(problem) : process::Failed(checked.code(), problem);
  }
  return absl::OkStatus();
}

// OUT_OF_RANGE if it lags. A peer whose volume was dropped, replaced or promoted waits for nothing.
absl::Status MirrorGuard::CheckPeer(const control::Peer& peer, Lsn commit,
                                    process::Millis timeout) const {
  ASSIGN_OR_RETURN(const Region region, Region::Of(launcher::JobCluster::Open(peer, {})));
  std::optional<Lsn> replayed;  // as of the last response
  const auto has_commit = [&]() -> absl::StatusOr<bool> {
    replayed.reset();
    const auto theirs = region.Inspect(job_.volume);
    if (absl::IsNotFound(theirs.status())) return true;
    RETURN_IF_ERROR(theirs.status());
    const quorum::ReplicationState& state = theirs->replication;
    if (state.role != quorum::VolumeRole::kMirror || mirror::FamilyOf(*theirs) != family_)
      return true;
    replayed =
        state.source && state.source->timeline == job_.timeline ? state.source->read_to : Lsn();
    return *replayed >= commit;
  };
  absl::Status waited = process::WaitUntil({"the mirror", timeout, "", Interrupted}, has_commit);
  if (!absl::IsDeadlineExceeded(waited) || !replayed) return waited;
  return absl::OutOfRangeError(absl::StrCat("it has replayed up to LSN ",
                                            Thousands(replayed->value()), " of ",
                                            Thousands(commit.value())));
}

}  // namespace hexad::cli
