#include "launcher/machine/directory_identity.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "process/read_file.h"
#include "process/status_macros.h"

namespace hexad::launcher {
namespace {

struct DirectoryPlace {
  std::string identity;
  std::string device;  // may change in a reboot
  std::string machine;
  std::filesystem::path path;
};

DirectoryPlace ParseDirectoryPlace(const std::string& text) {
  std::vector<std::string> lines = absl::StrSplit(text, absl::MaxSplits('\n', 3));
  lines.resize(4);
  return {lines[0], lines[1], lines[2], lines[3]};
}

// Containers may lack the id, or share it.
std::string NameOfMachine() {
  std::string name;
  for (const char* file : {"/etc/machine-id", "/proc/sys/kernel/hostname"}) {
    absl::StrAppend(&name, absl::StripAsciiWhitespace(process::ReadFile(file).value_or("")), "/");
  }
  return name;
}

// A parent that cannot be listed may hold it.
bool MayRemainNearby(const DirectoryPlace& place, const std::string& part) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(place.path.parent_path(), error), end;
       !error && at != end; at.increment(error)) {
    if (IdentityOfDirectory(at->path() / part).value_or("") == place.identity) return true;
  }
  return error && error != std::errc::no_such_file_or_directory;
}

}  // namespace

absl::StatusOr<std::string> IdentityOfDirectory(const std::string& folder) {
  struct statx found = {};
  if (statx(AT_FDCWD, folder.c_str(), 0, STATX_INO | STATX_BTIME, &found) != 0) {
    return absl::ErrnoToStatus(errno, "cannot examine " + folder);
  }
  if ((found.stx_mask & STATX_BTIME) == 0) found.stx_btime = {};
  return absl::StrCat(found.stx_ino, "-", found.stx_btime.tv_sec, ".", found.stx_btime.tv_nsec);
}

absl::StatusOr<std::string> PlaceOfDirectory(const std::string& folder, const std::string& part) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(folder, error);
  if (error) return absl::ErrnoToStatus(error.value(), "cannot examine " + folder);
  ASSIGN_OR_RETURN(const std::string identity, IdentityOfDirectory(path / part));
  struct stat found = {};
  if (stat((path / part).c_str(), &found) != 0) {
    return absl::ErrnoToStatus(errno, "cannot examine " + folder);
  }
  return absl::StrCat(identity, "\n", found.st_dev, "\n", NameOfMachine(), "\n", path.string());
}

bool IsCopiedDirectory(const std::string& earlier, const std::string& now,
                       const std::string& part) {
  const DirectoryPlace old = ParseDirectoryPlace(earlier);
  const DirectoryPlace here = ParseDirectoryPlace(now);
  if (old.identity != here.identity) {
    return old.device == here.device || old.machine != here.machine || MayRemainNearby(old, part);
  }
  std::error_code absent;
  return IdentityOfDirectory(old.path / part).value_or("") == old.identity &&
         !std::filesystem::equivalent(old.path / part, here.path / part, absent);
}

}  // namespace hexad::launcher
