// Merges consecutive log objects, as they are stored, into a large one. Expiry then deletes the small
// ones, which the large one covers (catalog.h).
//
// Deterministic. Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "quorum/base/instant.h"
#include "replication/core/log_object.h"

namespace hexad::backup {

struct BundleLimits {
  size_t min_objects = 8;  // fewer are not worth a second upload
  size_t max_objects = 256;
  size_t max_bytes = size_t{32} << 20;
  Duration max_span = Duration::Seconds(3600);  // of its commit times: it expires as a whole
};

struct Bundle {
  LogName name;
  std::string bytes;  // as EncodeLog gives them
};

class LogBundler {
 public:
  explicit LogBundler(const BundleLimits& limits) : limits_(limits) {}

  // Takes the commits of a stored object. Returns the merged object that is due, if any.
  std::optional<Bundle> Add(const Commits& commits);

 private:
  bool Fits(const Commits& commits) const;
  std::optional<Bundle> Close();

  const BundleLimits limits_;
  size_t objects_ = 0;  // in `open_`; at 0 the other fields mean nothing
  Bundle open_;         // its commit times never fall
  LogPosition last_;    // of `open_`
};

}  // namespace hexad::backup
