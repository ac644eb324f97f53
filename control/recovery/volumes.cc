#include "control/recovery/volumes.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/host/volume_names.h"
#include "compute/repair/catalog.h"
#include "compute/repair/repairer.h"
#include "control/recovery/new_cluster.h"
#include "control/recovery/rebuild_watch.h"
#include "process/status_macros.h"

namespace hexad::control {
namespace {

constexpr Duration kRebuildPoll = Duration::Millis(100);

// Asking again would not help.
bool IsFinal(const absl::Status& status) {
  return absl::IsOutOfRange(status) || absl::IsDataLoss(status) ||
         absl::IsFailedPrecondition(status);
}

enum class Timelines : uint8_t {
  kNamed,    // a volume that loses its name was dropped, and is removed from the list
  kUnnamed,  // their names point to clones that do not exist yet
};

absl::StatusOr<compute::ClusterHealth> AwaitRebuilds(RecoveryHost& host, const Plan& plan,
                                                     Timelines kind,
                                                     std::vector<PlannedVolume>& volumes) {
  const auto calls = host.Connect(plan.to, plan.Roster());
  compute::Repairer repairer(calls);
  RebuildWatch watch(calls->port().Now());
  while (!calls->stopped()) {
    compute::RepairState state = repairer.Turn().state;
    std::optional<compute::Catalog>& catalog = state.view.catalog;
    if (kind == Timelines::kUnnamed) {
      catalog.reset();
      state.health = compute::AssessHealth(state.view);
    } else if (catalog.has_value()) {
      std::erase_if(volumes,
                    [&](const auto& volume) { return !catalog->named.contains(volume.timeline); });
    }
    const bool waits = watch.ShouldWait(state.health, volumes, calls->port().Now());
    RETURN_IF_ERROR(host.Progress(watch.segments() - watch.rebuilding(), watch.segments()));
    if (!waits) return std::move(state.health);
    calls->port().NewEvent()->WaitUntil(calls->port().Now() + kRebuildPoll);
  }
  return absl::CancelledError("interrupted");
}

// Does nothing if the plan shows that an earlier run has made the clone.
absl::Status CloneAtPlannedCommit(RecoveryHost& host, const Plan& plan, const PlannedVolume& volume,
                                  const std::string& name) {
  ASSIGN_OR_RETURN(const auto decoded, compute::DecodeName(volume.name, name));
  if (!decoded.has_value() || decoded->timeline != volume.timeline) return absl::OkStatus();
  std::vector<PlannedVolume> awaited = {volume};
  ASSIGN_OR_RETURN(const auto health, AwaitRebuilds(host, plan, Timelines::kUnnamed, awaited));
  // Never final: a rebuild may yet bring a copy that a new disk has left out.
  const absl::Status copies = CheckCopies(health, volume);
  if (!copies.ok()) return absl::UnavailableError(copies.message());
  backtrack::CloneOptions options;
  options.parent = decoded->NamedManifest();
  options.parent.timeline = volume.timeline;
  options.parent.pgs = {plan.MembershipOf(*plan.FindPg(volume.pgs.front()))};
  options.at = volume.commit.lsn;
  options.at_least = volume.commit.lsn;
  options.ignore_retention = true;
  options.timeline = volume.clone;
  options.name = volume.name;
  options.seed = host.Connect(plan.to, plan.Roster())->Random();
  return host.Clone(options);
}

// Only a new plan can fill these places, and only an unfinished plan passes its cut on to the next.
absl::Status CheckPlaces(const Plan& plan, const PlannedVolume& volume) {
  for (const PgId id : volume.pgs) {
    const PlannedPg& pg = *plan.FindPg(id);
    std::vector<std::string> vacant;
    for (const PlannedPg::Place& place : pg.places) {
      if (plan.FindNode(place.node)->vacant) vacant.push_back(place.node.value());
    }
    if (pg.places.size() - vacant.size() >= pg.write) continue;
    return absl::ResourceExhaustedError(absl::StrCat(
        "volume ", volume.name, " has no quorum without ", absl::StrJoin(vacant, ", ")));
  }
  return absl::OkStatus();
}

// Makes the clones that CutVolumes had to postpone, unless their volumes were dropped since.
absl::Status RetryCuts(RecoveryHost& host, const Plan& plan, Outcome& outcome) {
  for (const PlannedVolume& volume : plan.volumes) {
    const auto name = plan.registers.find(compute::NameKey(volume.name));
    if (volume.fate != Fate::kCut || name == plan.registers.end()) continue;
    const compute::RepairState now = compute::Repairer(host.Connect(plan.to, plan.Roster())).Look();
    if (!now.view.catalog.has_value())
      return absl::UnavailableError("cannot read the volume names");
    if (std::ranges::count(now.health.vanished, volume.name) == 0) continue;
    absl::Status cloned = CloneAtPlannedCommit(host, plan, volume, name->second);
    if (absl::IsCancelled(cloned)) return cloned;
    if (cloned.ok()) continue;
    outcome.troubles[volume.name] = std::string(cloned.message());
    outcome.cut_pending = outcome.cut_pending || !IsFinal(cloned);
  }
  return absl::OkStatus();
}

void ReportRebuilds(RecoveryHost& host, const compute::ClusterHealth& health) {
  std::map<NodeId, std::string> stalled;
  for (const compute::PgHealth& pg : health.pgs) {
    for (size_t i = 0; i < pg.membership.copies(); ++i) {
      if (pg.members[i].state != compute::MemberState::kFilling) continue;
      stalled[pg.membership.members[i].node] = pg.members[i].fill.trouble;
    }
  }
  if (stalled.empty()) host.Say("the new disks are rebuilt");
  for (const auto& [node, why] : stalled) {
    host.Say(absl::StrCat(node.value(), " is not rebuilt yet, and keeps trying",
                          why.empty() ? "" : ": ", why));
  }
}

}  // namespace

absl::Status CutVolumes(RecoveryHost& host, Plan& plan) {
  for (PlannedVolume& volume : plan.volumes) {
    if (volume.fate < Fate::kCut || volume.timeline == TimelineId()) continue;
    const std::string key = compute::NameKey(volume.name);
    if (volume.fate == Fate::kCut) {
      RETURN_IF_ERROR(CheckPlaces(plan, volume));
      absl::Status cloned = CloneAtPlannedCommit(host, plan, volume, plan.registers[key]);
      if (absl::IsCancelled(cloned)) return cloned;
      if (IsFinal(cloned)) {
        volume.fate = Fate::kGone;
        volume.why_gone = std::string(cloned.message());
      } else if (!cloned.ok()) {
        host.Say(absl::StrCat("volume ", volume.name, " cannot be cut yet: ", cloned.message()));
        continue;
      }
    }
    const auto rename = [&](const std::string& now) { return RecoveredName(plan, volume, now); };
    ASSIGN_OR_RETURN(auto name, rename(plan.registers[key]));
    plan.registers[key] = std::move(name);
    RETURN_IF_ERROR(host.Store(plan));
    compute::RegisterClient registers(host.Connect(plan.to, plan.Roster()));
    if (auto decided = registers.Change(key, kNodeTimeout, rename); !decided.ok())
      return decided.status();
  }
  return absl::OkStatus();
}

absl::StatusOr<Outcome> AwaitVolumes(RecoveryHost& host, const Plan& plan) {
  host.Say("names and memberships are decided anew");
  Outcome outcome;
  RETURN_IF_ERROR(RetryCuts(host, plan, outcome));
  std::vector<PlannedVolume> volumes;
  std::map<std::string, TimelineId> cut_from;
  for (PlannedVolume volume : plan.volumes) {
    if (outcome.troubles.contains(volume.name)) continue;
    if (volume.fate == Fate::kCut)
      cut_from[volume.name] = std::exchange(volume.timeline, volume.clone);
    if (volume.fate != Fate::kGone) {
      volumes.push_back(std::move(volume));
    } else if (volume.clone != TimelineId()) {
      outcome.troubles[volume.name] = volume.why_gone;
    }
  }
  ASSIGN_OR_RETURN(const auto health, AwaitRebuilds(host, plan, Timelines::kNamed, volumes));
  ReportRebuilds(host, health);
  for (const PlannedVolume& volume : volumes) {
    absl::Status back = CheckCopies(health, volume);
    if (back.ok() && volume.fate != Fate::kWhole) {
      const auto vdl = host.Open(volume.name);
      if (vdl.ok()) outcome.opened_at[volume.name] = *vdl;
      back = vdl.status();
    }
    if (!back.ok()) outcome.troubles[volume.name] = std::string(back.message());
    if (!back.ok() || volume.fate != Fate::kCut) continue;
    // The old timeline can never open. The repairer deletes what its clones do not inherit.
    compute::RegisterClient registers(host.Connect(plan.to, plan.Roster()));
    RETURN_IF_ERROR(
        compute::RecordDrop(registers, cut_from.at(volume.name), volume.name, kNodeTimeout));
  }
  return outcome;
}

}  // namespace hexad::control
