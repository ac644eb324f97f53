// The findings that come from the health survey. `status` and the console show them too.
#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/doctor.h"
#include "cli/format.h"
#include "cli/replicas/replica_text.h"
#include "control/status/slack.h"
#include "control/status/space_holders.h"
#include "process/messages/explain.h"

namespace hexad::cli {
namespace {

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

std::string RestoreOrRecover() {
  return absl::StrCat("bring nodes back: ", process::Command({"up"}),
                      "; if they are permanently lost: ", process::Command({"recover"}));
}

// Otherwise another copy may have what is damaged in this one.
bool IsDamagedEverywhere(const control::UnhealthyCopy& copy,
                         const control::ClusterStatus& cluster) {
  const auto is_damaged = [&](const auto& member) {
    const auto fault = member.faults.find(TimelineId(copy.timeline));
    return fault != member.faults.end() && fault->second.state == control::CopyState::kDamaged;
  };
  return std::ranges::any_of(cluster.health.pgs, [&](const compute::PgHealth& pg) {
    return !pg.members.empty() && std::ranges::all_of(pg.members, is_damaged);
  });
}

Finding ExplainCopies(const control::UnhealthyCopy& copy, const std::vector<std::string>& volumes,
                      const control::ClusterStatus& cluster) {
  const bool one = volumes.size() == 1;
  Finding finding{copy.IsHealing() ? Severity::kNote : Severity::kProblem,
                  absl::StrCat(copy.node, one ? "'s copy of " : "'s copies of ", FirstFew(volumes),
                               one ? " is " : " are ", control::NameOf(copy.state)),
                  "an unhealthy copy adds no fault tolerance until it has caught up or is rebuilt",
                  cluster.compute == launcher::ProcessState::kUp
                      ? absl::StrCat(process::Command({"status", "--watch"}),
                                     "; if it persists: ", process::Command({"logs", copy.node}))
                      : "start the compute, which drives rebuilds: " +
                            (cluster.on_hosts ? process::Command({"restart", "compute"})
                                              : process::Command({"up"}))};
  if (copy.permanent) {
    finding.why = "rewriting the data did not repair it; a spare node in its AZ would replace it";
    finding.next = absl::StrCat("check the disk, then: ", process::Command({"wipe", copy.node}),
                                " (only if every volume has enough healthy copies elsewhere); or ",
                                process::Command({"node", "add", "--help"}));
  } else if (copy.state == control::CopyState::kCutOff) {
    finding.why = "the writer or its peers do not reach it, or their address for it is wrong";
    finding.next = cluster.faults.links.rules.empty()
                       ? absl::StrCat("if it persists, check the network and the cluster file; ",
                                      process::Command({"logs", cluster.writer}))
                       : process::Command({"heal"});
  } else if (copy.state == control::CopyState::kUnknown) {
    finding.why = "the node did not list its copies in time, or runs an older version";
  } else if (copy.rebuild && copy.rebuild->trouble.empty()) {
    absl::StrAppend(&finding.what, "; rebuilding, ", copy.rebuild->percent, " %");
  } else if (copy.rebuild) {
    absl::StrAppend(&finding.what, "; the rebuild is stalled");
    finding.why = copy.rebuild->trouble;
    if (IsDamagedEverywhere(copy, cluster)) {
      finding.next = absl::StrCat(
          "list the pages that no copy can read: ", process::Command({"recover", "--dry-run"}),
          ". If it lists none, only the history has them: shorten the retention, and drop the "
          "clones that were made before the damage");
    }
  }
  const auto node = std::ranges::find(cluster.nodes, copy.node, &control::NodePicture::id);
  if (node != cluster.nodes.end() && !node->writer_error.empty()) {
    absl::StrAppend(&finding.why, "; the writer reports: ", node->writer_error);
  }
  return finding;
}

// One finding per node and state. A full disk is reported with its node.
void CheckCopies(const control::ClusterStatus& cluster, Findings& findings) {
  struct Group {
    const control::UnhealthyCopy* example = nullptr;
    std::vector<std::string> volumes;
  };
  std::map<std::tuple<std::string, control::CopyState, bool, bool>, Group> groups;
  for (const control::UnhealthyCopy& copy : cluster.unhealthy) {
    if (copy.state == control::CopyState::kFull) continue;
    Group& group = groups[{copy.node, copy.state, copy.permanent, copy.IsHealing()}];
    if (group.example == nullptr || copy.rebuild) group.example = &copy;
    group.volumes.push_back(copy.volume.empty() ? "timeline " + TimelineInHex(copy.timeline)
                                                : copy.volume);
  }
  for (const auto& [key, group] : groups) {
    findings.push_back(ExplainCopies(*group.example, group.volumes, cluster));
  }
}

void CheckIdentity(const control::NodePicture& node, Findings& findings) {
  const bool quarantined = node.state == control::NodeState::kQuarantined;
  if (node.state == control::NodeState::kMisaddressed) {
    findings.push_back({Severity::kProblem,
                        absl::StrCat("the address of ", node.id, " leads to ", node.responds_as),
                        absl::StrCat(node.responds_as, " responds at ", node.address, ", so ",
                                     node.id, " does not count toward any quorum"),
                        "correct the address, then: " + process::Command({"restart", node.id})});
  }
  if (node.corrupts_writes) {
    findings.push_back(
        {Severity::kProblem, node.id + "'s disk corrupts what is written to it",
         "copied pages failed their checksums three times since the node started",
         "replace that disk, or move its copies away: " + process::Command({"replace", node.id})});
  }
  if (node.directory_deleted) {
    findings.push_back({Severity::kProblem,
                        node.id + " is running, but its data directory was deleted",
                        "its copies and its vote exist only until the process exits",
                        process::Command({"wipe", node.id}) + " (rebuilds it from its peers)"});
  }
  if (quarantined) {
    findings.push_back(
        {Severity::kProblem,
         node.id + " is quarantined: its directory was restored from an old copy",
         "it is erased and rebuilt once the other nodes have a write quorum of healthy copies",
         absl::StrCat("start any that are down: ", process::Command({"up"}),
                      "; if too few intact nodes are left: ", process::Command({"recover"}))});
  } else if (node.rollback &&
             (node.state == control::NodeState::kAmnesiac || node.filling || node.abstains)) {
    findings.push_back(
        {Severity::kProblem,
         node.id + "'s directory was an old copy, so it was erased and is being rebuilt",
         "the other nodes have every commit; the compute drives the rebuild",
         process::Command({"up"})});
  }
  if (node.rollback && node.rollback->served) {
    findings.push_back(
        {Severity::kProblem,
         absl::StrCat("possible data loss: ", node.id,
                      " served requests from a restored directory"),
         absl::StrCat(node.rollback->witness.value(),
                      " detected the rollback late; one such node loses no commit, but two can"),
         absl::StrCat("check recent commits; once it is rebuilt, clear this report: ",
                      process::Command({"restart", node.id}))});
  }
}

void CheckNames(const control::ClusterStatus& cluster, Findings& findings) {
  if (!cluster.health.vanished.empty()) {
    findings.push_back(
        {Severity::kProblem,
         "no responding node has a complete copy of " + FirstFew(cluster.health.vanished),
         "the name exists, but at least one PG was not found", RestoreOrRecover()});
  }
  for (const auto& orphan : cluster.health.orphans) {
    const std::string hex = TimelineInHex(orphan.timeline.value());
    findings.push_back(
        {Severity::kNote,
         absl::StrCat("timeline ", hex,
                      orphan.name.empty() ? "" : " (created as " + orphan.name + ")",
                      " belongs to no volume"),
         "a volume is being created, or a creation or drop did not finish; it only uses disk space",
         process::Command({"volume", "drop", "--timeline", hex})});
  }
  if (!control::HasVoteQuorum(cluster)) {
    std::vector<std::string> absent;
    for (const auto& [id, node] : cluster.health.nodes) {
      if (node.founder && !node.votes) absent.push_back(id.value());
    }
    findings.push_back({Severity::kProblem, "the cluster metadata has no write quorum",
                        absl::StrCat("no vote from ", absl::StrJoin(absent, ", "),
                                     "; volumes cannot be created, dropped or moved"),
                        RestoreOrRecover()});
  } else if (!cluster.names_checked) {
    findings.push_back({Severity::kProblem, "the copies were not checked against the volume names",
                        "the voters did not list the names in time", process::Command({"doctor"})});
  }
}

// Deletions are log too, so they cannot free a node that the writer has left behind.
void CheckFullMinority(const control::ClusterStatus& cluster, Findings& findings) {
  if (!std::ranges::all_of(cluster.volumes, [&](const control::VolumePicture& volume) {
        return control::SlackOf(volume, cluster).can_write;
      })) {
    return;
  }
  for (const control::NodePicture& node : cluster.nodes) {
    if (!node.disk_full || node.space.headroom().until_full > 0) continue;
    findings.push_back(
        {Severity::kProblem, node.id + " has a full disk, and falls behind its peers",
         "it stores no more log, so deleting data frees no space on it",
         absl::StrCat("enlarge its disk; or ", process::Command({"replace", node.id}),
                      "; or delete data, let it expire, and rebuild the node: ",
                      process::Command({"wipe", node.id}), " (docs/guides/troubleshooting.md)")});
  }
}

void CheckDiskSpace(const control::ClusterStatus& cluster, Findings& findings) {
  std::vector<std::string> low;
  for (const control::NodePicture& node : cluster.nodes) {
    if (!node.disk_full && node.space.headroom().until_low == 0) low.push_back(node.id);
  }
  if (low.empty()) return;
  Finding& finding = findings.emplace_back(Finding{
      Severity::kProblem,
      absl::StrCat("disk space is low on ", absl::StrJoin(low, ", "), ", so writes may fail"),
      "a volume that needs these nodes for its write quorum cannot grow, and read holds lapse",
      process::Command({"volume", "list"}) +
          " shows what uses the space (docs/guides/troubleshooting.md)"});
  if (const auto holder = LargestSpaceHolder(cluster)) {
    absl::StrAppend(&finding.why, "; other programs' files count too. Hexad's largest part, ",
                    Bytes(holder->bytes), " per copy, is ", holder->what);
    finding.next = absl::StrCat(holder->remedy, "; ", finding.next);
  }
  for (const control::VolumePicture& volume : cluster.volumes) {
    if (volume.server.empty() || volume.server_status.stopped) continue;
    if (!control::AcceptsOnlyDeletions(volume, cluster)) continue;
    findings.push_back(
        {Severity::kProblem,
         absl::StrCat(volume.server, " on volume ", volume.name, " has no space left"),
         "even to delete data, it must write its own log",
         process::Command({volume.server, volume.name, "--use-reserve"}) +
             " (docs/guides/troubleshooting.md)"});
  }
}

void CheckCacheFile(const control::VolumePicture& volume, Findings& findings) {
  if (!volume.reads.has_value() || !volume.reads->file.has_value()) return;
  const std::string& problem = volume.reads->file->problem;
  if (problem.empty()) return;
  findings.push_back(
      {Severity::kNote,
       absl::StrCat("volume ", volume.name, " cannot use its cache file, so reads are slower"),
       problem, "fix that directory, or choose another with --cache-dir (docs/guides/caches.md)"});
}

}  // namespace

void CheckHealth(const control::ClusterStatus& cluster, Findings& findings) {
  for (const control::NodePicture& node : cluster.nodes) CheckIdentity(node, findings);
  CheckDiskSpace(cluster, findings);
  CheckFullMinority(cluster, findings);
  if (cluster.UpNodes().empty() || cluster.health.nodes.empty()) return;
  CheckCopies(cluster, findings);
  CheckNames(cluster, findings);
  if (!cluster.servers_error.empty()) {
    findings.push_back(
        {Severity::kProblem, "database servers were not checked", cluster.servers_error,
         control::HasVoteQuorum(cluster) ? process::Command({"doctor"}) : RestoreOrRecover()});
  }
}

void CheckServers(const control::ClusterStatus& cluster, Findings& findings) {
  for (const control::VolumePicture& volume : cluster.volumes) {
    for (const process::Problem& problem : volume.server_status.problems) {
      findings.push_back({Severity::kProblem, problem.what, problem.why, problem.next});
    }
    for (const process::Problem& problem : ReplicaProblems(volume)) {
      findings.push_back({Severity::kProblem, problem.what, problem.why, problem.next});
    }
    for (const process::Problem& note : volume.server_status.notes) {
      findings.push_back({Severity::kNote, note.what, note.why, note.next});
    }
    CheckCacheFile(volume, findings);
  }
  for (const process::Problem& problem : cluster.dynamodb_problems) {
    findings.push_back({Severity::kProblem, problem.what, problem.why, problem.next});
  }
}

}  // namespace hexad::cli
