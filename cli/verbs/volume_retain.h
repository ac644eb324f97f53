// hexad volume retain: how far a volume can go back, shown and changed.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/session.h"
#include "quorum/sets/membership.h"

namespace hexad::cli {

struct RetainOptions {
  std::string window;     // "90s", "24h"; empty: as it is
  std::string log;        // "512MiB"; empty: as it is
  std::string snapshots;  // "7d", "off"
  std::string max_size;
  bool dry_run = false;
};

// What the options say, over what holds now. Wrong usage if they are no length of time, or no
// number of bytes.
absl::StatusOr<quorum::Retention> RetentionOf(const RetainOptions& options, quorum::Retention now);

// As VolumePolicy::snapshots_ms; 0 if the option is not given.
absl::StatusOr<int64_t> SnapshotsMsOf(const RetainOptions& options);
// A limit of exactly 1 GiB is stored as one byte more, because that value means automatic.
uint64_t ShownLogLimit(uint64_t stored_bytes);

absl::Status RunRetain(const Session& session, const std::string& volume,
                       const RetainOptions& options);

}  // namespace hexad::cli
