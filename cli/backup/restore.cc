// hexad restore.
#include "replication/backup/restore.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/strings/str_cat.h"
#include "cli/backup/restore_target.h"
#include "cli/backup/running_backup.h"
#include "cli/format.h"
#include "cli/progress.h"
#include "cli/report.h"
#include "compute/place_text.h"
#include "control/jobs/job_codec.h"
#include "control/time_travel.h"
#include "launcher/dynamodb/serve_tables.h"
#include "launcher/plan_cluster.h"
#include "launcher/servers/leftovers.h"
#include "launcher/servers/stopped_servers.h"
#include "launcher/volumes.h"
#include "process/messages/explain.h"
#include "process/status_macros.h"

namespace hexad::cli {
namespace {

// A report of a running backup is more recent than what its series says.
void NoteRunningBackup(const launcher::JobCluster* cluster, OpenedArchive& archive) {
  if (cluster == nullptr) return;
  const auto job =
      cluster->registers().Look({control::JobKind::kBackup, archive.series.front().series.volume});
  // Without one, the series' own time counts.
  if (!job.ok() || !job->report.has_value() || !job->report->position.has_value()) return;
  for (ListedSeries& one : archive.series) {
    if (one.series.id != job->report->backup.series) continue;
    one.catalog.NoteCaughtUp({job->report->position->read_to, job->report->current_at});
  }
}

// The saved catalog may be out of date, so only a full listing can show that a target is lost.
absl::StatusOr<RestorePoint> PlanRestore(const launcher::JobCluster* cluster,
                                         OpenedArchive& archive, const backup::Target& target,
                                         const BackupOptions& options) {
  NoteRunningBackup(cluster, archive);
  auto point = FindRestorePoint(archive, target, options);
  const bool may_be_short = point.ok() && std::holds_alternative<backup::Newest>(target) &&
                            FindUnrestorableLog(archive, point->time).has_value();
  if (point.ok() && !may_be_short) return point;
  RETURN_IF_ERROR(ListSeriesOf(archive, options, Listed::kFully));
  NoteRunningBackup(cluster, archive);
  return FindRestorePoint(archive, target, options);
}

void PrintPlan(const Session& session, const RestorePoint& point, bool dry_run) {
  const backup::Series& series = point.series->series;
  const std::string origin = OriginText(*point.series);
  session.Say(absl::StrCat(dry_run ? "would restore " : "restoring ", SeriesText(series),
                           origin.empty() ? "" : " (" + origin + ")", " to ",
                           StateText(point.state, point.time), ": an image of up to ",
                           Bytes(point.image_bytes), " and ",
                           Count(point.log_objects, "log object")));
  if (!session.json || !dry_run) return;
  session.Print({{"dry_run", true},
                 {"volume", series.volume},
                 {"series", series.id},
                 {"time", compute::TimeText(point.time.value())},
                 {"lsn", point.state.value()},
                 {"image_bytes", point.image_bytes},
                 {"log_objects", point.log_objects}});
}

// Empty if the newest state is the end of the archive's log.
std::string WarnOfLaterLog(const OpenedArchive& archive, const RestorePoint& point,
                           const BackupOptions& options) {
  if (!options.at.empty()) return "";
  const auto later = FindUnrestorableLog(archive, point.time);
  if (!later.has_value()) return backup::FindLostTail(point.series->catalog, point.series->info);
  return absl::StrCat("the archive has later log, up to ", compute::TimeText(later->value()),
                      ", which cannot be restored: an image or earlier log is missing. See: ",
                      ArchiveCommand({"backup", "verify", options.location.url}, options));
}

absl::StatusOr<RestorePoint> PlanAndWarn(const Session& session, OpenedArchive& archive,
                                         const backup::Target& target,
                                         const BackupOptions& options) {
  const auto cluster = OpenBackupCluster(session);  // there may be none
  auto point = PlanRestore(cluster.ok() ? &*cluster : nullptr, archive, target, options);
  if (!point.ok()) return point;
  const std::string warning = WarnOfLaterLog(archive, *point, options);
  if (!warning.empty()) std::cerr << "warning: " << warning << "\n";
  return point;
}

absl::Status RunDryRun(const Session& session, const NamedArchive& named,
                       const backup::Target& target, const BackupOptions& options) {
  ASSIGN_OR_RETURN(OpenedArchive archive, ReadArchive(named, options, Listed::kQuickly));
  ASSIGN_OR_RETURN(const RestorePoint point, PlanAndWarn(session, archive, target, options));
  PrintPlan(session, point, /*dry_run=*/true);
  session.Say("To check that its objects exist: " +
              ArchiveCommand({"backup", "verify", options.location.url, "--quick"}, options));
  return absl::OkStatus();
}

// One run of the command, once its target is known.
class RestoreCommandRun {
 public:
  RestoreCommandRun(const Session& session, const BackupOptions& options,
                    launcher::Launcher& launcher, std::string name)
      : session_(session), options_(options), launcher_(launcher), name_(std::move(name)) {}

  absl::Status Run(const launcher::JobCluster& cluster, follow::Site& site,
                   const OpenedArchive& archive, const RestorePoint& point) {
    backup::RestoreOptions restore;
    restore.chunks_per_step = archive.location.chunks_per_call();
    restore.report = [this](const backup::RestoreProgress& done) { Draw(done); };
    restore.skipped = [this](const absl::Status& damage) {
      progress_.reset();
      std::cerr << "warning: " << damage.message() << "; restoring from other objects\n";
    };
    restore.before_open = [&](const backup::Restored& restored) {
      ASSIGN_OR_RETURN(const auto volume, follow::Inspect(site, name_));
      absl::Status noted = cluster.registers().NoteRestored(
          name_, {volume.timeline, point.series->series.id, restored.position.timeline});
      return noted.ok() ? AddServer(restored) : noted;
    };
    const InterruptMessage message("interrupted. " + Unfinished());
    const auto restored = backup::Restore(site, archive.Reader(*point.series),
                                          point.series->catalog, point.state, name_, restore);
    progress_.reset();
    if (!restored.ok()) return Explain(*point.series, restored.status());
    if (std::string later = WarnOfLaterLog(archive, point, options_); !later.empty()) {
      warnings_.push_back(std::move(later));
    }
    Print(point.series->series, restored->position);
    return absl::OkStatus();
  }

 private:
  void Draw(const backup::RestoreProgress& done) {
    const bool is_in_log = done.done_log_objects > 0;
    if (!progress_.has_value() || is_in_log != is_in_log_) {
      progress_.emplace(is_in_log ? "replaying the log" : "restoring the image",
                        is_in_log ? "objects" : "MB", session_.progress);
      is_in_log_ = is_in_log;
    }
    if (is_in_log) return progress_->Set(done.done_log_objects, done.log_objects);
    progress_->SetShare(done.done_chunks, done.chunks,
                        done.done_chunks * done.chunk_bytes / 1'000'000);
  }

  absl::Status AddServer(const backup::Restored& restored) {
    const auto server = control::DecodeSettings(restored.settings);
    if (!server.ok() || !server->has_value()) return server.status();
    ASSIGN_OR_RETURN(const auto init_sql, control::DecodeInitSql(restored.settings));
    ASSIGN_OR_RETURN(auto warnings,
                     launcher::RegisterRestoredServer(launcher_, name_, **server, init_sql));
    engine_ = (*server)->engine;
    original_port_ = (*server)->port;
    warnings_ = std::move(warnings);
    return absl::OkStatus();
  }

  std::string Unfinished() const {
    return absl::StrCat("Volume ", name_,
                        " cannot be opened until its restore is complete. The same command resumes "
                        "it; to give up: ",
                        process::Command({"volume", "drop", name_}));
  }

  absl::Status Explain(const ListedSeries& series, const absl::Status& cause) const {
    if (backup::BadObjectOf(cause).has_value()) return ExplainDamage(series, cause, options_);
    if (absl::IsAlreadyExists(cause)) {
      BackupOptions renamed = options_;
      renamed.restore_as = "NAME";
      return process::Refused({std::string(cause.message()), "a restore never overwrites a volume",
                               "drop it, or choose another name: " +
                                   RestoreCommand(renamed, options_.at, options_.series)});
    }
    return process::Failed(cause.code(), {"cannot restore " + options_.volume,
                                          process::ProblemOf(cause).what, Unfinished()});
  }

  std::string NextCommand() const {
    if (!engine_.empty()) return process::Command({engine_, name_});
    if (control::HoldsFiles(launcher_.cluster(), name_).value_or(false)) {
      return process::Command({"mount", name_, "DIR"});
    }
    if (launcher::HoldsTables(launcher_, name_)) return process::Command({"dynamodb", name_});
    return process::Command({launcher_.record().on_hosts() ? "sqlite" : "sql", name_});
  }

  void Print(const backup::Series& series, const quorum::LogPosition& at) const {
    for (const std::string& warning : warnings_) std::cerr << "warning: " << warning << "\n";
    if (session_.json) {
      session_.Print({{"name", name_},
                      {"volume", series.volume},
                      {"series", series.id},
                      {"time", compute::TimeText(at.time.value())},
                      {"lsn", at.lsn.value()},
                      {"engine", engine_.empty() ? nullptr : nlohmann::ordered_json(engine_)},
                      {"warnings", warnings_}});
      return;
    }
    session_.Say(absl::StrCat("volume ", name_, " is restored to ", StateText(at.lsn, at.time),
                              ". It has no backup yet."));
    if (options_.shards > 0) return;
    if (original_port_ != 0 && launcher::HasServer(launcher_.dir(), name_)) {  // not on hosts
      session_.Say(absl::StrCat("Its server gets a free port. For the original's, add --port ",
                                original_port_, " to the next command."));
    }
    session_.Say("Next:  " + NextCommand());
  }

  const Session& session_;
  const BackupOptions& options_;
  launcher::Launcher& launcher_;
  const std::string name_;
  std::optional<Progress> progress_;
  bool is_in_log_ = false;
  std::string engine_;
  int original_port_ = 0;
  std::vector<std::string> warnings_;
};

}  // namespace

absl::StatusOr<backup::Catalog> CheckRestore(const Session& session, const BackupOptions& options) {
  RETURN_IF_ERROR(launcher::CheckVolumeName(options.volume));
  ASSIGN_OR_RETURN(const backup::Target target, ParseRestoreTarget(options.at));
  ASSIGN_OR_RETURN(const NamedArchive named, ResolveArchive(options.TypedLocation()));
  ASSIGN_OR_RETURN(OpenedArchive archive, ReadArchive(named, options, Listed::kQuickly));
  ASSIGN_OR_RETURN(const RestorePoint point, PlanAndWarn(session, archive, target, options));
  return std::move(point.series->catalog);
}

absl::Status RunRestore(const Session& session, const BackupOptions& options) {
  const std::string& name = options.restore_as.empty() ? options.volume : options.restore_as;
  const auto target = ParseRestoreTarget(options.at);
  const auto named = ResolveArchive(options.TypedLocation());
  for (const absl::Status& valid :
       {launcher::CheckVolumeName(options.volume), launcher::CheckVolumeName(name), target.status(),
        named.status()}) {
    if (!valid.ok()) return valid;
  }
  if (options.dry_run) return RunDryRun(session, *named, *target, options);
  auto launcher = session.OpenCluster();
  if (!launcher.ok()) return launcher.status();
  if (std::ranges::count(launcher::AllProcesses(launcher->record()), name) > 0) {
    BackupOptions renamed = options;
    renamed.restore_as = "NAME";
    return process::Refused({"a process of this cluster is called " + name,
                             "a volume of that name could not be mounted or served",
                             RestoreCommand(renamed, options.at, options.series)});
  }
  RETURN_IF_ERROR(launcher::CheckIsNoGroup(*launcher, name));
  ASSIGN_OR_RETURN(const auto cluster, OpenBackupCluster(session));
  ASSIGN_OR_RETURN(auto archive, ReadArchive(*named, options, Listed::kQuickly));
  ASSIGN_OR_RETURN(const auto point, PlanRestore(&cluster, archive, *target, options));
  PrintPlan(session, point, /*dry_run=*/false);
  RETURN_IF_ERROR(launcher::PrepareName(*launcher, name));
  ASSIGN_OR_RETURN(const auto site, cluster.ConnectSite({}));
  return RestoreCommandRun(session, options, *launcher, name).Run(cluster, *site, archive, point);
}

}  // namespace hexad::cli
