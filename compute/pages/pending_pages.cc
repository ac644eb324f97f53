#include "compute/pages/pending_pages.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

// A larger commit is not held twice: readers fetch its pages' durable versions.
constexpr size_t kMostPagesBefore = 64;

}  // namespace

void PendingPages::Add(Lsn commit, WriteWindow& window) {
  INVARIANT(commits_.empty() || commits_.back().lsn < commit);
  Commit& added = commits_.emplace_back(Commit{commit, {}});
  if (const auto from = window.truncated_to()) cuts_.push_back({commit, *from});
  const bool keeps_before =
      !durable_.IsNone() && cuts_.empty() && window.pages().size() <= kMostPagesBefore;
  for (auto& [page, changed] : window.TakePages()) {
    added.pages.push_back(page);
    std::vector<Version>& versions = versions_[page];
    if (versions.empty() && keeps_before) {
      if (changed.before.empty()) changed.before = zeros_;
      versions.push_back({durable_, std::move(changed.before)});
    }
    versions.push_back({commit, std::move(changed.now)});
  }
}

const std::string* PendingPages::Find(PageNo page, Lsn read_point) const {
  const Version* newest = nullptr;
  if (const auto at = versions_.find(page); at != versions_.end()) {
    const auto newer = std::ranges::upper_bound(at->second, read_point, {}, &Version::commit);
    if (newer != at->second.begin()) newest = &*std::prev(newer);
  }
  const bool cut = std::ranges::any_of(cuts_, [&](const Cut& cut) {
    return cut.from <= page && cut.lsn <= read_point &&
           (newest == nullptr || newest->commit < cut.lsn);
  });
  if (cut) return &zeros_;
  return newest == nullptr ? nullptr : &newest->bytes;
}

void PendingPages::DurableUpTo(Lsn vdl) {
  durable_ = std::max(durable_, vdl);
  for (; !commits_.empty() && commits_.front().lsn <= vdl; commits_.pop_front()) {
    for (const PageNo page : commits_.front().pages) ForgetDurableVersions(page, /*keep=*/1);
  }
  if (cuts_.empty() || cuts_.front().lsn > vdl) return;
  while (!cuts_.empty() && cuts_.front().lsn <= vdl) cuts_.pop_front();
  // A truncate that is forgotten may have come after them.
  for (const Commit& commit : commits_) {
    for (const PageNo page : commit.pages) ForgetDurableVersions(page, /*keep=*/0);
  }
}

// Keeps none if no version is pending.
void PendingPages::ForgetDurableVersions(PageNo page, int keep) {
  const auto at = versions_.find(page);
  if (at == versions_.end()) return;
  std::vector<Version>& versions = at->second;
  if (versions.back().commit <= durable_) {
    versions_.erase(at);
    return;
  }
  const auto pending = std::ranges::upper_bound(versions, durable_, {}, &Version::commit);
  if (pending - versions.begin() > keep) versions.erase(versions.begin(), pending - keep);
}

void PendingPages::Clear() {
  durable_ = Lsn::None();
  commits_.clear();
  versions_.clear();
  cuts_.clear();
}

}  // namespace hexad::compute
