// The bytes of one file: from offsets to pages of the volume.
//
// Bytes of a page behind the end of the file are zeros, always: a file that grows shows them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "files/core/allocator.h"
#include "files/core/extents.h"
#include "files/core/inodes.h"

namespace hexad::compute::files {

// Belongs to one operation. Changes `inode`, which the caller stores.
class FileBytes {
 public:
  FileBytes(Tree& tree, Allocator& allocator, Ino ino, Inode& inode);

  // Whole pages that are not here become gaps. The caller fills them, or calls WantGaps.
  StartedRead Read(uint64_t offset, size_t size);
  const std::vector<PageTarget>& gaps() const { return gaps_; }
  void WantGaps();
  // The pages of the volume that Read has covered from their first byte to their last.
  const std::vector<PageNo>& read_whole() const { return read_whole_; }
  // The pages of the volume that hold these bytes, as far as the cached part of the tree shows.
  std::vector<PageNo> Locate(uint64_t offset, size_t size);
  // One for each of these pages of the file; page 0 for a hole.
  std::vector<PageNo> PagesOf(uint64_t first, size_t count);
  // Before a Write: wants the pages that it will overwrite, if they are cached. It then logs their
  // differences instead of whole pages.
  void WantCached(uint64_t offset, size_t size, const std::function<bool(PageNo)>& is_cached);
  // A new page of zeros, with which PostgreSQL extends a file, takes no log if it `was_blank`.
  void Write(uint64_t offset, std::string_view bytes,
             const std::function<bool(PageNo)>& was_blank = nullptr);
  // REQUIRES: offset <= end. What lies behind the file's end counts as written over.
  void Zero(uint64_t offset, uint64_t end);
  void Resize(uint64_t size);
  // Divides the bytes [offset, end) into steps of `max_extents`, and returns where the last one starts.
  uint64_t LastStep(uint64_t offset, uint64_t end, uint64_t max_extents);
  uint64_t NextData(uint64_t offset);  // ENXIO: none
  uint64_t NextHole(uint64_t offset);

  // Nobody refers to the bytes any more. Frees a part, and leaves the rest to FreeSome.
  void GiveUp();
  // A part of what was given up. False: nothing is left.
  static bool FreeSome(Tree& tree);

 private:
  uint32_t PageOf(uint64_t page);  // of the volume; 0: a hole
  bool IsPartly(uint64_t page, uint64_t offset, uint64_t end) const;
  // False: a page at the edge of [offset, end) is needed, and not here.
  bool HasEdges(uint64_t offset, uint64_t end);
  PageRun Allocate(uint64_t page, uint64_t end);
  void WritePage(PageNo page, bool is_new, uint32_t from, std::string_view bytes, bool is_whole);
  void ZeroPart(uint64_t offset, uint64_t end);  // of one page
  void Cut(uint64_t first, uint64_t end);        // pages

  Tree& tree_;
  Transaction& transaction_;
  Allocator& allocator_;
  Ino ino_;
  Inode& inode_;
  Extents extents_;
  const uint64_t page_size_;
  std::vector<PageNo> read_whole_;
  std::vector<PageTarget> gaps_;
};

}  // namespace hexad::compute::files
