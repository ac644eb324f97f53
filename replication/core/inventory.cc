#include "replication/core/inventory.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"

namespace hexad::backup {
namespace {

Lsn EndOfLog(const Catalog& catalog) {
  return catalog.log().empty() ? Lsn::None() : catalog.log().back().last;
}

std::string LostTailText(Lsn listed_to) {
  return absl::StrCat("the store has lost the log after LSN ", listed_to.value(),
                      ", or its listings are out of date");
}

}  // namespace

Catalog Inventory::Intact() const {
  std::vector<ImageName> images;
  images.reserve(broken.size());
  for (const auto& [image, why] : broken) images.push_back(image);
  return listed.Without({}, images);
}

Expired Inventory::FindExpired(Duration keep) const {
  Expired expired = backup::FindExpired(listed, keep);
  if (broken.empty()) return expired;
  const Expired also = backup::FindExpired(Intact(), keep);
  std::erase_if(expired.images, [&](const ImageName& image) {
    return !broken.contains(image) && !std::ranges::binary_search(also.images, image);
  });
  std::erase_if(expired.log,
                [&](const LogName& name) { return !std::ranges::binary_search(also.log, name); });
  expired.chunks_below = std::min(expired.chunks_below, also.chunks_below);
  return expired;
}

Diagnosis Diagnose(const Inventory& inventory, const Expired& expired, Lsn stored_to) {
  const Catalog kept = inventory.Intact().Without(expired.log, expired.images);
  Diagnosis found;
  if (const std::vector<Range> ranges = kept.Ranges(); !ranges.empty()) {
    // The time between an old snapshot and the window has expired, and is no gap.
    const auto window = std::find_if(ranges.begin(), ranges.end() - 1, [&](const Range& range) {
      return range.last_state >= expired.chunks_below;
    });
    found.restorable_from = std::max(window->from, CommitTime(1));
    found.gaps = static_cast<uint64_t>(ranges.end() - 1 - window);
  }
  for (const SnapshotName& snapshot : kept.snapshots()) {
    if (kept.CanRestore(snapshot.lsn)) continue;
    found.defect = absl::StrCat("snapshot ", snapshot.name, " cannot be restored");
  }
  const Lsn listed_to = EndOfLog(kept);
  if (kept.log().empty() || listed_to < stored_to) {
    found.remedy = Diagnosis::Remedy::kStoreLog;
    found.defect = LostTailText(listed_to);
  } else if (!kept.CanRestore(kept.log().back().final_state())) {
    found.remedy = Diagnosis::Remedy::kStoreImage;
    found.defect = "the newest commits cannot be restored: the store has lost an object";
  }
  const std::vector<ImageName>& images = inventory.listed.images();
  if (!images.empty() && inventory.broken.contains(images.back())) {
    found.remedy = Diagnosis::Remedy::kStoreImage;
    found.defect = "the newest image cannot be restored: " + inventory.broken.at(images.back());
  }
  return found;
}

std::string FindLostTail(const Catalog& catalog, const std::optional<SeriesInfo>& info) {
  const Lsn listed_to = EndOfLog(catalog);
  return info.has_value() && listed_to < info->caught_up.read_to ? LostTailText(listed_to) : "";
}

}  // namespace hexad::backup
