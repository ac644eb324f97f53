#include "process/write_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "process/unique_fd.h"

namespace hexad::process {
namespace {

// False with errno set. A full disk first shortens a write; only the next one reports the error.
bool WriteDraft(const std::string& draft, std::string_view text, const WriteOptions& options) {
  UniqueFd file(open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, options.mode));
  if (!file.is_open()) return false;
  while (!text.empty()) {
    const ssize_t written = TEMP_FAILURE_RETRY(write(file.get(), text.data(), text.size()));
    if (written < 0) return false;
    text.remove_prefix(static_cast<size_t>(written));
  }
  return (options.sync ? fsync(file.get()) : close(file.Release())) == 0;
}

}  // namespace

absl::Status WriteFileAtomically(const std::string& path, const std::string& text,
                                 const WriteOptions& options) {
  const std::string draft = absl::StrCat(path, ".new.", getpid());
  const std::string context = "cannot write " + path;
  absl::Status status;
  if (!WriteDraft(draft, text, options)) status = absl::ErrnoToStatus(errno, context);
  if (status.ok() && options.prepare) status = options.prepare(draft);
  if (status.ok() && std::rename(draft.c_str(), path.c_str()) != 0) {
    status = absl::ErrnoToStatus(errno, context);
  }
  if (!status.ok()) unlink(draft.c_str());
  return status;
}

absl::Status WriteFileAtomically(const std::string& path, const std::string& text, mode_t mode) {
  return WriteFileAtomically(path, text, WriteOptions{.mode = mode});
}

}  // namespace hexad::process
