#include "compute/dynamodb/host/snapshot_pages.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <iterator>
#include <memory>
#include <string_view>
#include <utility>

#include "compute/core/deltas/page_difference.h"
#include "process/baton.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

using PageResults = std::vector<absl::StatusOr<compute::PageSnapshot>>;

// A request that reads more is no longer short.
constexpr size_t kShortRequestPages = 32;

PageResults ReadTogether(compute::Volume& volume, std::span<const PageId> pages, Lsn read_point) {
  const auto promise = std::make_shared<std::promise<PageResults>>();
  auto results = promise->get_future();
  volume.ReadPages(std::vector<PageNo>(pages.begin(), pages.end()), read_point,
                   [promise](PageResults read) { promise->set_value(std::move(read)); });
  if (results.wait_for(std::chrono::seconds(0)) != std::future_status::ready) process::PassBaton();
  return results.get();
}

// A split zeroes half of a page. WriteDifference would log an image for that, with the half that stays.
// Ranges of zeros cost almost nothing, because a long record is compressed.
void LogPage(PageNo page, std::string_view before, std::string_view now, compute::Mtr& mtr) {
  if (!compute::TakesAnImage(before, now)) return compute::WriteDifference(page, before, now, mtr);
  constexpr std::string_view kGap("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 16);
  std::string zeroed(before);
  for (size_t at = now.find(kGap); at != std::string_view::npos;) {
    const std::string_view zeros = now.substr(at, now.find_first_not_of('\0', at) - at);
    if (before.substr(at, zeros.size()) != zeros) {
      INVARIANT(mtr.Write(page, static_cast<uint32_t>(at), zeros).ok());
      zeroed.replace(at, zeros.size(), zeros);
    }
    at = now.find(kGap, at + zeros.size());
  }
  compute::WriteDifference(page, zeroed, now, mtr);
}

}  // namespace

absl::StatusOr<std::vector<std::string>> SnapshotPages::Read(std::span<const PageId> pages) {
  if (database_.page_size() != kTablePageBytes)
    return absl::FailedPreconditionError("the volume holds no DynamoDB tables");
  compute::Volume& volume = database_.volume();
  if (pages_read_ += pages.size(); pages_read_ > kShortRequestPages) process::PassBaton();
  std::vector<PageId> cold;
  if (misses_ != nullptr || pages.size() > 1) {
    std::ranges::remove_copy_if(pages, std::back_inserter(cold),
                                [&](PageId page) { return volume.IsCached(PageNo(page)); });
  }
  if (misses_ != nullptr && !cold.empty()) ++*misses_;
  // For a snapshot above the durable point, this only fills the cache.
  const Lsn durable = snapshot_.view->read_point();
  PageResults together = cold.size() > 1 ? ReadTogether(volume, cold, durable) : PageResults();
  if (durable != snapshot_.read_point) together.clear();
  std::vector<std::string> read;
  size_t next = 0;
  for (const PageId page : pages) {
    const bool was_fetched = next < together.size() && cold[next] == page;
    if (was_fetched && together[next++].ok()) {
      read.push_back(std::move(together[next - 1]->page));
      continue;
    }
    auto alone = database_.Read(PageNo(page), snapshot_);
    // The volume is being closed.
    if (absl::IsFailedPrecondition(alone.status()))
      return absl::UnavailableError(alone.status().message());
    ASSIGN_OR_RETURN(read.emplace_back(), std::move(alone));
  }
  return read;
}

// Folding a path keeps the steps that backtracked, and their first LSNs.
VolumeHistory SnapshotPages::history() {
  const compute::VolumeStatus status = database_.volume().Status();
  VolumeHistory history{status.manifest.timeline.value()};
  if (!status.history.has_value()) return history;
  for (const quorum::PathStep& step : status.history->path.steps()) {
    if (step.backtracked && step.timeline == status.manifest.timeline)
      history.last_backtrack = step.first_lsn.value();
  }
  return history;
}

compute::Mtr LogChanges(std::vector<Pager::Change> changes, compute::WriteWindow& window) {
  static const std::string kZeroPage(kTablePageBytes, '\0');
  compute::Mtr mtr(kTablePageBytes);
  for (auto& [id, before, now] : changes) {
    const PageNo page(id);
    // The commit then need not read a new page, and the nodes drop a freed one.
    if (before == kZeroPage || now == kZeroPage) mtr.Clear(page);
    if (now != kZeroPage) LogPage(page, before, now, mtr);
    window.Put(page, {std::move(before), std::move(now)});
  }
  return mtr;
}

}  // namespace hexad::dynamodb
