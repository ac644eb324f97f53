// Where in the volume the pages of a file are. What no extent holds is a hole, and reads as zeros.
#pragma once

#include <cstdint>
#include <optional>

#include "files/core/key.h"
#include "files/core/tree.h"
#include "files/core/types.h"

namespace hexad::compute::files {

struct Extent {
  uint64_t at = 0;     // its first page in the file
  uint32_t first = 0;  // and in the volume
  uint32_t count = 0;
  uint64_t end() const { return at + count; }
};

// Of one file's body. Belongs to one operation.
class Extents {
 public:
  Extents(Tree& tree, Ino file, uint32_t body);

  // The one that holds this page of the file, or the next one.
  std::optional<Extent> FindFrom(uint64_t page);
  // The page of the volume behind the one that holds the file's page before this one; 0: none does.
  uint32_t PageBehind(uint64_t page);
  // REQUIRES: there is a hole.
  void Add(Extent extent);
  // What comes first of the file's pages [first, end), at most `most` pages, becomes a hole. Says
  // where it was; nothing: all of it is a hole.
  std::optional<Extent> Cut(uint64_t first, uint64_t end, uint32_t most);

 private:
  std::optional<Extent> Read(const std::optional<Tree::Item>& item);
  void Put(const Extent& extent);
  void Erase(const Extent& extent);

  Tree& tree_;
  Key prefix_;
};

}  // namespace hexad::compute::files
