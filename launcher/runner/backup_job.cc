// A backup: one thread archives, and another lists, expires, refreshes and verifies (docs/guides/backup.md).
#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "control/jobs/job_codec.h"
#include "control/volume_policy.h"
#include "launcher/runner/running_job.h"
#include "process/status_macros.h"
#include "replication/backup/archiver.h"
#include "replication/backup/maintenance.h"
#include "replication/backup/scratch_file.h"
#include "replication/core/refresh.h"
#include "replication/store/open_archive.h"
#include "servers/engines/engine.h"
#include "servers/engines/secret_store.h"
#include "servers/settings/init_scripts.h"

namespace hexad::launcher {
namespace {

using compute::MonotonicNow;
using compute::WallClockNow;
using control::BackupReport;
using control::JobReport;

constexpr Duration kFirstBackupRetry = Duration::Millis(500);
constexpr Duration kLongestBackupRetry = Duration::Seconds(8);
constexpr Duration kLastCommitsTimeout = Duration::Seconds(5);
constexpr Duration kSettingsEvery = Duration::Seconds(5);
constexpr Duration kUpkeepTick = Duration::Millis(250);
constexpr Duration kPassEvery = Duration::Seconds(3600);  // also the delay of each deletion
constexpr Duration kFirstPassAfter = Duration::Seconds(60);
constexpr Duration kFirstPassRetry = Duration::Seconds(2);
constexpr Duration kLongestPassRetry = Duration::Seconds(300);
constexpr Duration kShortestImageInterval = Duration::Seconds(60);
constexpr Duration kVerifyEvery = Duration::Seconds(int64_t{24} * 3600);
constexpr Duration kVerifyAgainAfter = Duration::Seconds(2);
constexpr Duration kVerifyRetry = Duration::Seconds(3600);
constexpr uint64_t kScratchPercent = 50;  // of the free space, which a node may need too

class BackupJob final : public RunningJob {
 public:
  BackupJob(const JobCluster& cluster, const control::JobSpec& spec, const JobReport& first,
            std::string state_dir)
      : RunningJob(cluster, spec, first),
        state_dir_(std::move(state_dir)),
        server_(cluster.cluster(), spec.volume),
        wants_full_image_(!first.backup.problem.empty()) {
    Spawn([this] { Archive(); });
    Spawn([this] { KeepUp(); });
  }
  ~BackupJob() override {
    abort_.request_stop();
    Join();
  }

  void Poll() override {
    const Instant now = MonotonicNow();
    if (is_stopping()) {
      abort_at_ = std::min(abort_at_, now + kLastCommitsTimeout);
      if (now >= abort_at_) abort_.request_stop();
    } else if (now >= read_settings_at_) {
      read_settings_at_ = now + kSettingsEvery;
      ReadSettings(server_).IgnoreError();  // the archiver reports an outage
    }
  }

 private:
  const control::BackupSpec& work() const { return *spec_.backup(); }

  // --- the archiver's thread

  void Archive() {
    control::JobSpec current = spec_;
    for (Duration pause = kFirstBackupRetry;; pause = std::min(pause * 2, kLongestBackupRetry)) {
      const Instant began = MonotonicNow();
      const absl::Status status = ArchiveOnce(current);
      if (is_stopping()) return;
      if (MonotonicNow() - began > kLongestBackupRetry * 4) pause = kFirstBackupRetry;
      if (!status.ok()) SetFailing(status);
      if (!Pause(pause)) return;
    }
  }

  // OK if it has begun a new series, or must read the archive again.
  absl::Status ArchiveOnce(control::JobSpec& current) {
    std::stop_source run;
    const std::stop_callback link(stop_token(), [&run] { run.request_stop(); });
    wants_restart_ = false;
    ASSIGN_OR_RETURN(const auto site, cluster_.ConnectSite(run.get_token()));
    // Before the store, whose errors would hide that the volume is gone.
    absl::Status status = follow::FindTimeline(*site, spec_.volume, spec_.timeline).status();
    if (absl::IsNotFound(status)) SetEnded(status);
    control::ServerRegister server(cluster_.cluster(), spec_.volume);
    // A mere restart needs no listing.
    last_base_ = {Report().backup.restorable_from != CommitTime(), 0};
    if (status.ok()) status = ReadSettings(server);
    if (!status.ok()) return status;
    ASSIGN_OR_RETURN(const auto restored,
                     cluster_.registers().ReadRestored(spec_.volume, spec_.timeline));
    ASSIGN_OR_RETURN(const auto store, backup::OpenArchive(work().location, abort_.get_token()));

    const backup::SeriesReader series(*store, {spec_.volume, current.backup()->series});
    backup::ArchiverOptions options = Options(run, *store);
    options.info = {.cluster = site->cluster().id(),
                    .timeline = spec_.timeline,
                    .restored_from = {restored.series, restored.source_timeline},
                    .keep = work().keep};
    status = backup::RunArchiver(*site, series, spec_.timeline, options);
    if (const absl::Status keys = store->RefreshKeys(/*all=*/false); !keys.ok()) {
      Log(absl::StrCat("the key object was not checked: ", keys.message()));
    }
    if (run.stop_requested()) return absl::OkStatus();
    if (absl::IsNotFound(status)) SetEnded(status);
    if (!absl::IsFailedPrecondition(status)) return status;
    Log(std::string(status.message()));
    return BeginSeries(current);
  }

  backup::ArchiverOptions Options(std::stop_source& run, backup::ObjectStore& store) {
    const auto part_of_window = [this](int64_t parts) {
      return Duration::Nanos(work().keep.nanos() / parts);
    };
    backup::ArchiverOptions options;
    options.every = work().every;
    // Then the log that the window needs expires before it is due for a refresh.
    options.image_every =
        std::clamp(part_of_window(8), kShortestImageInterval, options.image_every);
    options.bundles.max_span = std::min(options.bundles.max_span, part_of_window(8));
    options.info_every = std::min(options.info_every, backup::LongestPassInterval(work().keep));
    options.image.chunks_per_step = work().location.chunks_per_call();
    options.needs_image = needs_image_.exchange(false);
    options.settings = [this] {
      const absl::MutexLock lock(&settings_mutex_);
      return settings_;
    };
    if (std::exchange(is_storing_full_image_, false)) wants_full_image_ = true;
    options.wants_full_image = [this] {
      if (!wants_full_image_.exchange(false)) return false;
      is_storing_full_image_ = true;
      return true;
    };
    options.note = [this](const std::string& line) { Log(line); };
    options.report = [this, &run, &store](const backup::BackupProgress& progress) {
      // If the store has lost the key object, this run has the last copy of the data key.
      const absl::Status keys =
          wants_restart_ ? store.RefreshKeys(/*all=*/false) : absl::OkStatus();
      if (wants_restart_ && keys.ok()) run.request_stop();
      SetProgress(progress.log);
      Change([&progress](JobReport& report) {
        report.backup.has_base = progress.has_base;
        report.backup.image_bytes = progress.image_bytes;
      });
      const auto base = std::pair(progress.has_base, progress.gaps);
      if (std::exchange(last_base_, base) != base && progress.has_base) wants_listing_ = true;
      if (std::exchange(last_image_, progress.image) != progress.image) {
        ++images_;
        if (progress.image_bytes > 0) is_storing_full_image_ = false;
      }
      const absl::Status& error = keys.ok() ? progress.error : keys;
      error.ok() ? SetRunning() : SetFailing(error);
    };
    return options;
  }

  absl::Status BeginSeries(control::JobSpec& current) {
    const auto series = cluster_.registers().ReplaceSeries(
        current, control::NewSeriesId(WallClockNow(), compute::RandomNumber()));
    if (!series.ok()) return series.status();
    Log("beginning series " + *series);
    std::get<control::BackupSpec>(current.work).series = *series;
    Change([&series](JobReport& report) {
      report.position.reset();
      report.current_at = CommitTime();
      report.backup = {.series = *series, .verifies = report.backup.verifies};
    });
    return absl::OkStatus();
  }

  // A restore in another cluster needs the server's secret options too. The archive is encrypted.
  absl::Status ReadSettings(control::ServerRegister& server) {
    auto spec = server.Read();
    if (spec.ok() && spec->volume_id.value() != settings_owner_) {
      const absl::Status owns =
          control::CheckOwnsSettings(cluster_.cluster(), spec_.volume, spec->volume_id);
      if (owns.ok()) settings_owner_ = spec->volume_id.value();
      if (!owns.ok()) spec = owns;
    }
    if (absl::IsDataLoss(spec.status())) return absl::OkStatus();  // no reason to stop the backup
    if (!spec.ok() && !absl::IsNotFound(spec.status())) return spec.status();
    const servers::Engine* engine = spec.ok() ? servers::FindEngine(spec->engine) : nullptr;
    if (engine != nullptr && cluster_.dir() != nullptr) {
      const servers::SecretStore secrets(cluster_.dir()->secrets_folder(), spec_.volume);
      spec->options = secrets.Reveal(*engine, spec->options).value_or(spec->options);
    }
    ASSIGN_OR_RETURN(const auto scripts,
                     servers::ReadInitScripts(cluster_.cluster(), spec_.volume,
                                              spec.value_or(control::ServerSpec())));
    const absl::MutexLock lock(&settings_mutex_);
    settings_ = spec.ok() ? control::EncodeSettings(*spec, scripts.All()) : "";
    return absl::OkStatus();
  }

  // --- the upkeep thread

  void KeepUp() {
    const Duration period = std::min(backup::LongestPassInterval(work().keep), kPassEvery);
    Duration retry = kFirstPassRetry;
    Instant pass_at = MonotonicNow() + std::min(period, kFirstPassAfter);
    Instant verify_at;
    absl::Status verified;
    while (Pause(kUpkeepTick)) {
      const JobReport report = Report();
      const std::string& series = report.backup.series;
      // Also while the archiver fails, because its store may be full.
      if ((IsReady(report) && wants_listing_.exchange(false)) || MonotonicNow() >= pass_at) {
        const bool is_sound = RunPass(report);
        pass_at = MonotonicNow() + (is_sound ? period : std::min(period, retry));
        retry = is_sound ? kFirstPassRetry : std::min(retry * 2, kLongestPassRetry);
      }
      const int64_t age_us = WallClockNow().value() - report.backup.verified_at.value();
      if (IsReady(report) && report.backup.verifies && std::abs(age_us) >= kVerifyEvery.micros() &&
          MonotonicNow() >= verify_at && !wants_restart_) {
        verified = WithSeries(series, [this](const auto& reader) { return Verify(reader); });
        if (!verified.ok()) verify_at = MonotonicNow() + kVerifyRetry;
      }
      if (is_stopping()) return;
      ShowUpkeepError({{"listing", listed_},
                       {"verification", verified},
                       {"expiry", expired_},
                       {"saving the catalog", saved_}});
    }
  }

  // The archiver says that the newest state can be restored.
  static bool IsReady(const JobReport& report) {
    return report.backup.has_base && report.phase == control::JobPhase::kRunning &&
           report.position.has_value();
  }

  absl::Status WithSeries(const std::string& id,
                          absl::FunctionRef<absl::Status(const backup::SeriesReader&)> use) const {
    ASSIGN_OR_RETURN(const auto store, backup::OpenArchive(work().location, stop_token()));
    return use(backup::SeriesReader(*store, {spec_.volume, id}));
  }

  // The series may have been replaced meanwhile.
  void ChangeSeries(const std::string& id, absl::FunctionRef<void(BackupReport&)> change) {
    Change([&](JobReport& report) {
      if (report.backup.series == id) change(report.backup);
    });
  }

  // False if the series could not be listed, or needs a remedy.
  bool RunPass(const JobReport& before) {
    const std::string& id = before.backup.series;
    bool is_sound = false;
    listed_ = WithSeries(id, [&](const backup::SeriesReader& series) {
      const uint64_t images = images_;
      ASSIGN_OR_RETURN(auto pass,
                       backup::MaintenancePass::Begin(series, work().keep, WallClockNow()));
      if (!work().refreshes) pass.ForgetRefreshes();
      // Before any remedy: an archiver that restarts reads it. A full store must still be expired.
      saved_ = pass.SaveCatalog();
      // Between a jump and its image, the newest state cannot be restored.
      const bool is_steady = IsReady(before) && Report().backup.has_base && images == images_;
      is_sound = !IsReady(before) || (is_steady && ApplyDiagnosis(id, pass, before));
      if (work().location.may_delete) expired_ = Expire(pass);
      if (work().refreshes) Refresh(id, pass);
      return absl::OkStatus();
    });
    if (listed_.ok() || is_stopping()) return is_sound;
    // The key object is gone or damaged.
    if (absl::IsNotFound(listed_) || absl::IsDataLoss(listed_)) wants_restart_ = true;
    ChangeSeries(id, [](BackupReport& report) { report.restorable_from = CommitTime(); });
    return false;
  }

  // False if the archiver has to heal the series.
  bool ApplyDiagnosis(const std::string& id, const backup::MaintenancePass& pass,
                      const JobReport& before) {
    using Remedy = backup::Diagnosis::Remedy;
    backup::Diagnosis found =
        pass.Diagnose(before.position.value_or(quorum::LogPosition()).read_to);
    if (found.defect.empty()) found.defect = std::string(pass.CheckReadable().message());
    if (found.defect.empty()) found.defect = refresh_error_;
    if (is_stopping()) return true;
    if (!found.defect.empty() && found.defect != before.backup.defect) Log(found.defect);
    ChangeSeries(id, [&found](BackupReport& report) {
      report.restorable_from = found.restorable_from;
      report.gaps = found.gaps;
      report.defect = found.defect;
    });
    if (found.remedy == Remedy::kNone) return true;
    if (found.remedy == Remedy::kStoreImage) needs_image_ = true;
    wants_restart_ = true;
    return false;
  }

  absl::Status Expire(const backup::MaintenancePass& pass) {
    const auto counts = pass.Expire(deletion_delay_, MonotonicNow());
    if (counts.ok() && counts->images + counts->log_objects + counts->chunks != 0) {
      Log(absl::StrCat("expired ", counts->images, " images, ", counts->chunks, " chunks and ",
                       counts->log_objects, " log objects"));
    }
    return counts.status();
  }

  void Refresh(const std::string& id, backup::MaintenancePass& pass) {
    const absl::StatusOr<uint64_t> count = pass.Refresh();
    if (is_stopping()) return;
    if (count.value_or(0) > 0) Log(absl::StrCat("stored ", *count, " old objects again"));
    const bool is_damage = absl::IsDataLoss(count.status());
    std::string error(count.status().message());
    if (!count.ok() && !is_damage) {
      error = absl::StrCat("old objects are not refreshed: ", error,
                           ". Without a lifecycle rule, --no-refresh is safe");
    }
    if (!error.empty() && error != refresh_error_) {
      Log(error);
      if (is_damage) wants_full_image_ = true;
    }
    ChangeSeries(id, [&](BackupReport& report) {
      if (report.defect.empty() || report.defect == refresh_error_) report.defect = error;
    });
    refresh_error_ = error;
  }

  absl::Status Verify(const backup::SeriesReader& series) {
    const auto verify = [&]() -> absl::StatusOr<backup::Verified> {
      if (work().verification == control::Verification::kSample) {
        return backup::VerifySample(series, compute::RandomNumber());
      }
      ASSIGN_OR_RETURN(const auto scratch, backup::CreateScratchFile(state_dir_, kScratchPercent));
      return backup::Verify(series, backup::VerifyDepth::kNewest, *scratch, [](const auto&) {});
    };
    auto verified = verify();
    // It may have listed the series between a gap or a backtrack and the image that follows.
    if (verified.ok() && !verified->problems.empty()) {
      if (!Pause(kVerifyAgainAfter) || !Report().backup.has_base) return absl::OkStatus();
      verified = verify();
    }
    if (absl::IsResourceExhausted(verified.status())) {
      return absl::ResourceExhaustedError(
          absl::StrCat(verified.status().message(),
                       "; free some space, or pass --verify sample to backup start"));
    }
    if (!verified.ok()) return verified.status();
    const std::vector<std::string>& problems = verified->problems;
    for (const std::string& problem : problems) Log("verification: " + problem);
    Log(problems.empty() ? "verified" : "storing a full image");
    if (!problems.empty()) wants_full_image_ = true;
    ChangeSeries(series.series().id, [&problems](BackupReport& report) {
      report.verified_at = WallClockNow();
      report.problem = problems.empty() ? "" : problems.front();
    });
    return absl::OkStatus();
  }

  void ShowUpkeepError(const std::vector<std::pair<const char*, absl::Status>>& tasks) {
    std::string text;
    for (const auto& [task, status] : tasks) {
      if (text.empty() && !status.ok()) text = absl::StrCat(task, " failed: ", status.message());
    }
    Change([&](JobReport& report) {
      if (std::exchange(report.backup.upkeep_error, text) == text || text.empty()) return;
      ++report.errors;
      Log(text);
    });
  }

  const std::string state_dir_;
  // The archiver's store outlives a stop request, so that it can store the last commits.
  std::stop_source abort_;

  // Of the owner's thread.
  control::ServerRegister server_;
  Instant read_settings_at_ = MonotonicNow() + kSettingsEvery;
  Instant abort_at_ = Instant::Never();
  // Of the archiver's thread.
  std::pair<bool, uint64_t> last_base_;          // has_base and gaps, of its last report
  std::optional<backup::ImageName> last_image_;  // likewise
  bool is_storing_full_image_ = false;  // a run that ends meanwhile leaves that to the next
  // Of the upkeep thread. The errors are those of the last pass.
  backup::DeletionDelay deletion_delay_{kPassEvery};
  absl::Status listed_;
  absl::Status saved_;
  absl::Status expired_;
  std::string refresh_error_;

  std::atomic<uint64_t> images_ = 0;       // changes with the newest image
  std::atomic<bool> needs_image_ = false;  // for the archiver's next run
  std::atomic<bool> wants_full_image_;
  std::atomic<bool> wants_listing_ = false;
  std::atomic<bool> wants_restart_ = false;
  absl::Mutex settings_mutex_;
  std::string settings_ ABSL_GUARDED_BY(settings_mutex_);
  std::atomic<uint64_t> settings_owner_ = 0;  // a volume id that was found to be this volume's
};

}  // namespace

std::unique_ptr<RunningJob> StartBackupJob(const JobCluster& cluster, const control::JobSpec& spec,
                                           const JobReport& first, const std::string& state_dir) {
  return std::make_unique<BackupJob>(cluster, spec, first, state_dir);
}

}  // namespace hexad::launcher
