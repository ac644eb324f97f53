#include "replication/store/durable_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "replication/store/sealed_object.h"

namespace hexad::backup {
namespace {

int WriteAndSync(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return errno;
    if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
  }
  return fsync(fd) == 0 ? 0 : errno;
}

int RenameSecret(const std::string& from, const std::string& to, IfExists if_exists) {
  if (if_exists == IfExists::kReplace) return rename(from.c_str(), to.c_str()) == 0 ? 0 : errno;
  if (renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0) return 0;
  // NFS lacks that flag, and FAT lacks links.
  if (errno != EINVAL && errno != ENOSYS) return errno;
  return link(from.c_str(), to.c_str()) == 0 ? 0 : errno;
}

}  // namespace

absl::StatusOr<FileContents> ReadRegularFile(const std::string& path, size_t max_bytes) {
  const std::string context = "cannot read " + path;
  // Without O_NONBLOCK, opening a FIFO would wait for a writer.
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return absl::ErrnoToStatus(errno, context);
  const absl::Cleanup closer = [fd] { close(fd); };
  struct stat info = {};
  if (fstat(fd, &info) != 0) return absl::ErrnoToStatus(errno, context);
  if (!S_ISREG(info.st_mode)) {
    return absl::FailedPreconditionError(context + ": it is not a regular file");
  }
  const auto size = static_cast<size_t>(info.st_size);
  if (size > max_bytes) {
    return absl::OutOfRangeError(
        absl::StrCat(context, ": it has ", size, " bytes, and the limit is ", max_bytes));
  }
  FileContents file{std::string(size, '\0'), info.st_mode};
  size_t filled = 0;
  while (filled < size) {
    const ssize_t count = read(fd, file.bytes.data() + filled, size - filled);
    if (count < 0 && errno != EINTR) return absl::ErrnoToStatus(errno, context);
    if (count == 0) break;
    if (count > 0) filled += static_cast<size_t>(count);
  }
  file.bytes.resize(filled);
  return file;
}

int WriteNewFile(const std::string& path, std::string_view bytes, mode_t mode) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (fd < 0) return errno;
  int error = WriteAndSync(fd, bytes);
  if (close(fd) != 0 && error == 0) error = errno;
  if (error != 0) unlink(path.c_str());
  return error;
}

int SyncDirectory(const std::string& path) {
  const int fd = open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return errno;
  // EINVAL: the file system, such as CIFS, has no fsync for directories.
  const int error = fsync(fd) == 0 || errno == EINVAL ? 0 : errno;
  close(fd);
  return error;
}

absl::Status WriteSecretFile(const std::string& path, std::string_view text, IfExists if_exists) {
  const std::string temporary = path + "~" + RandomHexId();
  int error = WriteNewFile(temporary, text, 0600);
  if (error == 0) error = RenameSecret(temporary, path, if_exists);
  unlink(temporary.c_str());
  if (error == 0) error = SyncDirectory(std::filesystem::path(path).parent_path() / ".");
  return error == 0 ? absl::OkStatus() : absl::ErrnoToStatus(error, "cannot write " + path);
}

}  // namespace hexad::backup
