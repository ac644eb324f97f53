#include "cli/doctor.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/data_folders.h"
#include "cli/format.h"
#include "cli/jobs/job_text.h"
#include "cli/past.h"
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

process::Problem AmnesiaOf(const launcher::Launcher& launcher, const control::NodePicture& node) {
  const std::string folder = launcher.dir().data_folder(node.id);
  if (node.other_cluster != 0) {
    return {node.id + " is amnesiac: its disk belongs to another cluster",
            absl::StrCat(
                folder, " belongs to cluster ", absl::Hex(node.other_cluster, absl::kZeroPad16),
                ", or was left behind by hexad recover; it does not count toward any quorum"),
            absl::StrCat("move that directory away if you need it, then: ",
                         process::Command({"wipe", node.id}))};
  }
  return {
      node.id + " is amnesiac",
      absl::StrCat(folder,
                   " was deleted or replaced, and the empty disk has not joined the cluster; it "
                   "does not count toward any quorum"),
      absl::StrCat(process::Command({"up"}), " adds it and rebuilds it from its peers")};
}

// What the node's log and its directory add to its state.
std::optional<process::Problem> DiagnoseNode(const launcher::Launcher& launcher,
                                             const control::NodePicture& node) {
  using process::Problem;
  const std::string& id = node.id;
  const std::string wipe = process::Command({"wipe", id}) + " (rebuilds it from its peers)";
  const std::string restart = process::Command({"restart", id});
  const std::string refusal = node.state == NodeState::kDown ? WhyRefused(launcher, id) : "";
  if (!refusal.empty()) {
    return Problem{
        id + " refuses to start on unverified data",
        absl::StrCat("it stopped after a failed write (", refusal,
                     "), and its data has not been verified since"),
        absl::StrCat(process::Command({"doctor", "--accept", id}),
                     " (verifies the data and, if it is intact, allows the node to start), or ",
                     wipe)};
  }
  if (node.ended_by_itself) {
    const std::string why = "its log ends with: " + launcher.LastLogLines(id, 2);
    if (absl::StrContains(why, kLostSyncedWritesCode))
      return Problem{id + " exited unexpectedly: its store has failed permanently", why, wipe};
    return Problem{id + " exited unexpectedly", why, "fix the error in its log, then: " + restart};
  }
  if (node.state == NodeState::kUp && node.disk_full) {
    return Problem{
        id + " cannot write: its disk is full or rejects writes",
        "it serves reads, and needs a quarter of its reserve free to write; its log ends with: " +
            launcher.LastLogLines(id, 1),
        "free space or fix the disk; the node resumes automatically"};
  }
  if (node.state == NodeState::kSilent) {
    return Problem{absl::StrCat(id, " (pid ", node.pid, ") does not respond"),
                   "its process is running, but a status request timed out",
                   absl::StrCat(process::Command({"logs", id}), "; ", restart)};
  }
  if (node.state == NodeState::kAmnesiac && !node.rollback) return AmnesiaOf(launcher, node);
  return std::nullopt;
}

void CheckPrograms(const launcher::Launcher& launcher, control::Problems& problems) {
  for (const char* program : {"hexad-storage-node", "hexad-compute"}) {
    const std::string path = absl::StrCat(launcher.options().bin_dir, "/", program);
    if (access(path.c_str(), X_OK) == 0) continue;
    problems.push_back({absl::StrCat(path, " is missing"),
                        "all Hexad programs must be in the same directory",
                        "build Hexad (cluster-scripts/build), or install it again"});
  }
}

void CheckLimits(const launcher::Launcher& launcher, control::Problems& problems) {
  rlimit descriptors{};
  getrlimit(RLIMIT_NOFILE, &descriptors);
  if (descriptors.rlim_max < kWantedDescriptors) {
    problems.push_back({absl::StrCat("at most ", descriptors.rlim_max, " open files per process"),
                        absl::StrCat("many connections or files need ", kWantedDescriptors),
                        absl::StrCat("ulimit -n ", kWantedDescriptors), process::Severity::kNote});
  }
  std::error_code error;
  const fs::space_info space = fs::space(launcher.dir().folder(), error);
  if (!error && space.available < kWantedDiskBytes) {
    const uint64_t reserve = quorum::ReserveOfFileSystem(space.capacity);
    problems.push_back(
        {absl::StrCat(Bytes(space.available), " of disk space left"),
         "six copies of everything are kept under " + launcher.dir().shown(),
         "free disk space; volumes stop growing below " + Bytes(reserve),
         space.available <= reserve ? process::Severity::kProblem : process::Severity::kNote});
  }
}

void CheckFaults(const launcher::Launcher& launcher, const control::ClusterStatus& cluster,
                 control::Problems& problems) {
  const size_t down =
      std::ranges::count(cluster.nodes, NodeState::kDown, &control::NodePicture::state);
  if (launcher.record().faults && down < cluster.nodes.size() &&
      launcher.StateOf(launcher::kRelay) == ProcessState::kDown) {
    problems.push_back({"the relay of this test cluster is down",
                        "its processes cannot reach each other", process::Command({"up"})});
  }
  for (const std::string& fault : launcher::InWords(cluster.faults)) {
    problems.push_back(
        {fault, "this fault was injected", process::Command({"heal"}), process::Severity::kNote});
  }
}

void CheckPorts(const launcher::Launcher& launcher, control::Problems& problems) {
  for (const std::string& process : launcher::AllProcesses(launcher.record())) {
    if (process == launcher::kBench) continue;  // it looks for itself
    if (const auto taken = launcher.TakenPortOf(process)) problems.push_back(*taken);
  }
}

// Only notes, or any user could make doctor fail.
void CheckRefusedUsers(const launcher::Launcher& launcher, control::Problems& problems) {
  for (const launcher::RefusedUser& refused : launcher::RefusedUsers(launcher.dir().folder())) {
    problems.emplace_back(refused.story).severity = process::Severity::kNote;
  }
}

}  // namespace

void CheckStrays(const launcher::Launcher& launcher, control::Problems& problems) {
  for (const launcher::FolderProcess& stray : launcher.dir().Strays()) {
    if (stray.name.starts_with(launcher::kSupervisorPrefix))
      continue;  // its server's status has it
    if (const auto failed = launcher::FailedMountOf(stray.identity)) {
      problems.push_back(
          {absl::StrCat("the mount of ", failed->volume, " at ", failed->folder, " has failed"),
           failed->reason, process::Command({"umount", failed->folder})});
      continue;
    }
    const pid_t pid = stray.identity.pid;
    problems.push_back({absl::StrCat("pid ", pid, " runs in this directory as '", stray.name, "'"),
                        "it was not started by hexad",
                        absl::StrCat("kill ", pid, ", or stop it with the cluster: ",
                                     process::Command({"down"}))});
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

control::Problems Examine(launcher::Launcher& launcher) {
  if (const absl::Status idle = launcher.dir().CheckNotRecovering(); !idle.ok()) {
    // Every other problem would follow from it, and advise a command that is refused.
    return {process::ProblemOf(idle)};
  }
  control::Problems problems;
  if (access(launcher.dir().rebuilding_file().c_str(), F_OK) == 0) {
    problems.push_back(
        {"a recovery has not written its report",
         "it is still rebuilding volumes, or was interrupted; the cluster can be used",
         process::Command({"recover"}), process::Severity::kNote});
  }
  control::ClusterStatus cluster = LookForDoctor(launcher);
  for (const control::NodePicture& node : cluster.nodes) {
    if (const auto diagnosis = DiagnoseNode(launcher, node))
      cluster.diagnoses[node.id] = *diagnosis;
  }
  CheckPrograms(launcher, problems);
  CheckLimits(launcher, problems);
  control::AppendProblems(problems, control::FindProblems(cluster));
  CheckFaults(launcher, cluster, problems);
  CheckStrays(launcher, problems);
  CheckPorts(launcher, problems);
  CheckRefusedUsers(launcher, problems);
  return problems;
}

}  // namespace hexad::cli
