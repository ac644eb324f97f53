#include "launcher/slack.h"

#include <algorithm>

#include "quorum/base/checksum.h"

namespace hexad::launcher {
namespace {

// Whole members whose nodes are up; those of them that also store what is new.
struct Members {
  quorum::MemberSet alive;
  quorum::MemberSet storing;
};

// nullptr unless the node is up, and not counted as lost.
const NodePicture* Serving(const NodeId& id, const ClusterPicture& cluster,
                           const std::set<std::string>& lost) {
  const auto node = std::ranges::find(cluster.nodes, id.value(), &NodePicture::id);
  const bool up = node != cluster.nodes.end() && node->state == NodeState::kUp;
  return up && !lost.contains(node->id) ? &*node : nullptr;
}

Members MembersOf(const PgPicture& pg, const ClusterPicture& cluster,
                  const std::set<std::string>& lost) {
  Members members;
  for (size_t i = 0; i < pg.membership.members.size(); ++i) {
    const int member = static_cast<int>(i);
    const NodePicture* node = Serving(pg.membership.members[i].node, cluster, lost);
    const bool whole = i >= pg.segments.size() || pg.segments[i].whole;
    if (node == nullptr || !whole || !pg.membership.Counts(member)) continue;
    members.alive.Add(member);
    if (!node->disk_full) members.storing.Add(member);
  }
  return members;
}

// The places that `members` hold in every set that counts.
int PlacesHeld(const quorum::Membership& membership, quorum::MemberSet members) {
  int held = 0;
  for (int place = 0; place < static_cast<int>(membership.copies()); ++place) {
    const quorum::Replacement* change = membership.Leaving(place);
    const bool in_new_set = change == nullptr || !change->both || members.Has(change->joining);
    if (members.Has(place) && in_new_set) ++held;
  }
  return held;
}

// The founders that keep a volume's name, as compute/io/register_client.cc places it.
std::vector<quorum::Member> KeepersOf(const std::string& volume, const ClusterPicture& cluster) {
  std::vector<quorum::RosterNode> founders;
  for (const NodePicture& node : cluster.nodes) {
    if (node.founder) founders.push_back({NodeId(node.id), AzId(node.az), Incarnation()});
  }
  for (const int copies : {6, 3, 1}) {
    auto keepers = quorum::PlaceSegments(Checksum("name/" + volume), founders, copies);
    if (keepers.ok()) return *std::move(keepers);
  }
  return {};
}

void KeepWorse(const quorum::Slack& other, quorum::Slack& kept) {
  kept.nodes = std::min(kept.nodes, other.nodes);
  kept.azs = std::min(kept.azs, other.azs);
  kept.az_plus_nodes = std::min(kept.az_plus_nodes, other.az_plus_nodes);
}

VolumeSlack SlackOfPg(const PgPicture& pg, const ClusterPicture& cluster,
                      const std::set<std::string>& lost) {
  VolumeSlack slack;
  slack.of = static_cast<int>(pg.membership.copies());
  slack.write_need = static_cast<int>(pg.membership.write);
  slack.read_need = slack.of - slack.write_need + 1;
  // What a process says of its membership is outside data: a bad one has no quorum at all.
  if (!pg.membership.Check().ok()) return slack;
  const quorum::QuorumSet quorums = pg.membership.Quorums();
  const auto [alive, storing] = MembersOf(pg, cluster, lost);
  slack.up = PlacesHeld(pg.membership, alive);
  slack.full = slack.up - PlacesHeld(pg.membership, storing);
  slack.copies_missing = slack.of - slack.up;
  slack.can_write = quorums.CanWrite(storing);
  slack.can_read = quorums.CanRead(alive);
  slack.write = quorum::WriteSlack(quorums, storing, pg.membership.AzOf());
  slack.read = quorum::ReadSlack(quorums, alive, pg.membership.AzOf());
  return slack;
}

// A writer that runs needs no name, but the next one does, and every repair needs votes.
void CountVotes(const ClusterPicture& cluster, const std::set<std::string>& lost,
                VolumeSlack& slack) {
  if (std::ranges::none_of(cluster.nodes, &NodePicture::abstains)) return;
  quorum::Membership keepers;
  keepers.members = KeepersOf(slack.volume, cluster);
  keepers.write = static_cast<uint32_t>(keepers.members.size() / 2 + 1);
  if (!keepers.Check().ok()) return;
  quorum::MemberSet voting;
  for (size_t i = 0; i < keepers.members.size(); ++i) {
    const NodePicture* node = Serving(keepers.members[i].node, cluster, lost);
    if (node != nullptr && !node->abstains) voting.Add(static_cast<int>(i));
  }
  quorum::Slack votes = quorum::WriteSlack(keepers.Quorums(), voting, keepers.AzOf());
  slack.lacks_votes = votes.nodes < 0;
  if (slack.lacks_votes) votes = {.nodes = 0, .azs = 0};
  KeepWorse(votes, slack.write);
}

}  // namespace

VolumeSlack SlackOf(const VolumePicture& volume, const ClusterPicture& cluster,
                    const std::set<std::string>& lost) {
  VolumeSlack worst;
  bool first = true;
  for (const PgPicture& pg : volume.pgs) {
    const VolumeSlack slack = SlackOfPg(pg, cluster, lost);
    if (first) worst = slack;
    first = false;
    worst.up = std::min(worst.up, slack.up);
    worst.full = std::max(worst.full, slack.full);
    worst.copies_missing = std::max(worst.copies_missing, slack.copies_missing);
    worst.can_write = worst.can_write && slack.can_write;
    worst.can_read = worst.can_read && slack.can_read;
    KeepWorse(slack.write, worst.write);
    KeepWorse(slack.read, worst.read);
  }
  worst.volume = volume.name;
  CountVotes(cluster, lost, worst);
  return worst;
}

bool TakesWrites(const VolumePicture& volume, const ClusterPicture& cluster) {
  const bool writable = volume.mode.empty() || volume.mode == "read-write";
  const bool written = volume.writer == kBench || !volume.mounted_at.empty() ||
                       (cluster.compute_answers && writable);
  return written && SlackOf(volume, cluster).can_write;
}

ClusterSlack SlackOf(const ClusterPicture& cluster) {
  ClusterSlack worst;
  bool first = true;
  for (const VolumePicture& volume : cluster.volumes) {
    const VolumeSlack slack = SlackOf(volume, cluster);
    if (first) worst = {slack.write, slack.read};
    first = false;
    KeepWorse(slack.write, worst.write);
    KeepWorse(slack.read, worst.read);
  }
  return worst;
}

std::vector<VolumeCost> CostOfLosing(const ClusterPicture& cluster,
                                     const std::set<std::string>& lost) {
  std::vector<VolumeCost> costs;
  costs.reserve(cluster.volumes.size());
  for (const VolumePicture& volume : cluster.volumes) {
    costs.push_back({SlackOf(volume, cluster), SlackOf(volume, cluster, lost)});
  }
  return costs;
}

}  // namespace hexad::launcher
