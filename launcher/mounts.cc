#include "launcher/mounts.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "launcher/faults.h"
#include "launcher/machine/failed_mounts.h"
#include "process/messages/explain.h"
#include "process/mount_table.h"
#include "process/read_file.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;

constexpr char kMountsFolder[] = "mounts";
constexpr char kNoLastWords[] = "it was killed";
constexpr process::Millis kServeTimeout{
    25'000};  // an opening may wait for a writer that has just ended
constexpr process::Millis kKillTimeout{5'000};
constexpr process::Millis kStopTimeout{75'000};

// In the process's own mount namespace. A failed mount looks the same in the table, and may be replaced
// at any moment, so the table is read on both sides of the probe.
bool HasMounted(pid_t pid, const std::string& folder, const std::string& volume) {
  const auto is_listed = [&] {
    const auto top = hexad::process::MountTable::Of(pid).At(folder);
    return top.has_value() && top->is_hexad() && top->source == volume;
  };
  return is_listed() && !hexad::process::HasFailed(absl::StrCat("/proc/", pid, "/root", folder)) &&
         is_listed();
}

absl::Status CheckMountPointIsFree(const ClusterDir& dir, const std::string& folder) {
  const auto top = hexad::process::MountTable::Of().At(folder);
  if (!top.has_value() || !top->is_hexad()) return absl::OkStatus();
  // A paused mount would not answer the probe.
  const bool is_ours = FindMount(dir, folder).has_value();
  if (!is_ours && hexad::process::HasFailed(folder)) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat("cannot mount at ", folder),
       absl::StrCat("volume ", top->source, " is mounted there"),
       is_ours ? process::Command({"umount", folder}) : "choose another directory"});
}

// Clears what a mount has left behind, if it failed or was killed while being stopped.
absl::Status ClearMountPoint(const ClusterDir& dir, const std::string& folder) {
  for (const FailedMount& failed : FailedMountsIn(dir.folder())) {
    if (failed.folder != folder) continue;
    RETURN_IF_ERROR(ClearFailedMount(failed));
  }
  return hexad::process::DetachFailedMounts(folder);
}

// The value of a flag that the process was started with.
std::string FlagOf(pid_t pid, const std::string& flag) {
  const std::vector<std::string> words = ArgumentsOf(pid);
  const auto end = std::ranges::find(words, "--");  // the rest is its command
  const auto found = std::find(words.begin(), end, flag);
  return found == end || found + 1 == end ? "" : *(found + 1);
}

// Each mount of that name appends a line at its end: "PID:", and what went wrong.
std::string EndFile(const ClusterDir& dir, const std::string& name) {
  return absl::StrCat(dir.folder(), "/pids/", name, ".end");
}

// Empty: all that was written is durable.
std::string TroubleAtTheEnd(const ClusterDir& dir, const Mount& mount) {
  const std::string lines = hexad::process::ReadFile(EndFile(dir, mount.name)).value_or("");
  std::string trouble = kNoLastWords;
  for (absl::string_view line : absl::StrSplit(lines, '\n')) {
    if (absl::ConsumePrefix(&line, absl::StrCat(mount.process.pid, ":")))
      trouble = std::string(line);
  }
  return trouble;
}

// What hexad-mount said last, which is why it ended.
std::string LastWords(const LocalCluster& launcher, const std::string& name) {
  const std::string line = launcher.LastLogLines(name, 1);
  return std::string(absl::StripPrefix(line, "hexad-mount: "));
}

// NOT_FOUND would say that it has just ended by itself, which is what was asked for.
void Tell(const Mount& mount, int signal) {
  Signal(mount.process, signal).IgnoreError();
  Signal(mount.process, SIGCONT).IgnoreError();
}

absl::Status AwaitEnd(const Mount& mount, process::Millis patience) {
  return process::WaitUntil(
      {absl::StrCat("the mount of ", mount.name, " to exit"), patience,
       process::Command({"logs", mount.name})},
      [&]() -> absl::StatusOr<bool> { return StateOf(mount.process) == ProcessState::kDown; });
}

absl::Status Kill(const Mount& mount) {
  Tell(mount, SIGKILL);
  return AwaitEnd(mount, kKillTimeout);
}

// What a mount that was told to end comes to.
absl::Status SeeItEnd(LocalCluster& launcher, const Mount& mount, process::Millis patience) {
  absl::Status ended = AwaitEnd(mount, patience);
  const bool killed = absl::IsDeadlineExceeded(ended);
  if (killed) ended = Kill(mount);
  if (!ended.ok()) return ended;
  absl::Status stored = ForgetMount(launcher.dir(), mount);
  if (!stored.ok()) {
    const absl::Status cleared = ClearMountPoint(launcher.dir(), mount.folder);
    if (!cleared.ok()) launcher.options().say(std::string(cleared.message()));
  }
  if (killed) {
    return process::Failed(
        absl::StatusCode::kDataLoss,
        {absl::StrCat("the mount of ", mount.name, " did not exit and was killed"),
         "only writes that were never synced may be lost", process::Command({"logs", mount.name})});
  }
  if (stored.ok()) launcher.options().say(absl::StrCat(mount.name, " unmounted"));
  return stored;
}

}  // namespace

std::string MountPointOf(const std::string& folder) {
  std::string path = fs::absolute(folder).lexically_normal().string();
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  std::error_code error;
  if (fs::path real = fs::canonical(path, error); !error) return real;
  const fs::path above = fs::canonical(fs::path(path).parent_path(), error);
  return error ? path : (above / fs::path(path).filename()).string();
}

std::string NameOf(const MountSpec& spec) {
  return spec.at ? absl::StrCat(spec.volume, "@", spec.at->value()) : spec.volume;
}

absl::StatusOr<std::string> MountFolder(const ClusterDir& dir, const std::string& name) {
  std::string folder = absl::StrCat(dir.folder(), "/", kMountsFolder, "/", name);
  std::error_code error;
  fs::create_directories(folder, error);
  // What a killed mount leaves is there and cannot be looked at; hexad-mount clears it away.
  if (!error || error == std::errc::not_connected) return folder;
  return process::Failed(
      absl::StatusCode::kPermissionDenied,
      {absl::StrCat("cannot create the directory ", folder), error.message(), ""});
}

absl::Status CheckMayMount(const LocalCluster& launcher, const MountSpec& spec) {
  RETURN_IF_ERROR(launcher.dir().CheckNotRecovering());
  const ClusterRecord& record = launcher.record();
  const ProcessNames others = AllProcesses(record);
  if (std::ranges::count(others, spec.volume) != 0 || spec.volume == kRelay) {
    return process::Refused(
        {absl::StrCat("volume ", spec.volume, " cannot be mounted"),
         "a mount is named after its volume, and another process of this cluster has that name",
         absl::StrCat("use a volume of another name: ",
                      process::Command({"volume", "create", "files", "--page-size", "8192"}))});
  }
  const Mount known = DescribeMount(launcher.dir(), NameOf(spec));
  // Even by force: two mounts cannot show in one folder.
  const bool is_in_the_way = !spec.hidden && known.folder == MountPointOf(spec.folder);
  if (known.state != ProcessState::kDown && (!spec.force || is_in_the_way)) {
    return process::Refused({absl::StrCat("volume ", known.name, " is mounted already"),
                             absl::StrCat("at ", known.folder, ", by pid ", known.process.pid),
                             known.serves.empty()
                                 ? process::Command({"umount", known.name})
                                 : process::Command({known.serves, known.name, "--stop"})});
  }
  if (!spec.hidden) {
    RETURN_IF_ERROR(CheckMountPointIsFree(launcher.dir(), MountPointOf(spec.folder)));
  }
  if (spec.at || spec.force) return absl::OkStatus();
  const std::vector<std::string> opened = VolumesToOpen(record);
  const bool by_compute =
      std::ranges::count(opened, spec.volume) != 0 && launcher.WriterState() != ProcessState::kDown;
  if (!by_compute && launcher.BenchVolume() != spec.volume) return absl::OkStatus();
  return process::Refused(
      {absl::StrCat("volume ", spec.volume, " has a writer, the ", by_compute ? kCompute : kBench),
       by_compute ? "it is reserved for the built-in SQL database"
                  : "a second writer would fence it permanently",
       absl::StrCat("use another volume: ",
                    process::Command({"volume", "create", "files", "--page-size", "8192"}))});
}

absl::StatusOr<std::vector<std::string>> MountCommand(const LocalCluster& launcher,
                                                      const MountSpec& spec) {
  const ClusterDir& dir = launcher.dir();
  const std::string name = NameOf(spec);
  if (launcher.record().faults) {
    RETURN_IF_ERROR(PrepareFaults(dir, name));
  } else if (absl::Status written = dir.EnsureTopologyFile(); !written.ok()) {
    return written;
  }
  std::vector<std::string> command = {launcher.options().bin_dir + "/hexad-mount",
                                      "--topology",
                                      TopologyFileOf(dir, name),
                                      "--volume",
                                      spec.volume,
                                      "--dir",
                                      MountPointOf(spec.folder),
                                      "--log-level",
                                      spec.log_level,
                                      "--end-file",
                                      EndFile(dir, name)};
  std::error_code absent;
  fs::remove(EndFile(dir, name), absent);
  if (!dir.tls_dir().empty()) command.insert(command.end(), {"--tls", dir.tls_dir()});
  if (!spec.serves.empty()) command.insert(command.end(), {"--serves", spec.serves});
  if (!spec.lineage_file.empty()) {
    command.insert(command.end(), {"--lineage-file", spec.lineage_file});
  }
  if (spec.at) command.insert(command.end(), {"--at", absl::StrCat(spec.at->value())});
  if (!spec.at) {
    command.insert(command.end(), {"--epoch-file", EpochFile(dir, name)});
  }
  if (spec.metrics_port != 0) {
    command.insert(command.end(), {"--metrics", absl::StrCat("127.0.0.1:", spec.metrics_port)});
  }
  if (spec.volume_id != 0)
    command.insert(command.end(), {"--volume-id", absl::StrCat(spec.volume_id)});
  if (spec.hidden) command.emplace_back("--private");
  if (spec.syncs_on_close) command.emplace_back("--sync-on-close");
  if (spec.pauses_syncs) command.emplace_back("--pause-syncs");
  if (spec.use_reserve) command.emplace_back("--use-reserve");
  launcher.record().cache.With(spec.cache).OrInDirectory(dir.folder()).AppendFlagsTo(command);
  if (spec.lease) command.emplace_back("--lease");
  if (spec.force) command.emplace_back("--force");
  if (!spec.user.empty()) command.insert(command.end(), {"--as", spec.user});
  if (!spec.command.empty()) {
    command.emplace_back("--");
    command.insert(command.end(), spec.command.begin(), spec.command.end());
  }
  return command;
}

absl::StatusOr<Mount> StartMount(LocalCluster& launcher, const MountSpec& spec) {
  RETURN_IF_ERROR(CheckMayMount(launcher, spec));
  ASSIGN_OR_RETURN(const auto command, MountCommand(launcher, spec));
  const ClusterDir& dir = launcher.dir();
  const std::string name = NameOf(spec);
  const Mount before = DescribeMount(dir, name);  // with `force` it may run, and outlive this one
  Mount mount{
      .name = name, .folder = MountPointOf(spec.folder), .process = {}, .serves = spec.serves};
  ASSIGN_OR_RETURN(auto identity, Spawn({command, dir.log_file(name), EnvironmentOf(launcher, name),
                                         dir.folder()}));
  mount.process = std::move(identity);
  if (!spec.at) mount.process.writes_to = spec.volume;
  if (absl::Status kept = dir.Remember(name, mount.process); !kept.ok()) {
    Signal(mount.process, SIGKILL).IgnoreError();  // nobody would find it again
    return kept;
  }
  absl::Status serving = process::WaitUntil(
      {absl::StrCat("volume ", name, " to be mounted at ", spec.folder), kServeTimeout,
       process::Command({"logs", name}), launcher.options().interrupted},
      [&]() -> absl::StatusOr<bool> {
        if (HasMounted(mount.process.pid, mount.folder, spec.volume)) return true;
        if (StateOf(mount.process) != ProcessState::kDown) return false;
        return process::Failed(absl::StatusCode::kAborted,
                               {absl::StrCat("volume ", name, " is not mounted"),
                                LastWords(launcher, name), process::Command({"logs", name})});
      });
  if (!serving.ok()) {
    Kill(mount).IgnoreError();
    if (StateOf(before.process) == ProcessState::kDown) {
      dir.Forget(name);
    } else {
      dir.Remember(name, before.process).IgnoreError();  // `serving` is the error to tell
    }
    return serving;
  }
  // A fenced mount serves cached files until its next heartbeat is rejected.
  if (!spec.at && before.state == ProcessState::kUp && !AwaitEnd(before, kKillTimeout).ok()) {
    launcher.options().say(absl::StrCat("the fenced mount at ", before.folder,
                                        " still runs and may show stale files"));
  }
  mount.state = ProcessState::kUp;
  return mount;
}

Mount DescribeMount(const ClusterDir& dir, const std::string& name) {
  Mount mount{.name = name, .folder = {}, .process = {}};
  if (const auto identity = dir.Remembered(name)) mount.process = *identity;
  mount.state = StateOf(mount.process);
  if (mount.state == ProcessState::kDown) return mount;
  mount.folder = FlagOf(mount.process.pid, "--dir");
  mount.serves = FlagOf(mount.process.pid, "--serves");
  return mount;
}

std::string EpochFile(const ClusterDir& dir, const std::string& volume) {
  return absl::StrCat(dir.folder(), "/pids/", volume, ".epoch");
}

std::vector<Mount> MountsOf(const ClusterDir& dir) {
  std::vector<Mount> mounts;
  for (const std::string& name : MountNames(dir)) {
    Mount mount = DescribeMount(dir, name);
    if (mount.state != ProcessState::kDown) mounts.push_back(std::move(mount));
  }
  return mounts;
}

std::optional<Mount> FindMount(const ClusterDir& dir, const std::string& name_or_folder) {
  for (Mount& mount : MountsOf(dir)) {
    if (mount.name == name_or_folder || mount.folder == MountPointOf(name_or_folder)) {
      return std::move(mount);
    }
  }
  return std::nullopt;
}

absl::Status StopMount(LocalCluster& launcher, const Mount& mount, process::Millis patience) {
  Tell(mount, SIGTERM);
  return SeeItEnd(launcher, mount, patience);
}

absl::Status ForgetMount(const ClusterDir& dir, const Mount& mount) {
  const std::string trouble = TroubleAtTheEnd(dir, mount);
  dir.Forget(mount.name);
  std::error_code absent;
  fs::remove(EndFile(dir, mount.name), absent);
  if (trouble.empty()) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kDataLoss,
      {absl::StrCat("the mount of ", mount.name, " has exited, and unsynced writes may be lost"),
       trouble, process::Command({"logs", mount.name})});
}

absl::Status StopMounts(LocalCluster& launcher) {
  const std::vector<Mount> mounts = MountsOf(launcher.dir());
  for (const Mount& mount : mounts) Tell(mount, SIGTERM);
  absl::Status first;
  for (const Mount& mount : mounts) {
    const absl::Status ended = SeeItEnd(launcher, mount, kStopTimeout);
    if (first.ok()) first = ended;
  }
  for (const std::string& name : MountNames(launcher.dir())) launcher.dir().Forget(name);
  return first;
}

}  // namespace hexad::launcher
