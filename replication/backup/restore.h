// Restores one state of a series into a new volume (docs/guides/backup.md).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>

#include "absl/status/statusor.h"
#include "replication/backup/series_reader.h"
#include "replication/follow/site.h"
#include "replication/mirror/replayer.h"

namespace hexad::backup {

// The last state that can be restored.
struct Newest {};
// An LSN or a time means the last commit at or before it; a string is a snapshot's name.
using Target = std::variant<Newest, Lsn, CommitTime, std::string>;

// The state that the target means; nothing if the series cannot restore it. It is never rounded.
absl::StatusOr<std::optional<Lsn>> FindState(const SeriesReader& series, const Catalog& catalog,
                                             const Target& target);

struct RestoreProgress {
  uint64_t done_chunks = 0;  // of the image
  uint64_t chunks = 0;
  uint64_t chunk_bytes = 0;
  uint64_t done_log_objects = 0;
  uint64_t log_objects = 0;
};

struct Restored {
  LogPosition position;  // in the archived volume
  std::string settings;  // of the image that was used
};

struct RestoreOptions {
  mirror::Replayer::Options replayer;
  size_t chunks_per_step = 8;  // they are read in parallel
  // The replayed log is published after this much, and a later run continues there.
  uint64_t publish_bytes = uint64_t{64} << 20;
  std::function<void(const RestoreProgress&)> report = [](const RestoreProgress&) {};
  // An object cannot be used, and the restore continues without it.
  std::function<void(const absl::Status&)> skipped = [](const absl::Status&) {};
  // The last step before the volume can be opened. It is repeated if the restore is.
  std::function<absl::Status(const Restored&)> before_open = [](const Restored&) {
    return absl::OkStatus();
  };
};

// Creates the volume `name`, or continues with one that a restore has left. Until this returns OK,
// nobody can open that volume. ALREADY_EXISTS for any other volume of this name.
//
// If an object is missing or damaged, it lists the series again, and tries other log objects and older
// images. If none lead to the state, it returns that object's error, and `catalog` is left with what
// may still be restored.
// REQUIRES: catalog.CanRestore(state).
absl::StatusOr<Restored> Restore(follow::Site& site, const SeriesReader& series, Catalog& catalog,
                                 Lsn state, const std::string& name, const RestoreOptions& options);

}  // namespace hexad::backup
