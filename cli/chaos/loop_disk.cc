#include "cli/chaos/loop_disk.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/machine/run_program.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"
#include "process/wait.h"

namespace hexad::chaos {
namespace {

namespace fs = std::filesystem;

absl::Status RunTool(const std::vector<std::string>& argv) {
  const process::ProgramResult result = process::RunProgram(argv);
  return result.ok ? absl::OkStatus() : absl::InternalError(argv[0] + " failed: " + result.text);
}

process::UniqueFd OpenDirectory(const std::string& path) {
  return process::UniqueFd(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

const char* FindMissing() {
  if (geteuid() != 0) return "needs root";
  if (!RunTool({"mkfs.ext4", "-V"}).ok() || !RunTool({"losetup", "-f"}).ok()) {
    return "needs mkfs.ext4 and loop devices";
  }
  // Private from the host, then shared with the namespaces of database servers: a disk that stays
  // mounted in one of them would still be shut down after a power cut.
  if (unshare(CLONE_NEWNS) != 0 || mount("", "/", "", MS_REC | MS_PRIVATE, nullptr) != 0 ||
      mount("", "/", "", MS_REC | MS_SHARED, nullptr) != 0) {
    return "needs a mount namespace of its own";
  }
  return nullptr;
}

}  // namespace

absl::Status MoveContents(const std::string& from, const std::string& to) {
  std::error_code error;
  fs::create_directories(to, error);
  fs::copy(from, to, fs::copy_options::recursive, error);
  if (error) return absl::InternalError(absl::StrCat("cannot move ", from, ": ", error.message()));
  if (syncfs(OpenDirectory(to).get()) != 0) return absl::ErrnoToStatus(errno, "cannot sync " + to);
  for (const auto& entry : fs::directory_iterator(from)) fs::remove_all(entry.path());
  return absl::OkStatus();
}

const char* LoopDisks::Missing() {
  static const char* const kMissing = FindMissing();
  return kMissing;
}

absl::StatusOr<LoopDisks> LoopDisks::Make(const launcher::Launcher& launcher,
                                          const std::string& folder, uint64_t bytes) {
  LoopDisks made;
  for (const launcher::NodeRecord& node : launcher.record().nodes) {
    const Disk disk{launcher.dir().data_folder(node.id), folder + "/" + node.id + ".image"};
    const std::string aside = disk.image + ".old";
    std::ofstream(disk.image).flush();
    fs::resize_file(disk.image, bytes);
    RETURN_IF_ERROR(RunTool({"mkfs.ext4", "-q", "-m", "0", disk.image}));
    RETURN_IF_ERROR(MoveContents(disk.mount_point, aside));
    RETURN_IF_ERROR(RunTool({"mount", "-o", "loop", disk.image, disk.mount_point}));
    made.disks_[node.id] = disk;
    fs::remove_all(disk.mount_point + "/lost+found");
    RETURN_IF_ERROR(MoveContents(aside, disk.mount_point));
    fs::remove(aside);
  }
  return made;
}

LoopDisks::~LoopDisks() {
  for (const auto& [node, disk] : disks_) umount2(disk.mount_point.c_str(), MNT_DETACH);
}

absl::Status LoopDisks::CutPower(launcher::Launcher& launcher,
                                 const launcher::ProcessNames& nodes) const {
  constexpr uint32_t kExt4Shutdown = 0x8004587d;
  constexpr uint32_t kWithoutFlush = 2;
  for (const std::string& node : nodes) {
    if (ioctl(OpenDirectory(disks_.at(node).mount_point).get(), kExt4Shutdown, &kWithoutFlush) !=
        0) {
      return absl::ErrnoToStatus(errno, "cannot cut the power of " + node);
    }
  }
  for (const std::string& node : nodes) {
    const Disk& disk = disks_.at(node);
    launcher.Kill({node}).IgnoreError();  // it may have met the error, and exited by itself
    RETURN_IF_ERROR(process::WaitUntil(
        {"the disk of " + node + " to be released", process::Millis(60'000), ""},
        [&]() -> absl::StatusOr<bool> { return RunTool({"umount", disk.mount_point}).ok(); }));
    RETURN_IF_ERROR(RunTool({"mount", "-o", "loop", disk.image, disk.mount_point}));
  }
  return absl::OkStatus();
}

}  // namespace hexad::chaos
