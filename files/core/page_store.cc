#include "files/core/page_store.h"

#include <algorithm>
#include <utility>

#include "compute/core/deltas/page_difference.h"
#include "quorum/base/check.h"

namespace hexad::compute::files {
namespace {

constexpr size_t kRecordBytes = 64;  // of log, for a page that only becomes zeros

}  // namespace

PageStore::PageStore(uint32_t page_size, size_t cache_bytes)
    : page_size_(page_size),
      cache_bytes_(cache_bytes),
      zeros_(std::make_shared<const std::string>(page_size, '\0')) {}

PageImage* PageStore::Find(PageNo page) {
  const auto found = frames_.find(page);
  if (found == frames_.end()) return nullptr;
  Frame& frame = found->second;
  if (frame.clean != nullptr) {
    // What was read as a page of a file may turn out to be one of the tree.
    Places& places = frame.now.is_node ? clean_nodes_ : clean_others_;
    places.splice(places.begin(), *frame.clean, frame.place);
    frame.clean = &places;
  }
  return &frame.now;
}

void PageStore::Want(PageNo page) {
  last_wanted_ = page;
  if (asked_.try_emplace(page, ++last_ticket_).second) untold_.insert(page);
}

size_t PageStore::WeightOf(const Frame& frame) const {
  return frame.now.bytes == zeros_ ? kRecordBytes : page_size_;
}

void PageStore::Put(PageNo page, PageImage image, bool is_new, Writing how) {
  asked_.erase(page);  // an answer that is on its way is older than this
  untold_.erase(page);
  const auto [found, is_absent] = frames_.try_emplace(page);
  Frame& frame = found->second;
  INVARIANT(!is_absent || is_new);
  if (frame.clean != nullptr) {
    frame.clean->erase(frame.place);
    frame.clean = nullptr;
  }
  if (how == Writing::kDeferrable) {
    INVARIANT(!IsInWindow(page));
    deferred_.insert(page);
  } else if (deferred_.contains(page)) {
    EndDeferral();  // alone, the page might be a part of a write
  } else {
    window_.insert(window_.end(), page);
  }
  if (frame.before == nullptr) {
    frame.before = frame.now.bytes;
  } else {
    changed_bytes_ -= WeightOf(frame);
  }
  if (is_new) {
    frame.before = zeros_;
    frame.is_new = true;
  }
  frame.is_kept = true;
  frame.is_discarded = false;
  frame.now = std::move(image);
  changed_bytes_ += WeightOf(frame);
}

bool PageStore::IsInWindow(PageNo page) const { return window_.contains(page); }

bool PageStore::IsAsInVolume(PageNo page) const {
  const auto found = frames_.find(page);
  return found == frames_.end() || found->second.clean != nullptr;
}

void PageStore::Keep(PageNo page) {
  if (const auto found = frames_.find(page); found != frames_.end()) found->second.is_kept = true;
}

void PageStore::Discard(PageNo page) {
  const auto found = frames_.find(page);
  if (found == frames_.end() || std::exchange(found->second.is_discarded, true)) return;
  if (found->second.clean != nullptr) discarded_.push_back(page);
}

std::vector<PageNo> PageStore::DropDiscarded() {
  constexpr size_t kBatchPages = 32;
  std::vector<PageNo> dropped;
  if (discarded_.size() < kBatchPages) return dropped;
  for (const PageNo page : std::exchange(discarded_, {})) {
    if (const auto found = frames_.find(page); found != frames_.end()) {
      if (!found->second.is_discarded || found->second.clean == nullptr) continue;
      found->second.clean->erase(found->second.place);
      frames_.erase(found);
    }
    dropped.push_back(page);
  }
  return dropped;
}

size_t PageStore::clean_bytes() const {
  return (clean_nodes_.size() + clean_others_.size()) * page_size_;
}

Trimmed PageStore::Trim() {
  Trimmed dropped{{}, DropDiscarded()};
  for (const PageNo page : std::exchange(spent_, {})) {
    const auto found = frames_.find(page);
    if (found != frames_.end()) {
      if (found->second.is_kept) continue;
      INVARIANT(found->second.clean != nullptr);
      found->second.clean->erase(found->second.place);
      frames_.erase(found);
    }
    dropped.spent.push_back(page);
  }
  while (clean_bytes() > cache_bytes_) {
    const bool has_many_others = clean_others_.size() * page_size_ > cache_bytes_ / 4;
    DropLast(has_many_others || clean_nodes_.empty() ? clean_others_ : clean_nodes_);
  }
  return dropped;
}

void PageStore::DropLast(Places& places) {
  frames_.erase(places.back());
  places.pop_back();
}

std::vector<WantedPage> PageStore::TakeWanted() {
  std::vector<WantedPage> wanted;
  for (const PageNo page : std::exchange(untold_, {})) wanted.push_back({page, asked_.at(page)});
  return wanted;
}

void PageStore::Give(const WantedPage& wanted, std::string image) {
  const auto asked = asked_.find(wanted.page);
  if (asked == asked_.end() || asked->second != wanted.ticket) return;
  asked_.erase(asked);
  if (image.size() != page_size_) return;  // it could not be read: who needs it asks again
  const auto [found, is_absent] = frames_.try_emplace(wanted.page);
  INVARIANT(is_absent);
  found->second.now.bytes =
      image == *zeros_ ? zeros_ : std::make_shared<const std::string>(std::move(image));
  MakeClean(wanted.page, found->second);
}

void PageStore::MakeClean(PageNo page, Frame& frame) {
  if (page == PageNo(0)) return;  // stays
  Places& places = frame.now.is_node ? clean_nodes_ : clean_others_;
  places.push_front(page);
  frame.clean = &places;
  frame.place = places.begin();
}

bool PageStore::TakeChanges(Mtr& mtr, Scope scope) {
  if (scope == Scope::kAll) EndDeferral();
  if (window_.empty()) return false;
  const size_t changes = mtr.changes().size();
  mtr.Reserve(mtr.bytes() + std::min(changed_bytes_, window_.size() * page_size_));
  ++mtrs_taken_;
  for (const PageNo page : window_) {
    Frame& frame = frames_.at(page);
    if (frame.is_new) mtr.Clear(page);
    if (frame.now.bytes != frame.before) {
      WriteDifference(page, *frame.before, *frame.now.bytes, mtr);
    }
    changed_bytes_ -= WeightOf(frame);
    frame.before = nullptr;
    frame.is_new = false;
    frame.taken_by = mtrs_taken_;
  }
  INVARIANT((changed_bytes_ == 0) == deferred_.empty());
  taken_.emplace_back(window_.begin(), window_.end());
  window_.clear();
  if (mtr.changes().size() > changes) return true;
  // Everything became again what it was. The pages may still belong to an MTR before this one.
  if (taken_.size() == 1) {
    ChangesTaken();
  } else {
    std::vector<PageNo> pages = std::move(taken_.back());
    taken_.pop_back();
    --mtrs_taken_;
    for (const PageNo page : pages) frames_.at(page).taken_by = mtrs_taken_;
    taken_.back().insert(taken_.back().end(), pages.begin(), pages.end());
  }
  return false;
}

void PageStore::ChangesTaken() {
  INVARIANT(!taken_.empty());
  const std::vector<PageNo> pages = std::move(taken_.front());
  taken_.pop_front();
  ++mtrs_ordered_;
  for (const PageNo page : pages) {
    const auto found = frames_.find(page);
    if (found == frames_.end()) continue;
    Frame& frame = found->second;
    const bool is_changed = frame.before != nullptr;
    if (is_changed || frame.clean != nullptr || frame.taken_by != mtrs_ordered_) continue;
    if (frame.now.bytes == zeros_) {
      frames_.erase(found);  // most of these were given back, and nobody reads them again
    } else {
      MakeClean(page, frame);
      if (frame.is_discarded) discarded_.push_back(page);
    }
  }
}

}  // namespace hexad::compute::files
