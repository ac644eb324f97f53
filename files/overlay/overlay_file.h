// The bytes of one file of an overlay. Each block is local, inherited from a base, or a hole.
//
//   inherited --write, CopyUp--> local --Drop--> inherited
//
// A local block is stored completely, and the local file's other bytes mean nothing. An inherited
// block is in the base up to the file's size, so a partial last block is copied before that changes.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "files/overlay/base.h"
#include "files/overlay/core/block_set.h"
#include "files/overlay/core/overlay_rules.h"
#include "files/overlay/local_store.h"

namespace hexad::compute::overlay {

// A file in a base, or none.
struct Origin {
  std::shared_ptr<Base> base;
  Ino ino;
  uint64_t size = 0;
};

// Thread-safe. The mutex is never held while a base is read. Methods return an errno.
class OverlayFile {
 public:
  OverlayFile(LocalStore& store, Ino ino, Origin origin);
  ~OverlayFile();
  OverlayFile(const OverlayFile&) = delete;
  OverlayFile& operator=(const OverlayFile&) = delete;

  uint64_t size() const { return size_; }
  Answer<std::string> Read(uint64_t offset, size_t size);
  // After an error the size is unchanged, and some of the bytes below it may be written.
  int Write(uint64_t offset, std::string_view bytes);
  int Resize(uint64_t size);

  // The steps of a move, for one thread at a time.
  // Inherits from `next` what it has of the same file, and makes the other inherited blocks local.
  int Rebase(Origin next);
  void ReleaseBaseIfUnused();
  // For a file that the new base lacks. True only the first time.
  bool DeferRebase() { return !std::exchange(was_deferred_, true); }
  // Turns the inherited blocks into holes.
  void DiscardInherited();
  // Frees local blocks in favor of the origin's, and returns their number.
  Answer<uint64_t> Drop(const DropRule& rule);

 private:
  // Runs `change` under the mutex, once no block is inherited that these offsets or the file's end
  // divide.
  template <class Change>
  int WithEdgesCopied(uint64_t offset, uint64_t end, const Change& change);
  int CopyUp(BlockRange range) ABSL_LOCKS_EXCLUDED(mutex_);
  // The first few local blocks within `range`, from the first to the last that `rule` might drop.
  // Advances `range` past those that it has examined.
  Answer<std::optional<BlockRange>> NextToCompare(BlockRange& range, const DropRule& rule);
  Answer<uint64_t> DropRun(BlockRange run, std::string_view base_pages, const DropRule& rule);
  // REQUIRES: whole blocks.
  int Store(uint64_t first, std::string_view blocks) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int ReadLocal(uint64_t offset, std::string& bytes) ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  void RemoveLocal(BlockRange range) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int ClearTail() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  LocalStore& store_;
  const Ino ino_;
  std::atomic<uint64_t> size_;  // changed under the mutex
  bool was_deferred_ = false;   // only moves use it

  absl::Mutex mutex_;
  Origin origin_ ABSL_GUARDED_BY(mutex_);
  BlockSet inherited_ ABSL_GUARDED_BY(mutex_);
  BlockSet local_ ABSL_GUARDED_BY(mutex_);
  bool has_local_file_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace hexad::compute::overlay
