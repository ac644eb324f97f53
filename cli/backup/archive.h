// Opens the archive that a command names, and reads the series that it selects.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/backup/options.h"
#include "replication/backup/series_reader.h"

namespace hexad::cli {

struct ListedSeries {
  backup::Series series;
  backup::Catalog catalog;
  std::optional<backup::SeriesInfo> info;  // older releases store none
};

enum class Listed : uint8_t {
  kQuickly,  // from the saved catalog, which may be out of date
  kFully,
  kIntact,  // likewise, and without the images that lack a chunk
};

struct NamedArchive {
  backup::ArchiveLocation location;  // resolved
  // If the command named a volume: the series and window of its backup.
  std::optional<backup::Series> running = std::nullopt;
  Duration keep = {};
};

struct OpenedArchive : NamedArchive {
  std::unique_ptr<backup::ObjectStore> store;
  std::vector<ListedSeries> series;  // those that the options select, by volume and id

  backup::SeriesReader Reader(const ListedSeries& one) const { return {*store, one.series}; }
};

// A volume with a backup takes precedence over a directory of the same name.
absl::StatusOr<NamedArchive> FindArchive(const Session& session, const BackupOptions& options);
absl::StatusOr<NamedArchive> ResolveArchive(const backup::ArchiveLocation& typed);  // only a URL
// NOT_FOUND if the options select a volume or series that the archive lacks. A directory without
// objects of a series is left out.
absl::StatusOr<OpenedArchive> ReadArchive(const NamedArchive& named, const BackupOptions& options,
                                          Listed how);
absl::StatusOr<OpenedArchive> ReadArchive(const Session& session, const BackupOptions& options,
                                          Listed how);
// Replaces `archive.series`.
absl::Status ListSeriesOf(OpenedArchive& archive, const BackupOptions& options, Listed how);
// The volume's timeline when it was backed up; 0 if that cannot be read any more.
absl::StatusOr<TimelineId> TimelineOf(const OpenedArchive& archive, const ListedSeries& one);

// Explains an error of the store or of a key file.
absl::Status ArchiveError(const std::string& what, const absl::Status& cause);
// `hexad WORDS...`, with the flags that reach the archive which the user typed.
std::string ArchiveCommand(std::vector<std::string> words, const BackupOptions& options);
// The user's command with more words, and perhaps one word replaced.
std::string SameCommandWith(const Session& session, const std::vector<std::string>& more,
                            const std::string& replaced = "", const std::string& by = "");

std::string SeriesText(const backup::Series& series);  // "series ID of pg"
// "cluster 1a2b...", and "restored from series ID"; empty if the series does not say.
std::string OriginText(const ListedSeries& one);
std::string StateText(Lsn lsn, CommitTime time);  // "2026-01-31T12:00:00.000000Z (LSN 1,200)"

}  // namespace hexad::cli
