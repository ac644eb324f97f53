#include "compute/sqlite/commit_space.h"

#include <cstdint>
#include <string_view>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "compute/sqlite/window_log.h"

namespace hexad::compute {
namespace {

// What a small deletion may write besides the pages that it frees: the schema, parents and siblings.
constexpr uint64_t kDeletionOverheadPages = 16;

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

}  // namespace

absl::Status CheckCommitSpace(const Volume& volume, const WriteWindow& window, const Mtr& mtr) {
  const std::optional<quorum::VolumeSpace> space = volume.FreeSpace();
  if (!space.has_value() || mtr.empty()) return absl::OkStatus();
  const quorum::SpaceState state =
      space->headroom.AfterLog(space->unacknowledged_bytes + mtr.bytes()).state();
  if (state == quorum::SpaceState::kOk) return absl::OkStatus();
  const int64_t added = PagesAdded(window);
  const bool frees = added < 0 && mtr.bytes() / mtr.page_size() <=
                                      static_cast<uint64_t>(-added) + kDeletionOverheadPages;
  if (frees || (state == quorum::SpaceState::kLow && added <= 0)) return absl::OkStatus();
  absl::Status refused = absl::ResourceExhaustedError(
      absl::StrCat("the storage nodes have too little disk space for this transaction's ",
                   mtr.bytes(), " bytes. DROP TABLE still works; hexad status names the nodes"));
  refused.SetPayload(kDiskSpacePayload, absl::Cord());
  return refused;
}

}  // namespace hexad::compute
