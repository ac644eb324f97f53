#include "files/core/transaction.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "files/core/tree_node.h"
#include "quorum/base/check.h"

namespace hexad::compute::files {

void Transaction::Fail(int error) {
  if (error_ == 0) error_ = error;
}

void Transaction::FailDamaged(PageNo page, const std::string& what) {
  if (error_ != 0) return;
  error_ = EIO;
  damage_ = absl::StrCat("page ", page.value(), " ", what);
}

bool Transaction::Use(uint32_t pages) {
  if (!ok()) return false;
  if (superblock.used_pages + pages > most_pages_) {
    Fail(ENOSPC);
    return false;
  }
  superblock.used_pages += pages;
  return true;
}

void Transaction::Unuse(uint32_t pages) {
  superblock.used_pages -= std::min<uint64_t>(superblock.used_pages, pages);
}

bool Transaction::IsInside(PageNo page) {
  if (page.value() > 0 && page.value() < superblock.end) return true;
  FailDamaged(page, "is referred to, and lies outside of what is in use");
  return false;
}

void Transaction::Want(PageNo page) {
  if (fetches_) store_.Want(page);
}

bool Transaction::IsKnown(PageNo page) const {
  return changed_.contains(page) || store_.Find(page) != nullptr;
}

bool Transaction::IsHere(PageNo page) {
  if (!ok() || !IsInside(page)) return false;
  if (IsKnown(page)) return true;
  Want(page);
  return false;
}

void Transaction::WantSoon(uint32_t page) {
  const bool is_inside = page > 0 && page < superblock.end;
  if (error_ == kWantsPages && is_inside && !IsKnown(PageNo(page))) Want(PageNo(page));
}

const std::string* Transaction::Read(PageNo page) {
  if (!ok() || !IsInside(page)) return nullptr;
  const auto changed = changed_.find(page);
  if (changed != changed_.end()) {
    const auto& bytes = changed->second.bytes;
    return bytes == nullptr ? store_.zeros().get() : bytes.get();
  }
  const PageImage* image = store_.Find(page);
  if (image != nullptr) return image->bytes.get();
  Want(page);
  Fail(kWantsPages);
  return nullptr;
}

const std::string* Transaction::ReadNode(PageNo page) {
  if (!ok() || !IsInside(page)) return nullptr;
  const PageImage* stored = changed_.contains(page) ? nullptr : store_.Find(page);
  if (stored != nullptr && stored->is_node) return stored->bytes.get();
  const std::string* bytes = Read(page);
  if (bytes == nullptr) return nullptr;
  const auto changed = changed_.find(page);
  bool& is_node = changed != changed_.end() ? changed->second.is_node : store_.Find(page)->is_node;
  if (!is_node) {
    is_node = IsSoundNode(*bytes);
    if (!is_node) FailDamaged(page, "is no sound page of the tree");
  }
  return is_node ? bytes : nullptr;
}

std::string* Transaction::ChangeAs(PageNo page, bool is_node) {
  const std::string* bytes = is_node ? ReadNode(page) : Read(page);
  if (bytes == nullptr) return nullptr;
  Changed& changed = changed_[page];
  if (changed.bytes == nullptr) changed.bytes = std::make_shared<std::string>(*bytes);
  changed.is_node = is_node;
  return changed.bytes.get();
}

std::string* Transaction::Change(PageNo page) { return ChangeAs(page, false); }

std::string* Transaction::ChangeNode(PageNo page) { return ChangeAs(page, true); }

std::string* Transaction::Renew(PageNo page, bool is_node) {
  if (!ok() || !IsInside(page)) return nullptr;
  Changed& changed = changed_[page];
  changed = {std::make_shared<std::string>(page_size(), '\0'), is_node, true};
  return changed.bytes.get();
}

void Transaction::Release(PageNo first, uint32_t count) {
  for (uint32_t i = 0; ok() && i < count; ++i) {
    const PageNo page(first.value() + i);
    changed_[page] = {nullptr, false, true};
  }
}

void Transaction::Commit() {
  INVARIANT(ok());
  const auto is_due = [this](const auto& one) {
    return !one.second.is_node && store_.IsInWindow(one.first);
  };
  const bool defers = defers_ && std::ranges::none_of(changed_, is_due);
  for (auto& [page, changed] : changed_) {
    PageImage image{std::move(changed.bytes), changed.is_node};
    const bool is_empty =
        image.bytes == nullptr || (changed.is_new && *image.bytes == *store_.zeros());
    if (is_empty) image.bytes = store_.zeros();
    const Writing how = defers && !changed.is_node ? Writing::kDeferrable : Writing::kInOrder;
    store_.Put(page, std::move(image), changed.is_new, how);
  }
  changed_.clear();
  if (superblock == before_) return;
  auto first_page = std::make_shared<std::string>(*store_.Find(PageNo(0))->bytes);
  WriteSuperblock(superblock, *first_page);
  store_.Put(PageNo(0), {std::move(first_page)}, false);
}

}  // namespace hexad::compute::files
