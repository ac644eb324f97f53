// hexad backup start.
#include <algorithm>
#include <array>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "cli/backup/archive.h"
#include "cli/backup/running_backup.h"
#include "cli/format.h"
#include "cli/report.h"
#include "control/volume_view.h"
#include "launcher/plan_cluster.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"
#include "replication/follow/site.h"
#include "replication/store/amazon_endpoints.h"
#include "replication/store/aws_profile.h"

namespace hexad::cli {
namespace {

absl::StatusOr<control::BackupSpec> WithTypedOptions(control::BackupSpec spec,
                                                     const BackupOptions& options) {
  ASSIGN_OR_RETURN(const auto every,
                   options.every.empty()
                       ? spec.every
                       : ParseBackupDuration("--every", options.every, Duration::Millis(100),
                                             Duration::Seconds(600)));
  ASSIGN_OR_RETURN(const auto keep, options.keep.empty() ? spec.keep : ParseKeep(options.keep));
  spec.every = every;
  spec.keep = keep;
  spec.refreshes = options.refreshes.value_or(spec.refreshes);
  if (options.verify.empty()) return spec;
  for (const auto how : {control::Verification::kFull, control::Verification::kSample,
                         control::Verification::kOff}) {
    spec.verification = how;
    if (options.verify == NameOf(how)) return spec;
  }
  return process::WrongUsage({absl::StrCat("--verify cannot be '", options.verify, "'"),
                              "it must be full, sample or off", ""});
}

bool IsSet(const char* variable) { return !backup::EnvironmentValue(variable).empty(); }

// Whether the command brings credentials that replace those of a running backup. Somebody's session
// does not replace credentials that last.
bool BringsCredentials(const backup::ArchiveLocation& typed,
                       const backup::ArchiveLocation& running) {
  if (typed.instance_role || running.credentials_file.empty()) return true;
  if (IsSet("AWS_ACCESS_KEY_ID") && IsSet("AWS_SESSION_TOKEN")) {
    const auto old = backup::DescribeCredentials(running);
    if (!old.ok() || old->will_expire) return true;
    std::cerr << "note: the backup keeps " << old->text << ", because the environment's session "
              << "will expire\n";
    return false;
  }
  constexpr std::array kFiles = {"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_PROFILE"};
  return KindOf(backup::ProfileOfEnvironment()) != backup::CredentialKind::kNone ||
         std::ranges::any_of(kFiles, IsSet);
}

// Flags come first, then what the running backup has, then the environment.
absl::StatusOr<NamedArchive> ResolveOver(const BackupOptions& options,
                                         const backup::ArchiveLocation& running) {
  backup::ArchiveLocation typed = options.location;
  typed.parallel = options.parallel.value_or(running.parallel);
  typed.may_delete = options.may_delete.value_or(running.may_delete);
  if (typed.key_file.empty()) typed.key_file = running.key_file;
  if (typed.endpoint.empty()) typed.endpoint = running.endpoint;
  if (typed.region.empty()) typed.region = running.region;
  if (!IsSet("AWS_CA_BUNDLE")) typed.ca_bundle = running.ca_bundle;
  if (!BringsCredentials(typed, running)) {
    typed.credentials_file = running.credentials_file;
    typed.config_file = running.config_file;
    typed.profile = running.profile;
    typed.sts_endpoint = running.sts_endpoint;
    typed.instance_role = running.instance_role;
  }
  return ResolveArchive(typed);
}

absl::StatusOr<TimelineId> FindVolumeToBackUp(follow::Site& site, const std::string& volume) {
  const auto manifest = follow::Inspect(site, volume);
  if (absl::IsNotFound(manifest.status())) return launcher::UnknownVolume(volume);
  const std::string what = "cannot back up volume " + volume;
  if (!manifest.ok()) {
    return process::Failed(
        manifest.status().code(),
        {what, std::string(manifest.status().message()), process::Command({"status"})});
  }
  const quorum::ReplicationState& state = manifest->replication;
  if (state.is_primary() || (state.role == quorum::VolumeRole::kMirror && state.is_readable())) {
    return manifest->timeline;
  }
  return process::Refused(
      {what,
       state.role == quorum::VolumeRole::kMirror
           ? "the mirror's first copy is unfinished"
           : absl::StrCat("only a primary or a mirror can be backed up, and its role is ",
                          quorum::NameOf(state.role)),
       process::Command({"status"})});
}

// A host would send its token to Amazon instead.
absl::Status CheckHostsKnowSts(const backup::ArchiveLocation& location) {
  if (location.sts_endpoint.empty() || location.credentials_file.empty()) return absl::OkStatus();
  const auto profile =
      backup::LoadProfile(location.credentials_file, location.config_file, location.profile);
  const auto on_hosts =
      profile.ok() ? backup::StsEndpointOf(*profile, location.region) : profile.status();
  if (!on_hosts.ok() || *on_hosts == location.sts_endpoint) return on_hosts.status();
  return process::WrongUsage(
      {"hosts take the STS endpoint only from their copy of the profile", "",
       absl::StrCat("add endpoint_url = ", location.sts_endpoint, " to ", profile->where)});
}

struct PlannedBackup {
  control::JobSpec job;
  bool keeps_series = false;
  std::string old_credentials;  // as DescribeCredentials has them; empty if there are none
};

absl::StatusOr<PlannedBackup> PlanBackup(const launcher::JobCluster& cluster,
                                         const BackupOptions& options) {
  ASSIGN_OR_RETURN(const auto site, cluster.ConnectSite({}));
  ASSIGN_OR_RETURN(const auto timeline, FindVolumeToBackUp(*site, options.volume));
  // One that is damaged, a copied directory's or a dropped volume's is replaced.
  const auto old = cluster.Read({control::JobKind::kBackup, options.volume});
  if (absl::IsUnavailable(old.status())) return old.status();
  const bool keeps_series = old.ok() && old->timeline == timeline;
  ASSIGN_OR_RETURN(
      auto spec, WithTypedOptions(keeps_series ? *old->backup() : control::BackupSpec(), options));
  ASSIGN_OR_RETURN(const auto archive, ResolveOver(options, spec.location));
  if (keeps_series && archive.location.url != spec.location.url) {
    return process::Refused(
        {absl::StrCat("volume ", options.volume, " is already backed up to ", spec.location.url),
         "a volume has one backup at a time",
         process::Command({"backup", "stop", options.volume})});
  }
  // The running backup's may be the saved copy of a pipe.
  absl::Status valid = archive.location.key_file == spec.location.key_file
                           ? absl::OkStatus()
                           : CheckOutsideCluster(cluster, archive.location.key_file);
  if (!archive.location.is_s3()) valid.Update(CheckOutsideCluster(cluster, archive.location.url));
  const auto before = backup::DescribeCredentials(spec.location);
  spec.location = archive.location;
  if (!cluster.is_local()) valid.Update(CheckHostsKnowSts(spec.location));
  if (!valid.ok()) return valid;
  if (!keeps_series) spec.series = control::NewSeriesId(site->WallClock(), site->Random());
  return PlannedBackup{{.volume = options.volume, .timeline = timeline, .work = std::move(spec)},
                       keeps_series,
                       keeps_series && before.ok() ? before->text : ""};
}

// A series continues only in the archive that has it. An empty URL may be a disk that is not mounted.
absl::StatusOr<backup::CreatedArchive> OpenArchiveFor(const PlannedBackup& planned) {
  const backup::ArchiveLocation& location = planned.job.backup()->location;
  const std::string what = "cannot back up to " + location.url;
  auto archive =
      planned.keeps_series ? backup::ReopenArchive(location) : backup::CreateArchive(location);
  if (archive.ok()) return archive;
  const bool is_gone = absl::IsNotFound(archive.status()) ||
                       (!location.is_s3() && absl::IsUnavailable(archive.status()));
  if (!planned.keeps_series || !is_gone) return ArchiveError(what, archive.status());
  return process::Failed(archive.status().code(),
                         {what, std::string(archive.status().message()),
                          "mount its disk. If the archive is lost, start again after: " +
                              process::Command({"backup", "stop", planned.job.volume})});
}

void SayCredentials(const Session& session, const PlannedBackup& planned) {
  const backup::ArchiveLocation& location = planned.job.backup()->location;
  const auto now = backup::DescribeCredentials(location);
  if (!location.is_s3() || !now.ok()) return;  // they have just worked
  if (now->text != planned.old_credentials) {
    session.Say(absl::StrCat("the backup uses ", now->text,
                             planned.old_credentials.empty() ? "" : " instead of ",
                             planned.old_credentials));
  }
  if (now->will_expire) {
    std::cerr << "warning: these credentials are a session, and the backup fails once it expires. "
                 "Hexad renews those of a role or a credential_process (docs/guides/backup.md)\n";
  }
}

// `hexad restore` will ask which series is meant.
absl::Status WarnOfOtherHistories(const launcher::JobCluster& cluster, const control::JobSpec& job,
                                  std::unique_ptr<backup::ObjectStore> store) {
  OpenedArchive archive{{job.backup()->location}, std::move(store), {}};
  BackupOptions selection;
  selection.volume = job.volume;
  absl::Status listed = ListSeriesOf(archive, selection, Listed::kQuickly);
  if (!listed.ok()) return absl::IsNotFound(listed) ? absl::OkStatus() : listed;
  ASSIGN_OR_RETURN(const auto restored, cluster.registers().ReadRestored(job.volume, job.timeline));
  const ListedSeries& newest = archive.series.back();
  ASSIGN_OR_RETURN(const auto timeline, TimelineOf(archive, newest));
  if (timeline == job.timeline || timeline == restored.source_timeline) return absl::OkStatus();
  std::cerr << "warning: " << archive.location.url << " has another history of " << job.volume
            << ", in series " << newest.series.id << ". This volume does not continue it, so a "
            << "restore will need --series\n";
  return absl::OkStatus();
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
                           " objects a month; a longer --every writes fewer."));
  if (!spec.location.may_delete) {
    session.Say(absl::StrCat("It deletes nothing. Run hexad backup expire elsewhere",
                             spec.refreshes
                                 ? ", or let a lifecycle rule delete what is older than " +
                                       BackupDurationText(spec.keep * 3)
                                 : "",
                             "."));
  }
}

// This also finishes an interrupted volume recovery, which the backup's follower cannot do.
absl::Status ConfirmLastCommit(const launcher::JobCluster& cluster, const std::string& volume) {
  ASSIGN_OR_RETURN(auto view, control::VolumeView::Of(cluster.cluster(), volume));
  absl::Status confirmed = view.ConfirmNewest().status();
  if (confirmed.ok()) return confirmed;
  return process::Failed(confirmed.code(),
                         {"cannot back up volume " + volume, process::ProblemOf(confirmed).why,
                          process::Command({"status"})});
}

}  // namespace

absl::Status RunBackupStart(const Session& session, const BackupOptions& options) {
  absl::Status valid = launcher::CheckVolumeName(options.volume);
  valid.Update(WithTypedOptions({}, options).status());
  if (!valid.ok()) return valid;
  ASSIGN_OR_RETURN(const auto cluster, OpenBackupCluster(session));
  ASSIGN_OR_RETURN(const auto planned, PlanBackup(cluster, options));
  RETURN_IF_ERROR(ConfirmLastCommit(cluster, options.volume));
  const backup::ArchiveLocation& location = planned.job.backup()->location;
  ASSIGN_OR_RETURN(auto archive, OpenArchiveFor(planned));
  if (!planned.keeps_series) {
    SayKeepTheKey(session, location.key_file, archive.created_key_file);
    const absl::Status checked =
        WarnOfOtherHistories(cluster, planned.job, std::move(archive.store));
    if (!checked.ok()) {
      std::cerr << "warning: the older series were not checked: "
                << process::ProblemOf(checked).what << "\n";
    }
  }
  SayCredentials(session, planned);
  ASSIGN_OR_RETURN(const auto job, cluster.Register(planned.job));
  const std::string continues =
      "interrupted; the backup continues in the background. To stop it: " +
      process::Command({"backup", "stop", options.volume});
  const InterruptMessage message(continues);
  if (planned.keeps_series) SayCopyToHosts(session, cluster, {job});
  const absl::Status runs = cluster.EnsureRunning(job.id());
  const auto report = runs.ok() ? AwaitBackup(session, cluster, job.id(), Lsn()) : runs;
  if (absl::IsCancelled(report.status())) return absl::CancelledError(continues);
  // The hosts may have the files of an earlier backup.
  if (runs.ok() && !report.ok() && !planned.keeps_series) SayCopyToHosts(session, cluster, {job});
  if (!report.ok()) return report.status();
  PrintStartedBackup(session, planned, report->backup);
  return absl::OkStatus();
}

}  // namespace hexad::cli
