#include "replication/backup/scratch_file.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "process/unique_fd.h"

namespace hexad::backup {
namespace {

absl::Status ScratchError(const std::string& directory, int error) {
  const std::string what =
      absl::StrCat("a scratch file in ", directory, ": ", std::generic_category().message(error));
  const bool is_full = error == ENOSPC || error == EDQUOT || error == EFBIG;
  return is_full ? absl::ResourceExhaustedError(what) : absl::UnavailableError(what);
}

class ScratchFile final : public ScratchPages {
 public:
  ScratchFile(std::string directory, int fd, uint64_t percent)
      : directory_(std::move(directory)), fd_(fd), percent_(percent) {}

  absl::Status CheckRoom(uint64_t bytes) const override {
    constexpr uint64_t kMegabyte = 1'000'000;
    struct statvfs disk = {};
    if (fstatvfs(fd_.get(), &disk) != 0) return ScratchError(directory_, errno);
    const uint64_t room = uint64_t{disk.f_bavail} * disk.f_frsize / 100 * percent_;
    if (bytes <= room) return absl::OkStatus();
    return absl::ResourceExhaustedError(absl::StrCat("a scratch file in ", directory_, " needs ",
                                                     bytes / kMegabyte + 1, " MB, and may take ",
                                                     room / kMegabyte, " MB"));
  }

  absl::Status Truncate(uint32_t page_size, PageNo first) override {
    page_size_ = page_size;
    size_ = std::min(size_, OffsetOf(first));
    return ftruncate(fd_.get(), size_) == 0 ? absl::OkStatus() : ScratchError(directory_, errno);
  }

  absl::Status Write(PageNo page, std::string_view bytes) override {
    for (off_t at = OffsetOf(page); !bytes.empty();) {
      const ssize_t written = pwrite(fd_.get(), bytes.data(), bytes.size(), at);
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return ScratchError(directory_, errno);
      bytes.remove_prefix(static_cast<size_t>(written));
      at += written;
      size_ = std::max(size_, at);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> Read(PageNo page) override {
    std::string bytes(page_size_, '\0');
    for (size_t done = 0; done < bytes.size();) {
      const ssize_t read = pread(fd_.get(), bytes.data() + done, bytes.size() - done,
                                 OffsetOf(page) + static_cast<off_t>(done));
      if (read == 0) break;  // beyond the end are zeros
      if (read < 0 && errno == EINTR) continue;
      if (read < 0) return ScratchError(directory_, errno);
      done += static_cast<size_t>(read);
    }
    return bytes;
  }

 private:
  off_t OffsetOf(PageNo page) const { return off_t{page.value()} * page_size_; }

  const std::string directory_;
  const process::UniqueFd fd_;
  const uint64_t percent_;
  uint32_t page_size_ = 0;
  off_t size_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ScratchPages>> CreateScratchFile(const std::string& directory,
                                                                uint64_t percent) {
  std::string path = directory + "/hexad-verify-XXXXXX";
  const int fd = mkostemp(path.data(), O_CLOEXEC);
  if (fd < 0) return ScratchError(directory, errno);
  auto file = std::make_unique<ScratchFile>(directory, fd, percent);
  if (unlink(path.c_str()) != 0) return ScratchError(directory, errno);
  return file;
}

}  // namespace hexad::backup
