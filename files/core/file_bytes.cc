#include "files/core/file_bytes.h"

#include <algorithm>
#include <cerrno>
#include <limits>
#include <memory>

#include "files/core/key.h"
#include "quorum/base/bytes.h"
#include "quorum/base/marks.h"

namespace hexad::compute::files {
namespace {

// Pages that one operation frees; each takes some 60 bytes of log.
constexpr uint32_t kMostFreed = 16384;
constexpr int kMostExtentsFreed = 2048;
constexpr int kMostExtentsPassed = 4096;  // by NextHole
constexpr uint64_t kGrowing = 8;          // pages, from which on a file has room kept behind it
constexpr uint64_t kMostAhead = 1024;
constexpr uint64_t kEnd = std::numeric_limits<uint64_t>::max();

Key GivenUpPrefix() { return {kNobody, KeyKind::kGivenUp}; }

void PutGivenUp(Tree& tree, Ino ino, uint32_t body) {
  std::string value;
  AppendLe(value, ino.value());
  AppendLe(value, body);
  tree.Put(GivenUpPrefix().Add(ino.value()).Add(body).view(), value);
}

// False: nothing of it is left.
bool FreePart(Tree& tree, Extents extents, uint64_t first, uint64_t end, uint64_t& pages) {
  uint32_t left = kMostFreed;
  for (int i = 0; i < kMostExtentsFreed && left > 0; ++i) {
    const auto cut = extents.Cut(first, end, left);
    if (!cut.has_value()) return false;
    Allocator::GiveBack(tree, {cut->first, cut->first + cut->count});
    pages -= std::min<uint64_t>(pages, cut->count);
    left -= cut->count;
  }
  const auto more = extents.FindFrom(first);
  return more.has_value() && more->at < end;
}

}  // namespace

FileBytes::FileBytes(Tree& tree, Allocator& allocator, Ino ino, Inode& inode)
    : tree_(tree),
      transaction_(tree.transaction()),
      allocator_(allocator),
      ino_(ino),
      inode_(inode),
      extents_(tree, ino, inode.body),
      page_size_(tree.transaction().page_size()) {}

uint32_t FileBytes::PageOf(uint64_t page) {
  const auto extent = extents_.FindFrom(page);
  if (!extent.has_value() || extent->at > page) return 0;
  return extent->first + static_cast<uint32_t>(page - extent->at);
}

StartedRead FileBytes::Read(uint64_t offset, size_t size) {
  const uint64_t end = std::min(inode_.size, size > kEnd - offset ? kEnd : offset + size);
  if (offset >= end) return {};
  const uint64_t begin = offset;
  StartedRead read{std::make_unique_for_overwrite<char[]>(end - begin), end - begin};
  bool is_all_here = true;
  while (offset < end && transaction_.ok()) {
    const uint64_t page = offset / page_size_;
    const auto extent = extents_.FindFrom(page);
    if (!extent.has_value() || extent->at > page) {
      const uint64_t hole_end = extent.has_value() ? extent->at * page_size_ : end;
      const uint64_t until = std::min(end, hole_end);
      std::fill_n(&read.buffer[offset - begin], until - offset, '\0');
      offset = until;
      continue;
    }
    const uint64_t until = std::min(end, extent->end() * page_size_);
    while (offset < until) {
      const PageNo at(extent->first + static_cast<uint32_t>(offset / page_size_ - extent->at));
      const uint64_t from = offset % page_size_;
      const uint64_t length = std::min(page_size_ - from, until - offset);
      if (length == page_size_ && transaction_.IsAbsent(at)) {
        gaps_.push_back({at, offset - begin});
      } else {
        is_all_here &= transaction_.IsHere(at);
        if (is_all_here) transaction_.Read(at)->copy(&read.buffer[offset - begin], length, from);
      }
      if (length == page_size_) read_whole_.push_back(at);
      offset += length;
    }
  }
  if (!is_all_here) transaction_.Fail(kWantsPages);
  return read;
}

std::vector<PageNo> FileBytes::Locate(uint64_t offset, size_t size) {
  const uint64_t first = offset / page_size_;
  const uint64_t end = (std::min(inode_.size, offset + size) + page_size_ - 1) / page_size_;
  std::vector<PageNo> pages = PagesOf(first, std::max(first, end) - first);
  std::erase(pages, PageNo(0));
  return pages;
}

std::vector<PageNo> FileBytes::PagesOf(uint64_t first, size_t count) {
  std::vector<PageNo> pages(count, PageNo(0));
  const uint64_t end = first + count;
  for (uint64_t page = first; page < end;) {
    const auto extent = extents_.FindFrom(page);
    if (!extent.has_value() || !transaction_.ok()) break;
    for (page = std::max(page, extent->at); page < std::min(end, extent->end()); ++page) {
      pages[page - first] = PageNo(extent->first + static_cast<uint32_t>(page - extent->at));
    }
  }
  return pages;
}

void FileBytes::WantGaps() {
  transaction_.Fail(kWantsPages);
  for (const PageTarget& gap : gaps_) transaction_.WantSoon(gap.page.value());
}

bool FileBytes::IsPartly(uint64_t page, uint64_t offset, uint64_t end) const {
  const uint64_t begin = page * page_size_;
  return offset > begin || end < std::min(begin + page_size_, inode_.size);
}

bool FileBytes::HasEdges(uint64_t offset, uint64_t end) {
  const uint64_t first = offset / page_size_;
  const uint64_t last = (end - 1) / page_size_;
  bool is_all_here = true;
  for (const uint64_t page : {first, last}) {
    if (!IsPartly(page, offset, end)) continue;
    const uint32_t at = PageOf(page);
    if (at != 0) is_all_here &= transaction_.IsHere(PageNo(at));
  }
  if (!is_all_here) transaction_.Fail(kWantsPages);
  return transaction_.ok();
}

PageRun FileBytes::Allocate(uint64_t page, uint64_t end) {
  Allocator::Request request;
  request.file = ino_;
  request.pages = static_cast<uint32_t>(end - page);
  request.behind = extents_.PageBehind(page);
  const bool grows = request.behind != 0 && inode_.pages >= kGrowing;
  if (grows) request.ahead = static_cast<uint32_t>(std::min(inode_.pages, kMostAhead));
  const PageRun run = allocator_.Take(tree_, request);
  if (run.count() == 0) return run;
  extents_.Add({page, run.first, run.count()});
  inode_.pages += run.count();
  return run;
}

void FileBytes::WritePage(PageNo page, bool is_new, uint32_t from, std::string_view bytes,
                          bool is_whole) {
  // Who writes a whole page need not know what it held.
  const bool begins_anew = is_new || (is_whole && !transaction_.IsKnown(page));
  std::string* image = begins_anew ? transaction_.Renew(page) : transaction_.Change(page);
  if (image != nullptr) image->replace(from, bytes.size(), bytes);
}

void FileBytes::WantCached(uint64_t offset, size_t size,
                           const std::function<bool(PageNo)>& is_cached) {
  constexpr size_t kLargestDatabasePage = 64 << 10;  // a longer write rarely keeps the old bytes
  if (is_cached == nullptr || size > kLargestDatabasePage) return;
  const uint64_t end = std::min(offset + size, inode_.size);
  bool is_all_here = true;
  for (uint64_t page = offset / page_size_; page * page_size_ < end; ++page) {
    const PageNo at(PageOf(page));
    if (at != PageNo(0) && !transaction_.IsKnown(at) && is_cached(at))
      is_all_here &= transaction_.IsHere(at);
  }
  if (!is_all_here) transaction_.Fail(kWantsPages);
}

void FileBytes::Write(uint64_t offset, std::string_view bytes,
                      const std::function<bool(PageNo)>& was_blank) {
  const uint64_t end = offset + bytes.size();
  if (bytes.empty() || !HasEdges(offset, end)) return;
  const uint64_t end_page = (end - 1) / page_size_ + 1;
  for (uint64_t page = offset / page_size_; page < end_page && transaction_.ok();) {
    const auto extent = extents_.FindFrom(page);
    const bool is_hole = !extent.has_value() || extent->at > page;
    PageRun run;
    if (is_hole) {
      run = Allocate(page, extent.has_value() ? std::min(end_page, extent->at) : end_page);
    } else {
      run = {extent->first + static_cast<uint32_t>(page - extent->at),
             extent->first + extent->count};
    }
    for (; run.first < run.end && page < end_page; ++run.first, ++page) {
      const uint64_t begin = page * page_size_;
      const uint64_t from = std::max(begin, offset);
      const uint64_t until = std::min(begin + page_size_, end);
      const std::string_view part = bytes.substr(from - offset, until - from);
      // Freeing a page clears it, so a free page that was once blank is blank now.
      if (is_hole && transaction_.IsZeroPage(part) && was_blank && was_blank(PageNo(run.first))) {
        SOMETIMES(zeros_written_to_a_blank_page);
        continue;
      }
      WritePage(PageNo(run.first), is_hole, static_cast<uint32_t>(from - begin), part,
                !IsPartly(page, offset, end));
    }
  }
  inode_.size = std::max(inode_.size, end);
}

void FileBytes::ZeroPart(uint64_t offset, uint64_t end) {
  const PageNo page(PageOf(offset / page_size_));
  if (page == PageNo(0)) return;
  const std::string* bytes = transaction_.Read(page);
  if (bytes == nullptr) return;
  const uint64_t from = offset % page_size_;
  const uint64_t length = std::min(end - offset, page_size_ - from);
  const size_t first = bytes->find_first_not_of('\0', from);
  // Zeros of a deferred write are not enough: the volume may still have other bytes there.
  if (first >= from + length && !transaction_.IsDeferred(page)) return;
  transaction_.Change(page)->replace(from, length, length, '\0');
}

void FileBytes::Zero(uint64_t offset, uint64_t end) {
  if (offset >= inode_.size || offset >= end) return;
  if (end >= inode_.size) end = kEnd / page_size_ * page_size_;
  if (!HasEdges(offset, end)) return;
  const uint64_t first_whole = (offset + page_size_ - 1) / page_size_;
  const uint64_t end_whole = end / page_size_;
  if (first_whole > end_whole) return ZeroPart(offset, end);  // inside of one page
  if (offset % page_size_ != 0) ZeroPart(offset, first_whole * page_size_);
  if (end % page_size_ != 0) ZeroPart(end_whole * page_size_, end);
  Cut(first_whole, end_whole);
}

void FileBytes::Cut(uint64_t first, uint64_t end) {
  if (!FreePart(tree_, extents_, first, end, inode_.pages)) return;
  // The rest is freed bit by bit, under another number.
  const uint32_t rest = ++inode_.last_body;
  Extents given_up(tree_, ino_, rest);
  while (const auto cut = extents_.Cut(first, end, UINT32_MAX)) {
    given_up.Add(*cut);
    inode_.pages -= std::min<uint64_t>(inode_.pages, cut->count);
  }
  PutGivenUp(tree_, ino_, rest);
}

uint64_t FileBytes::LastStep(uint64_t offset, uint64_t end, uint64_t max_extents) {
  if (inode_.pages <= max_extents) return offset;
  uint64_t start = offset;
  uint64_t page = (offset + page_size_ - 1) / page_size_;
  for (uint64_t seen = 0; page < end / page_size_; ++seen) {
    const auto extent = extents_.FindFrom(page);
    if (!extent.has_value() || extent->at >= end / page_size_) break;
    if (seen > 0 && seen % max_extents == 0) start = extent->at * page_size_;
    page = extent->end();
  }
  return start;
}

void FileBytes::Resize(uint64_t size) {
  if (size == 0 && inode_.pages > kMostFreed) {
    GiveUp();
    inode_.body = ++inode_.last_body;
  } else {
    Zero(size, inode_.size);
  }
  inode_.size = size;
}

void FileBytes::GiveUp() {
  if (!FreePart(tree_, extents_, 0, kEnd, inode_.pages)) return;
  PutGivenUp(tree_, ino_, inode_.body);
  inode_.pages = 0;
}

bool FileBytes::FreeSome(Tree& tree) {
  const Key prefix = GivenUpPrefix();
  const auto next = [&] {
    const auto item = tree.FindFrom(prefix.view());
    return item.has_value() && item->key.starts_with(prefix.view()) ? item : std::nullopt;
  };
  const auto item = next();
  if (!item.has_value()) return false;
  const std::string key(item->key);
  ByteReader reader(item->value);
  const Ino ino(reader.Int<uint64_t>());
  const auto body = reader.Int<uint32_t>();
  uint64_t pages = kEnd;
  const Extents extents(tree, ino, body);
  if (!FreePart(tree, extents, 0, kEnd, pages)) tree.Erase(key);
  return next().has_value();
}

uint64_t FileBytes::NextData(uint64_t offset) {
  const uint64_t page = offset / page_size_;
  const auto extent = offset < inode_.size ? extents_.FindFrom(page) : std::nullopt;
  const uint64_t data = extent.has_value() ? std::max(offset, extent->at * page_size_) : kEnd;
  if (data >= inode_.size) transaction_.Fail(ENXIO);
  return data;
}

// Man lseek lets a file system tell of fewer holes than there are.
uint64_t FileBytes::NextHole(uint64_t offset) {
  if (offset >= inode_.size) transaction_.Fail(ENXIO);
  uint64_t page = offset / page_size_;
  for (int i = 0; i < kMostExtentsPassed; ++i) {
    const auto extent = extents_.FindFrom(page);
    if (!extent.has_value() || extent->at > page) {
      return std::min(inode_.size, std::max(offset, page * page_size_));
    }
    page = extent->end();
  }
  return inode_.size;
}

}  // namespace hexad::compute::files
