#include "control/recovery/volumes_again.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/host/clone_places.h"
#include "compute/host/clone_run.h"
#include "compute/host/volume_names.h"
#include "compute/io/clocks.h"
#include "compute/io/cluster_nodes.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/io/register_client.h"
#include "compute/repair/repair_registers.h"
#include "control/recovery/disks.h"
#include "control/recovery/plan_json.h"
#include "control/recovery/register_remains.h"
#include "launcher/admin_client.h"
#include "proto/repair_codec.h"

namespace hexad::launcher::recovery {
namespace {

using Nodes = std::shared_ptr<const compute::ClusterNodes>;
using Values = std::map<std::string, std::string>;

constexpr Duration kStepTimeout = Duration::Seconds(10);
constexpr Millis kCloneSpreads{20'000};

// Asking again would not help.
bool IsFinal(const absl::Status& status) {
  return absl::IsOutOfRange(status) || absl::IsDataLoss(status) ||
         absl::IsFailedPrecondition(status);
}

absl::Status CloneAtLastWholeCommit(const Nodes& nodes, const Plan& plan,
                                    const PlannedVolume& volume,
                                    const compute::VolumeEntry& entry) {
  backtrack::CloneOptions options;
  options.parent.name = volume.name;
  options.parent.timeline = volume.timeline;
  options.parent.page_size = entry.page_size;
  options.parent.pages_per_pg = entry.pages_per_pg;
  options.parent.retention = entry.retention;
  options.parent.pgs = {plan.MembershipOf(*plan.FindPg(volume.pgs.front()))};
  options.at = volume.commit.lsn;
  options.at_least = volume.commit.lsn;
  options.timeline = volume.clone;
  options.name = volume.name;
  options.seed = compute::RandomNumber();
  return compute::RunClone(nodes, std::move(options)).status;
}

// Gives a cut volume's name to its clone, and frees the name of a volume that is gone. `value`
// is for the name's register; an earlier run may have changed it already.
absl::Status Rename(const Nodes& nodes, PlannedVolume& volume, Outcome& outcome,
                    std::string& value) {
  const auto decoded = compute::DecodeName(volume.name, value);
  if (!decoded.ok()) return decoded.status();
  if (!decoded->has_value() || (*decoded)->timeline != volume.timeline) return absl::OkStatus();
  compute::VolumeEntry entry = **decoded;
  if (volume.fate == Fate::kCut) {
    absl::Status cloned = CloneAtLastWholeCommit(nodes, outcome.plan, volume, entry);
    if (cloned.ok()) {
      entry.timeline = volume.clone;
      value = compute::EncodeEntry(entry);
      return cloned;
    }
    if (!IsFinal(cloned)) return cloned;
    volume.fate = Fate::kGone;
    volume.why_gone = outcome.troubles[volume.name] = std::string(cloned.message());
  }
  auto freed = compute::FreeName(value, entry, compute::RandomNumber());
  if (!freed.ok()) return freed.status();
  value = *std::move(freed);
  return absl::OkStatus();
}

absl::Status DecideRegisters(const Nodes& nodes, const Plan& plan) {
  Values values = plan.registers;
  for (const PlannedPg& pg : plan.pgs) {
    values[compute::MembersKey(pg.pg)] = proto::EncodeMembership(plan.MembershipOf(pg));
  }
  compute::RegisterClient registers(std::make_shared<compute::GrpcNodeCalls>(nodes));
  for (const auto& entry : values) {
    const auto decided = registers.Change(entry.first, kStepTimeout,
                                          [&](const std::string&) { return entry.second; });
    if (!decided.ok()) return decided.status();
  }
  return absl::OkStatus();
}

// Empty if every member that keeps the timeline has all of its clones.
std::string WhoLacksClonesOf(Launcher& launcher, TimelineId timeline) {
  const std::vector<bool> all(launcher.record().nodes.size(), true);
  std::vector<v1::NodeDescription> nodes;
  for (auto& node : launcher.client().DescribeNodes(all, true, kCloneSpreads)) {
    if (!node.ok()) return std::string(node.status().message());
    nodes.push_back(*std::move(node));
  }
  return absl::StrJoin(compute::ClonesNotEverywhere(nodes, timeline), "; ");
}

// The old timeline can never open. A member must have its clones before it drops it; keeping it
// costs only room.
absl::Status DropCutTimeline(Launcher& launcher, const Plan& plan, const PlannedVolume& volume) {
  std::string lacking;
  absl::Status spread = WaitUntil({absl::StrCat("every member to hold the new ", volume.name),
                                   kCloneSpreads, "", launcher.options().interrupted},
                                  [&] {
                                    lacking = WhoLacksClonesOf(launcher, volume.timeline);
                                    return lacking.empty();
                                  });
  if (absl::IsDeadlineExceeded(spread)) {
    launcher.options().say(
        absl::StrCat("the old log of ", volume.name, " stays on the disks: ", lacking));
    return absl::OkStatus();
  }
  if (!spread.ok()) return spread;
  v1::DropSegmentsRequest drop;
  drop.set_cluster(plan.to.value());
  drop.set_timeline(volume.timeline.value());
  for (const PlannedPg& pg : plan.pgs) drop.add_pgs(pg.pg.value());
  Disks disks(launcher.dir());
  for (const PlannedNode& node : plan.nodes) {
    if (absl::Status dropped = disks.Drop(node.node, drop); !dropped.ok()) return dropped;
  }
  return absl::OkStatus();
}

absl::Status OpenOnce(compute::Cluster& cluster, const PlannedVolume& volume, Outcome& outcome) {
  const auto open = cluster.Open(volume.name, {});
  if (!open.ok() && !IsFinal(open.status())) return open.status();
  if (!open.ok()) {
    outcome.troubles[volume.name] = std::string(open.status().message());
    return absl::OkStatus();
  }
  outcome.opened_at[volume.name] = (*open)->vdl();
  if (volume.fate == Fate::kCut && (*open)->Status().manifest.timeline != volume.clone) {
    return absl::InternalError(
        absl::StrCat("the name ", volume.name,
                     " does not lead to the volume's new timeline; nothing is dropped"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status BringVolumesBack(Launcher& launcher, Outcome& outcome) {
  Plan& plan = outcome.plan;
  const auto nodes = compute::ConnectNodes(launcher.record().Topology(), kStepTimeout);
  if (!nodes.ok()) return nodes.status();
  for (PlannedVolume& volume : plan.volumes) {
    if (volume.fate < Fate::kCut || volume.timeline == TimelineId()) continue;
    std::string& value = plan.registers[kNameRegisters + volume.name];
    if (absl::Status named = Rename(*nodes, volume, outcome, value); !named.ok()) return named;
  }
  // From here on an old timeline may be dropped, and could not be cloned again.
  if (absl::Status noted = WriteUnfinished(launcher.dir(), plan); !noted.ok()) return noted;
  if (absl::Status decided = DecideRegisters(*nodes, plan); !decided.ok()) return decided;
  launcher.options().say("names and memberships are decided anew");
  const auto cluster = compute::Cluster::Connect(launcher.record().Topology(), kStepTimeout);
  if (!cluster.ok()) return cluster.status();
  for (const PlannedVolume& volume : plan.volumes) {
    if (volume.fate != Fate::kMayLack && volume.fate != Fate::kCut) continue;
    absl::Status opened = OpenOnce(**cluster, volume, outcome);
    if (!opened.ok()) return opened;
  }
  for (const PlannedVolume& volume : plan.volumes) {
    if (volume.fate != Fate::kCut || !outcome.opened_at.contains(volume.name)) continue;
    if (absl::Status dropped = DropCutTimeline(launcher, plan, volume); !dropped.ok())
      return dropped;
  }
  return absl::OkStatus();
}

}  // namespace hexad::launcher::recovery
