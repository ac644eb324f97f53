#include "process/mount_table.h"

#include <sys/mount.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/read_file.h"
#include "process/spawn.h"

namespace hexad::process {
namespace {

// "36 35 0:52 / /my\040files rw shared:1 - fuse.hexad files rw", as in proc(5).
std::optional<MountEntry> ParseMountEntry(const std::string& line) {
  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  const auto dash = std::ranges::find(words, "-");
  if (dash - words.begin() < 6 || words.end() - dash < 3) return std::nullopt;
  MountEntry entry;
  unsigned high = 0;
  unsigned low = 0;
  if (std::sscanf(line.c_str(), "%d %d %u:%u", &entry.id, &entry.parent, &high, &low) != 4 ||
      !absl::CUnescape(words[4], &entry.path) || !absl::CUnescape(dash[2], &entry.source)) {
    return std::nullopt;
  }
  entry.device = makedev(high, low);
  entry.type = dash[1];
  return entry;
}

// The caller checks the outcome in the mount table.
void RunFusermount(const std::string& path) {
  const Spawned child = Spawn({.argv = {"fusermount3", "-uqz", "--", path}});
  if (child.error == 0) WaitForExit(child.pid);
}

}  // namespace

MountTable::MountTable(const std::string& mountinfo) {
  for (const absl::string_view line : absl::StrSplit(mountinfo, '\n')) {
    if (auto entry = ParseMountEntry(std::string(line))) entries_.push_back(*std::move(entry));
  }
}

MountTable MountTable::Of(pid_t pid) {
  const std::string name = pid == 0 ? "self" : absl::StrCat(pid);
  return MountTable(ReadFile(absl::StrCat("/proc/", name, "/mountinfo")).value_or(""));
}

std::optional<MountEntry> MountTable::At(const std::string& path) const {
  std::optional<MountEntry> top;
  for (const MountEntry& entry : entries_) {
    const auto covers = [&](const MountEntry& other) {
      return other.parent == entry.id && other.path == path;
    };
    if (entry.path == path && std::ranges::none_of(entries_, covers)) top = entry;
  }
  return top;
}

std::optional<MountEntry> MountTable::Find(int id, dev_t device) const {
  for (const MountEntry& entry : entries_) {
    if (entry.id == id && entry.device == device) return entry;
  }
  return std::nullopt;
}

bool HasFailed(const std::string& mount_point) {
  struct statfs space{};
  if (statfs(mount_point.c_str(), &space) == 0) return false;
  return errno == ENOTCONN || errno == ECONNABORTED || errno == EIO;
}

absl::Status DetachMount(int id, dev_t device) {
  const MountTable table = MountTable::Of();
  const auto entry = table.Find(id, device);
  if (!entry.has_value()) return absl::OkStatus();
  const std::string& path = entry->path;
  if (table.At(path).value_or(MountEntry()).id != id) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot unmount ", path, ": another file system is mounted over it; unmount that first"));
  }
  if (umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) return absl::OkStatus();
  const int error = errno;
  if (error == EPERM) RunFusermount(path);
  if (!MountTable::Of().Find(id, device).has_value()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "cannot unmount ", path, ": ", std::strerror(error), "; run umount -l on it as root"));
}

absl::Status DetachFailedMounts(const std::string& path) {
  for (;;) {
    const auto top = MountTable::Of().At(path);
    if (!top.has_value() || !top->is_hexad() || !HasFailed(path)) return absl::OkStatus();
    if (absl::Status gone = DetachMount(top->id, top->device); !gone.ok()) return gone;
  }
}

}  // namespace hexad::process
