// The continuous backup of one volume: it stores the log as it is committed, and an image now and then
// (docs/internals/replication.md). It only reads the cluster, and deletes nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "replication/backup/image_writer.h"
#include "replication/backup/series_reader.h"
#include "replication/core/log_bundler.h"
#include "replication/follow/progress.h"
#include "replication/follow/site.h"

namespace hexad::backup {

struct BackupProgress {
  follow::Progress log;
  // False from a gap or a backtrack until its image is stored: the newest states may not restore yet.
  bool has_base = false;
  std::optional<ImageName> image;  // the newest
  uint64_t image_bytes = 0;        // that it uploaded, before compression; 0 if another run did
  uint64_t log_objects = 0;        // stored by this run
  uint64_t log_bytes = 0;          // likewise, before compression
  uint64_t gaps = 0;               // that this run has left
  absl::Status error;              // of the last attempt to store something; it is retried
};

struct ArchiverOptions {
  // A log object is closed this long after its first commit came, or at this size.
  Duration every = Duration::Seconds(1);
  size_t object_bytes = size_t{8} << 20;
  // An image is due after each jump, after this long with changes, when the settings have changed,
  // and when the log since the last one exceeds both the volume's size and `min_image_log_bytes`.
  Duration image_every = Duration::Seconds(int64_t{6} * 3600);
  uint64_t min_image_log_bytes = uint64_t{64} << 20;
  bool needs_image = false;  // at once: the series' newest image is not to be relied on
  ImageOptions image;
  BundleLimits bundles;
  // Stored at the start and then at this interval, with the time up to which the log is complete.
  SeriesInfo info;
  Duration info_every = Duration::Seconds(60);
  follow::FollowerOptions follower = {.pace = Duration::Millis(100)};

  // These are called on the archiver's thread, and must not block.
  // What a restore needs to serve the volume again.
  std::function<std::string()> settings = [] { return std::string(); };
  // True once for each image that shall share no chunk, because a verification has failed.
  std::function<bool()> wants_full_image = [] { return false; };
  // At least once a second, unless a call to the store or the cluster blocks.
  std::function<void(const BackupProgress&)> report = [](const BackupProgress&) {};
  // A line for the log.
  std::function<void(const std::string&)> note = [](const std::string&) {};
};

// Continues the series, or begins it. Errors of the store are retried for ever, once it has been read.
// When told to stop, it tries once to store the commits that it has.
//
//   CANCELLED            the site was told to stop
//   NOT_FOUND            the volume was dropped, or its name is another timeline's
//   FAILED_PRECONDITION  the series ends at a commit that the volume never had: begin another series
//   others               call it again after a pause
absl::Status RunArchiver(follow::Site& site, const SeriesReader& series, TimelineId timeline,
                         const ArchiverOptions& options);

}  // namespace hexad::backup
