// Keeps a mirror up to date with its primary in another cluster (docs/guides/mirrors.md).
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "replication/follow/progress.h"
#include "replication/follow/site.h"
#include "replication/mirror/replayer.h"

namespace hexad::mirror {

struct MirrorOptions {
  // At most one publication in this time. Each raises the manifest's 32-bit version, which then lasts
  // for 27 years.
  Duration publish_every = Duration::Millis(200);
  follow::FollowerOptions follower = {.pace = Duration::Millis(20)};
  Replayer::Options replayer = {.automatic = true};
  // Called at least once a second, unless a call to a cluster blocks.
  std::function<void(const follow::Progress&)> report = [](const follow::Progress&) {};
  // A line for the log.
  std::function<void(const std::string&)> note = [](const std::string&) {};
};

// Runs until it fails; call it again after a pause. Nothing that was published is lost by that.
//
//   CANCELLED            `local` was told to stop
//   NOT_FOUND            either volume was dropped
//   FAILED_PRECONDITION  the local volume is not a mirror, or the source may not overwrite it
//   ABORTED              another writer has opened the mirror, for example a switch
absl::Status RunMirror(follow::Site& local, follow::Site& source, const std::string& volume,
                       const MirrorOptions& options);

}  // namespace hexad::mirror
