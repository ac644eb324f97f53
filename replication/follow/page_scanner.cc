#include "replication/follow/page_scanner.h"

#include <algorithm>

#include "process/status_macros.h"

namespace hexad::follow {
namespace {

// A snapshot can be a moment behind the VDL that one segment has reported.
constexpr int kPinAttempts = 4;
constexpr Duration kPinPause = Duration::Millis(100);

}  // namespace

absl::StatusOr<std::vector<compute::PageSnapshot>> ReadAll(compute::Volume& volume,
                                                           compute::BlockingPort& port,
                                                           const std::vector<PageNo>& pages,
                                                           Lsn read_point) {
  const auto read = std::make_shared<std::vector<absl::StatusOr<compute::PageSnapshot>>>();
  const auto ended = port.NewEvent();
  volume.ReadPages(pages, read_point, [read, ended](auto result) {
    *read = std::move(result);
    ended->Set();
  });
  if (!ended->WaitUntil(Instant::Never())) return absl::CancelledError("the process is dead");
  std::vector<compute::PageSnapshot> snapshots;
  snapshots.reserve(pages.size());
  for (auto& page : *read) {
    if (!page.ok()) return page.status();
    snapshots.push_back(*std::move(page));
  }
  return snapshots;
}

absl::StatusOr<PageScanner> PageScanner::Of(std::shared_ptr<compute::Volume> volume,
                                            compute::BlockingPort& port, Lsn at) {
  PageScanner scanner(std::move(volume), port, at);
  if (at.IsNone()) return scanner;
  // A replayer reads its own commits, complete or not.
  if (scanner.volume_->Status().mode == compute::VolumeMode::kReadWrite) {
    scanner.view_ = scanner.volume_->PinReadPoint();
  } else {
    ASSIGN_OR_RETURN(auto view, scanner.volume_->PinReadPointAt(at));
    scanner.view_ = std::move(view);
  }
  const quorum::Manifest& manifest = scanner.manifest_ = scanner.volume_->Status().manifest;
  std::vector<PageNo> firsts;
  firsts.reserve(manifest.pgs.size());
  for (size_t i = 0; i < manifest.pgs.size(); ++i) firsts.push_back(manifest.FirstPageOf(i));
  ASSIGN_OR_RETURN(const auto digests, scanner.volume_->ReadDigests(firsts, at));
  for (size_t i = 0; i < firsts.size(); ++i) {
    const uint64_t first = firsts[i].value();
    scanner.ends_.push_back(
        std::clamp(digests[i].pages_seen, first, first + manifest.pages_per_pg));
  }
  return scanner;
}

absl::StatusOr<PageScanner> PageScanner::Open(Site& site, const std::string& name,
                                              const LogPosition& at, std::string reader) {
  compute::OpenOptions options;
  options.read_only = true;
  options.reader_name = std::move(reader);
  options.only_at = at.lsn;
  ASSIGN_OR_RETURN(const auto volume, OpenVolume(site, name, at.timeline, std::move(options)));
  for (int attempt = 1;; ++attempt) {
    auto scanner = Of(volume, site.port(), at.lsn);
    if (scanner.ok() || volume->vdl() >= at.lsn || attempt == kPinAttempts) return scanner;
    RETURN_IF_ERROR(Sleep(site, kPinPause));
  }
}

std::optional<uint64_t> PageScanner::NextWritten(uint64_t page) const {
  for (uint64_t pg = page / manifest_.pages_per_pg; pg < ends_.size(); ++pg) {
    const uint64_t from = std::max(page, pg * manifest_.pages_per_pg);
    if (from < ends_[pg]) return from;
  }
  return std::nullopt;
}

std::vector<PageNo> PageScanner::Written(uint64_t first, uint64_t count) const {
  std::vector<PageNo> pages;
  for (auto page = NextWritten(first); page.has_value() && *page < first + count;
       page = NextWritten(*page + 1)) {
    pages.emplace_back(static_cast<uint32_t>(*page));
  }
  return pages;
}

uint64_t PageScanner::WrittenBytesBelow(uint64_t page) const {
  uint64_t pages = 0;
  for (uint64_t pg = 0; pg < ends_.size(); ++pg) {
    const uint64_t first = pg * manifest_.pages_per_pg;
    pages += std::clamp(page, first, ends_[pg]) - first;
  }
  return pages * manifest_.page_size;
}

absl::StatusOr<std::vector<compute::PageDigest>> PageScanner::Digests(uint64_t first,
                                                                      uint64_t count) const {
  std::vector<compute::PageDigest> all(count);
  const std::vector<PageNo> pages = Written(first, count);
  ASSIGN_OR_RETURN(const auto digests, volume_->ReadDigests(pages, at_));
  for (size_t i = 0; i < pages.size(); ++i) all[pages[i].value() - first] = digests[i];
  return all;
}

absl::StatusOr<std::vector<compute::PageSnapshot>> PageScanner::Read(
    const std::vector<PageNo>& pages) const {
  return ReadAll(*volume_, *port_, pages, at_);
}

}  // namespace hexad::follow
