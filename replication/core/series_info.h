// The two objects of a series that are overwritten (docs/reference/log-format.md). Both are hints: a series
// restores without them, and an older version of either is still true.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "quorum/base/instant.h"
#include "replication/core/names.h"

namespace hexad::backup {

inline constexpr char kInfoPath[] = "info";
inline constexpr char kCatalogPath[] = "catalog";

// The volume had no commit after `read_to` until this time.
struct CaughtUp {
  Lsn read_to;
  CommitTime at;
  friend bool operator==(const CaughtUp&, const CaughtUp&) = default;
};

// The series from which a volume was restored.
struct RestoreSource {
  std::string series = {};
  TimelineId timeline = {};  // 0: it was not restored
  friend bool operator==(const RestoreSource&, const RestoreSource&) = default;
};

struct SeriesInfo {
  ClusterId cluster = {};
  TimelineId timeline = {};
  RestoreSource restored_from = {};
  Duration keep = {};
  CaughtUp caught_up = {};
  friend bool operator==(const SeriesInfo&, const SeriesInfo&) = default;
};

// The log objects that a listing found, so that a reader lists only later ones.
struct SavedCatalog {
  static constexpr size_t kMaxLogNames = 1'000'000;
  static constexpr size_t kMaxDamaged = 100;

  std::vector<LogName> log = {};  // sorted; the newest ones
  // All that was due for a refresh by this time, under this window, is stored again. 0: unknown.
  CommitTime refreshed_at = {};
  CommitTime ahead_until = {};  // see RefreshSchedule
  Duration keep = {};
  // Paths that could not be read. The next refresh stores them, or the parts of a lost merged one.
  std::vector<std::string> damaged = {};
  friend bool operator==(const SavedCatalog&, const SavedCatalog&) = default;
};

std::string EncodeInfo(const SeriesInfo& info);
std::string EncodeCatalog(const SavedCatalog& catalog);
// DATA_LOSS; UNIMPLEMENTED for a newer format.
absl::StatusOr<SeriesInfo> DecodeInfo(std::string_view bytes);
absl::StatusOr<SavedCatalog> DecodeCatalog(std::string_view bytes);

}  // namespace hexad::backup
