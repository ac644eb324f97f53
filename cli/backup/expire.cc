// hexad backup expire.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/running_backup.h"
#include "cli/format.h"
#include "cli/report.h"
#include "control/base/explain.h"
#include "replication/backup/upkeep.h"

namespace hexad::cli {
namespace {

nlohmann::ordered_json ReportExpiry(const Session& session, const backup::Series& series,
                                    const backup::ExpiryCounts& counts, bool dry_run) {
  session.Say(absl::StrCat(SeriesText(series), dry_run ? ": would delete " : ": deleted ",
                           Count(counts.images, "image"), ", ", Count(counts.chunks, "chunk"),
                           " and ", Count(counts.log_objects, "log object")));
  return {{"volume", series.volume},
          {"id", series.id},
          {"images", counts.images},
          {"chunks", counts.chunks},
          {"log_objects", counts.log_objects}};
}

// Only the cluster of --dir can be asked. --force vouches for all others.
absl::Status CheckSeriesStopped(const Session& session, const OpenedArchive& archive,
                                const backup::Series& series) {
  const auto cluster = OpenBackupCluster(session);
  if (absl::IsNotFound(cluster.status())) return absl::OkStatus();
  if (!cluster.ok()) {
    const control::Story cause = control::StoryOf(cluster.status());
    return control::Refused(
        {"cannot check that no backup writes " + SeriesText(series), cause.what, cause.next});
  }
  const auto jobs = BackupsWritingTo(*cluster, archive.location.url);
  if (!jobs.ok()) return jobs.status();
  const auto writes = [&](const control::JobSpec& job) {
    return job.backup()->series == series.id;
  };
  if (std::ranges::none_of(*jobs, writes)) return absl::OkStatus();
  return control::Refused({"cannot delete " + SeriesText(series), "its backup is running",
                           control::Command({"backup", "stop", series.volume})});
}

absl::Status RunDeleteSeries(const Session& session, BackupOptions options) {
  options.series = options.delete_series;
  const auto archive = ReadArchive(session, options);
  if (!archive.ok()) return archive.status();
  const ListedSeries& doomed = archive->series.front();
  const backup::SeriesReader reader = archive->Reader(doomed);
  if (absl::Status idle = CheckSeriesStopped(session, *archive, doomed.series); !idle.ok())
    return idle;
  if (!options.force && !options.dry_run) {
    return control::Refused(
        {absl::StrCat("this would delete ", SeriesText(doomed.series), " with its ",
                      Count(doomed.catalog.snapshots().size(), "snapshot"), ", for good"),
         "make sure that no other cluster still writes it", SameCommandWith(session, {"--force"})});
  }
  absl::StatusOr<backup::ExpiryCounts> counts =
      backup::ExpiryCounts{doomed.catalog.images().size(), doomed.catalog.log().size()};
  if (options.dry_run) {
    const absl::Status listed = reader.ListChunks(
        backup::kChunkDirectory, [&](const backup::ChunkName&) { ++counts->chunks; });
    if (!listed.ok()) counts = listed;
  } else {
    counts = backup::DeleteSeries(reader);
  }
  if (!counts.ok())
    return ArchiveError("cannot delete " + SeriesText(doomed.series), counts.status());
  const auto result = ReportExpiry(session, doomed.series, *counts, options.dry_run);
  if (session.json) {
    session.Print(
        {{"dry_run", options.dry_run}, {"series", nlohmann::ordered_json::array({result})}});
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RunBackupExpire(const Session& session, const BackupOptions& options) {
  const InterruptMessage message("interrupted; the same command deletes the rest");
  if (!options.delete_series.empty()) {
    if (options.keep.empty() && options.series.empty()) return RunDeleteSeries(session, options);
    return control::WrongUsage(
        {"--delete-series cannot be combined with --keep or --series", "", ""});
  }
  const auto typed_keep = options.keep.empty() ? Duration() : ParseKeep(options.keep);
  if (!typed_keep.ok()) return typed_keep.status();
  auto archive = ReadArchive(session, options);
  if (!archive.ok()) return archive.status();
  if (options.keep.empty()) {
    std::erase_if(archive->series,
                  [&](const ListedSeries& one) { return one.series != archive->running; });
    if (archive->series.empty()) {
      return control::WrongUsage({"--keep is required", "an archive does not store its window",
                                  SameCommandWith(session, {"--keep", "7d", "--dry-run"})});
    }
  }
  if (archive->series.size() > 1 && !options.force && !options.dry_run) {
    return control::Refused(
        {absl::StrCat("this would trim ", archive->series.size(), " series to ", options.keep),
         "their backups may keep more",
         "choose one with --series, or trim all: " + SameCommandWith(session, {"--force"})});
  }
  const Duration keep = options.keep.empty() ? archive->keep : *typed_keep;
  auto results = nlohmann::ordered_json::array();
  for (const ListedSeries& one : archive->series) {
    backup::DeletionDelay at_once{Duration()};
    const auto counts = backup::Expire(archive->Reader(one), keep, at_once, {}, options.dry_run);
    if (!counts.ok())
      return ArchiveError("cannot expire " + SeriesText(one.series), counts.status());
    results.push_back(ReportExpiry(session, one.series, *counts, options.dry_run));
  }
  if (archive->series.empty()) session.Say(archive->location.url + " holds no backup");
  if (session.json) session.Print({{"dry_run", options.dry_run}, {"series", std::move(results)}});
  return absl::OkStatus();
}

}  // namespace hexad::cli
