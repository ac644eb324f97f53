// The pages that the file system has at hand: those that changed and are not ordered yet, and a
// bounded part of those that are as the volume has them.
//
//   changed     in the window: the next MTR says how it differs from what it was
//   deferred    changed, but an MTR of Scope::kOrdered leaves it behind
//   taken       an MTR that nobody has ordered yet has it: the volume would answer an older image
//   clean       may be dropped. Pages of the tree stay longer than pages of files
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "compute/core/mtr.h"
#include "files/core/types.h"

namespace hexad::compute::files {

struct PageImage {
  std::shared_ptr<const std::string> bytes;
  bool is_node = false;  // a page of the tree whose structure was checked
};

// Pages that are no longer here, and that the volume need not keep in memory either.
struct Trimmed {
  std::vector<PageNo> spent;
  std::vector<PageNo> discarded;  // nor in its cache file; they come in batches
};

// Not thread-safe.
class PageStore {
 public:
  PageStore(uint32_t page_size, size_t cache_bytes);

  uint32_t page_size() const { return page_size_; }
  // One page of them, shared by all pages that are nothing but zeros.
  const std::shared_ptr<const std::string>& zeros() const { return zeros_; }

  // nullptr: it is not here. Valid until Put or Trim.
  PageImage* Find(PageNo page);
  void Want(PageNo page);
  // The page changes. `is_new`: whatever it held before is gone, and nobody needs to know it.
  // REQUIRES: it is here or new, and not both deferrable and IsInWindow.
  void Put(PageNo page, PageImage image, bool is_new, Writing how = Writing::kInOrder);
  void EndDeferral() { window_.merge(deferred_); }
  // True if every MTR that is taken next has the page.
  bool IsInWindow(PageNo page) const;
  bool IsDeferred(PageNo page) const { return deferred_.contains(page); }
  // False if it is changed, deferred or taken.
  bool IsAsInVolume(PageNo page) const;
  // Drops what is too much. Between two calls nothing is dropped.
  Trimmed Trim();
  // The reader keeps this page itself: the next Trim drops it, unless it was ever changed or kept here.
  void Spend(PageNo page) { spent_.push_back(page); }
  // The reader may change this page later.
  void Keep(PageNo page);
  // Nobody is likely to read or change the page again. Trim drops it once it is clean.
  void Discard(PageNo page);

  std::vector<WantedPage> TakeWanted();
  PageNo last_wanted() const { return last_wanted_; }
  bool IsWanted(PageNo page) const { return asked_.contains(page); }
  void Give(const WantedPage& wanted, std::string image);

  bool TakeChanges(Mtr& mtr, Scope scope = Scope::kAll);
  void ChangesTaken();
  size_t changed_bytes() const { return changed_bytes_; }
  size_t clean_bytes() const;

 private:
  using Places = std::list<PageNo>;  // the one that was used last comes first
  struct Frame {
    PageImage now;
    std::shared_ptr<const std::string> before;  // the window began with it; nullptr: not changed
    bool is_new = false;                        // in this window
    bool is_kept = false;                       // Spend does not drop it
    bool is_discarded = false;                  // since its last change
    uint64_t taken_by = 0;                      // the number of the last MTR that has it
    Places* clean = nullptr;                    // the list that it stands in
    Places::iterator place;
  };

  size_t WeightOf(const Frame& frame) const;
  void MakeClean(PageNo page, Frame& frame);
  void DropLast(Places& places);
  std::vector<PageNo> DropDiscarded();

  uint32_t page_size_;
  size_t cache_bytes_;
  std::shared_ptr<const std::string> zeros_;
  std::unordered_map<PageNo, Frame> frames_;
  Places clean_nodes_;
  Places clean_others_;

  // Each changed page is in exactly one of these.
  std::set<PageNo> window_;
  std::set<PageNo> deferred_;
  size_t changed_bytes_ = 0;               // of both
  std::deque<std::vector<PageNo>> taken_;  // of each MTR that is not ordered yet
  uint64_t mtrs_taken_ = 0;
  uint64_t mtrs_ordered_ = 0;

  std::vector<PageNo> spent_;
  std::vector<PageNo> discarded_;  // each was clean when it was added

  std::map<PageNo, uint64_t> asked_;  // with their tickets
  std::set<PageNo> untold_;           // of those
  PageNo last_wanted_;
  uint64_t last_ticket_ = 0;
};

}  // namespace hexad::compute::files
