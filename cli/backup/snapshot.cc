// hexad backup snapshot|forget.
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/running_backup.h"
#include "cli/past.h"
#include "compute/place_text.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "replication/backup/upkeep.h"
#include "servers/hosts/mount_flush.h"

namespace hexad::cli {
namespace {

absl::Status CheckSnapshotName(const std::string& name) {
  const bool is_lsn_or_time = compute::PlaceFromText(name, 0).ok();
  if (launcher::CheckVolumeName(name).ok() && !is_lsn_or_time) return absl::OkStatus();
  return process::WrongUsage(
      {absl::StrCat("a snapshot cannot be called '", name, "'"),
       is_lsn_or_time ? "restore --at would take it for an LSN or a time"
                      : absl::StrCat("a name has 1 to ", quorum::kMaxVolumeNameBytes,
                                     " of a-z, 0-9, _ and -, and begins with a letter or a digit"),
       ""});
}

// An LSN that covers every acknowledged commit, and a mount's buffered writes.
absl::StatusOr<Lsn> FlushForSnapshot(const RunningBackup& running) {
  const control::Cluster& cluster = running.cluster.cluster();
  const std::string& volume = running.job.volume;
  ASSIGN_OR_RETURN(const auto flush, servers::FlushMount(cluster, volume));
  if (!flush.skipped.empty()) {
    std::cerr << "warning: the snapshot may lack unsynced writes: " << flush.skipped << "\n";
  }
  if (flush.vdl.has_value()) return *flush.vdl;
  auto view = control::VolumeView::Of(cluster, volume);
  return view.ok() ? view->ConfirmNewest() : view.status();
}

}  // namespace

absl::Status RunBackupSnapshot(const Session& session, const BackupOptions& options) {
  RETURN_IF_ERROR(CheckSnapshotName(options.snapshot));
  ASSIGN_OR_RETURN(const auto running, FindRunningBackup(session, options.volume));
  const backup::ArchiveLocation& location = running.job.backup()->location;
  ASSIGN_OR_RETURN(const auto lsn,
                   options.snapshot_lsn ? *options.snapshot_lsn : FlushForSnapshot(running));
  const auto store = backup::OpenArchive(location);
  if (!store.ok()) return ArchiveError("cannot open " + location.url, store.status());
  if (const Duration every = running.job.backup()->every; every > Duration::Seconds(2)) {
    session.Say("waiting for the backup, which stores commits every " + BackupDurationText(every));
  }
  ASSIGN_OR_RETURN(const auto report, AwaitBackup(session, running.cluster, running.job.id(), lsn));
  const backup::SeriesReader series(**store, {options.volume, report.backup.series});
  const auto snapshot =
      backup::CreateSnapshot(series, options.snapshot, lsn, CommitTime(NowMicros()));
  if (absl::IsAlreadyExists(snapshot.status())) {
    return process::Refused(
        {std::string(snapshot.status().message()), "",
         "choose another name, or remove it: " +
             process::Command({"backup", "forget", options.volume, options.snapshot})});
  }
  if (absl::IsFailedPrecondition(snapshot.status())) {
    return process::Failed(
        snapshot.status().code(),
        {"cannot store the snapshot", std::string(snapshot.status().message()),
         "the backup stores it again within an hour; or begin a new series now: " +
             process::Command({"backup", "stop", options.volume}) + ", then " +
             process::Command({"backup", "start", options.volume, location.url})});
  }
  if (!snapshot.ok()) return ArchiveError("cannot store the snapshot", snapshot.status());
  if (session.json) {
    session.Print({{"volume", options.volume},
                   {"series", series.series().id},
                   {"name", snapshot->name},
                   {"time", compute::TimeText(snapshot->time.value())},
                   {"lsn", snapshot->lsn.value()}});
  }
  session.Say(absl::StrCat("snapshot ", snapshot->name, " of ", options.volume, " is at ",
                           StateText(snapshot->lsn, snapshot->time), ". It stays until: ",
                           process::Command({"backup", "forget", options.volume, snapshot->name})));
  return absl::OkStatus();
}

absl::Status RunBackupForget(const Session& session, const BackupOptions& options) {
  ASSIGN_OR_RETURN(auto archive, ReadArchive(session, options, Listed::kQuickly));
  std::erase_if(archive.series, [&](const ListedSeries& one) {
    return std::ranges::count(one.catalog.snapshots(), options.snapshot,
                              &backup::SnapshotName::name) == 0;
  });
  if (archive.series.empty()) {
    return process::Failed(absl::StatusCode::kNotFound,
                           {"there is no snapshot " + options.snapshot, "",
                            ArchiveCommand({"backup", "list", options.location.url}, options)});
  }
  if (archive.series.size() > 1) {
    std::string owners;
    for (const ListedSeries& one : archive.series) {
      absl::StrAppend(&owners, owners.empty() ? "" : ", ", SeriesText(one.series));
    }
    return process::Refused({"several series have a snapshot " + options.snapshot, owners,
                             "choose one: " + SameCommandWith(session, {"--series", "ID"})});
  }
  const ListedSeries& owner = archive.series.front();
  const absl::Status forgotten = backup::ForgetSnapshot(archive.Reader(owner), options.snapshot);
  if (!forgotten.ok()) return ArchiveError("cannot remove the snapshot", forgotten);
  if (session.json) {
    session.Print({{"volume", owner.series.volume},
                   {"series", owner.series.id},
                   {"forgotten", options.snapshot}});
  }
  session.Say(absl::StrCat("snapshot ", options.snapshot, " removed from ",
                           SeriesText(owner.series), "; its data can now expire"));
  return absl::OkStatus();
}

}  // namespace hexad::cli
