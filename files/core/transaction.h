// The pages as one operation sees and changes them. Nothing of it reaches the store before Commit.
//
// The first thing that goes wrong is the operation's error. From then on nothing is found and
// nothing is changed, so that callers check once, at the end: ENOENT, say, is only the answer if no
// page was missing on the way to it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "files/core/page_store.h"
#include "files/core/superblock.h"
#include "quorum/base/types.h"

namespace hexad::compute::files {

// Belongs to one operation. A pointer to a page's bytes is valid until that page is changed.
class Transaction {
 public:
  // `most_pages`: the volume's pages that may be used when it ends.
  Transaction(PageStore& store, const Superblock& superblock, uint64_t most_pages)
      : superblock(superblock), store_(store), before_(superblock), most_pages_(most_pages) {}

  int error() const { return error_; }
  bool ok() const { return error_ == 0; }
  void Fail(int error);
  // EIO, because the volume's pages contradict each other. `what` follows "page 7".
  void FailDamaged(PageNo page, const std::string& what);
  const std::string& damage() const { return damage_; }

  uint32_t page_size() const { return store_.page_size(); }
  bool IsZeroPage(std::string_view bytes) const { return bytes == *store_.zeros(); }
  uint64_t most_pages() const { return most_pages_; }
  // Counts pages as used. ENOSPC: there are not so many.
  bool Use(uint32_t pages);
  void Unuse(uint32_t pages);

  // True if it is here. Otherwise it is wanted, and the operation fails soon: several pages can be
  // wanted at once.
  bool IsHere(PageNo page);
  bool IsKnown(PageNo page) const;  // without wanting it
  // It is in use, and not here. The operation does not want it yet.
  bool IsAbsent(PageNo page) { return ok() && IsInside(page) && !IsKnown(page); }
  // The operation has failed for want of a page, and will need this one as well.
  void WantSoon(uint32_t page);
  // For an operation that will not be retried: the pages that it lacks are not asked for.
  void FetchNothing() { fetches_ = false; }
  // nullptr: the operation has failed.
  const std::string* Read(PageNo page);
  std::string* Change(PageNo page);
  // The same for a page of the tree: its structure is sound.
  const std::string* ReadNode(PageNo page);
  std::string* ChangeNode(PageNo page);
  // Zeros, whatever the page held.
  std::string* Renew(PageNo page, bool is_node = false);
  // Clears the pages, which gives their storage back. FileBytes::Write relies on their zeros.
  void Release(PageNo first, uint32_t count);

  // The changed pages of files become deferred: all of them, or none if one must be in the next MTR.
  // REQUIRES: each belonged to the same file before this operation.
  void DeferFilePages() { defers_ = true; }
  // True if a crash may keep this operation, and yet find an older image of the page than Read gives.
  bool IsDeferred(PageNo page) const { return store_.IsDeferred(page); }

  // REQUIRES: ok(), and page 0 is here.
  void Commit();

  Superblock superblock;

 private:
  struct Changed {
    std::shared_ptr<std::string> bytes;  // nullptr: zeros
    bool is_node = false;
    bool is_new = false;
  };

  bool IsInside(PageNo page);
  void Want(PageNo page);
  std::string* ChangeAs(PageNo page, bool is_node);

  PageStore& store_;
  const Superblock before_;
  uint64_t most_pages_;
  int error_ = 0;
  bool fetches_ = true;
  bool defers_ = false;
  std::string damage_;
  std::unordered_map<PageNo, Changed> changed_;
};

}  // namespace hexad::compute::files
