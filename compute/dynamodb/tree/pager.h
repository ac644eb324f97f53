// The pages that one read or one commit has seen and changed, and their allocation
// (docs/internals/dynamodb.md).
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace hexad::dynamodb {

using PageId = uint32_t;
inline constexpr size_t kTablePageBytes = 8192;
inline constexpr std::string_view kTablesMagic = "HXDYNAMO";
inline constexpr uint32_t kTablesFormat = 1;

absl::Status DamagedPage(PageId page);

// A clone, restore, promotion or recovery has another timeline.
struct VolumeHistory {
  uint64_t timeline = 0;
  uint64_t last_backtrack = 0;  // the first LSN after it
};

// One snapshot of a volume.
class PageSource {
 public:
  virtual ~PageSource() = default;
  // In the order of `pages`, each of kTablePageBytes. A page that was never written is zeros.
  virtual absl::StatusOr<std::vector<std::string>> Read(std::span<const PageId> pages) = 0;
  // As of the snapshot, or later.
  virtual VolumeHistory history() { return {}; }
};

// Pointers to pages stay valid until TakeChanges. A free page is zeros, unless it lists free pages.
class Pager {
 public:
  struct Change {
    PageId page = 0;
    std::string before;
    std::string now;
  };

  explicit Pager(PageSource& source) : source_(source) {}

  // Writes page 0. REQUIRES: the volume is empty.
  void Format();
  // FAILED_PRECONDITION unless the volume holds tables in a known format.
  absl::Status CheckFormat();
  // The volume's setting. REQUIRES: CheckFormat has succeeded.
  bool throttles() const;
  void set_throttles(bool throttles);
  VolumeHistory history() { return source_.history(); }

  // Reads those that are missing, in one call.
  absl::Status Load(std::span<const PageId> pages);
  absl::StatusOr<const std::string*> Read(PageId page);
  // REQUIRES: it was read or allocated. Its size must not change.
  std::string& Edit(PageId page);
  bool Has(PageId page) const { return pages_.contains(page); }

  absl::StatusOr<PageId> Allocate();
  absl::Status Free(PageId page);

  // Ends a request: keeps or undoes its changes.
  void Keep() { undo_.clear(); }
  void Undo();
  // REQUIRES: the last request has ended.
  std::vector<Change> TakeChanges();

  // REQUIRES: they are of this snapshot, and nothing is edited.
  void SwapLoaded(std::map<PageId, std::string>& pages) { pages_.swap(pages); }
  size_t loaded_bytes() const { return pages_.size() * kTablePageBytes; }
  size_t edited_bytes() const { return before_.size() * kTablePageBytes; }

 private:
  absl::StatusOr<uint32_t> Field(PageId page, size_t offset);
  void SetField(PageId page, size_t offset, uint32_t value);
  void Clear(PageId page);
  absl::StatusOr<uint32_t> CountInTrunk(PageId trunk);

  PageSource& source_;
  std::map<PageId, std::string> pages_;
  std::map<PageId, std::string> before_;  // of each edited page, as the snapshot has it
  std::map<PageId, std::string> undo_;    // as this request found it; empty: see `before_`
};

}  // namespace hexad::dynamodb
