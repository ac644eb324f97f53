#include "files/overlay/local_store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <vector>

#include "absl/strings/str_cat.h"
#include "files/overlay/control/overlay_control.h"

namespace hexad::compute::overlay {
namespace {

constexpr char kLocalSuffix[] = ".blocks";

std::string LocalName(files::Ino file) { return absl::StrCat(file.value(), kLocalSuffix); }

absl::Status Unusable(const std::string& directory, const std::string& why) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot keep an overlay in ", directory, ": ", why, "; choose a new directory"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<LocalStore>> LocalStore::Create(const std::string& directory) {
  const bool exists = mkdir(directory.c_str(), S_IRWXU) == 0 || errno == EEXIST;
  const int fd =
      exists ? open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;
  if (fd < 0) return Unusable(directory, std::generic_category().message(errno));
  std::unique_ptr<LocalStore> store(new LocalStore(directory, fd));
  struct stat status{};
  if (fstat(fd, &status) != 0 || status.st_uid != geteuid()) {
    return Unusable(directory, "it belongs to another user");
  }
  if (flock(fd, LOCK_EX | LOCK_NB) != 0) return Unusable(directory, "another overlay uses it");
  if (absl::Status deleted = store->DeleteFiles(); !deleted.ok()) return deleted;
  if (fchmod(fd, S_IRWXU) != 0) return Unusable(directory, std::generic_category().message(errno));
  return store;
}

// Deletes nothing if the directory has a file that no overlay made.
absl::Status LocalStore::DeleteFiles() const {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory_, error), end; !error && at != end;
       at.increment(error)) {
    const std::string& name = names.emplace_back(at->path().filename());
    const bool is_ours =
        name == kControlSocket ? at->is_socket(error) : name.ends_with(kLocalSuffix);
    if (!is_ours) return Unusable(directory_, absl::StrCat("it contains ", name));
  }
  if (error) return Unusable(directory_, error.message());
  for (const std::string& name : names) {
    if (unlinkat(fd_.get(), name.c_str(), 0) == 0 || errno == ENOENT) continue;
    return absl::ErrnoToStatus(errno, absl::StrCat("cannot delete ", directory_, "/", name));
  }
  return absl::OkStatus();
}

absl::Status LocalStore::Destroy() {
  for (;;) {
    if (absl::Status deleted = DeleteFiles(); !deleted.ok()) return deleted;
    if (rmdir(directory_.c_str()) == 0 || errno == EBUSY) return absl::OkStatus();  // a mount point
    // Otherwise a request in progress has just made a file.
    if (errno != ENOTEMPTY) return absl::ErrnoToStatus(errno, "cannot delete " + directory_);
  }
}

// If this fails, Destroy deletes the file or reports why it cannot.
void LocalStore::Delete(files::Ino file) const { unlinkat(fd_.get(), LocalName(file).c_str(), 0); }

LocalFile::LocalFile(const LocalStore& store, files::Ino file, Mode mode)
    : fd_(openat(store.fd_.get(), LocalName(file).c_str(),
                 O_RDWR | O_CLOEXEC | (mode == Mode::kCreate ? O_CREAT : 0), S_IRUSR | S_IWUSR)),
      open_error_(errno == ENOSPC || errno == EDQUOT ? errno : EIO) {}

int LocalFile::Read(uint64_t offset, char* bytes, size_t size) const {
  const ssize_t length = pread(fd_.get(), bytes, size, static_cast<off_t>(offset));
  return length == static_cast<ssize_t>(size) ? 0 : EIO;
}

int LocalFile::Write(uint64_t offset, std::string_view bytes) const {
  if (!is_open()) return open_error_;
  while (!bytes.empty()) {
    const ssize_t length =
        pwrite(fd_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (length <= 0) return length < 0 ? errno : ENOSPC;
    offset += static_cast<uint64_t>(length);
    bytes.remove_prefix(static_cast<size_t>(length));
  }
  return 0;
}

int LocalFile::Punch(uint64_t offset, uint64_t size) const {
  if (!is_open()) return open_error_;
  const int result = fallocate(fd_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                               static_cast<off_t>(offset), static_cast<off_t>(size));
  return result == 0 ? 0 : errno;
}

int LocalFile::Truncate(uint64_t size) const {
  if (!is_open()) return open_error_;
  return ftruncate(fd_.get(), static_cast<off_t>(size)) == 0 ? 0 : errno;
}

}  // namespace hexad::compute::overlay
