#include "storage-node/store/store_directory.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "storage-node/store/store_errors.h"
#include "storage-node/store/store_witness.h"

namespace hexad::storage_node {
namespace {

namespace fs = std::filesystem;

absl::Status Unusable(const std::string& directory, const std::string& why) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot use ", directory, " as a store: ", why));
}

struct Contents {
  bool witness = false;
  bool current = false;
  bool table = false;
  bool log = false;
  std::string foreign;  // the first name that does not belong to a store
};

// "lost+found" is what a fresh file system holds. `hexad recover` keeps the earlier store of a mount
// point in "HEXAD.old".
Contents List(const std::string& directory, std::error_code& error) {
  Contents contents;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    if (name == StoreWitness::kFileName) {
      contents.witness = true;
    } else if (name == "CURRENT") {
      contents.current = true;
    } else if (absl::EndsWith(name, ".sst")) {
      contents.table = true;
    } else if (absl::EndsWith(name, ".log")) {
      contents.log = true;
    }
    if (name == "lost+found" || name.starts_with("HEXAD.old")) continue;
    if (contents.foreign.empty()) contents.foreign = name;
  }
  return contents;
}

// Calls visit(entry, bytes) for each file. Files come and go meanwhile: those are left out. Tells
// why the directory could not be read to its end.
template <class Visit>
std::error_code ForEachFile(const std::string& directory, const Visit& visit) {
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    std::error_code gone;
    const uint64_t bytes = it->file_size(gone);
    if (!gone) visit(*it, bytes);
  }
  return error;
}

absl::Status CannotUse(const std::string& directory, int error) {
  return FileError(error, absl::StrCat("cannot use ", directory, " as a store"));
}

// Without /proc (a bare chroot) the name has to do.
std::string PathOf(int fd, const std::string& name) {
  std::string path = absl::StrCat("/proc/self/fd/", fd);
  return access(path.c_str(), F_OK) == 0 ? path : name;
}

}  // namespace

StoreDirectory::StoreDirectory(int fd, std::string name)
    : fd_(fd), name_(std::move(name)), path_(PathOf(fd, name_)) {}

StoreDirectory::~StoreDirectory() { close(fd_); }

absl::StatusOr<std::unique_ptr<StoreDirectory>> StoreDirectory::Open(const std::string& name) {
  std::error_code error;
  fs::create_directories(name, error);
  if (error == std::errc::not_a_directory || error == std::errc::file_exists) {
    return Unusable(name, error.message());
  }
  if (error) return CannotUse(name, error.value());
  const int fd = open(name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0 && errno == ENOTDIR) return Unusable(name, "it is no directory");
  if (fd < 0) return CannotUse(name, errno);
  return std::unique_ptr<StoreDirectory>(new StoreDirectory(fd, name));
}

// The path ends in a number, which a longer one may begin with: files always follow a slash.
std::string StoreDirectory::Named(const std::string& message) const {
  return absl::StrReplaceAll(message, {{path_ + "/", name_ + "/"}, {path_ + " ", name_ + " "}});
}

absl::Status StoreDirectory::Named(const absl::Status& status) const {
  return status.ok() ? status : absl::Status(status.code(), Named(std::string(status.message())));
}

absl::StatusOr<DirectoryState> InspectDirectory(const std::string& directory) {
  if (access(directory.c_str(), R_OK | W_OK | X_OK) != 0) return CannotUse(directory, errno);
  std::error_code error;
  const Contents contents = List(directory, error);
  if (error) return CannotUse(directory, error.value());
  if (!contents.witness) {
    if (contents.foreign.empty()) return DirectoryState::kFresh;
    return Unusable(directory,
                    absl::StrCat("it holds something else (", contents.foreign, ", and no file ",
                                 StoreWitness::kFileName, "); name an empty directory"));
  }
  if (contents.current) return DirectoryState::kStore;
  if (!contents.table && !contents.log) return DirectoryState::kFresh;
  return absl::DataLossError(absl::StrCat(
      directory,
      " holds a store without its CURRENT file; move the directory away and start with an "
      "empty one, which counts for no quorum"));
}

absl::StatusOr<LogFiles> LogBytes(const std::string& directory) {
  LogFiles logs;
  const std::error_code error =
      ForEachFile(directory, [&](const fs::directory_entry& entry, uint64_t bytes) {
        if (entry.path().extension() != ".log") return;
        ++logs.files;
        logs.bytes += bytes;
      });
  if (error) return FileError(error.value(), absl::StrCat("cannot list ", directory));
  return logs;
}

uint64_t DirectoryBytes(const std::string& directory) {
  uint64_t sum = 0;
  // An estimate: what cannot be listed counts as empty.
  std::ignore =
      ForEachFile(directory, [&](const fs::directory_entry&, uint64_t bytes) { sum += bytes; });
  return sum;
}

}  // namespace hexad::storage_node
