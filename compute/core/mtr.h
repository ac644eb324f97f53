// A mini-transaction as an engine builds it: byte ranges, images and truncates that become durable
// together or not at all. Nothing happens until Volume::Commit.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "quorum/log/record.h"

namespace hexad::compute {

// Move-only by intent: an MTR is handed over once. Belongs to one thread.
class Mtr {
 public:
  explicit Mtr(uint32_t page_size) : page_size_(page_size) {}
  // Commits without changing a page, so that the VDL moves. It uses the reserve.
  static Mtr WithoutChanges(uint32_t page_size) {
    Mtr mtr(page_size);
    mtr.needs_no_change_ = mtr.uses_reserve_ = true;
    return mtr;
  }
  Mtr(Mtr&&) = default;
  Mtr& operator=(Mtr&&) = default;
  Mtr& operator=(const Mtr&) = delete;
  Mtr Copy() const { return Mtr(*this); }  // nobody makes one by accident

  // INVALID_ARGUMENT if the range leaves the page. Ranges of one page may overlap: later wins.
  absl::Status Write(PageNo page, uint32_t offset, std::string_view bytes);
  // The whole page. INVALID_ARGUMENT unless exactly one page long.
  absl::Status WriteImage(PageNo page, std::string_view bytes);
  // `count` pages become zeros, whatever they held: nobody reads them for it. What is written to them
  // afterwards is written on zeros. The storage of what they held is given back once the volume can
  // no longer go back to before this MTR (its retention, its clones).
  void Clear(PageNo first, uint32_t count = 1);
  // Pages from here on read as zeros.
  void Truncate(PageNo new_page_count);

  // Makes room for so many payload bytes, so that a large MTR is not copied as it grows.
  void Reserve(size_t bytes) { bytes_.reserve(bytes); }

  // How many stand in line to commit right after it: they travel together, where that makes nobody
  // wait for longer.
  void set_behind(size_t behind) { behind_ = behind; }
  size_t behind() const { return behind_; }
  // For an engine that groups writes: how many clients wait for it. Group commit expects them back.
  void set_clients(size_t clients) { clients_ = clients; }
  size_t clients() const { return clients_; }

  // How many more pages the engine uses afterwards; negative if it frees some. History that only adds
  // data needs no space of its own, so the automatic log limit spares it (RetentionMarks).
  void set_growth_pages(int64_t pages) { growth_pages_ = pages; }
  int64_t growth_pages() const { return growth_pages_; }

  // Commit accepts it even if the nodes' disk space is full (docs/guides/troubleshooting.md). For an MTR that frees
  // space, or whose engine has checked Volume::FreeSpace itself.
  void UseReserve() { uses_reserve_ = true; }
  bool uses_reserve() const { return uses_reserve_; }

  bool empty() const { return changes_.empty() && !needs_no_change_; }
  uint32_t page_size() const { return page_size_; }
  // Payload bytes in all changes together.
  size_t bytes() const { return bytes_.size(); }

  // In the order they were made. kDelta: one range; kPageImage; kNewPage: cleared; kTruncate: `page`
  // is the new count.
  struct Change {
    PageNo page;
    quorum::RecordKind kind = quorum::RecordKind::kDelta;
    uint32_t offset = 0;  // in the page
    size_t start = 0;     // of its bytes, see BytesOf
    size_t length = 0;
  };
  const std::vector<Change>& changes() const { return changes_; }
  std::string_view BytesOf(const Change& change) const {
    return std::string_view(bytes_).substr(change.start, change.length);
  }

 private:
  Mtr(const Mtr&) = default;
  void Add(PageNo page, quorum::RecordKind kind, uint32_t offset, std::string_view bytes);

  uint32_t page_size_;
  size_t behind_ = 0;
  size_t clients_ = 1;
  int64_t growth_pages_ = 0;
  bool uses_reserve_ = false;
  bool needs_no_change_ = false;
  std::vector<Change> changes_;
  std::string bytes_;  // of all changes, one after the other: no allocation per change
};

}  // namespace hexad::compute
