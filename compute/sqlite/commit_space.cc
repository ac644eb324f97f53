#include "compute/sqlite/commit_space.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "compute/pages/window_log.h"

namespace hexad::compute {
namespace {

// What a small deletion may write besides the pages that it frees: the schema, parents and siblings.
constexpr uint64_t kDeletionOverheadPages = 16;
// A freed page takes an entry in the freelist, and clearing it may take a short delta.
constexpr uint64_t kBytesPerFreedPage = 64;

// SQLite's file format, section 1.3: the database's size less its freelist.
int64_t PagesInUse(std::string_view first_page) {
  constexpr size_t kSizeOffset = 28;
  constexpr size_t kFreelistSizeOffset = 36;
  const auto field = [first_page](size_t offset) {
    int64_t value = 0;
    for (const char byte : first_page.substr(offset, 4))
      value = value << 8 | static_cast<uint8_t>(byte);
    return value;
  };
  return field(kSizeOffset) - field(kFreelistSizeOffset);
}

int64_t PagesAdded(const WriteWindow& window) {
  const auto first = window.pages().find(PageNo(0));
  if (first == window.pages().end()) return 0;
  return PagesInUse(first->second.now) - PagesInUse(PageBefore(first->second));
}

// A transaction that frees more pages than it writes may use the reserve, if it fits. Only a plain
// deletion may use the rest.
bool MayDelete(uint64_t freed_pages, const Mtr& mtr, quorum::Headroom after) {
  const uint64_t bytes_per_page = after.with_reserve > 0 ? mtr.page_size() : kBytesPerFreedPage;
  return mtr.bytes() <= freed_pages * bytes_per_page + kDeletionOverheadPages * mtr.page_size();
}

absl::Status NoSpaceForTransaction(const std::string& why) {
  absl::Status refused = absl::ResourceExhaustedError(why);
  refused.SetPayload(kDiskSpacePayload, absl::Cord());
  return refused;
}

}  // namespace

absl::Status CheckCommitSpace(const Volume& volume, const WriteWindow& window, const Mtr& mtr) {
  const std::optional<quorum::VolumeSpace> space = volume.FreeSpace();
  if (!space.has_value() || mtr.empty()) return absl::OkStatus();
  const int64_t added = PagesAdded(window);
  if (added > 0 && std::cmp_greater(PagesInUse(window.pages().at(PageNo(0)).now), space->max_pages))
    return NoSpaceForTransaction(
        "the volume has reached its --max-size; hexad volume retain raises it");
  const quorum::Headroom after =
      space->headroom.AfterLog(space->unacknowledged_bytes + mtr.bytes());
  const quorum::SpaceState state = after.state();
  if (state == quorum::SpaceState::kOk) return absl::OkStatus();
  const bool frees = added < 0 && MayDelete(static_cast<uint64_t>(-added), mtr, after);
  if (frees || (state == quorum::SpaceState::kLow && added <= 0)) return absl::OkStatus();
  return NoSpaceForTransaction(
      absl::StrCat("the storage nodes have too little disk space for this transaction's ",
                   mtr.bytes(), " bytes. DROP TABLE still works; hexad status shows which nodes"));
}

}  // namespace hexad::compute
