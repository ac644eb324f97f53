#include "replication/store/directory_store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <functional>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "replication/store/durable_file.h"
#include "replication/store/sealed_object.h"

namespace hexad::backup {
namespace {

// No object name has a '~'.
constexpr char kTemporaryPrefix[] = "hexad~";
constexpr time_t kStaleSeconds = 3600;
// A concurrent Delete can remove a directory between mkdir and rename.
constexpr int kRenameAttempts = 100;

// Children come before their parents.
using DirectorySet = std::set<std::string, std::greater<>>;

absl::Status FileError(int error, const char* action, const std::string& path) {
  const std::string message =
      absl::StrCat("cannot ", action, " ", path, ": ", std::generic_category().message(error));
  if (error == ENOSPC || error == EDQUOT) {
    return absl::ResourceExhaustedError(message + "; free some space, or keep fewer backups");
  }
  if (error == EACCES || error == EPERM || error == EROFS) {
    return absl::PermissionDeniedError(message + "; check the directory's owner, mode and mount");
  }
  return absl::UnavailableError(message + "; check the path, and that its disk is mounted");
}

// For "a/b/c": "", "a/" and "a/b/".
std::vector<std::string> Ancestors(const std::string& name) {
  std::vector<std::string> found = {""};
  for (size_t i = 0; i < name.size(); ++i) {
    if (name[i] == '/') found.push_back(name.substr(0, i + 1));
  }
  return found;
}

absl::Status SyncDirectories(const std::string& root, const DirectorySet& directories) {
  for (const std::string& directory : directories) {
    const std::string path = absl::StrCat(root, "/", directory);
    const int error = SyncDirectory(path);
    const bool was_emptied = error == ENOENT && !directory.empty();
    if (error != 0 && !was_emptied) return FileError(error, "fsync", path);
  }
  return absl::OkStatus();
}

// Empty if it is unknown.
std::string IdentityOf(const std::string& path) {
  struct stat info = {};
  return stat(path.c_str(), &info) == 0 ? absl::StrCat(info.st_dev, ":", info.st_ino) : "";
}

}  // namespace

DirectoryStore::DirectoryStore(std::string root, std::string marker, std::stop_token stop)
    : root_(std::move(root)),
      marker_(std::move(marker)),
      stop_(std::move(stop)),
      identity_(IdentityOf(root_)) {}

absl::Status DirectoryStore::CreateRoot(const std::string& root) {
  std::filesystem::path path;
  for (const auto& part : std::filesystem::path(root)) {
    path /= part;
    std::error_code error;
    if (std::filesystem::is_directory(path, error)) continue;
    if (mkdir(path.c_str(), 0777) != 0 && errno != EEXIST) return FileError(errno, "create", path);
    if (const int failed = SyncDirectory(path.parent_path()))
      return FileError(failed, "fsync", path);
  }
  return absl::OkStatus();
}

absl::Status DirectoryStore::CheckStop() const {
  return stop_.stop_requested() ? absl::CancelledError("interrupted") : absl::OkStatus();
}

absl::Status DirectoryStore::CheckRoot() const {
  bool marked = marker_.empty();
  bool has_data = false;
  absl::Status status = Scan("", [&](const std::string& name, Entry kind) {
    marked = marked || (kind == Entry::kFile && name.find(marker_) != std::string::npos);
    has_data = has_data || (kind == Entry::kDirectory && IsObjectName(name));
  });
  if (!status.ok() || marked || (has_data && IdentityOf(root_) == identity_)) return status;
  return absl::UnavailableError(root_ +
                                " no longer holds the archive; check that its disk is mounted");
}

absl::Status DirectoryStore::Scan(const std::string& directory, EntryVisitor visit) const {
  RETURN_IF_ERROR(CheckStop());
  std::error_code error;
  for (std::filesystem::directory_iterator at(PathOf(directory), error), end; !error && at != end;
       at.increment(error)) {
    std::error_code type_error;
    const bool is_directory = at->is_directory(type_error);
    if (type_error.value() == ENOENT) continue;  // just deleted
    visit(at->path().filename(), is_directory ? Entry::kDirectory : Entry::kFile);
  }
  const bool is_absent = error.value() == ENOENT || error.value() == ENOTDIR;
  if (!error || (is_absent && !directory.empty())) return absl::OkStatus();
  return FileError(error.value(), "list", PathOf(directory));
}

absl::Status DirectoryStore::RemoveStaleFiles() const {
  return Scan("", [&](const std::string& name, Entry) {
    struct stat info = {};
    if (!name.starts_with(kTemporaryPrefix) || stat(PathOf(name).c_str(), &info) != 0) return;
    // If its writer is still alive, that Put fails. If this fails, the next Put tries again.
    if (time(nullptr) - info.st_mtime > kStaleSeconds) unlink(PathOf(name).c_str());
  });
}

absl::Status DirectoryStore::PutOne(const Object& object) const {
  const std::string temporary = PathOf(kTemporaryPrefix + RandomHexId());
  const std::string path = PathOf(object.name);
  int error = WriteNewFile(temporary, object.bytes, 0666);
  if (error != 0) return FileError(error, "write", path);
  for (int attempt = 0; attempt < kRenameAttempts; ++attempt) {
    if (rename(temporary.c_str(), path.c_str()) == 0) return absl::OkStatus();
    error = errno;
    for (const std::string& directory : Ancestors(object.name)) {
      if (error != ENOENT || directory.empty()) continue;
      if (mkdir(PathOf(directory).c_str(), 0777) != 0 && errno != EEXIST) error = errno;
    }
    if (error != ENOENT) break;
  }
  unlink(temporary.c_str());
  return FileError(error, "write", path);
}

absl::Status DirectoryStore::Put(std::vector<Object> objects) {
  absl::Status status = CheckObjects(objects, kMaxStoredBytes);
  if (status.ok()) status = CheckRoot();
  if (status.ok()) status = RemoveStaleFiles();
  // All ancestors, since a process that crashed may have created one without an fsync.
  DirectorySet directories;
  for (const Object& object : objects) {
    if (status.ok()) status = CheckStop();
    if (status.ok()) status = PutOne(object);
    for (std::string& directory : Ancestors(object.name)) directories.insert(std::move(directory));
  }
  return status.ok() ? SyncDirectories(root_, directories) : status;
}

absl::StatusOr<std::string> DirectoryStore::GetOne(const std::string& name) const {
  RETURN_IF_ERROR(CheckStop());
  RETURN_IF_ERROR(CheckObjectName(name));
  auto file = ReadRegularFile(PathOf(name), kMaxStoredBytes);
  if (file.ok()) return std::move(file->bytes);
  RETURN_IF_ERROR(CheckRoot());
  const absl::Status& status = file.status();
  if (absl::IsNotFound(status)) {
    return absl::NotFoundError("object " + name + " is missing from " + root_);
  }
  if (absl::IsOutOfRange(status) || absl::IsFailedPrecondition(status)) {
    return absl::DataLossError(absl::StrCat("object ", name, " is damaged: ", status.message()));
  }
  return absl::IsPermissionDenied(status) ? status : absl::UnavailableError(status.message());
}

std::vector<absl::StatusOr<std::string>> DirectoryStore::Get(std::span<const std::string> names) {
  std::vector<absl::StatusOr<std::string>> results;
  size_t bytes = 0;
  for (const std::string& name : names) {
    if (bytes >= kGetBudgetBytes) break;
    results.push_back(GetOne(name));
    if (results.back().ok()) bytes += results.back()->size();
  }
  return results;
}

absl::Status DirectoryStore::List(const std::string& directory,
                                  absl::FunctionRef<void(std::string_view name)> visit) {
  absl::Status status = CheckDirectoryName(directory);
  std::vector<std::string> pending = {directory};
  while (status.ok() && !pending.empty()) {
    const std::string current = std::move(pending.back());
    pending.pop_back();
    status = Scan(current, [&](const std::string& name, Entry kind) {
      if (!IsObjectName(name)) return;
      if (kind == Entry::kFile) return visit(current + name);
      pending.push_back(current + name + "/");
    });
  }
  // Last, so that a disk that went away meanwhile does not give a short listing.
  return status.ok() ? CheckRoot() : status;
}

absl::StatusOr<std::vector<std::string>> DirectoryStore::Entries(const std::string& directory,
                                                                 Entry kind) const {
  std::vector<std::string> found;
  absl::Status status = CheckDirectoryName(directory);
  if (!status.ok()) return status;
  status = Scan(directory, [&](const std::string& name, Entry its_kind) {
    if (its_kind == kind && IsObjectName(name)) found.push_back(name);
  });
  if (status.ok()) status = CheckRoot();
  if (!status.ok()) return status;
  return found;
}

absl::StatusOr<std::vector<std::string>> DirectoryStore::ListDirectories(
    const std::string& directory) {
  return Entries(directory, Entry::kDirectory);
}

absl::StatusOr<std::vector<std::string>> DirectoryStore::ListRoot() {
  return Entries("", Entry::kFile);
}

absl::Status DirectoryStore::Delete(std::span<const std::string> names) {
  RETURN_IF_ERROR(CheckRoot());
  DirectorySet directories;
  for (const std::string& name : names) {
    RETURN_IF_ERROR(CheckStop());
    RETURN_IF_ERROR(CheckObjectName(name));
    const std::string path = PathOf(name);
    if (unlink(path.c_str()) != 0 && errno != ENOENT) return FileError(errno, "delete", path);
    for (std::string& directory : Ancestors(name)) directories.insert(std::move(directory));
  }
  for (const std::string& directory : directories) {
    if (!directory.empty()) rmdir(PathOf(directory).c_str());  // fails unless it is empty
  }
  // Callers order their deletions, so these must be durable before the next.
  return SyncDirectories(root_, directories);
}

}  // namespace hexad::backup
