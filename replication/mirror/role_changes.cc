#include "replication/mirror/role_changes.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "backtrack/live_writer.h"
#include "quorum/base/marks.h"
#include "replication/core/roles.h"
#include "replication/mirror/replayer.h"

namespace hexad::mirror {
namespace {

using follow::Inspect;
using follow::Site;
using quorum::VolumeRole;

constexpr Duration kSwitchPoll = Duration::Millis(50);
constexpr Duration kCommitTimeout = Duration::Seconds(10);
constexpr int kMaxLostClones = 1000;

// Fences the volume's writer. FAILED_PRECONDITION if its role or term is no longer that of `seen`.
absl::StatusOr<std::shared_ptr<compute::Volume>> OpenAsSeen(Site& site, const Manifest& seen) {
  compute::OpenOptions options;
  options.claim = quorum::RoleClaim::Of(seen.replication);
  auto volume = follow::OpenVolume(site, seen.name, seen.timeline, std::move(options));
  if (!volume.ok()) return volume;
  if (absl::Status status = CheckWritable(**volume); !status.ok()) return status;
  return volume;
}

// The commit also fences a writer that is cut off now, and would follow itself later.
absl::Status Demote(Site& site, const Manifest& seen, uint64_t term, TimelineId successor) {
  const auto volume = OpenAsSeen(site, seen);
  if (!volume.ok()) return volume.status();
  const auto last = (*volume)->Commit(EmptyCommit(seen.page_size));
  if (!last.ok()) return last.status();
  if (absl::Status status = (*volume)->WaitDurable(*last, kCommitTimeout); !status.ok()) {
    return status;
  }
  return (*volume)->SetReplication(Demoted((*volume)->Status().manifest, *last, term, successor));
}

// An interrupted promotion may have reached too few segments. A volume recovery decides it either way.
absl::Status ConfirmPrimary(Site& site, const Manifest& seen) {
  compute::OpenOptions options;
  options.automatic = true;
  const auto volume = follow::OpenVolume(site, seen.name, seen.timeline, std::move(options));
  if (backtrack::IsLiveWriter(volume.status())) return absl::OkStatus();  // its recovery has
  if (volume.status().GetPayload(quorum::kVolumeRolePayload).has_value()) {
    return absl::UnavailableError(absl::StrCat("the role of volume ", seen.name, " is changing"));
  }
  return volume.ok() ? CheckWritable(**volume) : volume.status();
}

// --- fail back -----------------------------------------------------------------------------------

// An interrupted attempt may have made this clone already.
absl::StatusOr<bool> IsCloneAtLastCommit(Site& site, const std::string& name,
                                         const Manifest& demoted) {
  auto options = compute::OpenOptions::ForInspection();
  options.claim.term = 0;
  const auto clone = follow::OpenVolume(site, name, TimelineId(), std::move(options));
  if (!clone.ok()) return clone.status();
  const auto ancestors = quorum::InheritedBy(*(*clone)->Status().history);
  const Lsn last = demoted.replication.complete_to;
  return !ancestors.empty() && ancestors.back().timeline() == demoted.timeline &&
         ancestors.back().end.at == last && (*clone)->vdl() == last;
}

absl::StatusOr<std::string> CloneLastCommit(Site& site, const Manifest& demoted) {
  for (int number = 1; number <= kMaxLostClones; ++number) {
    const std::string suffix = absl::StrCat("-lost-", number);
    std::string name = demoted.name.substr(0, quorum::kMaxVolumeNameBytes - suffix.size()) + suffix;
    absl::Status made =
        site.cluster().Clone({demoted.name, name, demoted.replication.complete_to, Lsn()}).status();
    if (made.ok()) return name;
    if (!absl::IsAlreadyExists(made)) return made;
    const auto is_ours = IsCloneAtLastCommit(site, name, demoted);
    if (!is_ours.ok()) return is_ours.status();
    if (*is_ours) return name;
  }
  return absl::ResourceExhaustedError(absl::StrCat("volume ", demoted.name, " has ", kMaxLostClones,
                                                   " clones of earlier fail backs; drop some"));
}

absl::StatusOr<MirrorStarted> TakeOver(Site& local, const Manifest& seen, const Manifest& source) {
  if (absl::Status status = CheckSource(seen, source); !status.ok()) return status;
  MirrorStarted started;
  const ReplicationState& state = seen.replication;
  if (state.role == VolumeRole::kMirror) return started;  // it takes the term when it publishes
  // Opening it first makes the demotion final: `seen` may be the manifest of an interrupted one.
  const auto volume = OpenAsSeen(local, seen);
  if (!volume.ok()) return volume.status();
  const Manifest demoted = (*volume)->Status().manifest;
  if (demoted.replication.is_readable()) {
    auto clone = CloneLastCommit(local, demoted);
    if (!clone.ok()) return clone.status();
    SOMETIMES(former_primary_is_cloned);
    started.clone = *std::move(clone);
  }
  absl::Status status = (*volume)->SetReplication(AsMirrorOf(demoted.replication, source));
  if (!status.ok()) return status;
  return started;
}

// --- switch --------------------------------------------------------------------------------------

// False: since it was inspected, one of the two has changed.
absl::StatusOr<bool> HandOver(Site& local, const Manifest& mirror, Site& remote,
                              const Manifest& demoted, const SwitchOptions& options) {
  const auto old = OpenAsSeen(remote, demoted);
  if (!old.ok()) return old.status();
  const auto replayer = Replayer::Open(local, mirror, {});
  if (!replayer.ok()) return replayer.status();
  const Manifest theirs = (*old)->Status().manifest;
  const auto step = NextSwitchStep((*replayer)->manifest(), theirs);
  if (!step.ok()) return step.status();
  if (*step != SwitchStep::kHandOver || !(*replayer)->position().has_value()) return false;
  const auto forks = options.needs_fork(**old);
  if (!forks.ok()) return forks.status();
  if (*forks) {
    if (absl::Status status = (*replayer)->MarkFork(); !status.ok()) return status;
  }
  if (absl::Status status = (*replayer)->Publish(); !status.ok()) return status;
  const auto position = (*replayer)->OwnPosition();
  if (!position.ok()) return position.status();
  absl::Status status = (*old)->SetReplication(HandedOver(theirs.replication, *position));
  if (status.ok()) status = (*replayer)->BecomePrimary(theirs.replication.term);
  if (!status.ok()) return status;
  return true;
}

absl::Status NotCaughtUp(const Manifest& mirror, const Manifest& primary) {
  return absl::DeadlineExceededError(
      primary.replication.is_primary()
          ? absl::StrCat("the mirror of ", mirror.name, " has not finished copying the primary")
          : absl::StrCat("the mirror of ", mirror.name, " has not reached LSN ",
                         primary.replication.complete_to.value(),
                         ", the last commit of the old primary; neither takes writes now"));
}

}  // namespace

absl::StatusOr<MirrorStarted> StartMirror(Site& local, Site& source, const std::string& volume) {
  const auto primary = Inspect(source, volume);
  if (!primary.ok()) return primary.status();
  if (!primary->replication.is_primary()) {
    return absl::FailedPreconditionError(
        absl::StrCat("volume ", volume, " of the other cluster is not the primary; its role is ",
                     NameOf(primary->replication.role)));
  }
  auto seen = Inspect(local, volume);
  if (absl::IsNotFound(seen.status())) {
    absl::Status created = local.cluster().Create(
        volume,
        {.page_size = primary->page_size,
         .pages_per_pg = primary->pages_per_pg,
         .retention = primary->retention,
         .replication = AsMirrorOf(ReplicationState::Empty(VolumeRole::kMirror), *primary)});
    if (!created.ok()) return created;
    return MirrorStarted{.created = true};
  }
  if (seen.ok() && IsSuperseded(*seen, *primary)) {
    absl::Status demoted = Demote(local, *seen, primary->replication.term, TimelineId());
    if (!demoted.ok()) return demoted;
    seen = Inspect(local, volume);
  }
  if (!seen.ok()) return seen.status();
  const VolumeRole role = seen->replication.role;
  if (FamilyOf(*seen) != FamilyOf(*primary) || role == VolumeRole::kRestoring) {
    return absl::AlreadyExistsError(absl::StrCat(
        "volume ", volume, " exists, and is neither a mirror nor a former primary of that source"));
  }
  if (role != VolumeRole::kPrimary) return TakeOver(local, *seen, *primary);
  return absl::FailedPreconditionError(
      absl::StrCat("volume ", volume,
                   seen->timeline == primary->timeline
                       ? " is the same volume in both clusters"
                       : " is the newest primary; the other cluster's must follow it"));
}

absl::Status Switch(Site& local, Site& primary, const std::string& volume,
                    const SwitchOptions& options) {
  Instant deadline = local.port().Now() + options.timeout;
  std::optional<Manifest> old;
  bool has_opened_old = false;
  for (;;) {
    const auto mirror = Inspect(local, volume);
    if (!mirror.ok()) return mirror.status();
    if (mirror->replication.is_primary()) return ConfirmPrimary(local, *mirror);
    // A demoted volume does not change, and the other region is far.
    if (!old.has_value() || old->replication.is_primary()) {
      auto inspected = Inspect(primary, volume);
      if (!inspected.ok()) return inspected.status();
      old = *std::move(inspected);
    }
    const auto step = NextSwitchStep(*mirror, *old);
    if (!step.ok()) return step.status();
    absl::Status status;
    if (*step == SwitchStep::kDemote) {
      status = options.before_demotion();
      if (status.ok()) status = Demote(primary, *old, old->replication.term + 1, mirror->timeline);
      deadline = local.port().Now() + options.timeout;
      has_opened_old = true;
    } else if (*step == SwitchStep::kHandOver) {
      const auto done = HandOver(local, *mirror, primary, *old, options);
      if (!done.ok() || *done) return done.status();
    } else if (!old->replication.is_primary() && !std::exchange(has_opened_old, true)) {
      // After an interrupted demotion, only a recovery tells the mirror that its commit is durable.
      if (const auto opened = OpenAsSeen(primary, *old); !opened.ok()) return opened.status();
    }
    if (*step != SwitchStep::kDemote) {
      status = local.port().Now() < deadline ? follow::Sleep(local, kSwitchPoll)
                                             : NotCaughtUp(*mirror, *old);
    }
    if (*step == SwitchStep::kHandOver) old.reset();
    if (!status.ok()) return status;
  }
}

absl::StatusOr<std::optional<quorum::LogPosition>> Promote(Site& local, const std::string& volume) {
  const auto seen = Inspect(local, volume);
  if (!seen.ok()) return seen.status();
  if (seen->replication.is_primary()) {
    if (absl::Status status = ConfirmPrimary(local, *seen); !status.ok()) return status;
    return std::nullopt;
  }
  if (absl::Status status = CheckReadable(seen->replication, volume); !status.ok()) return status;
  const auto replayer = Replayer::Open(local, *seen, {.abandon_copy = true});
  if (!replayer.ok()) return replayer.status();
  const ReplicationState state = (*replayer)->manifest().replication;
  absl::Status status = CheckReadable(state, volume);
  if (status.ok()) status = (*replayer)->MarkFork();
  if (status.ok()) status = (*replayer)->BecomePrimary(state.term + 1);
  if (!status.ok()) return status;
  return state.source;
}

absl::StatusOr<Demotion> DemoteSuperseded(Site& local, Site& peer, const std::string& volume) {
  const auto theirs = Inspect(peer, volume);
  if (!theirs.ok()) return theirs.status();
  const auto ours = Inspect(local, volume);
  if (!ours.ok()) return ours.status();
  const bool is_local = IsSuperseded(*ours, *theirs);
  if (!is_local && !IsSuperseded(*theirs, *ours)) {
    const bool are_primaries = ours->replication.is_primary() && theirs->replication.is_primary();
    return are_primaries ? Demotion::kImpossible : Demotion::kNone;
  }
  SOMETIMES(superseded_primary_is_demoted);
  absl::Status status = is_local ? Demote(local, *ours, theirs->replication.term, TimelineId())
                                 : Demote(peer, *theirs, ours->replication.term, TimelineId());
  if (!status.ok()) return status;
  return is_local ? Demotion::kLocal : Demotion::kPeer;
}

}  // namespace hexad::mirror
