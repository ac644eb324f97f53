#include "compute/cache/cache_log.h"

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iterator>

#include "quorum/base/disk_space.h"

namespace hexad::compute {

absl::Status CacheLog::Append(std::string_view bytes, uint64_t limit_bytes) {
  constexpr uint64_t kParts = 16;
  constexpr uint64_t kLargestPart = uint64_t{4} << 30;
  Trim(quorum::BytesAbove(limit_bytes, bytes.size()));
  const uint64_t position = std::exchange(end_, end_ + bytes.size());
  std::shared_ptr<const Part> part = std::exchange(tail_, nullptr);
  if (part == nullptr || position - part->start >= std::min(limit_bytes / kParts, kLargestPart)) {
    process::UniqueFd file(open(directory_.c_str(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600));
    if (!file.is_open()) return absl::ErrnoToStatus(errno, "cannot create a file in " + directory_);
    posix_fadvise(file.get(), 0, 0, POSIX_FADV_RANDOM);  // only a hint
    part = std::make_shared<const Part>(Part{position, std::move(file)});
  }
  while (!bytes.empty()) {
    const ssize_t written = write(part->file.get(), bytes.data(), bytes.size());
    if (written <= 0) return absl::ErrnoToStatus(errno, "cannot write in " + directory_);
    bytes.remove_prefix(written);
  }
  tail_ = part;
  const absl::MutexLock lock(&mutex_);
  parts_.try_emplace(part->start, part);
  return absl::OkStatus();
}

void CacheLog::Trim(uint64_t limit_bytes) {
  while (size_bytes() > limit_bytes) {
    std::shared_ptr<const Part> dropped;  // closed after the lock is released
    const absl::MutexLock lock(&mutex_);
    dropped = parts_.extract(parts_.begin()).mapped();
    if (dropped == tail_) tail_ = nullptr;
  }
}

uint64_t CacheLog::oldest() const {
  const absl::MutexLock lock(&mutex_);
  return parts_.empty() ? end_ : parts_.begin()->first;
}

std::shared_ptr<const CacheLog::Part> CacheLog::PartAt(uint64_t position) const {
  const absl::MutexLock lock(&mutex_);
  const auto next = parts_.upper_bound(position);
  return next == parts_.begin() ? nullptr : std::prev(next)->second;
}

// A read with RWF_NOWAIT would not do: in Linux 6.1 it starts no I/O.
void CacheLog::Prefetch(uint64_t position, uint64_t bytes) const {
  const std::shared_ptr<const Part> part = PartAt(position);
  if (part == nullptr) return;
  posix_fadvise(part->file.get(), static_cast<off_t>(position - part->start),
                static_cast<off_t>(bytes), POSIX_FADV_WILLNEED);  // only a hint
}

bool CacheLog::Read(uint64_t position, std::span<char> out, Wait wait) const {
  const std::shared_ptr<const Part> part = PartAt(position);
  if (part == nullptr) return false;
  const iovec into{out.data(), out.size()};
  const ssize_t size =
      preadv2(part->file.get(), &into, 1, static_cast<off_t>(position - part->start),
              wait == Wait::kNo ? RWF_NOWAIT : 0);
  if (size < 0 && errno == EOPNOTSUPP) always_waits_ = true;
  return size == std::ssize(out);
}

}  // namespace hexad::compute
