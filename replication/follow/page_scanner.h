// Reads all pages of a volume at one commit, or their digests: the *image* that a jump needs.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "replication/follow/site.h"

namespace hexad::follow {

// Volume::ReadPages, and waits for it. `read_point` may be Volume::kNewest.
absl::StatusOr<std::vector<compute::PageSnapshot>> ReadAll(compute::Volume& volume,
                                                           compute::BlockingPort& port,
                                                           const std::vector<PageNo>& pages,
                                                           Lsn read_point);

// Its read hold keeps the pages and the log after them while it lives, within the limits of
// docs/internals/forks.md. Reads fail with OUT_OF_RANGE once that has lapsed, or after a backtrack below it.
class PageScanner {
 public:
  // Of a volume that is open. REQUIRES: `at` is a commit, or None().
  static absl::StatusOr<PageScanner> Of(std::shared_ptr<compute::Volume> volume,
                                        compute::BlockingPort& port, Lsn at);
  // Opens the volume for reading. `reader` names the hold in `hexad status`.
  static absl::StatusOr<PageScanner> Open(Site& site, const std::string& name,
                                          const LogPosition& at, std::string reader);

  const quorum::Manifest& manifest() const { return manifest_; }
  // The first page from `page` on that may have been written; nothing if there is none.
  std::optional<uint64_t> NextWritten(uint64_t page) const;
  // Those of [first, first + count) that may have been written. All others are zeros.
  std::vector<PageNo> Written(uint64_t first, uint64_t count) const;
  uint64_t WrittenBytesBelow(uint64_t page) const;

  // One for each page of [first, first + count).
  absl::StatusOr<std::vector<compute::PageDigest>> Digests(uint64_t first, uint64_t count) const;
  absl::StatusOr<std::vector<compute::PageSnapshot>> Read(const std::vector<PageNo>& pages) const;

 private:
  PageScanner(std::shared_ptr<compute::Volume> volume, compute::BlockingPort& port, Lsn at)
      : volume_(std::move(volume)), port_(&port), at_(at), manifest_(volume_->Status().manifest) {}

  std::shared_ptr<compute::Volume> volume_;
  compute::BlockingPort* port_;
  Lsn at_;
  quorum::Manifest manifest_;
  std::shared_ptr<const compute::ReadView> view_;
  std::vector<uint64_t> ends_;  // by PG: its pages from here on are zeros
};

}  // namespace hexad::follow
