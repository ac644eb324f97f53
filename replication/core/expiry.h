// Decides which objects of a series may be deleted (docs/internals/replication.md). Pure.
//
// It keeps the plans of all snapshots and of every moment in the window, and one image more with its
// log, for restores that are under way. The window ends at the newest commit, not at the present, so
// a stopped backup never expires.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "quorum/base/instant.h"
#include "replication/core/catalog.h"
#include "replication/core/image.h"

namespace hexad::backup {

// REQUIRES: an index is deleted before any chunk that it lists.
struct Expired {
  std::vector<ImageName> images;  // sorted
  std::vector<LogName> log;       // sorted; with those that a larger object covers
  // Chunks that were stored for this position or a later one stay, also without an index: their
  // image may be unfinished.
  Lsn chunks_below;
};
Expired FindExpired(const Catalog& catalog, Duration keep);

// All commits of `part` are in `merged`.
bool Covers(const LogName& merged, const LogName& part);
// The objects that stay, and that cover one of `deleted`. They must be intact before it is deleted.
// REQUIRES: `deleted` is sorted.
std::vector<LogName> FindReplacements(const Catalog& catalog, std::span<const LogName> deleted);
// The merged objects of `before` that are gone, and whose parts are needed in their place.
// REQUIRES: `before` is sorted.
std::vector<LogName> FindLostMerges(const Catalog& needed, std::span<const LogName> before);

// Which images list the stored chunks. An image shares only the chunks of its predecessor, so the
// users of a chunk are a range.
class ChunkUsers {
 public:
  explicit ChunkUsers(std::vector<ChunkName> stored);

  // REQUIRES: these two get the images oldest first.
  // Returns the first of its chunks that is not stored.
  std::optional<ChunkName> Add(const ImageName& image, const ImageIndex& index);
  // Its index is unknown, so it may list any chunk up to its own.
  void AddUnreadable(const ImageName& image);

  const std::vector<ChunkName>& stored() const { return stored_; }  // sorted
  // The chunks that may be deleted once the indexes in `gone` are. Both lists are sorted.
  std::vector<ChunkName> Unused(const Expired& expired, std::span<const ImageName> gone) const;

 private:
  // Positions in `images_`, from the first user to after the last. Equal: no image lists the chunk.
  struct Users {
    uint32_t begin = 0;
    uint32_t end = 0;
  };

  std::vector<ChunkName> stored_;
  std::vector<Users> users_;  // by chunk
  std::vector<ImageName> images_;
  std::vector<ImageName> unreadable_;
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
