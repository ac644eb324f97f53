#include "control/status/problems.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "control/status/job_health.h"
#include "control/status/repair_text.h"
#include "control/status/slack.h"
#include "control/status/storage_problems.h"
#include "process/messages/explain.h"
#include "process/messages/quantities.h"

namespace hexad::control {
namespace {

using process::Command;
using process::Problem;
using process::Severity;

std::optional<Problem> DiagnosisOf(const std::string& name, const ClusterStatus& cluster) {
  const auto found = cluster.diagnoses.find(name);
  return found == cluster.diagnoses.end() ? std::nullopt : std::optional(found->second);
}

Problem ProblemOfPaused(const std::string& name) {
  return {name + " is paused", "SIGSTOP", Command({"resume", name})};
}

std::optional<Problem> ProblemOfNode(const NodePicture& node) {
  const std::string logs = Command({"logs", node.id});
  const std::string restart = Command({"restart", node.id});
  switch (node.state) {
    case NodeState::kUp:
      if (!node.disk_full) break;
      return Problem{node.id + " cannot write: its disk is full or rejects writes",
                     "it serves reads, and resumes once a quarter of its reserve is free",
                     "free space or fix the disk; " + logs};
    case NodeState::kDown:
      return Problem{node.id + " is down", "it was killed or stopped", restart};
    case NodeState::kPaused:
      return ProblemOfPaused(node.id);
    case NodeState::kSilent:
      return Problem{node.id + " does not respond", "a status request timed out",
                     absl::StrCat(logs, "; ", restart)};
    case NodeState::kAmnesiac:
      if (node.rollback) break;
      if (node.other_cluster == 0) {
        return Problem{node.id + " is empty and has not joined the cluster",
                       "it does not count toward any quorum", Command({"up"})};
      }
      return Problem{node.id + "'s disk belongs to another cluster",
                     "it does not count toward any quorum",
                     "move its data away if you need it, then " + Command({"wipe", node.id})};
    case NodeState::kQuarantined:
    case NodeState::kMisaddressed:
      break;  // CheckStorage reports these, and a rollback
  }
  return std::nullopt;
}

void CheckLocalWriter(const ClusterStatus& cluster, Problems& problems) {
  if (cluster.compute == ProcessState::kDown) {
    problems.push_back({"compute is down", "volume " + cluster.sql_volume + " has no writer",
                        Command({"restart", "compute"})});
  } else if (cluster.compute == ProcessState::kPaused) {
    problems.push_back(ProblemOfPaused(cluster.writer));
  } else if (!cluster.compute_answers) {
    problems.push_back({cluster.writer + " does not respond as the writer",
                        "it is starting, waits to take over, or hangs",
                        Command({"logs", cluster.writer}), Severity::kNote});
  }
}

void CheckComputes(const ClusterStatus& cluster, Problems& problems) {
  if (!cluster.on_hosts) CheckLocalWriter(cluster, problems);
  if (cluster.on_hosts && !cluster.formed) return;  // a compute exits until then
  for (const ComputePicture& compute : cluster.computes) {
    const std::string& id = compute.record.id;
    if (!cluster.on_hosts && id == cluster.writer) continue;
    if (compute.responds()) continue;
    problems.push_back(
        DiagnosisOf(id, cluster)
            .value_or(Problem{
                absl::StrCat(id, " is ", NameOf(compute.state)),
                "it cannot take over from a lost writer",
                Command({compute.state == ComputeState::kPaused ? "resume" : "restart", id})}));
  }
}

void CheckProcesses(const ClusterStatus& cluster, Problems& problems) {
  if (cluster.on_hosts && !cluster.formed)
    problems.push_back({"the cluster is not formed", "", Command({"up"})});
  const bool is_stopped = std::ranges::all_of(cluster.nodes, [](const NodePicture& node) {
    return node.state == NodeState::kDown && !node.ended_by_itself;
  });
  for (const NodePicture& node : cluster.nodes) {
    std::optional<Problem> problem = DiagnosisOf(node.id, cluster);
    if (!problem && !is_stopped) problem = ProblemOfNode(node);
    if (!problem) continue;
    if (!is_stopped && node.state == NodeState::kDown && node.pgs == 0 && node.seat.empty())
      problem->next += "; if it is no longer needed: " + Command({"node", "remove", node.id});
    problems.push_back(*problem);
  }
  if (!is_stopped) return CheckComputes(cluster, problems);
  problems.push_back({"the cluster is down", "", Command({"up"}), Severity::kNote});
}

Problem ProblemOfWait(const WaitText& wait) {
  using For = RepairWait::For;
  const RepairWait& first = wait.first;
  switch (first.what) {
    case For::kDisk:
      return {wait.what, first.why,
              absl::StrCat(Command({"up"}), ", or ", Command({"wipe", first.node}), ", or ",
                           Command({"node", "add", "--help"}))};
    case For::kQuorum:
      return {wait.what, first.why, RestoreOrRecover()};
    case For::kRecover:
      return {wait.what, first.why, Command({"recover"})};
    case For::kOther:
      break;
  }
  return {wait.what, first.why, Command({"status", "--watch"}), Severity::kNote};
}

void CheckRepairOf(const NodePicture& node, Problems& problems) {
  const std::string watch = Command({"status", "--watch"});
  if (node.filling && !node.filling->trouble.empty()) {
    problems.push_back(
        {absl::StrCat("the rebuild of ", node.id, " is stalled at ", node.filling->percent, " %"),
         node.filling->trouble, Command({"logs", node.id})});
  } else if (node.filling) {
    problems.push_back({FillText(node), "it counts toward a PG's quorum once it has caught up",
                        watch, Severity::kNote});
  }
  if (node.abstains) {
    problems.push_back({node.id + " cannot vote on cluster metadata yet",
                        "its disk is new; it is re-admitted once four other voters have rewritten "
                        "every Paxos register",
                        watch, Severity::kNote});
  }
  if (node.replaced_in_ms) {
    problems.push_back(
        {absl::StrCat(node.id, " has been unreachable for ", process::Roughly(node.silent_ms)),
         absl::StrCat("in ", process::Roughly(*node.replaced_in_ms),
                      " it will be replaced, if its AZ has a spare node"),
         absl::StrCat(Command({node.state == NodeState::kPaused ? "resume" : "restart", node.id}),
                      ", or ", Command({"hold", node.id, "--for", "1h"})),
         Severity::kNote});
  }
  if (node.held_for_ms != 0) {
    problems.push_back(
        {absl::StrCat(node.id, " is held for another ", process::Roughly(node.held_for_ms)),
         "automatic replacement is suspended until then", Command({"hold", node.id, "--cancel"}),
         Severity::kNote});
  }
  if (node.drained && node.pgs != 0) {
    problems.push_back({node.id + " is being drained",
                        absl::StrCat("it still holds ", process::Count(node.pgs, "PG")), watch,
                        Severity::kNote});
  }
}

void CheckRepairs(const ClusterStatus& cluster, Problems& problems) {
  for (const NodePicture& node : cluster.nodes) CheckRepairOf(node, problems);
  for (const WaitText& wait : WaitsInWords(cluster)) problems.push_back(ProblemOfWait(wait));
  for (const NodePicture& node : cluster.nodes) {
    if (!node.slow) continue;
    const SlowText slow = SlowInWords(node);
    problems.push_back(
        {slow.what, slow.figure,
         absl::StrCat("commits do not wait for it while four others are fast; if it stays slow: ",
                      Command({"replace", node.id, "--dry-run"})),
         Severity::kNote});
  }
}

// What brings a write quorum back. To start what runs already would change nothing.
std::string WayToAQuorum(const VolumeSlack& slack, const ClusterStatus& cluster) {
  if (std::ranges::count(cluster.waits, RepairWait::For::kRecover, &RepairWait::what) > 0) {
    return Command({"recover"});
  }
  if (slack.full != 0) return "free space on their disks; writes resume automatically";
  const bool some_can_start = std::ranges::any_of(cluster.nodes, [](const NodePicture& node) {
    return node.state == NodeState::kDown || node.state == NodeState::kPaused;
  });
  return some_can_start ? RestoreOrRecover()
                        : "fix the node problems above; writes resume automatically";
}

void CheckVolumes(const ClusterStatus& cluster, Problems& problems) {
  for (const VolumePicture& volume : cluster.volumes) {
    const VolumeSlack slack = SlackOf(volume, cluster);
    if (!slack.can_write && !volume.vanished) {
      const std::string full =
          slack.full == 0 ? "" : absl::StrCat(", ", slack.full, " of them with a full disk");
      problems.push_back(
          {absl::StrCat("volume ", volume.name, " cannot write"),
           absl::StrCat(slack.up, " of ", slack.of,
                        slack.quorum_responds ? " copies are healthy" : " copies are up", full,
                        ", and ", slack.write_need, " must acknowledge a write",
                        slack.can_read ? "" : "; too few even to read"),
           WayToAQuorum(slack, cluster)});
    }
    if (volume.role == quorum::VolumeRole::kRestoring) {
      problems.push_back({absl::StrCat("volume ", volume.name, " is not completely restored"),
                          "its restore is still running, or was interrupted",
                          "repeat the restore, or: " + Command({"volume", "drop", volume.name}),
                          Severity::kNote});
    }
    if (volume.mode == compute::VolumeMode::kFenced ||
        volume.mode == compute::VolumeMode::kReadOnly) {
      // A fenced writer never writes again; without a write quorum it goes on by itself once nodes
      // are back, and a restart would only lose what it has in memory.
      problems.push_back({absl::StrCat("volume ", volume.name, " is ",
                                       std::string(NameOf(*volume.mode)), " at ", volume.writer),
                          volume.reason,
                          volume.mode == compute::VolumeMode::kFenced
                              ? Command({"restart", cluster.writer})
                              : "writes resume automatically once a write quorum is available"});
    }
  }
}

void CheckCacheFile(const VolumePicture& volume, Problems& problems) {
  if (!volume.reads.has_value() || !volume.reads->file.has_value()) return;
  const std::string& problem = volume.reads->file->problem;
  if (problem.empty()) return;
  problems.push_back(
      {absl::StrCat("volume ", volume.name, " cannot use its cache file, so reads are slower"),
       problem, "fix that directory, or choose another with --cache-dir (docs/guides/caches.md)",
       Severity::kNote});
}

void CheckServices(const ClusterStatus& cluster, Problems& problems) {
  for (const VolumePicture& volume : cluster.volumes) {
    AppendProblems(problems, volume.server_status.problems, volume.server_status.notes);
    AppendProblems(problems, volume.server_status.findings);
    for (const ReplicaStatus& replica : volume.replicas) {
      if (!replica.problem.what.empty()) problems.push_back(replica.problem);
    }
    CheckCacheFile(volume, problems);
  }
  AppendProblems(problems, cluster.dynamodb_problems);
  const JobsPicture& jobs = cluster.jobs;
  if (!jobs.error.empty())
    problems.push_back({"backups and mirrors were not checked", jobs.error, "", Severity::kNote});
  for (const JobStatus& job : jobs.all) {
    const JobHealth text = DescribeJob(job, jobs);
    AppendProblems(problems, text.problems, text.notes);
  }
}

}  // namespace

Problems FindProblems(const ClusterStatus& cluster, Topic topic) {
  Problems problems;
  if (topic == Topic::kProcesses) CheckProcesses(cluster, problems);
  if (topic == Topic::kStorage) CheckStorage(cluster, problems);
  if (topic == Topic::kServices) CheckServices(cluster, problems);
  if (cluster.UpNodes().empty()) return problems;  // all others would follow from that
  if (topic == Topic::kRepairs) CheckRepairs(cluster, problems);
  if (topic == Topic::kVolumes) CheckVolumes(cluster, problems);
  return problems;
}

Problems FindProblems(const ClusterStatus& cluster) {
  Problems problems;
  for (const Topic topic :
       {Topic::kProcesses, Topic::kStorage, Topic::kRepairs, Topic::kVolumes, Topic::kServices}) {
    if (topic == Topic::kServices && cluster.UpNodes().empty()) continue;  // they only follow
    AppendProblems(problems, FindProblems(cluster, topic));
  }
  return problems;
}

bool IsHealthy(const ClusterStatus& cluster) { return FindProblems(cluster).empty(); }

void AppendProblems(Problems& to, const Problems& problems, const Problems& notes) {
  to.insert(to.end(), problems.begin(), problems.end());
  for (const Problem& note : notes) to.emplace_back(note).severity = Severity::kNote;
}

const char* NameOf(Severity severity) { return severity == Severity::kNote ? "note" : "problem"; }

}  // namespace hexad::control
