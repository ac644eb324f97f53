// Page 0: what the volume holds, where the tree begins, and what was used of the volume.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "quorum/base/types.h"

namespace hexad::compute::files {

struct Superblock {
  PageNo root;       // of the tree
  uint32_t end = 0;  // the first page that nobody uses, nor any behind it
  uint64_t next_ino = 0;
  uint64_t used_pages = 0;
  uint64_t files = 0;
  // Pages of the tree come from runs of their own: those that were given back, as a chain, and what
  // is left of the newest run.
  PageNo free_nodes;
  uint32_t next_node = 0;
  uint32_t nodes_end = 0;

  friend bool operator==(const Superblock&, const Superblock&) = default;
};

// The volume was never written to.
bool IsNeverWritten(std::string_view page);
// Says what is wrong with page 0, in words that follow "this volume"; empty: nothing.
std::string ReadSuperblock(std::string_view page, Superblock& superblock);
// REQUIRES: `page` is one page long.
void WriteSuperblock(const Superblock& superblock, std::string& page);

}  // namespace hexad::compute::files
