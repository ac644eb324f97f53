// Estimates how much of the files was extended with zeros or fallocate, and is not written yet.
//
// Such a range takes no disk space, but a database counts on it: PostgreSQL extends a table with zeros
// and writes the rows at its next checkpoint, where ENOSPC stops the server. So other growth must leave
// that space free. The estimate is low if a range is written twice, and it ends with the mount.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "files/core/types.h"
#include "quorum/base/check.h"
#include "quorum/base/disk_space.h"

namespace hexad::compute::files {

// Not thread-safe.
class Preallocations {
 public:
  // A huge file of zeros must not stop all others from growing.
  static constexpr uint64_t kMaxBytes = uint64_t{512} << 20;

  void Add(Ino file, uint64_t offset, uint64_t size) {
    if (files_.size() >= kMaxFiles && !files_.contains(file)) return;
    size = std::min(size, kMaxBytes - bytes_);
    if (size == 0) return;
    files_.try_emplace(file, Unwritten{.from = offset}).first->second.bytes += size;
    bytes_ += size;
  }
  // The range was written, punched or cut off.
  void Release(Ino file, uint64_t offset, uint64_t end) {
    const auto found = files_.find(file);
    if (found == files_.end()) return;
    Unwritten& unwritten = found->second;
    INVARIANT(unwritten.bytes <= bytes_);
    const uint64_t size =
        std::min(unwritten.bytes, quorum::BytesAbove(end, std::max(offset, unwritten.from)));
    unwritten.bytes -= size;
    bytes_ -= size;
    if (unwritten.bytes == 0) files_.erase(found);
  }
  uint64_t bytes() const { return bytes_; }
  uint64_t bytes(Ino file) const {
    const auto found = files_.find(file);
    return found == files_.end() ? 0 : found->second.bytes;
  }

 private:
  static constexpr size_t kMaxFiles = 65536;
  struct Unwritten {
    uint64_t from = 0;  // all of them are at or above this offset
    uint64_t bytes = 0;
  };

  std::map<Ino, Unwritten> files_;
  uint64_t bytes_ = 0;
};

}  // namespace hexad::compute::files
