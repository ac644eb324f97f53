// A set of a file's blocks, stored as ranges: its size does not depend on the file's.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>

namespace hexad::compute::overlay {

inline constexpr uint64_t kBlockBytes = 8192;  // PostgreSQL's page

// Block numbers; `end` is excluded. The default is every block.
struct BlockRange {
  uint64_t first = 0;
  uint64_t end = std::numeric_limits<uint64_t>::max();

  // The blocks that these bytes touch. REQUIRES: both offsets are below 2^63.
  static BlockRange Covering(uint64_t offset, uint64_t end_offset) {
    return {offset / kBlockBytes, (end_offset + kBlockBytes - 1) / kBlockBytes};
  }
  static BlockRange One(uint64_t block) { return {block, block + 1}; }
  uint64_t offset() const { return first * kBlockBytes; }
  uint64_t end_offset() const { return end * kBlockBytes; }
};

class BlockSet {
 public:
  void Add(BlockRange range);
  void Remove(BlockRange range);

  bool Contains(uint64_t block) const { return FirstIn(BlockRange::One(block)).has_value(); }
  // The first run of members within `range`.
  std::optional<BlockRange> FirstIn(BlockRange range) const;
  uint64_t count() const { return count_; }

 private:
  std::map<uint64_t, uint64_t> firsts_by_end_;  // no two ranges touch
  uint64_t count_ = 0;
};

}  // namespace hexad::compute::overlay
