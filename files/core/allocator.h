// Which pages of the volume nobody uses, and which of them a file gets.
//
// The free runs stand in the tree, named by their ends: who takes a run's first pages changes a few
// bytes of one entry. Behind superblock.end everything is free.
//
// A file that grows has the pages behind its last one kept for it, so that files which grow side by
// side do not lie page by page between each other. That is only remembered here: a promise to
// nobody, and nothing is lost with it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "files/core/tree.h"
#include "files/core/types.h"

namespace hexad::compute::files {

struct PageRun {
  uint32_t first = 0;
  uint32_t end = 0;
  uint32_t count() const { return end - first; }
};

class Allocator {
 public:
  struct Request {
    Ino file;
    uint32_t pages = 0;   // at least 1; the answer may have fewer, but one
    uint32_t behind = 0;  // best of all from this page on; 0: anywhere
    uint32_t ahead = 0;   // to keep for the file behind what it gets
  };

  // An empty run: the transaction has failed; ENOSPC if there is no room.
  PageRun Take(Tree& tree, const Request& request);
  static void GiveBack(Tree& tree, PageRun run);

 private:
  struct Kept {
    Ino file;
    PageRun run;
  };

  // The free run that holds page `from`, or the next one; the last one reaches to most_pages.
  static std::optional<PageRun> FreeFrom(Tree& tree, uint32_t from);
  // The same without what is kept for other files.
  std::optional<PageRun> OpenFrom(Tree& tree, uint32_t from, Ino file) const;
  std::optional<PageRun> Choose(Tree& tree, const Request& request);
  void Keep(Ino file, PageRun run);

  std::vector<Kept> kept_;  // the oldest comes first
  uint32_t next_ = 0;       // the search for a hole goes on there
};

}  // namespace hexad::compute::files
