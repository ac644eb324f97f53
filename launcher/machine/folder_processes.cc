#include "launcher/machine/folder_processes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "launcher/machine/runner_name.h"
#include "process/messages/explain.h"
#include "process/unique_fd.h"

namespace hexad::launcher {
namespace {

namespace fs = std::filesystem;

constexpr std::array<const char*, 4> kPrograms = {"hexad-storage-node", "hexad-compute",
                                                  "hexad-mount", "hexad-relay"};

std::string Proc(pid_t pid) { return absl::StrCat("/proc/", pid); }

bool IsSameFolder(const std::string& a, const std::string& b) {
  struct stat one{};
  struct stat other{};
  return stat(a.c_str(), &one) == 0 && stat(b.c_str(), &other) == 0 && one.st_dev == other.st_dev &&
         one.st_ino == other.st_ino;
}

// `open` is what /proc says of a descriptor; what was deleted lies nowhere any more.
bool LiesIn(const std::string& open, const std::string& folder) {
  if (open == folder) return true;
  return open.starts_with(folder + "/") && !open.ends_with(" (deleted)");
}

// Nothing for any other subcommand.
std::optional<std::string> SupervisorNameIn(const std::vector<std::string>& arguments) {
  std::vector<std::string> positional;
  std::string candidate = control::kCompute;
  for (size_t i = 1; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (arguments[i - 1] == "--candidate") {
      candidate = word;
    } else if (word.starts_with("--candidate=")) {
      candidate = word.substr(word.find('=') + 1);
    } else if (arguments[i - 1] == "--replica") {
      candidate = "replica-" + word;  // as in ReplicaId::supervisor
    } else if (word.starts_with("--replica=")) {
      candidate = "replica-" + word.substr(word.find('=') + 1);
    } else if (arguments[i - 1] != "--dir" && !word.starts_with('-')) {
      positional.push_back(word);
    }
  }
  if (positional == std::vector<std::string>{kRunnerAlias}) return kRunner;
  if (positional == std::vector<std::string>{"serve"} &&
      std::ranges::count(arguments, "--endpoint") > 0) {
    return kEndpoint;
  }
  if (positional.size() != 2 || positional[0] != "serve") return std::nullopt;
  return SupervisorName(positional[1], candidate);
}

// What a program of ours is called in its cluster; nothing for any other process.
std::optional<std::string> NameOf(const std::vector<std::string>& arguments) {
  const std::string program = fs::path(arguments.front()).filename();
  if (program == "hexad") return SupervisorNameIn(arguments);
  if (std::ranges::find(kPrograms, program) == kPrograms.end()) return std::nullopt;
  if (program == kPrograms.back()) return kRelay;
  const auto value = [&](const char* flag) {
    const auto found = std::ranges::find(arguments, flag);
    return found == arguments.end() || found + 1 == arguments.end() ? "" : *(found + 1);
  };
  if (program != "hexad-mount") return value("--id");
  if (arguments.size() > 2 && arguments[1] == "--failed") return "failed mount of " + arguments[2];
  // A replica's mount is no writer, and dies with its supervisor.
  const auto command = std::ranges::find(arguments, "--");
  if (std::find(arguments.begin(), command, "--overlay") != command) return std::nullopt;
  const std::string at = value("--at");
  return at.empty() ? value("--volume") : absl::StrCat(value("--volume"), "@", at);
}

// A supervisor or a runner also opens the directories of its mirrors' peers.
bool ServesAnotherFolder(pid_t pid, const std::vector<std::string>& arguments,
                         const std::string& folder) {
  if (fs::path(arguments.front()).filename() != "hexad") return false;
  std::string own = process::kDefaultFolder;
  for (size_t i = 1; i < arguments.size(); ++i) {
    if (arguments[i - 1] == "--dir") own = arguments[i];
    if (arguments[i].starts_with("--dir=")) own = arguments[i].substr(arguments[i].find('=') + 1);
  }
  own = fs::path(Proc(pid)) / "cwd" / own;
  return !IsSameFolder(own, folder) && WorksIn(pid, own);
}

}  // namespace

std::string SupervisorName(const std::string& volume, const std::string& candidate) {
  return absl::StrCat(kSupervisorPrefix, volume, ":", candidate);
}

bool HoldsDeletedStore(pid_t pid) {
  std::error_code error;
  for (fs::directory_iterator at(Proc(pid) + "/fd", error), end; !error && at != end;
       at.increment(error)) {
    std::error_code closed;
    const fs::path name = fs::read_symlink(at->path(), closed).filename();
    if (name == "LOCK") return false;
    if (name == "LOCK (deleted)") return true;
  }
  return false;
}

bool WorksIn(pid_t pid, const std::string& folder) {
  if (IsSameFolder(Proc(pid) + "/cwd", folder)) return true;
  std::error_code error;
  // A process that is ending names no folder any more, and may hold ports and locks for a moment.
  const fs::path works_in = fs::read_symlink(Proc(pid) + "/cwd", error);
  const bool ending = works_in.empty() && error == std::errc::no_such_file_or_directory;
  if (ending && fs::exists(Proc(pid))) return true;
  const std::string whole = fs::canonical(folder, error).string();
  if (error) return false;
  fs::directory_iterator descriptors(Proc(pid) + "/fd", error);
  if (error) {
    // Another user's: of those only the command line can be seen.
    return std::ranges::any_of(ArgumentsOf(pid), [&](const std::string& argument) {
      return argument.starts_with(folder + "/");
    });
  }
  for (; !error && descriptors != fs::directory_iterator(); descriptors.increment(error)) {
    std::error_code closed;
    if (LiesIn(fs::read_symlink(descriptors->path(), closed).string(), whole)) return true;
  }
  return false;
}

std::vector<FolderProcess> ProcessesIn(const std::string& folder) {
  std::vector<FolderProcess> found;
  std::error_code error;
  for (fs::directory_iterator all("/proc", error), end; !error && all != end;
       all.increment(error)) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(all->path().filename().string(), &pid)) continue;
    const std::vector<std::string> arguments = ArgumentsOf(pid);
    const auto name = NameOf(arguments);
    if (!name || !WorksIn(pid, folder) || ServesAnotherFolder(pid, arguments, folder)) continue;
    if (const auto process = Inspect(pid)) found.push_back({*name, process->identity});
  }
  return found;
}

// RocksDB holds a lock on this file while it has the folder open, and the kernel knows for whom:
// also for a process that this user may not look into.
absl::Status CheckNobodyUses(const std::string& data_folder) {
  const process::UniqueFd file(open((data_folder + "/LOCK").c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) return absl::OkStatus();
  struct flock holder{};
  holder.l_type = F_WRLCK;
  holder.l_whence = SEEK_SET;
  const bool told = fcntl(file.get(), F_GETLK, &holder) == 0;
  if (!told || holder.l_type == F_UNLCK) return absl::OkStatus();
  return process::Failed(
      absl::StatusCode::kFailedPrecondition,
      {absl::StrCat(data_folder, " is in use by pid ", holder.l_pid), "nothing of it was deleted",
       holder.l_pid > 0 ? absl::StrCat("kill ", holder.l_pid) : "end the process that uses it"});
}

}  // namespace hexad::launcher
