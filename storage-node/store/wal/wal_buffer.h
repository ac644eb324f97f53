// Memory for direct writes: its address is a multiple of kBlockBytes, as O_DIRECT demands.
#pragma once

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <memory>

#include "quorum/base/check.h"

namespace hexad::storage_node {

// Every direct write begins and ends at a multiple of this. Disks with smaller blocks take it too.
inline constexpr size_t kBlockBytes = 4096;

constexpr uint64_t BlockBegin(uint64_t at) { return at / kBlockBytes * kBlockBytes; }
constexpr uint64_t BlockEnd(uint64_t at) { return BlockBegin(at + kBlockBytes - 1); }

// After this errno of a direct open or write, no later one will succeed.
constexpr bool RefusesDirectWrites(int error) {
  return error == EINVAL || error == EOPNOTSUPP || error == ENOSYS;
}

class WalBuffer {
 public:
  char* data() const { return data_.get(); }

  // Makes room for `bytes`. The first `kept` bytes stay, the rest is undefined.
  void Reserve(size_t bytes, size_t kept) {
    if (bytes <= capacity_) return;
    const size_t capacity = BlockEnd(std::max(bytes, 2 * capacity_));
    Memory larger(static_cast<char*>(std::aligned_alloc(kBlockBytes, capacity)));
    INVARIANT(larger != nullptr);
    if (kept > 0) std::memcpy(larger.get(), data_.get(), kept);
    data_ = std::move(larger);
    capacity_ = capacity;
  }

 private:
  struct Free {
    void operator()(char* memory) const { std::free(memory); }
  };
  using Memory = std::unique_ptr<char, Free>;

  Memory data_;
  size_t capacity_ = 0;
};

}  // namespace hexad::storage_node
