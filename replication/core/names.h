// The names of a series' objects (docs/reference/log-format.md). They say all that planning needs, so a
// listing can always rebuild the catalog. None of these names ever gets other contents.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "quorum/base/types.h"

namespace hexad::backup {

// One `backup start` of one timeline.
struct Series {
  std::string volume;
  std::string id;

  std::string directory() const { return volume + "/" + id + "/"; }
  friend bool operator==(const Series&, const Series&) = default;
};

enum class LogKind : uint8_t {
  kCommits = 0,
  kBacktrack = 1,  // no records: the volume went back to `after`
  kGap = 2,        // no records: the log starts, or starts again, at `after`
};

// Log objects tile the LSN axis. Those of two backup processes may overlap.
struct LogName {
  Lsn last;  // it covers the log in (prev, last]
  Lsn prev;
  Lsn after;  // the commit that its records follow; below `prev` after a backtrack
  CommitTime
      from;       // its earliest commit; without records, since when `after` is the volume's state
  CommitTime to;  // its last commit
  LogKind kind = LogKind::kCommits;

  bool has_commits() const { return kind == LogKind::kCommits; }
  Lsn final_state() const { return has_commits() ? last : after; }
  bool is_possible() const;
  friend auto operator<=>(const LogName&, const LogName&) = default;
};

// One attempt to store an image. Later attempts are greater.
struct ImageId {
  Lsn read_to;         // of its position
  uint64_t nonce = 0;  // its start in milliseconds, then 20 random bits

  static ImageId New(Lsn read_to, CommitTime now, uint64_t random);
  CommitTime started() const;
  friend auto operator<=>(const ImageId&, const ImageId&) = default;
};

// Of an image's index, which is stored after all of its chunks.
struct ImageName {
  ImageId id;
  Lsn lsn;
  CommitTime time;
  friend auto operator<=>(const ImageName&, const ImageName&) = default;
};

struct ChunkName {
  ImageId image;  // that stored it; later images share it
  PageNo first_page;
  uint64_t versions = 0;  // a checksum of its pages' LSNs, which identify their contents
  friend auto operator<=>(const ChunkName&, const ChunkName&) = default;
};

// A snapshot is a name for a commit. Its object has the time at which it was made, or is empty.
struct SnapshotName {
  std::string name;  // as CheckVolumeName allows
  Lsn lsn;
  CommitTime time;
  friend auto operator<=>(const SnapshotName&, const SnapshotName&) = default;
};

inline constexpr char kLogDirectory[] = "log/";
inline constexpr char kImageDirectory[] = "image/";
inline constexpr char kChunkDirectory[] = "pages/";
inline constexpr char kSnapshotDirectory[] = "snapshot/";

// Relative to the series' directory.
std::string PathOf(const LogName& name);
std::string PathOf(const ImageName& name);
std::string PathOf(const ChunkName& name);
std::string PathOf(const SnapshotName& name);
// It sorts before the paths of the log objects that end at `last` or later, and after all others.
std::string LogPathBefore(Lsn last);
std::string ChunkDirectoryOf(const ImageId& image);

// Nothing unless the path is exactly what PathOf gives for a possible name.
std::optional<LogName> ParseLogName(std::string_view path);
std::optional<ImageName> ParseImageName(std::string_view path);
std::optional<ChunkName> ParseChunkName(std::string_view path);
std::optional<SnapshotName> ParseSnapshotName(std::string_view path);
// Of a subdirectory of kChunkDirectory.
std::optional<ImageId> ParseImageId(std::string_view directory);

}  // namespace hexad::backup
