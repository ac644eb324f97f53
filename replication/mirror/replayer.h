// Writes a volume from another one's images and log: a mirror, or a restore (docs/internals/replication.md).
//
// It is an ordinary writer with its own LSNs. Nobody sees its commits until it *publishes* them: the
// manifest then names the last one, and the source position whose pages it has. A successor
// backtracks to that commit, so nothing is applied twice.
//
// After any error, open another one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "replication/core/page_fold.h"
#include "replication/follow/page_scanner.h"
#include "replication/follow/site.h"

namespace hexad::mirror {

// Not thread-safe.
class Replayer {
 public:
  struct Options {
    // Keeps off while another writer is heard, such as a second replayer or a switch: UNAVAILABLE.
    bool automatic = false;
    // Returns to the last complete state also from an unfinished image.
    bool abandon_copy = false;
    // Pages in one MTR. It grows to three times as many before a source commit is split.
    size_t batch_bytes = size_t{4} << 20;
  };

  // FAILED_PRECONDITION unless the volume still has the role and term of `seen`.
  static absl::StatusOr<std::unique_ptr<Replayer>> Open(follow::Site& site,
                                                        const quorum::Manifest& seen,
                                                        const Options& options);

  // As it was last published.
  const quorum::Manifest& manifest() const { return manifest_; }
  // The source state after all that was applied; nothing if it needs an image.
  const std::optional<quorum::LogPosition>& position() const { return position_; }
  // FENCED if another writer has opened the volume.
  absl::Status CheckOpen() const;

  // REQUIRES: commits.after has the state of position().
  absl::Status Apply(const follow::Commits& commits);

  // An image: BeginCopy, then Put for each page that differs, then EndCopy.
  // Returns the volume's own pages, to compare with.
  absl::StatusOr<follow::PageScanner> BeginCopy();
  absl::Status Put(PageNo page, std::string_view bytes);  // no bytes: zeros
  // `pages`: so many have a PG at the source.
  absl::Status EndCopy(const quorum::LogPosition& position, uint64_t pages);

  // Makes all that was applied durable and visible. The volume takes the term of `primary`, if any.
  absl::Status Publish(const quorum::Manifest* primary = nullptr);
  // Where a follower of this volume would be. REQUIRES: all is published.
  absl::StatusOr<quorum::LogPosition> OwnPosition();
  // Publishes, and backtracks to that commit. This hides nothing, but tells database servers that the
  // source may have had later commits (files/mount/lineage.h).
  absl::Status MarkFork();
  // Publishes, and lets clients write the volume. REQUIRES: it is at a complete state.
  absl::Status BecomePrimary(uint64_t term);

 private:
  Replayer(follow::Site& site, std::shared_ptr<compute::Volume> volume, const Options& options);

  absl::Status Resume();
  absl::Status CommitFold();
  absl::Status CommitPuts();
  absl::Status Commit(compute::Mtr mtr);
  absl::Status GrowTo(uint64_t pages);
  absl::Status AwaitDurable(Lsn lsn);
  absl::Status Store(const quorum::ReplicationState& state);

  follow::Site& site_;
  const std::shared_ptr<compute::Volume> volume_;
  const Options options_;
  quorum::Manifest manifest_;
  const std::string zeros_;
  std::optional<quorum::LogPosition> position_;
  Lsn last_;                  // the newest commit, durable or not
  bool has_partial_ = false;  // see Published

  PageFold fold_;
  std::vector<BytesRef> folded_;  // keeps the fold's records alive
  size_t folded_bytes_ = 0;
  compute::Mtr puts_;
  size_t put_pages_ = 0;
  uint64_t put_end_ = 0;  // one more than the highest page in `puts_`
};

// An MTR that changes no page.
compute::Mtr EmptyCommit(uint32_t page_size);
// UNAVAILABLE if it was opened without a write quorum.
absl::Status CheckWritable(const compute::Volume& volume);

}  // namespace hexad::mirror
