// hexad backup expire.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/running_backup.h"
#include "cli/format.h"
#include "cli/past.h"
#include "cli/report.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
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
    const process::Problem cause = process::ProblemOf(cluster.status());
    return process::Refused(
        {"cannot check that no backup writes " + SeriesText(series), cause.what, cause.next});
  }
  ASSIGN_OR_RETURN(const auto jobs, BackupsWritingTo(*cluster, archive.location.url));
  const auto writes = [&](const control::JobSpec& job) {
    return job.backup()->series == series.id;
  };
  if (std::ranges::none_of(jobs, writes)) return absl::OkStatus();
  return process::Refused({"cannot delete " + SeriesText(series), "its backup is running",
                           process::Command({"backup", "stop", series.volume})});
}

absl::Status RunDeleteSeries(const Session& session, BackupOptions options) {
  options.series = options.delete_series;
  ASSIGN_OR_RETURN(const auto archive, ReadArchive(session, options, Listed::kQuickly));
  const ListedSeries& doomed = archive.series.front();
  const backup::SeriesReader reader = archive.Reader(doomed);
  RETURN_IF_ERROR(CheckSeriesStopped(session, archive, doomed.series));
  if (!options.force && !options.dry_run) {
    return process::Refused(
        {absl::StrCat("this would delete ", SeriesText(doomed.series), " with its ",
                      Count(doomed.catalog.snapshots().size(), "snapshot"), ", for good"),
         "make sure that no other cluster still writes it", SameCommandWith(session, {"--force"})});
  }
  const auto counts = backup::DeleteSeries(reader, options.dry_run);
  if (!counts.ok())
    return ArchiveError("cannot delete " + SeriesText(doomed.series), counts.status());
  const auto result = ReportExpiry(session, doomed.series, *counts, options.dry_run);
  if (session.json) {
    session.Print(
        {{"dry_run", options.dry_run}, {"series", nlohmann::ordered_json::array({result})}});
  }
  return absl::OkStatus();
}

// A running backup notes the time at least every minute, also if the volume is idle.
CommitTime LastActivityOf(const ListedSeries& one) {
  CommitTime last = one.info.value_or(backup::SeriesInfo()).caught_up.at;
  for (const backup::LogName& object : one.catalog.log()) last = std::max(last, object.to);
  for (const backup::ImageName& image : one.catalog.images()) {
    last = std::max(last, image.id.started());
  }
  return last;
}

// One run of --older-than.
class OlderThan {
 public:
  OlderThan(const Session& session, const OpenedArchive& archive, CommitTime limit, bool dry_run)
      : session_(session), archive_(archive), limit_(limit), dry_run_(dry_run) {}

  // Deletes the series if all of it is from before the limit, and otherwise such snapshots.
  absl::Status Delete(const ListedSeries& one) {
    std::vector<backup::SnapshotName> old;
    for (const backup::SnapshotName& snapshot : one.catalog.snapshots()) {
      const auto made_at = backup::CreationTimeOf(archive_.Reader(one), snapshot);
      if (absl::IsDataLoss(made_at.status()) || absl::IsFailedPrecondition(made_at.status())) {
        Keep(one, made_at.status().message());  // it is damaged, or in cold storage
        continue;
      }
      if (!made_at.ok()) {
        return ArchiveError("cannot read snapshot " + snapshot.name, made_at.status());
      }
      if (*made_at < limit_) old.push_back(snapshot);
    }
    if (LastActivityOf(one) < limit_ && old.size() == one.catalog.snapshots().size()) {
      return DeleteSeries(one);
    }
    for (const backup::SnapshotName& snapshot : old) {
      const absl::Status status = DeleteSnapshot(one, snapshot);
      if (!status.ok()) return ArchiveError("cannot remove snapshot " + snapshot.name, status);
    }
    return absl::OkStatus();
  }

  bool has_found_any() const { return has_kept_any_ || !series_.empty() || !snapshots_.empty(); }
  nlohmann::ordered_json Json() const {
    return {{"dry_run", dry_run_}, {"series", series_}, {"snapshots", snapshots_}};
  }

 private:
  void Keep(const ListedSeries& one, absl::string_view why) {
    has_kept_any_ = true;
    std::cerr << "warning: " << SeriesText(one.series) << " is kept: " << why
              << ". --delete-series deletes it\n";
  }

  absl::Status DeleteSeries(const ListedSeries& one) {
    // An older release notes nothing while its volume is idle.
    if (!one.info.has_value()) {
      Keep(one, "it does not record whether its backup still runs");
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(CheckSeriesStopped(session_, archive_, one.series));
    const auto counts = backup::DeleteSeries(archive_.Reader(one), dry_run_);
    if (!counts.ok())
      return ArchiveError("cannot delete " + SeriesText(one.series), counts.status());
    series_.push_back(ReportExpiry(session_, one.series, *counts, dry_run_));
    return absl::OkStatus();
  }

  absl::Status DeleteSnapshot(const ListedSeries& one, const backup::SnapshotName& snapshot) {
    RETURN_IF_ERROR(dry_run_ ? absl::OkStatus()
                             : backup::ForgetSnapshot(archive_.Reader(one), snapshot.name));
    session_.Say(absl::StrCat(SeriesText(one.series), dry_run_ ? ": would remove" : ": removed",
                              " snapshot ", snapshot.name));
    snapshots_.push_back(
        {{"volume", one.series.volume}, {"series", one.series.id}, {"name", snapshot.name}});
    return absl::OkStatus();
  }

  const Session& session_;
  const OpenedArchive& archive_;
  const CommitTime limit_;
  const bool dry_run_;
  bool has_kept_any_ = false;
  nlohmann::ordered_json series_ = nlohmann::ordered_json::array();
  nlohmann::ordered_json snapshots_ = nlohmann::ordered_json::array();
};

absl::Status RunDeleteOlder(const Session& session, const BackupOptions& options) {
  ASSIGN_OR_RETURN(const auto age, ParseKeep(options.older_than, "--older-than"));
  if (!options.force && !options.dry_run) {
    return process::Refused(
        {"this would delete the snapshots and stopped series that are older than " +
             options.older_than + ", for good",
         "see which with --dry-run, and make sure that no other cluster still writes them",
         SameCommandWith(session, {"--force"})});
  }
  ASSIGN_OR_RETURN(const auto archive, ReadArchive(session, options, Listed::kFully));
  OlderThan run(session, archive, CommitTime(NowMicros() - age.micros()), options.dry_run);
  for (const ListedSeries& one : archive.series) {
    RETURN_IF_ERROR(run.Delete(one));
  }
  if (!run.has_found_any()) {
    session.Say("no snapshot or stopped series is older than " + options.older_than);
  }
  if (session.json) session.Print(run.Json());
  return absl::OkStatus();
}

}  // namespace

absl::Status RunBackupExpire(const Session& session, const BackupOptions& options) {
  const InterruptMessage message("interrupted; the same command deletes the rest");
  if (!options.older_than.empty()) {
    if (options.keep.empty() && options.delete_series.empty())
      return RunDeleteOlder(session, options);
    return process::WrongUsage(
        {"--older-than cannot be combined with --keep or --delete-series", "", ""});
  }
  if (!options.delete_series.empty()) {
    if (options.keep.empty() && options.series.empty()) return RunDeleteSeries(session, options);
    return process::WrongUsage(
        {"--delete-series cannot be combined with --keep or --series", "", ""});
  }
  ASSIGN_OR_RETURN(const auto typed_keep,
                   options.keep.empty() ? Duration() : ParseKeep(options.keep));
  ASSIGN_OR_RETURN(auto archive, ReadArchive(session, options, Listed::kQuickly));
  if (options.keep.empty()) {
    std::erase_if(archive.series,
                  [&](const ListedSeries& one) { return one.series != archive.running; });
    if (archive.series.empty()) {
      return process::WrongUsage({"--keep is required",
                                  "only a running backup has a window of its own",
                                  SameCommandWith(session, {"--keep", "7d", "--dry-run"})});
    }
  }
  if (archive.series.size() > 1 && !options.force && !options.dry_run) {
    return process::Refused(
        {absl::StrCat("this would trim ", archive.series.size(), " series to ", options.keep),
         "their backups may keep more",
         "choose one with --series, or trim all: " + SameCommandWith(session, {"--force"})});
  }
  const Duration keep = options.keep.empty() ? archive.keep : typed_keep;
  auto results = nlohmann::ordered_json::array();
  for (const ListedSeries& one : archive.series) {
    backup::DeletionDelay at_once{Duration()};
    const auto counts = backup::Expire(archive.Reader(one), keep, at_once, {}, options.dry_run);
    if (!counts.ok())
      return ArchiveError("cannot expire " + SeriesText(one.series), counts.status());
    results.push_back(ReportExpiry(session, one.series, *counts, options.dry_run));
  }
  if (archive.series.empty()) session.Say(archive.location.url + " holds no backup");
  if (session.json) session.Print({{"dry_run", options.dry_run}, {"series", std::move(results)}});
  return absl::OkStatus();
}

}  // namespace hexad::cli
