// hexad backup start|stop.
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/running_backup.h"
#include "cli/format.h"
#include "cli/report.h"
#include "compute/place_text.h"
#include "control/base/explain.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "launcher/volumes.h"
#include "replication/follow/site.h"
#include "replication/store/secret_files.h"

namespace hexad::cli {
namespace {

absl::StatusOr<control::BackupSpec> WithTypedTimes(control::BackupSpec spec,
                                                   const BackupOptions& options) {
  const auto every = options.every.empty()
                         ? spec.every
                         : ParseBackupDuration("--every", options.every, Duration::Millis(100),
                                               Duration::Seconds(600));
  if (!every.ok()) return every.status();
  const auto keep = options.keep.empty() ? spec.keep : ParseKeep(options.keep);
  if (!keep.ok()) return keep.status();
  spec.every = *every;
  spec.keep = *keep;
  return spec;
}

// Flags come first, then what the running backup has, then the environment. New credentials in the
// environment replace the saved ones.
absl::StatusOr<NamedArchive> ResolveOver(backup::ArchiveLocation typed,
                                         const backup::ArchiveLocation& running) {
  const auto is_set = [](const char* name) { return !backup::EnvironmentValue(name).empty(); };
  if (typed.key_file.empty()) typed.key_file = running.key_file;
  if (typed.endpoint.empty()) typed.endpoint = running.endpoint;
  if (typed.region.empty()) typed.region = running.region;
  if (!is_set("AWS_CA_BUNDLE")) typed.ca_bundle = running.ca_bundle;
  if (!is_set("AWS_ACCESS_KEY_ID") && !is_set("AWS_SHARED_CREDENTIALS_FILE") &&
      !is_set("AWS_PROFILE")) {
    typed.credentials_file = running.credentials_file;
    typed.profile = running.profile;
  }
  return ResolveArchive(typed);
}

absl::StatusOr<TimelineId> FindVolumeToBackUp(follow::Site& site, const std::string& volume) {
  const auto manifest = follow::Inspect(site, volume);
  if (absl::IsNotFound(manifest.status())) return launcher::UnknownVolume(volume);
  const std::string what = "cannot back up volume " + volume;
  if (!manifest.ok()) {
    return control::Failed(
        manifest.status().code(),
        {what, std::string(manifest.status().message()), control::Command({"status"})});
  }
  if (manifest->replication.is_primary()) return manifest->timeline;
  return control::Refused({what,
                           absl::StrCat("only a primary can be backed up, and its role is ",
                                        quorum::NameOf(manifest->replication.role)),
                           control::Command({"status"})});
}

struct PlannedBackup {
  control::JobSpec job;
  bool keeps_series = false;
};

absl::StatusOr<PlannedBackup> PlanBackup(const launcher::JobCluster& cluster,
                                         const BackupOptions& options) {
  const auto site = cluster.ConnectSite({});
  if (!site.ok()) return site.status();
  const auto timeline = FindVolumeToBackUp(**site, options.volume);
  if (!timeline.ok()) return timeline.status();
  // One that is damaged, a copied directory's or a dropped volume's is replaced.
  const auto old = cluster.Read({control::JobKind::kBackup, options.volume});
  if (absl::IsUnavailable(old.status())) return old.status();
  const bool keeps_series = old.ok() && old->timeline == *timeline;
  auto spec = WithTypedTimes(keeps_series ? *old->backup() : control::BackupSpec(), options);
  if (!spec.ok()) return spec.status();
  const auto archive = ResolveOver(options.location, spec->location);
  if (!archive.ok()) return archive.status();
  if (keeps_series && archive->location.url != spec->location.url) {
    return control::Refused(
        {absl::StrCat("volume ", options.volume, " is already backed up to ", spec->location.url),
         "a volume has one backup at a time",
         control::Command({"backup", "stop", options.volume})});
  }
  absl::Status outside = CheckOutsideCluster(cluster, archive->location.key_file);
  if (!archive->location.is_s3())
    outside.Update(CheckOutsideCluster(cluster, archive->location.url));
  if (!outside.ok()) return outside;
  spec->location = archive->location;
  if (!keeps_series) spec->series = control::NewSeriesId((*site)->WallClock(), (*site)->Random());
  return PlannedBackup{{.volume = options.volume, .timeline = *timeline, .work = *std::move(spec)},
                       keeps_series};
}

void PrintStartedBackup(const Session& session, const PlannedBackup& planned,
                        const control::BackupReport& report) {
  constexpr Duration kMonth = Duration::Seconds(int64_t{30} * 24 * 3600);
  const control::BackupSpec& spec = *planned.job.backup();
  if (session.json) {
    session.Add("volume", planned.job.volume);
    session.Add("url", spec.location.url);
    session.Add("series", report.series);
    session.Add("every_ms", spec.every.millis());
    session.Add("keep_ms", spec.keep.millis());
  }
  session.Say(planned.keeps_series && report.series == spec.series
                  ? absl::StrCat("series ", report.series, " continues")
                  : absl::StrCat("first image stored in series ", report.series, ": ",
                                 Bytes(report.image_bytes), " before compression"));
  session.Say(absl::StrCat("New commits are stored every ", BackupDurationText(spec.every),
                           " and kept for ", BackupDurationText(spec.keep),
                           ". A busy volume writes ",
                           Thousands(static_cast<uint64_t>(kMonth.nanos() / spec.every.nanos())),
                           " objects a month, an idle one none; a longer --every writes fewer."));
}

// `vdl`: of the volume before the stop.
void PrintEndOfSeries(const Session& session, const control::JobSpec& job, std::optional<Lsn> vdl) {
  const control::BackupSpec& spec = *job.backup();
  BackupOptions selection;
  selection.volume = job.volume;
  selection.series = spec.series;
  const auto archive = ReadArchive(NamedArchive{spec.location}, selection);
  if (!archive.ok()) {
    std::cerr << "warning: the archive may lack the last commits: "
              << control::StoryOf(archive.status()).what << "\n";
    return;
  }
  const backup::Catalog& catalog = archive->series.front().catalog;
  const std::vector<backup::Range> ranges = catalog.Ranges();
  if (ranges.empty() || (vdl.has_value() && ranges.back().last_state < *vdl)) {
    std::cerr << "warning: the backup was behind, and cannot restore the last commits\n";
  }
  if (ranges.empty()) return;
  const backup::Range& last = ranges.back();
  if (session.json) session.Add("restorable_to", compute::TimeText(last.to.value()));
  session.Say(absl::StrCat(spec.location.url, " can restore it up to ",
                           StateText(last.last_state, last.to), ", and does not expire"));
}

}  // namespace

absl::Status RunBackupStart(const Session& session, const BackupOptions& options) {
  absl::Status valid = launcher::CheckVolumeName(options.volume);
  valid.Update(WithTypedTimes({}, options).status());
  if (!valid.ok()) return valid;
  const auto cluster = OpenBackupCluster(session);
  if (!cluster.ok()) return cluster.status();
  const auto planned = PlanBackup(*cluster, options);
  if (!planned.ok()) return planned.status();
  const backup::ArchiveLocation& location = planned->job.backup()->location;
  const auto archive = backup::CreateArchive(location);
  if (!archive.ok()) return ArchiveError("cannot back up to " + location.url, archive.status());
  if (!planned->keeps_series) SayKeepTheKey(session, location.key_file, archive->created_key_file);
  const auto job = cluster->Register(planned->job);
  if (!job.ok()) return job.status();
  const std::string continues =
      "interrupted; the backup continues in the background. To stop it: " +
      control::Command({"backup", "stop", options.volume});
  const InterruptMessage message(continues);
  if (planned->keeps_series) SayCopyToHosts(session, *cluster, {*job});
  const absl::Status runs = cluster->EnsureRunning(job->id());
  const auto report = runs.ok() ? AwaitBackup(session, *cluster, job->id(), Lsn()) : runs;
  if (absl::IsCancelled(report.status())) return absl::CancelledError(continues);
  // The hosts may have the files of an earlier backup.
  if (runs.ok() && !report.ok() && !planned->keeps_series)
    SayCopyToHosts(session, *cluster, {*job});
  if (!report.ok()) return report.status();
  PrintStartedBackup(session, *planned, report->backup);
  return absl::OkStatus();
}

absl::Status RunBackupStop(const Session& session, const BackupOptions& options) {
  if (absl::Status valid = launcher::CheckVolumeName(options.volume); !valid.ok()) return valid;
  const auto cluster = OpenBackupCluster(session);
  if (!cluster.ok()) return cluster.status();
  const control::JobId id{control::JobKind::kBackup, options.volume};
  const auto job = cluster->Read(id);  // a damaged or copied job is stopped too
  std::optional<Lsn> vdl;
  if (job.ok()) {
    const auto view = control::VolumeView::Of(cluster->cluster(), options.volume);
    if (view.ok() && view->state().timeline() == job->timeline.value()) {
      vdl = Lsn(view->state().vdl());
    }
  }
  absl::Status stopped = cluster->Stop(id);
  if (absl::IsNotFound(stopped)) {
    return control::Failed(stopped.code(),
                           {absl::StrCat("volume ", options.volume, " has no running backup"), "",
                            control::Command({"status"})});
  }
  if (!stopped.ok()) return stopped;
  if (session.json) session.Print({{"volume", options.volume}, {"stopped", true}});
  session.Say(id.text() + " stopped");
  if (job.ok()) PrintEndOfSeries(session, *job, vdl);
  return cluster->ForgetCredentials(id);
}

}  // namespace hexad::cli
