#include "control/status/storage_problems.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/status/slack.h"
#include "control/status/space_holders.h"
#include "process/messages/explain.h"
#include "process/messages/quantities.h"

namespace hexad::control {
namespace {

using process::Command;
using process::Problem;
using process::Severity;

std::string TimelineInHex(uint64_t timeline) {
  return absl::StrCat(absl::Hex(timeline, absl::kZeroPad16));
}

// "a, b, c, d and 996 more".
std::string FirstFew(std::vector<std::string> names) {
  constexpr size_t kListed = 4;
  const size_t more = names.size() - std::min(names.size(), kListed);
  names.resize(names.size() - more);
  return absl::StrJoin(names, ", ") + (more == 0 ? "" : absl::StrCat(" and ", more, " more"));
}

// Otherwise another copy may have what is damaged in this one.
bool IsDamagedEverywhere(const UnhealthyCopy& copy, const ClusterStatus& cluster) {
  const auto is_damaged = [&](const auto& member) {
    const auto fault = member.faults.find(TimelineId(copy.timeline));
    return fault != member.faults.end() && fault->second.state == CopyState::kDamaged;
  };
  return std::ranges::any_of(cluster.health.pgs, [&](const compute::PgHealth& pg) {
    return !pg.members.empty() && std::ranges::all_of(pg.members, is_damaged);
  });
}

Problem ExplainCopies(const UnhealthyCopy& copy, const std::vector<std::string>& volumes,
                      const ClusterStatus& cluster) {
  const bool one = volumes.size() == 1;
  Problem problem{absl::StrCat(copy.node, one ? "'s copy of " : "'s copies of ", FirstFew(volumes),
                               one ? " is " : " are ", NameOf(copy.state)),
                  "an unhealthy copy adds no fault tolerance until it has caught up or is rebuilt",
                  cluster.compute == ProcessState::kUp
                      ? absl::StrCat(Command({"status", "--watch"}),
                                     "; if it persists: ", Command({"logs", copy.node}))
                      : "start the compute, which drives rebuilds: " +
                            (cluster.on_hosts ? Command({"restart", "compute"}) : Command({"up"})),
                  copy.IsHealing() ? Severity::kNote : Severity::kProblem};
  if (copy.permanent) {
    problem.why = "rewriting the data did not repair it; a spare node in its AZ would replace it";
    problem.next = absl::StrCat("check the disk, then: ", Command({"wipe", copy.node}),
                                " (only if every volume has enough healthy copies elsewhere); or ",
                                Command({"node", "add", "--help"}));
  } else if (copy.state == CopyState::kCutOff) {
    problem.why = "the writer or its peers do not reach it, or their address for it is wrong";
    problem.next = cluster.faults.links.rules.empty()
                       ? absl::StrCat("if it persists, check the network and the cluster file; ",
                                      Command({"logs", cluster.writer}))
                       : Command({"heal"});
  } else if (copy.state == CopyState::kUnknown) {
    problem.why = "the node did not list its copies in time";
  } else if (copy.rebuild && copy.rebuild->trouble.empty()) {
    absl::StrAppend(&problem.what, "; rebuilding, ", copy.rebuild->percent, " %");
  } else if (copy.rebuild) {
    absl::StrAppend(&problem.what, "; the rebuild is stalled");
    problem.why = copy.rebuild->trouble;
    if (IsDamagedEverywhere(copy, cluster)) {
      problem.next = absl::StrCat(
          "list the pages that no copy can read: ", Command({"recover", "--dry-run"}),
          ". If it lists none, only the history has them: shorten the retention, and drop the "
          "clones that were made before the damage");
    }
  }
  const auto node = std::ranges::find(cluster.nodes, copy.node, &NodePicture::id);
  if (node != cluster.nodes.end() && !node->writer_error.empty()) {
    absl::StrAppend(&problem.why, "; the writer reports: ", node->writer_error);
  }
  return problem;
}

// One problem per node and state. A full disk is reported with its node.
void CheckCopies(const ClusterStatus& cluster, Problems& problems) {
  struct Group {
    const UnhealthyCopy* example = nullptr;
    std::vector<std::string> volumes;
  };
  std::map<std::tuple<std::string, CopyState, bool, bool>, Group> groups;
  for (const UnhealthyCopy& copy : cluster.unhealthy) {
    if (copy.state == CopyState::kFull) continue;
    Group& group = groups[{copy.node, copy.state, copy.permanent, copy.IsHealing()}];
    if (group.example == nullptr || copy.rebuild) group.example = &copy;
    group.volumes.push_back(copy.volume.empty() ? "timeline " + TimelineInHex(copy.timeline)
                                                : copy.volume);
  }
  for (const auto& [key, group] : groups) {
    problems.push_back(ExplainCopies(*group.example, group.volumes, cluster));
  }
}

void CheckIdentity(const NodePicture& node, Problems& problems) {
  const bool quarantined = node.state == NodeState::kQuarantined;
  if (node.state == NodeState::kMisaddressed) {
    problems.push_back({absl::StrCat("the address of ", node.id, " leads to ", node.responds_as),
                        absl::StrCat(node.responds_as, " responds at ", node.address, ", so ",
                                     node.id, " does not count toward any quorum"),
                        "correct the address, then: " + Command({"restart", node.id})});
  }
  if (node.corrupts_writes) {
    problems.push_back(
        {node.id + "'s disk corrupts what is written to it",
         "copied pages failed their checksums three times since the node started",
         "replace that disk, or move its copies away: " + Command({"replace", node.id})});
  }
  if (node.directory_deleted) {
    problems.push_back({node.id + " is running, but its data directory was deleted",
                        "its copies and its vote exist only until the process exits",
                        Command({"wipe", node.id}) + " (rebuilds it from its peers)"});
  }
  if (quarantined) {
    problems.push_back(
        {node.id + " is quarantined: its directory was restored from an old copy",
         "it is erased and rebuilt once the other nodes have a write quorum of healthy copies",
         absl::StrCat("start any that are down: ", Command({"up"}),
                      "; if too few intact nodes are left: ", Command({"recover"}))});
  } else if (node.rollback &&
             (node.state == NodeState::kAmnesiac || node.filling || node.abstains)) {
    problems.push_back(
        {node.id + "'s directory was an old copy, so it was erased and is being rebuilt",
         "the other nodes have every commit; the compute drives the rebuild", Command({"up"})});
  }
  if (node.rollback && node.rollback->served) {
    problems.push_back(
        {absl::StrCat("possible data loss: ", node.id,
                      " served requests from a restored directory"),
         absl::StrCat(node.rollback->witness.value(),
                      " detected the rollback late; one such node loses no commit, but two can"),
         absl::StrCat("check recent commits; once it is rebuilt, clear this report: ",
                      Command({"restart", node.id}))});
  }
}

void CheckNames(const ClusterStatus& cluster, Problems& problems) {
  if (!cluster.health.vanished.empty()) {
    problems.push_back(
        {"no responding node has a complete copy of " + FirstFew(cluster.health.vanished),
         "the name exists, but at least one PG was not found", RestoreOrRecover()});
  }
  for (const auto& orphan : cluster.health.orphans) {
    const std::string hex = TimelineInHex(orphan.timeline.value());
    problems.push_back(
        {absl::StrCat("timeline ", hex,
                      orphan.name.empty() ? "" : " (created as " + orphan.name + ")",
                      " belongs to no volume"),
         "a volume is being created, or a creation or drop did not finish; it only uses disk space",
         Command({"volume", "drop", "--timeline", hex}), Severity::kNote});
  }
  if (!HasVoteQuorum(cluster)) {
    std::vector<std::string> absent;
    for (const auto& [id, node] : cluster.health.nodes) {
      if (node.founder && !node.votes) absent.push_back(id.value());
    }
    problems.push_back({"the cluster metadata has no write quorum",
                        absl::StrCat("no vote from ", absl::StrJoin(absent, ", "),
                                     "; volumes cannot be created, dropped or moved"),
                        RestoreOrRecover()});
  } else if (!cluster.names_checked) {
    problems.push_back({"the copies were not checked against the volume names",
                        "the voters did not list the names in time", Command({"doctor"})});
  }
}

// Deletions are log too, so they cannot free a node that the writer has left behind.
void CheckFullMinority(const ClusterStatus& cluster, Problems& problems) {
  if (!std::ranges::all_of(cluster.volumes, [&](const VolumePicture& volume) {
        return SlackOf(volume, cluster).can_write;
      })) {
    return;
  }
  for (const NodePicture& node : cluster.nodes) {
    if (!node.disk_full || node.space.headroom().until_full > 0) continue;
    problems.push_back(
        {node.id + " has a full disk, and falls behind its peers",
         "it stores no more log, so deleting data frees no space on it",
         absl::StrCat("enlarge its disk; or ", Command({"replace", node.id}),
                      "; or delete data, let it expire, and rebuild the node: ",
                      Command({"wipe", node.id}), " (docs/guides/troubleshooting.md)")});
  }
}

void CheckDiskSpace(const ClusterStatus& cluster, Problems& problems) {
  std::vector<std::string> low;
  for (const NodePicture& node : cluster.nodes) {
    if (!node.disk_full && node.space.headroom().until_low == 0) low.push_back(node.id);
  }
  if (low.empty()) return;
  Problem& problem = problems.emplace_back(Problem{
      absl::StrCat("disk space is low on ", absl::StrJoin(low, ", "), ", so writes may fail"),
      "a volume that needs these nodes for its write quorum cannot grow, and read holds lapse",
      Command({"volume", "list"}) + " shows what uses the space (docs/guides/troubleshooting.md)"});
  if (const auto holder = LargestSpaceHolder(cluster)) {
    absl::StrAppend(&problem.why, "; other programs' files count too. Hexad's largest part, ",
                    process::Bytes(holder->bytes), " per copy, is ", holder->what);
    problem.next = absl::StrCat(holder->remedy, "; ", problem.next);
  }
  for (const VolumePicture& volume : cluster.volumes) {
    if (volume.server.empty() || volume.server_status.stopped) continue;
    if (!AcceptsOnlyDeletions(volume, cluster)) continue;
    problems.push_back(
        {absl::StrCat(volume.server, " on volume ", volume.name, " has no space left"),
         "even to delete data, it must write its own log",
         Command({volume.server, volume.name, "--use-reserve"}) +
             " (docs/guides/troubleshooting.md)"});
  }
}

}  // namespace

std::string RestoreOrRecover() {
  return absl::StrCat("bring nodes back: ", Command({"up"}),
                      "; if they are permanently lost: ", Command({"recover"}));
}

void CheckStorage(const ClusterStatus& cluster, Problems& problems) {
  for (const NodePicture& node : cluster.nodes) CheckIdentity(node, problems);
  CheckDiskSpace(cluster, problems);
  CheckFullMinority(cluster, problems);
  if (cluster.UpNodes().empty() || cluster.health.nodes.empty()) return;
  CheckCopies(cluster, problems);
  CheckNames(cluster, problems);
  if (!cluster.servers_error.empty()) {
    problems.push_back({"database servers were not checked", cluster.servers_error,
                        HasVoteQuorum(cluster) ? Command({"doctor"}) : RestoreOrRecover()});
  }
}

}  // namespace hexad::control
