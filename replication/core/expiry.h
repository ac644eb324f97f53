// Decides which objects of a series may be deleted (docs/replication.md). Pure.
//
// It keeps the plans of all snapshots and of every moment in the window, and one image more with its
// log, for restores that are under way. The window ends at the newest commit, not at the present, so
// a stopped backup never expires.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "quorum/base/instant.h"
#include "replication/core/catalog.h"
#include "replication/core/image.h"

namespace hexad::backup {

// REQUIRES: an index is deleted before any chunk that it lists.
struct Expired {
  std::vector<ImageName> images;
  std::vector<LogName> log;
  // Chunks that were stored for this position or a later one stay, also without an index: their
  // image may be unfinished.
  Lsn chunks_below;
};
Expired FindExpired(const Catalog& catalog, Duration keep);

// The chunks that some index lists.
class ListedChunks {
 public:
  void Add(const ImageIndex& index);
  bool Contains(const ChunkName& chunk) const;
  bool MayDelete(const ChunkName& chunk, const Expired& expired) const;

 private:
  std::map<ImageId, std::vector<PageNo>> first_pages_;  // sorted
};

// Delays each deletion by the steady clock, so that a wrong wall clock deletes nothing at once, and a
// late write of another process finds what it refers to.
class DeletionDelay {
 public:
  explicit DeletionDelay(Duration delay) : delay_(delay) {}

  // Objects that the last pass did not find expired start again.
  void BeginPass();
  // Notes that this pass found the object expired. True if every pass has, for the whole delay.
  bool IsDue(std::string_view path, Instant now);

 private:
  Duration delay_;
  std::map<uint64_t, Instant> last_pass_;  // by a checksum of the path
  std::map<uint64_t, Instant> this_pass_;
};

}  // namespace hexad::backup
