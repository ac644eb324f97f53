#include "compute/cache/disk_share.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <numeric>
#include <random>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/disk_space.h"

namespace hexad::compute {
namespace {

constexpr uint64_t kBytesPerLockedByte = 1 << 20;
constexpr int kLockLengthBits = 30;

struct flock LockRange(short type, int64_t start, int64_t length) {
  struct flock range = {};
  range.l_type = type;
  range.l_start = start;
  range.l_len = length;
  return range;
}

// The kernel names any one lock in a range, so both sides of it are searched next.
std::vector<uint64_t> PublishedSizes(int directory, int64_t except_at) {
  std::vector<uint64_t> sizes;
  std::vector<std::pair<int64_t, int64_t>> ranges = {{0, INT64_MAX}};
  while (!ranges.empty()) {
    const auto [start, end] = ranges.back();
    ranges.pop_back();
    struct flock lock = LockRange(F_WRLCK, start, end - start);
    if (start >= end || fcntl(directory, F_OFD_GETLK, &lock) != 0) continue;
    if (lock.l_type == F_UNLCK || lock.l_len <= 0 || lock.l_len >> kLockLengthBits != 0) continue;
    if (lock.l_start != except_at) sizes.push_back(lock.l_len * kBytesPerLockedByte);
    ranges.emplace_back(start, lock.l_start);
    ranges.emplace_back(lock.l_start + lock.l_len, end);
  }
  return sizes;
}

}  // namespace

absl::StatusOr<uint64_t> CacheLimitOn(const CacheDisk& disk, std::optional<uint64_t> configured) {
  constexpr uint64_t kLeastUseful = 4 << 20;
  // What nodes on this disk may write between two surveys, or count as used before they write it.
  constexpr uint64_t kNodeMargin = uint64_t{1} << 30;
  uint64_t keep_free = 2 * quorum::ReserveOfFileSystem(disk.capacity_bytes) + kNodeMargin;
  // A kubelet evicts pods below 15% by default.
  if (disk.is_in_pod) keep_free = std::max(keep_free, disk.capacity_bytes / 6);
  const uint64_t spare = quorum::BytesAbove(disk.free_bytes + disk.own_bytes, keep_free);
  if (spare < kLeastUseful) {
    return absl::ResourceExhaustedError(
        absl::StrCat("its disk has less than ", (keep_free + kLeastUseful) >> 20, " MiB free"));
  }
  if (configured.has_value()) return std::min(spare, *configured);
  // A file may use what the others leave, and always an equal share: they shrink as it grows.
  const uint64_t others = std::reduce(disk.other_files.begin(), disk.other_files.end());
  const uint64_t budget = std::min(disk.capacity_bytes / 10, (spare + others) / 2);
  const uint64_t equal_share = budget / (disk.other_files.size() + 1);
  return std::min(spare, std::max(quorum::BytesAbove(budget, others), equal_share));
}

DiskShare::DiskShare(CacheFileOptions options)
    : options_(std::move(options)),
      lock_offset_(int64_t{std::random_device()()} << kLockLengthBits) {}

absl::StatusOr<CacheDisk> DiskShare::Survey(uint64_t own_bytes) {
  const std::string& path = options_.directory;
  const process::UniqueFd old_lock = std::move(lock_);  // held until the new one is
  lock_.Reset(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  struct statfs disk = {};
  if (!lock_.is_open() || fstatfs(lock_.get(), &disk) != 0) {
    return absl::ErrnoToStatus(errno, "cannot open " + path);
  }
  if (disk.f_type == TMPFS_MAGIC || disk.f_type == RAMFS_MAGIC) {
    return absl::FailedPreconditionError(path + " is in memory (tmpfs), not on a disk");
  }
  const auto block = static_cast<uint64_t>(disk.f_frsize);
  CacheDisk found{disk.f_blocks * block, disk.f_bavail * block, own_bytes};
  found.is_in_pod = std::getenv("KUBERNETES_SERVICE_HOST") != nullptr;
  if (options_.limit_bytes.has_value()) return found;  // it is not part of the shared budget
  const auto length = static_cast<int64_t>(own_bytes / kBytesPerLockedByte + 1);
  struct flock size = LockRange(F_RDLCK, lock_offset_, length);
  if (fcntl(lock_.get(), F_OFD_SETLK, &size) != 0) {
    return absl::ErrnoToStatus(errno, "cannot lock " + path);
  }
  found.other_files = PublishedSizes(lock_.get(), lock_offset_);
  return found;
}

}  // namespace hexad::compute
