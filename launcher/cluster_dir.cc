#include "launcher/cluster_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "absl/strings/str_cat.h"
#include "launcher/machine/data_directory.h"
#include "launcher/machine/ports.h"
#include "launcher/machine/runner_name.h"
#include "launcher/record_json.h"
#include "process/messages/explain.h"
#include "process/read_file.h"
#include "process/status_macros.h"
#include "process/write_file.h"
#include "topology/topology.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;

// Everything that is ours besides cluster.json, topology.toml and lock. "floor" is what a killed
// `hexad bench write --with-floor` leaves.
constexpr const char* kMadeFolders[] = {"pids", "data", "logs"};
constexpr const char* kFloorFolder = "floor";
constexpr const char* kFaultsFolder = "faults";
constexpr const char* kTemporaryFolder = "temporary";

constexpr auto kLockTimeout = std::chrono::seconds(30);

std::string Absolute(const std::string& folder) {
  const std::string path = fs::absolute(folder).lexically_normal().string();
  return path.size() > 1 && path.back() == '/' ? path.substr(0, path.size() - 1) : path;
}

std::string RecordFile(const std::string& folder) { return folder + "/cluster.json"; }

std::string Loopback(int port) { return absl::StrCat("127.0.0.1:", port); }

absl::Status CannotMake(const std::string& folder, const std::string& why) {
  return process::Failed(
      absl::StatusCode::kPermissionDenied,
      {absl::StrCat("cannot create the directory ", folder), why, "choose another one: --dir DIR"});
}

// Of a file that WriteFileAtomically was about to make, or is making just now.
bool IsDraft(const std::string& name) {
  return name.starts_with("topology.toml.new.") || name.starts_with("cluster.json.new.") ||
         name.starts_with("port-blocks.new.") || name.starts_with("faults.jsonl.new.");
}

bool IsUnusedDisk(const fs::path& directory) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(directory, error)) {
    if (entry.path().filename() != "lost+found") return false;
  }
  return !error;
}

// A beginning that was cut short has our parts, in them nothing, and no cluster.json yet. A floor
// may be left, too: it holds no data of a cluster.
bool EmptyOrHalfMade(const fs::path& folder) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    const std::string name = entry.path().filename();
    if (name == "topology.toml" || name == "lock" || name == kFloorFolder) continue;
    if (IsDraft(name) || name == "lost+found") continue;
    if (name == "data") {  // the nodes' disks may be mounted already
      if (!std::ranges::all_of(StoreFilesIn(entry.path(), error), IsUnusedDisk) || error)
        return false;
      continue;
    }
    const bool ours = std::ranges::count(kMadeFolders, name) != 0;
    if (!ours || !fs::is_empty(entry.path(), error) || error) return false;
  }
  return !error;
}

// Ports may change, and nodes may be added, while a command waits for another one.
bool IsSameCluster(const ClusterRecord& a, const ClusterRecord& b) {
  return (a.cluster == b.cluster || a.cluster == 0 || b.cluster == 0) &&
         std::ranges::equal(a.Founders().nodes, b.Founders().nodes,
                            [](const NodeRecord& one, const NodeRecord& other) {
                              return one.id == other.id && one.az == other.az;
                            });
}

// A folder may become a cluster's if it does not exist yet, or has nothing in it.
absl::Status CheckUsable(const std::string& folder, const std::string& shown) {
  std::error_code error;
  if (!fs::exists(folder, error)) return absl::OkStatus();
  // In this order: another command may finish making the cluster while the folder is listed.
  if (fs::is_directory(folder, error) && EmptyOrHalfMade(folder)) return absl::OkStatus();
  if (fs::exists(RecordFile(folder), error)) {
    return process::Failed(
        absl::StatusCode::kAlreadyExists,
        {absl::StrCat(shown, " already holds a cluster"), "", process::Command({"up"})});
  }
  return process::Failed(absl::StatusCode::kFailedPrecondition,
                         {absl::StrCat(shown, " is not a Hexad cluster and not empty"),
                          "it has no cluster.json, so hexad leaves it untouched",
                          "choose another directory: --dir DIR"});
}

void ChoosePorts(int block, bool nodes_too, ClusterRecord& record) {
  record.port_block = block;
  for (size_t i = 0; i < record.nodes.size(); ++i) {
    const int index = static_cast<int>(i);
    if (nodes_too) record.nodes[i].address = Loopback(NodePort(block, index));
    record.nodes[i].metrics = Loopback(NodeMetricsPort(block, index));
  }
  record.compute_address = Loopback(ComputePort(block));
  record.compute_metrics = Loopback(ComputeMetricsPort(block));
  record.compute_sql = Loopback(ComputeSqlPort(block));
  record.bench_metrics = Loopback(BenchMetricsPort(block));
}

absl::Status NoClusterIn(const std::string& shown) {
  process::Problem story{"no cluster in " + shown, "", "start one: " + process::Command({"up"})};
  if (access("/etc/hexad/topology.toml", F_OK) == 0) {
    story.why =
        "this host has joined a cluster, which is managed with --dir on the machine where hexad "
        "init ran";
    story.next = "to check it from here, as root: " +
                 process::Command({"status", "--wait", "--timeout", "5s", "--topology",
                                   "/etc/hexad/topology.toml"});
    if (access("/etc/hexad/node", F_OK) == 0) story.next += " --tls /etc/hexad/node";
  }
  return process::Failed(absl::StatusCode::kNotFound, story);
}

}  // namespace

ClusterDir::ClusterDir(std::string folder, std::string shown, ClusterRecord record)
    : folder_(std::move(folder)),
      shown_(std::move(shown)),
      record_(std::move(record)),
      open_(std::make_shared<process::UniqueFd>(
          open(folder_.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC))) {
  LookForProcesses();
}

absl::StatusOr<ClusterDir> ClusterDir::Open(const std::string& shown) {
  const std::string folder = Absolute(shown);
  if (!fs::exists(RecordFile(folder))) {
    absl::Status usable = CheckUsable(folder, shown);
    if (usable.ok()) return NoClusterIn(shown);
    if (!absl::IsAlreadyExists(usable)) return usable;  // somebody made one just now
  }
  ASSIGN_OR_RETURN(auto text, hexad::process::ReadFile(RecordFile(folder)));
  auto record = DecodeRecord(text);
  if (!record.ok()) {
    return process::Failed(
        record.status().code(),
        {absl::StrCat("cannot use ", RecordFile(shown)), std::string(record.status().message()),
         "use the version that made it, or another directory: --dir DIR"});
  }
  return ClusterDir(folder, shown, *std::move(record));
}

absl::StatusOr<ClusterDir> ClusterDir::Create(const std::string& shown, ClusterRecord record,
                                              bool choose_ports) {
  const std::string folder = Absolute(shown);
  RETURN_IF_ERROR(CheckUsable(folder, shown));
  std::error_code error;
  fs::create_directories(folder, error);
  if (error) return CannotMake(shown, error.message());
  // Of two that make it at once, the second finds the cluster of the first.
  ClusterDir dir(folder, shown, {});
  ASSIGN_OR_RETURN(const auto lock, dir.Lock());
  RETURN_IF_ERROR(CheckUsable(folder, shown));
  if (!record.on_hosts()) {
    ASSIGN_OR_RETURN(auto block, ClaimPortBlock(folder));
    ChoosePorts(block, choose_ports, record);
  }

  for (const char* part : kMadeFolders) {
    if (record.on_hosts() && part == std::string_view("data")) continue;
    fs::create_directories(fs::path(folder) / part, error);
    if (error) return CannotMake(shown, error.message());
  }
  dir.record_ = record;
  // cluster.json last: with it the folder is a cluster's, and without it nothing was begun.
  absl::Status written = process::WriteFileAtomically(dir.topology_file(),
                                                      topology::FormatTopology(record.Topology()));
  if (written.ok()) written = dir.Save(record);
  if (!written.ok()) return written;
  return dir;
}

absl::Status ClusterDir::CheckNotRecovering() const {
  std::error_code error;
  if (!fs::exists(recovery_file(), error)) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("the recovery of ", shown_, " is not finished"),
       "opening a volume now could expose a partial commit", process::Command({"recover"})});
}

absl::Status ClusterDir::Reload() {
  ASSIGN_OR_RETURN(auto now, Open(shown_));
  if (!IsSameCluster(now.record_, record_)) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {absl::StrCat("the cluster in ", shown_, " was replaced meanwhile"), "",
                            "run the command again"});
  }
  *this = std::move(now);
  return absl::OkStatus();
}

absl::Status ClusterDir::Save(const ClusterRecord& record) {
  record_ = record;
  record_.format = FormatOf(record);
  return process::WriteFileAtomically(RecordFile(folder_), EncodeRecord(record), 0600);
}

std::string ClusterDir::tls_dir() const {
  return record_.on_hosts() && !record_.deployment.insecure ? folder_ + "/admin" : "";
}

std::string ClusterDir::floor_folder() const { return absl::StrCat(folder_, "/", kFloorFolder); }

std::string ClusterDir::temporary_folder(const std::string& server) const {
  return absl::StrCat(folder_, "/", kTemporaryFolder, "/", server);
}

std::string ClusterDir::log_file(const std::string& process) const {
  return absl::StrCat(folder_, "/logs/", process, ".log");
}

absl::Status ClusterDir::EnsureTopologyFile() const {
  const std::string wanted = topology::FormatTopology(record_.Topology());
  if (const auto now = hexad::process::ReadFile(topology_file()); now.ok() && *now == wanted) {
    return absl::OkStatus();
  }
  return process::WriteFileAtomically(topology_file(), wanted);
}

absl::Status ClusterDir::CheckTopologyFile() const {
  // A file that is lost or unreadable says nothing, and EnsureTopologyFile writes it anew.
  const auto written = topology::LoadTopology(topology_file());
  if (!written.ok() || record_.forming != Forming::kFormed) return absl::OkStatus();
  return CheckKeepsMembers(*written, shown_ + "/topology.toml", record_);
}

absl::Status ClusterDir::WriteComputesFile() const {
  std::string lines;
  for (const ComputeRecord& compute : record_.Computes()) {
    absl::StrAppend(&lines, compute.id, " ", compute.address, "\n");
  }
  if (hexad::process::ReadFile(computes_file()).value_or("") == lines) return absl::OkStatus();
  return process::WriteFileAtomically(computes_file(), lines);
}

std::optional<ProcessIdentity> ClusterDir::Remembered(const std::string& process) const {
  const auto text = hexad::process::ReadFile(absl::StrCat(folder_, "/pids/", process, ".json"));
  const auto written = text.ok() ? DecodeIdentity(*text) : text.status();
  const bool runs = written.ok() && launcher::StateOf(*written) != ProcessState::kDown;
  if (runs && WorksIn(written->pid, folder_)) return *written;
  for (const FolderProcess& found : *found_) {
    if (found.name == process && launcher::StateOf(found.identity) != ProcessState::kDown) {
      return found.identity;
    }
  }
  // It ended without being stopped, unless it works for the folder that this one was copied from.
  return written.ok() && !runs ? std::optional(*written) : std::nullopt;
}

ProcessState ClusterDir::StateOf(const std::string& process) const {
  if (record_.HostOf(process) != nullptr) return ProcessState::kUp;
  const auto identity = Remembered(process);
  return identity ? launcher::StateOf(*identity) : ProcessState::kDown;
}

std::vector<FolderProcess> ClusterDir::Strays() const {
  std::vector<std::string> known = AllProcesses(record_);
  known.insert(known.end(), {kRelay, kRunner});
  for (const std::string& mount : MountNames(*this)) known.push_back(mount);
  std::vector<FolderProcess> strays = *found_;
  std::erase_if(strays, [&](const FolderProcess& process) {
    if (launcher::StateOf(process.identity) == ProcessState::kDown) return true;
    return (process.name.starts_with(kSupervisorPrefix) ||
            std::ranges::find(known, process.name) != known.end()) &&
           Remembered(process.name) == process.identity;
  });
  return strays;
}

absl::Status ClusterDir::Remember(const std::string& process,
                                  const ProcessIdentity& identity) const {
  return process::WriteFileAtomically(absl::StrCat(folder_, "/pids/", process, ".json"),
                                      EncodeIdentity(identity));
}

void ClusterDir::Forget(const std::string& process) const {
  fs::remove(absl::StrCat(folder_, "/pids/", process, ".json"));
}

absl::StatusOr<DirLock> ClusterDir::Lock() const {
  const int fd = open((folder_ + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", folder_, "/lock"));
  DirLock lock{process::UniqueFd(fd)};
  const auto deadline = std::chrono::steady_clock::now() + kLockTimeout;
  while (flock(fd, LOCK_EX | LOCK_NB) != 0) {
    if (std::chrono::steady_clock::now() > deadline) {
      return process::WaitedInVain(std::chrono::duration<double>(kLockTimeout).count(),
                                   absl::StrCat("another command that is running in ", shown_),
                                   "see who holds it: fuser " + process::Quoted(folder_ + "/lock"));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return lock;
}

absl::Status ClusterDir::WipeData(const std::string& node) const {
  RETURN_IF_ERROR(CheckNobodyUses(data_folder(node)));
  std::error_code error;
  if (!fs::is_directory(data_folder(node), error)) {
    fs::remove(data_folder(node), error);
  } else {
    for (const fs::path& part : StoreFilesIn(data_folder(node), error)) {
      if (!error) fs::remove_all(part, error);
    }
  }
  if (!error) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kInternal,
      {absl::StrCat("cannot delete ", data_folder(node)), error.message(),
       absl::StrCat("delete it by hand, then: ", process::Command({"restart", node}))});
}

absl::Status ClusterDir::Wipe() {
  for (const NodeRecord& node : record_.nodes) {
    RETURN_IF_ERROR(CheckNobodyUses(data_folder(node.id)));
  }
  if (const std::vector<FolderProcess> at_work = ProcessesIn(folder_); !at_work.empty()) {
    const pid_t pid = at_work.front().identity.pid;
    return process::Failed(absl::StatusCode::kFailedPrecondition,
                           {absl::StrCat("pid ", pid, " is still running in ", shown_),
                            "nothing was deleted", absl::StrCat("kill ", pid)});
  }
  ReleasePortBlock(record_.port_block, folder_);
  for (const int block : ExtraPortBlocks(folder_)) ReleasePortBlock(block, folder_);
  std::error_code error;
  // One by one, and only if nothing is in it: what is mounted there is nobody's to delete.
  for (fs::directory_iterator mounts(folder_ + "/mounts", error), end; !error && mounts != end;
       mounts.increment(error)) {
    std::error_code kept;
    fs::remove(mounts->path(), kept);
  }
  fs::remove(folder_ + "/mounts", error);
  std::vector<std::string> parts;
  for (const auto& entry : fs::directory_iterator(folder_, error)) {
    if (IsDraft(entry.path().filename())) parts.push_back(entry.path().filename());
  }
  // Ours only, so that a file that somebody put beside them survives. cluster.json goes last.
  parts.insert(parts.end(), {"pids", "data", "logs", kFloorFolder, kFaultsFolder, kTemporaryFolder,
                             "faults.jsonl", "recovery", "secrets", "servers", "jobs",
                             "port-blocks", "users", "topology.toml", "lock", "cluster.json"});
  for (const std::string& part : parts) {
    RemoveAllButMountPoints(fs::path(folder_) / part, error);
    if (error) {
      return process::Failed(
          absl::StatusCode::kInternal,
          {absl::StrCat("cannot delete ", shown_, "/", part), error.message(), ""});
    }
  }
  fs::remove(folder_, error);  // fails if something else is in it, which is then kept
  return absl::OkStatus();
}

ProcessNames MountNames(const ClusterDir& dir) {
  ProcessNames others = AllProcesses(dir.record());
  others.insert(others.end(), {kRelay, kRunner});
  ProcessNames names;
  std::error_code error;
  for (fs::directory_iterator files(dir.folder() + "/pids", error), end; !error && files != end;
       files.increment(error)) {
    const fs::path& file = files->path();
    if (file.extension() != ".json" || std::ranges::count(others, file.stem().string()) != 0) {
      continue;
    }
    if (!file.stem().string().starts_with(kSupervisorPrefix)) names.push_back(file.stem());
  }
  for (const std::string& volume : ServerNames(dir)) {
    if (std::ranges::count(names, volume) == 0) names.push_back(volume);
  }
  std::ranges::sort(names);
  return names;
}

ProcessNames ServerNames(const ClusterDir& dir) {
  ProcessNames names;
  std::error_code error;
  for (fs::directory_iterator files(dir.server_folder(""), error), end; !error && files != end;
       files.increment(error)) {
    names.push_back(files->path().filename());
  }
  for (const LegacyServer& server : dir.record().legacy_servers) {
    if (std::ranges::count(names, server.volume) == 0) names.push_back(server.volume);
  }
  std::ranges::sort(names);
  return names;
}

}  // namespace hexad::launcher
