#include "cli/doctor.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/data_folders.h"
#include "cli/format.h"
#include "cli/jobs/job_text.h"
#include "cli/past.h"
#include "control/status/job_health.h"
#include "control/status/repair_text.h"
#include "control/status/slack.h"
#include "launcher/faults.h"
#include "launcher/look.h"
#include "launcher/machine/failed_mounts.h"
#include "launcher/machine/ports.h"
#include "launcher/targets.h"
#include "launcher/users/allowed_users.h"
#include "process/messages/explain.h"
#include "quorum/base/disk_space.h"
#include "quorum/base/log_codes.h"

namespace hexad::cli {
namespace {

namespace fs = std::filesystem;
using control::NodeState;
using launcher::ProcessState;

// A node needs some tens of descriptors for connections, and RocksDB one per open file.
constexpr rlim_t kWantedDescriptors = 4096;
constexpr uint64_t kWantedDiskBytes = 1'000'000'000;

Finding ProblemFinding(std::string what, std::string why, std::string next) {
  return {Severity::kProblem, std::move(what), std::move(why), std::move(next)};
}

Finding AmnesiaOf(const launcher::Launcher& launcher, const control::NodePicture& node) {
  const std::string folder = launcher.dir().data_folder(node.id);
  if (node.other_cluster != 0) {
    return ProblemFinding(
        node.id + " is amnesiac: its disk belongs to another cluster",
        absl::StrCat(folder, " belongs to cluster ",
                     absl::Hex(node.other_cluster, absl::kZeroPad16),
                     ", or was left behind by hexad recover; it does not count toward any quorum"),
        absl::StrCat("move that directory away if you need it, then: ",
                     process::Command({"wipe", node.id})));
  }
  return ProblemFinding(
      node.id + " is amnesiac",
      absl::StrCat(folder,
                   " was deleted or replaced, and the empty disk has not joined the cluster; it "
                   "does not count toward any quorum"),
      absl::StrCat(process::Command({"up"}), " adds it and rebuilds it from its peers"));
}

Finding FindingOf(const control::WaitText& wait) {
  using For = control::RepairWait::For;
  const control::RepairWait& first = wait.first;
  switch (first.what) {
    case For::kDisk:
      return ProblemFinding(
          wait.what, first.why,
          absl::StrCat(process::Command({"up"}), ", or ", process::Command({"wipe", first.node}),
                       ", or ", process::Command({"node", "add", "--help"})));
    case For::kQuorum:
      return ProblemFinding(
          wait.what, first.why,
          absl::StrCat("bring nodes back: ", process::Command({"up"}),
                       "; if they are permanently lost: ", process::Command({"recover"})));
    case For::kRecover:
      return ProblemFinding(wait.what, first.why, process::Command({"recover"}));
    case For::kOther:
      break;
  }
  return {Severity::kNote, wait.what, first.why, process::Command({"status", "--watch"})};
}

void CheckRepairOf(const control::NodePicture& node, Findings& findings) {
  const std::string watch = process::Command({"status", "--watch"});
  if (node.filling && !node.filling->trouble.empty()) {
    findings.push_back(ProblemFinding(
        absl::StrCat("the rebuild of ", node.id, " is stalled at ", node.filling->percent, " %"),
        node.filling->trouble, process::Command({"logs", node.id})));
  } else if (node.filling) {
    findings.push_back({Severity::kNote, control::FillText(node),
                        "it counts toward a PG's quorum once it has caught up", watch});
  }
  if (node.abstains) {
    findings.push_back({Severity::kNote, node.id + " cannot vote on cluster metadata yet",
                        "its disk is new; it is re-admitted once four other voters have rewritten "
                        "every Paxos register",
                        watch});
  }
  if (node.replaced_in_ms) {
    findings.push_back(
        {Severity::kNote,
         absl::StrCat(node.id, " has been unreachable for ", Roughly(node.silent_ms)),
         absl::StrCat("in ", Roughly(*node.replaced_in_ms),
                      " it will be replaced, if its AZ has a spare node"),
         absl::StrCat(
             process::Command({node.state == NodeState::kPaused ? "resume" : "restart", node.id}),
             ", or ", process::Command({"hold", node.id, "--for", "1h"}))});
  }
  if (node.held_for_ms != 0) {
    findings.push_back({Severity::kNote,
                        absl::StrCat(node.id, " is held for another ", Roughly(node.held_for_ms)),
                        "automatic replacement is suspended until then",
                        process::Command({"hold", node.id, "--cancel"})});
  }
  if (node.drained && node.pgs != 0) {
    findings.push_back({Severity::kNote, node.id + " is being drained",
                        absl::StrCat("it still holds ", Count(node.pgs, "PG")), watch});
  }
}

void CheckNode(const launcher::Launcher& launcher, const control::NodePicture& node,
               Findings& findings) {
  if (node.ended_by_itself &&
      absl::StrContains(launcher.LastLogLines(node.id, 2), kLostSyncedWritesCode)) {
    findings.push_back(
        ProblemFinding(node.id + " exited unexpectedly: its store has failed permanently",
                       "its log ends with: " + launcher.LastLogLines(node.id, 2),
                       process::Command({"wipe", node.id}) + " (rebuilds it from its peers)"));
    return;
  }
  switch (node.state) {
    case NodeState::kUp:
      if (!node.disk_full) return;
      findings.push_back(ProblemFinding(
          node.id + " cannot write: its disk is full or rejects writes",
          "it serves reads, and needs a quarter of its reserve free to write; its log ends with: " +
              launcher.LastLogLines(node.id, 1),
          "free space or fix the disk; the node resumes automatically"));
      return;
    case NodeState::kDown:
      findings.push_back(ProblemFinding(
          absl::StrCat(node.id, node.ended_by_itself ? " exited unexpectedly" : " is down"),
          node.ended_by_itself ? "its log ends with: " + launcher.LastLogLines(node.id, 2)
                               : "it was killed or stopped",
          absl::StrCat(node.ended_by_itself ? "fix the error in its log, then: " : "",
                       process::Command({"restart", node.id}))));
      if (node.pgs == 0 && node.seat.empty()) {
        absl::StrAppend(&findings.back().next, "; if it is no longer needed: ",
                        process::Command({"node", "remove", node.id}));
      }
      return;
    case NodeState::kPaused:
      findings.push_back(
          ProblemFinding(node.id + " is paused", "SIGSTOP", process::Command({"resume", node.id})));
      return;
    case NodeState::kSilent:
      findings.push_back(
          ProblemFinding(absl::StrCat(node.id, " (pid ", node.pid, ") does not respond"),
                         "its process is running, but a status request timed out",
                         absl::StrCat(process::Command({"logs", node.id}), "; ",
                                      process::Command({"restart", node.id}))));
      return;
    case NodeState::kAmnesiac:
      if (!node.rollback) findings.push_back(AmnesiaOf(launcher, node));
      return;
    case NodeState::kQuarantined:
    case NodeState::kMisaddressed:
      return;  // CheckHealth reports these
  }
}

}  // namespace

const char* NameOf(Severity severity) {
  switch (severity) {
    case Severity::kFine:
      return "fine";
    case Severity::kNote:
      return "note";
    case Severity::kProblem:
      return "problem";
  }
  return "";
}

void CheckPrograms(const launcher::Launcher& launcher, Findings& findings) {
  for (const char* program : {"hexad-storage-node", "hexad-compute"}) {
    const std::string path = absl::StrCat(launcher.options().bin_dir, "/", program);
    if (access(path.c_str(), X_OK) == 0) continue;
    findings.push_back(ProblemFinding(absl::StrCat(path, " is missing"),
                                      "all Hexad programs must be in the same directory",
                                      "build Hexad (cluster-scripts/build), or install it again"));
  }
}

void CheckLimits(const launcher::Launcher& launcher, Findings& findings) {
  rlimit descriptors{};
  getrlimit(RLIMIT_NOFILE, &descriptors);
  if (descriptors.rlim_max < kWantedDescriptors) {
    findings.push_back({Severity::kNote,
                        absl::StrCat("at most ", descriptors.rlim_max, " open files per process"),
                        absl::StrCat("many connections or files need ", kWantedDescriptors),
                        absl::StrCat("ulimit -n ", kWantedDescriptors)});
  }
  std::error_code error;
  const fs::space_info space = fs::space(launcher.dir().folder(), error);
  if (!error && space.available < kWantedDiskBytes) {
    const uint64_t reserve = quorum::ReserveOfFileSystem(space.capacity);
    findings.push_back({space.available <= reserve ? Severity::kProblem : Severity::kNote,
                        absl::StrCat(Bytes(space.available), " of disk space left"),
                        "six copies of everything are kept under " + launcher.dir().shown(),
                        "free disk space; volumes stop growing below " + Bytes(reserve)});
  }
}

void CheckProcesses(const launcher::Launcher& launcher, const control::ClusterStatus& cluster,
                    Findings& findings) {
  const launcher::ProcessNames refusing = CheckDataFolders(launcher, cluster, findings);
  const size_t down =
      std::ranges::count(cluster.nodes, NodeState::kDown, &control::NodePicture::state);
  const bool none_remembered =
      std::ranges::none_of(cluster.nodes, &control::NodePicture::ended_by_itself);
  if (down == cluster.nodes.size() && none_remembered) {
    findings.push_back({Severity::kNote, "the cluster is down", "", process::Command({"up"})});
    return;
  }
  for (const control::NodePicture& node : cluster.nodes) {
    if (std::ranges::find(refusing, node.id) == refusing.end()) CheckNode(launcher, node, findings);
  }
  if (cluster.compute == ProcessState::kDown) {
    findings.push_back(ProblemFinding("compute is down",
                                      "volume " + launcher.record().volume + " has no writer",
                                      process::Command({"restart", "compute"})));
  }
  if (cluster.compute == ProcessState::kPaused) {
    findings.push_back(ProblemFinding(cluster.writer + " is paused", "SIGSTOP",
                                      process::Command({"resume", cluster.writer})));
  }
  for (const control::ComputePicture& compute : cluster.computes) {
    const std::string& id = compute.record.id;
    if (id == cluster.writer || compute.role == "writer" || compute.role == "standby") continue;
    findings.push_back(ProblemFinding(
        absl::StrCat(id, " is ", compute.role), "it cannot take over from a lost writer",
        process::Command({compute.role == "paused" ? "resume" : "restart", id})));
  }
}

void CheckFaults(const launcher::Launcher& launcher, const control::ClusterStatus& cluster,
                 Findings& findings) {
  const size_t down =
      std::ranges::count(cluster.nodes, NodeState::kDown, &control::NodePicture::state);
  if (launcher.record().faults && down < cluster.nodes.size() &&
      launcher.StateOf(launcher::kRelay) == ProcessState::kDown) {
    findings.push_back(ProblemFinding("the relay of this test cluster is down",
                                      "its processes cannot reach each other",
                                      process::Command({"up"})));
  }
  for (const std::string& fault : launcher::InWords(cluster.faults)) {
    findings.push_back(
        {Severity::kNote, fault, "this fault was injected", process::Command({"heal"})});
  }
}

void CheckStrays(const launcher::Launcher& launcher, Findings& findings) {
  for (const launcher::FolderProcess& stray : launcher.dir().Strays()) {
    if (stray.name.starts_with(launcher::kSupervisorPrefix)) continue;  // see CheckServers
    if (const auto failed = launcher::FailedMountOf(stray.identity)) {
      findings.push_back(ProblemFinding(
          absl::StrCat("the mount of ", failed->volume, " at ", failed->folder, " has failed"),
          failed->reason, process::Command({"umount", failed->folder})));
      continue;
    }
    const pid_t pid = stray.identity.pid;
    findings.push_back(ProblemFinding(
        absl::StrCat("pid ", pid, " runs in this directory as '", stray.name, "'"),
        "it was not started by hexad",
        absl::StrCat("kill ", pid, ", or stop it with the cluster: ", process::Command({"down"}))));
  }
}

void CheckPorts(const launcher::Launcher& launcher, Findings& findings) {
  for (const std::string& process : launcher::AllProcesses(launcher.record())) {
    if (process == launcher::kBench) continue;  // it looks for itself
    if (auto taken = launcher.TakenPortOf(process)) {
      findings.push_back(
          ProblemFinding(std::move(taken->what), std::move(taken->why), std::move(taken->next)));
    }
  }
}

// Only notes, or any user could make doctor fail.
void CheckRefusedUsers(const launcher::Launcher& launcher, Findings& findings) {
  for (const launcher::RefusedUser& refused : launcher::RefusedUsers(launcher.dir().folder())) {
    findings.push_back(
        {Severity::kNote, refused.story.what, refused.story.why, refused.story.next});
  }
}

// What brings a write quorum back. To start what runs already would change nothing.
std::string WayToAQuorum(const control::VolumeSlack& slack, const control::ClusterStatus& cluster) {
  if (std::ranges::count(cluster.waits, control::RepairWait::For::kRecover,
                         &control::RepairWait::what) > 0) {
    return process::Command({"recover"});
  }
  if (slack.full != 0) return "free space on their disks; writes resume automatically";
  const bool some_can_start =
      std::ranges::any_of(cluster.nodes, [](const control::NodePicture& node) {
        return node.state == NodeState::kDown || node.state == NodeState::kPaused;
      });
  return some_can_start
             ? absl::StrCat("bring nodes back: ", process::Command({"up"}),
                            "; if they are permanently lost: ", process::Command({"recover"}))
             : "fix the node problems above; writes resume automatically";
}

void CheckRepairs(const control::ClusterStatus& cluster, Findings& findings) {
  for (const control::NodePicture& node : cluster.nodes) CheckRepairOf(node, findings);
  for (const control::WaitText& wait : control::WaitsInWords(cluster))
    findings.push_back(FindingOf(wait));
  for (const control::NodePicture& node : cluster.nodes) {
    if (!node.slow) continue;
    const control::SlowText slow = control::SlowInWords(node);
    findings.push_back(
        {Severity::kNote, slow.what, slow.figure,
         absl::StrCat("commits do not wait for it while four others are fast; if it stays slow: ",
                      process::Command({"replace", node.id, "--dry-run"}))});
  }
}

void CheckVolumes(const control::ClusterStatus& cluster, Findings& findings) {
  for (const control::VolumePicture& volume : cluster.volumes) {
    const control::VolumeSlack slack = control::SlackOf(volume, cluster);
    if (!slack.can_write && !volume.vanished) {
      const std::string full =
          slack.full == 0 ? "" : absl::StrCat(", ", slack.full, " of them with a full disk");
      findings.push_back(ProblemFinding(
          absl::StrCat("volume ", volume.name, " cannot write"),
          absl::StrCat(slack.up, " of ", slack.of,
                       slack.quorum_responds ? " copies are healthy" : " copies are up", full,
                       ", and ", slack.write_need, " must acknowledge a write",
                       slack.can_read ? "" : "; too few even to read"),
          WayToAQuorum(slack, cluster)));
    }
    if (volume.role == NameOf(quorum::VolumeRole::kRestoring)) {
      findings.push_back(
          {Severity::kNote, absl::StrCat("volume ", volume.name, " is not completely restored"),
           "its restore is still running, or was interrupted",
           "repeat the restore, or: " + process::Command({"volume", "drop", volume.name})});
    }
    if (volume.mode == "fenced" || volume.mode == "read-only") {
      // A fenced writer never writes again; without a write quorum it goes on by itself once nodes
      // are back, and a restart would only lose what it has in memory.
      findings.push_back(ProblemFinding(
          absl::StrCat("volume ", volume.name, " is ", volume.mode, " at ", volume.writer),
          volume.reason,
          volume.mode == "fenced"
              ? process::Command({"restart", cluster.writer})
              : "writes resume automatically once a write quorum is available"));
    }
  }
}

control::ClusterStatus LookForDoctor(const launcher::Launcher& launcher) {
  control::ClusterStatus cluster = launcher::LookUntil(launcher, [](const auto& seen) {
    return std::ranges::all_of(seen.unhealthy, [](const control::UnhealthyCopy& copy) {
      return copy.IsHealing() || copy.state == control::CopyState::kFull ||
             copy.state == control::CopyState::kDamaged;
    });
  });
  FindRoles(launcher, cluster);
  AddCopyCommands(cluster.jobs);
  return cluster;
}

void CheckJobs(const control::JobsPicture& jobs, Findings& findings) {
  if (!jobs.error.empty()) {
    findings.push_back({Severity::kNote, "backups and mirrors were not checked", jobs.error, ""});
  }
  for (const control::JobStatus& job : jobs.all) {
    const control::JobHealth text = DescribeJob(job, jobs);
    for (const process::Problem& problem : text.problems) {
      findings.push_back(ProblemFinding(problem.what, problem.why, problem.next));
    }
    for (const process::Problem& note : text.notes) {
      findings.push_back({Severity::kNote, note.what, note.why, note.next});
    }
  }
}

void CheckStorage(const control::ClusterStatus& cluster, Findings& findings) {
  CheckHealth(cluster, findings);
  if (cluster.UpNodes().empty()) return;
  CheckRepairs(cluster, findings);
  CheckVolumes(cluster, findings);
  CheckServers(cluster, findings);
  CheckJobs(cluster.jobs, findings);
}

Findings Examine(launcher::Launcher& launcher) {
  if (const absl::Status idle = launcher.dir().CheckNotRecovering(); !idle.ok()) {
    // Every other finding would follow from it, and advise a command that is refused.
    const process::Problem story = process::ProblemOf(idle);
    return {ProblemFinding(story.what, story.why, story.next)};
  }
  Findings findings;
  if (access(launcher.dir().rebuilding_file().c_str(), F_OK) == 0) {
    findings.push_back(
        {Severity::kNote, "a recovery has not written its report",
         "it is still rebuilding volumes, or was interrupted; the cluster can be used",
         process::Command({"recover"})});
  }
  const control::ClusterStatus cluster = LookForDoctor(launcher);
  CheckPrograms(launcher, findings);
  CheckLimits(launcher, findings);
  CheckProcesses(launcher, cluster, findings);
  CheckFaults(launcher, cluster, findings);
  CheckStrays(launcher, findings);
  CheckPorts(launcher, findings);
  CheckRefusedUsers(launcher, findings);
  CheckStorage(cluster, findings);
  return findings;
}

}  // namespace hexad::cli
