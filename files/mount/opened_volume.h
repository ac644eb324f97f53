// The volume that is mounted: for writing, or as it was.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "compute/engine.h"
#include "process/cache_settings.h"

namespace hexad::compute::files {

struct OpenSpec {
  std::string topology;  // the cluster file
  std::string volume;
  std::optional<Lsn> at;      // read-only, as of then
  std::string epoch_file;     // remembers which epoch was written by whom; may be empty
  bool force = false;         // whoever else writes is fenced
  bool pauses_syncs = false;  // sync_pause.h
  bool standby = false;       // waits until the volume has no live writer
  bool leased = false;
  std::string reader_name = {};  // OpenOptions::reader_name
  std::string tls_dir = {};
  process::CacheSettings cache = {};
  uint64_t volume_id = 0;  // refuses a later volume of that name; 0: takes any
};

struct OpenedVolume {
  std::unique_ptr<Cluster> cluster;
  std::shared_ptr<Volume> volume;
  std::shared_ptr<const ReadView> view;  // of the past
  int epoch_file = -1;                   // locked for as long as this process lives
};

// Does not fence a writer that lives. One that was heard a moment ago may have died since: it is
// listened for, unless the epoch file knows that it was the last mount, which has ended.
// A standby keeps trying while the volume or the nodes are unavailable: CANCELLED on a stop signal.
absl::StatusOr<OpenedVolume> OpenForMount(const OpenSpec& spec);

absl::StatusOr<std::unique_ptr<Cluster>> ConnectForMount(const OpenSpec& spec);
OpenOptions OptionsWithCaches(const OpenSpec& spec);
// The unit of a mount's buffers, which together take up to ten times as much (docs/guides/caches.md).
size_t BufferBytes(size_t cache_bytes);

// Adds the volume's role to `ending`, if it is no longer the primary.
absl::Status ExplainFencing(const OpenedVolume& opened, const absl::Status& ending);

// Updates the epoch file, if there is one. A hint: without it the next mount waits for a moment.
void WriteEpoch(int file, EpochId epoch);

}  // namespace hexad::compute::files
