#include "control/status/slack.h"

#include <algorithm>
#include <map>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "compute/repair/core/tolerance.h"

namespace hexad::control {
namespace {

// A PG that the survey did not see has no copy that counts.
compute::CopyCount CopiesOf(const VolumePicture& volume, const PgPicture& pg,
                            const ClusterStatus& cluster, const std::set<NodeId>& lost) {
  const compute::PgHealth* health = compute::FindPg(cluster.health, pg.membership.pg);
  if (health == nullptr || volume.vanished) return {};
  return compute::CountCopies(*health, TimelineId(volume.timeline), lost);
}

// The nodes take seconds to notice an injected cut, and never do for a closed volume.
std::set<NodeId> CutOffFrom(const std::string& links, const ClusterStatus& cluster) {
  std::set<NodeId> cut;
  for (const NodePicture& node : cluster.nodes) {
    if (cluster.faults.links.Separate(links, node.id)) cut.emplace(node.id);
  }
  return cut;
}

// Mounts have the bench's links, except those of servers with standbys.
std::set<NodeId> CutOffFromWriter(const VolumePicture& volume, const ClusterStatus& cluster) {
  const bool is_computes =
      !volume.writer.empty() && volume.mounted_at.empty() && volume.server.empty();
  const std::string& writer = is_computes ? volume.writer : volume.server_status.links;
  return CutOffFrom(writer.empty() ? kBench : writer, cluster);
}

// An injected partition does not end by itself.
std::set<CopyState> TransientStates(const ClusterStatus& cluster) {
  std::set<CopyState> states = {CopyState::kUnknown, CopyState::kBehind, CopyState::kMissing};
  const auto is_cut = [](const auto& link) { return link.second.cut; };
  if (std::ranges::none_of(cluster.faults.links.rules, is_cut)) states.insert(CopyState::kCutOff);
  return states;
}

ClusterStatus AfterCatchUp(ClusterStatus cluster) {
  const std::set<CopyState> states = TransientStates(cluster);
  compute::AssumeHealed(states, cluster.health);
  std::erase_if(cluster.unhealthy, [&](const auto& copy) { return states.contains(copy.state); });
  return cluster;
}

std::string CatchUpLine(const ClusterStatus& cluster) {
  std::set<std::string> nodes;
  for (const UnhealthyCopy& copy : cluster.unhealthy) nodes.insert(copy.node);
  return absl::StrCat("waiting for copies on ", absl::StrJoin(nodes, ", "),
                      " to catch up: ", cluster.unhealthy.size(), " left");
}

}  // namespace

std::set<NodeId> NodeIdsOf(const std::set<std::string>& names) {
  std::set<NodeId> ids;
  for (const std::string& name : names) ids.emplace(name);
  return ids;
}

bool HasVoteQuorum(const ClusterStatus& cluster) {
  return compute::VoteSlack(cluster.health, {}, compute::Access::kWrite).nodes >= 0;
}

VolumeSlack SlackOf(const VolumePicture& volume, const ClusterStatus& cluster,
                    const std::set<std::string>& lost, const std::string& links) {
  VolumeSlack slack;
  slack.volume = volume.name;
  slack.leased = !volume.server.empty() && volume.server_status.leased;
  if (volume.pgs.empty()) return slack;
  const std::set<NodeId> gone = NodeIdsOf(lost);
  std::set<NodeId> unreachable =
      links.empty() ? CutOffFromWriter(volume, cluster) : CutOffFrom(links, cluster);
  unreachable.insert(gone.begin(), gone.end());
  slack.up = slack.of = static_cast<int>(volume.pgs.front().membership.copies());
  slack.write_need = static_cast<int>(volume.pgs.front().membership.write);
  slack.read_need = slack.of - slack.write_need + 1;
  slack.write = compute::VoteSlack(cluster.health, gone, compute::Access::kWrite);
  slack.read = compute::VoteSlack(cluster.health, gone, compute::Access::kRead);
  slack.lacks_votes = slack.write.nodes < 0;
  slack.lacks_names = slack.read.nodes < 0;
  slack.healthy_quorum = slack.can_write = slack.quorum_responds = slack.can_read = true;
  for (const PgPicture& pg : volume.pgs) {
    const compute::CopyCount count = CopiesOf(volume, pg, cluster, unreachable);
    const quorum::Slack read = CopiesOf(volume, pg, cluster, gone).read;
    slack.up = std::min(slack.up, count.healthy + count.full);
    slack.full = std::max(slack.full, count.full);
    slack.healthy_in_all_pgs += count.healthy;
    slack.healthy_quorum = slack.healthy_quorum && count.write.nodes >= 0;
    slack.can_write = slack.can_write && count.takes_writes;
    slack.quorum_responds = slack.quorum_responds && count.quorum_responds;
    slack.can_read = slack.can_read && read.nodes >= 0;
    slack.write = compute::WorseOf(slack.write, count.write);
    slack.read = compute::WorseOf(slack.read, read);
  }
  if (slack.can_write && slack.write.nodes < 0) slack.write = {.nodes = 0, .azs = 0};
  if (slack.can_read && slack.read.nodes < 0) slack.read = {.nodes = 0, .azs = 0};
  return slack;
}

bool TakesWrites(const VolumePicture& volume, const ClusterStatus& cluster) {
  const bool written = volume.writer == kBench || !volume.mounted_at.empty() ||
                       (cluster.compute_answers && volume.may_be_writable());
  const VolumeSlack slack = SlackOf(volume, cluster);
  return written && slack.can_write && !(volume.writer.empty() && slack.lacks_names);
}

bool AcceptsOnlyDeletions(const VolumePicture& volume, const ClusterStatus& cluster) {
  std::set<std::string> full;
  for (const NodePicture& node : cluster.nodes) {
    if (node.space.headroom().until_full == 0) full.insert(node.id);
  }
  return !full.empty() && SlackOf(volume, cluster).can_write &&
         !SlackOf(volume, cluster, full).can_write;
}

ClusterSlack SlackOf(const ClusterStatus& cluster) {
  if (cluster.volumes.empty()) return {};
  ClusterSlack worst{compute::SlackLeft(cluster.health, {}, compute::Access::kWrite),
                     compute::SlackLeft(cluster.health, {}, compute::Access::kRead)};
  // A survey that could not read the names does not notice a volume without copies.
  for (const VolumePicture& volume : cluster.volumes) {
    for (const PgPicture& pg : volume.pgs) {
      if (compute::FindPg(cluster.health, pg.membership.pg) == nullptr) worst = {};
    }
    if (CutOffFromWriter(volume, cluster).empty()) continue;
    worst.write = compute::WorseOf(worst.write, SlackOf(volume, cluster).write);
  }
  return worst;
}

// A volume that is short of healthy copies can still heal, and needs those that it has.
bool VolumeCost::BreaksWrite() const {
  if (after.healthy_quorum || !before.quorum_responds) return false;
  return after.healthy_in_all_pgs < before.healthy_in_all_pgs || !after.quorum_responds ||
         after.can_write != before.can_write;
}

std::vector<VolumeCost> CostOfLosing(const ClusterStatus& cluster,
                                     const std::set<std::string>& lost) {
  std::vector<VolumeCost> costs;
  costs.reserve(cluster.volumes.size());
  for (const VolumePicture& volume : cluster.volumes) {
    costs.push_back({SlackOf(volume, cluster), SlackOf(volume, cluster, lost)});
  }
  return costs;
}

ClusterStatus LookUntil(const std::function<ClusterStatus()>& look, const Progress& progress,
                        const std::function<bool(const ClusterStatus&)>& acceptable,
                        process::Millis timeout) {
  constexpr process::Millis kPollEvery{200};
  constexpr process::Millis kProgressEvery{2'000};
  const auto begin = std::chrono::steady_clock::now();
  auto reported = begin;
  std::map<std::pair<std::string, uint64_t>, uint64_t> first_log_end;
  while (true) {
    ClusterStatus cluster = look();
    for (UnhealthyCopy& copy : cluster.unhealthy) {
      const auto seen = first_log_end.try_emplace({copy.node, copy.timeline}, copy.log_end).first;
      copy.advancing = copy.log_end > seen->second;
    }
    const auto now = std::chrono::steady_clock::now();
    if (cluster.unhealthy.empty() || acceptable(cluster) || !acceptable(AfterCatchUp(cluster)) ||
        now - begin >= timeout || progress.interrupted()) {
      return cluster;
    }
    if (now - reported >= kProgressEvery) {
      reported = now;
      progress.say(CatchUpLine(cluster));
    }
    std::this_thread::sleep_for(kPollEvery);
  }
}

}  // namespace hexad::control
