// The kernel holds dirty pages only for files that are mapped: it writes them back at munmap. syncfs()
// does not wait for FUSE's write-back, so each mapped file gets an fdatasync.
#include "files/mount/service/flush.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "files/mount/housekeeping.h"
#include "process/read_file.h"
#include "process/unique_fd.h"

namespace hexad::compute::files {
namespace {

// Paths that may lead to each inode. map_files needs root; a name may have changed.
using MappedFiles = std::map<uint64_t, std::vector<std::string>>;

void CollectMappedFiles(const std::string& proc, dev_t device, MappedFiles& found) {
  const std::string maps = process::ReadFile(proc + "/maps").value_or("");
  const std::vector<std::string> lines = absl::StrSplit(maps, '\n');
  for (const std::string& line : lines) {
    std::array<char, 5> mode{};
    unsigned high = 0;
    unsigned low = 0;
    uint64_t ino = 0;
    const size_t name = line.find('/');
    if (name == std::string::npos ||
        std::sscanf(line.c_str(), "%*s %4s %*s %x:%x %" SCNu64, mode.data(), &high, &low, &ino) !=
            4 ||
        mode[3] != 's' || makedev(high, low) != device) {
      continue;
    }
    found[ino].push_back(absl::StrCat(proc, "/map_files/", line.substr(0, line.find(' '))));
    found[ino].push_back(absl::StrCat(proc, "/root", line.substr(name)));
  }
}

absl::Status SyncMappedFile(dev_t device, uint64_t ino, const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    struct stat about{};
    if (stat(path.c_str(), &about) != 0 || about.st_dev != device || about.st_ino != ino) continue;
    const process::UniqueFd file(open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    if (!file.is_open()) continue;
    if (fdatasync(file.get()) == 0) return absl::OkStatus();
    return absl::ErrnoToStatus(errno, "cannot sync " + paths.back());
  }
  spdlog::warn("a flush skipped the memory map of {}: it is gone or unreadable", paths.back());
  return absl::OkStatus();
}

// REQUIRES: a thread of its own, which loses the process's descriptors.
absl::Status SyncMappedFiles(dev_t device) {
  MappedFiles mapped;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
       entry.increment(error)) {
    if (!absl::ascii_isdigit(entry->path().filename().string().front())) continue;
    CollectMappedFiles(entry->path().string(), device, mapped);
  }
  if (error) return absl::ErrnoToStatus(error.value(), "cannot list /proc");
  if (mapped.empty()) return absl::OkStatus();
  // If this thread held /dev/fuse when the process is killed, it would wait for its own reply forever.
  if (close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_UNSHARE) != 0) {
    return absl::ErrnoToStatus(errno, "cannot sync memory maps: close_range");
  }
  absl::Status synced;
  for (const auto& [ino, paths] : mapped) synced.Update(SyncMappedFile(device, ino, paths));
  return synced;
}

}  // namespace

std::future<absl::Status> StartFlush(MountedFiles& files, dev_t device) {
  const auto done = std::make_shared<std::promise<absl::Status>>();
  std::future<absl::Status> result = done->get_future();
  std::thread([&files, device, done] {
    absl::Status mapped;
    std::thread([&] { mapped = SyncMappedFiles(device); }).join();
    SyncWithTimes(files, [done, mapped](int error) {
      done->set_value(error == 0 ? mapped : absl::ErrnoToStatus(error, "cannot sync the volume"));
    });
  }).detach();
  return result;
}

}  // namespace hexad::compute::files
