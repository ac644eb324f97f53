#include "compute/sqlite/pending_pages.h"

#include <algorithm>

#include "quorum/base/check.h"

namespace hexad::compute {
namespace {

// A larger commit is not held twice: readers fetch its pages' durable versions.
constexpr size_t kMostPagesBefore = 64;

}  // namespace

void PendingPages::Add(Lsn commit, const WriteWindow& window) {
  INVARIANT(commits_.empty() || commits_.back().lsn < commit);
  Commit& added = commits_.emplace_back(Commit{commit, {}});
  if (const auto from = window.truncated_to()) cuts_.push_back({commit, *from});
  const bool keeps_before =
      !durable_.IsNone() && cuts_.empty() && window.pages().size() <= kMostPagesBefore;
  for (const auto& [page, changed] : window.pages()) {
    added.pages.push_back(page);
    std::deque<Version>& versions = versions_[page];
    if (versions.empty() && keeps_before) {
      versions.push_back({durable_, changed.before.empty() ? zeros_ : changed.before});
    }
    versions.push_back({commit, changed.now});
  }
}

const std::string* PendingPages::Find(PageNo page, Lsn read_point) const {
  const Version* newest = nullptr;
  if (const auto at = versions_.find(page); at != versions_.end()) {
    for (const Version& version : at->second) {
      if (version.commit <= read_point) newest = &version;
    }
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
void PendingPages::ForgetDurableVersions(PageNo page, size_t keep) {
  const auto at = versions_.find(page);
  if (at == versions_.end()) return;
  std::deque<Version>& versions = at->second;
  if (versions.back().commit <= durable_) {
    versions_.erase(at);
    return;
  }
  while (versions.size() > keep && versions[keep].commit <= durable_) versions.pop_front();
}

void PendingPages::Clear() {
  durable_ = Lsn::None();
  commits_.clear();
  versions_.clear();
  cuts_.clear();
}

}  // namespace hexad::compute
