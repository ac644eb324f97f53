// A backup: one thread archives, and another lists, expires and verifies (docs/backup.md).
#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/io/clocks.h"
#include "control/jobs/job_codec.h"
#include "launcher/engines/engine.h"
#include "launcher/engines/secret_store.h"
#include "launcher/runner/running_job.h"
#include "replication/backup/archiver.h"
#include "replication/backup/scratch_file.h"
#include "replication/backup/upkeep.h"
#include "replication/store/open_archive.h"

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
constexpr Duration kExpireEvery = Duration::Seconds(3600);  // also the delay of each deletion
constexpr Duration kListRetry = Duration::Seconds(60);
constexpr Duration kVerifyEvery = Duration::Seconds(int64_t{24} * 3600);
constexpr Duration kVerifyAgainAfter = Duration::Seconds(2);
constexpr Duration kVerifyRetry = Duration::Seconds(3600);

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
    const auto site = cluster_.ConnectSite(run.get_token());
    if (!site.ok()) return site.status();
    // Before the store, whose errors would hide that the volume is gone.
    absl::Status status = follow::FindTimeline(**site, spec_.volume, spec_.timeline).status();
    if (absl::IsNotFound(status)) SetEnded(status);
    control::ServerRegister server(cluster_.cluster(), spec_.volume);
    last_base_ = {};
    if (status.ok()) status = ReadSettings(server);
    if (!status.ok()) return status;
    const auto store = backup::OpenArchive(work().location, abort_.get_token());
    if (!store.ok()) return store.status();

    const backup::SeriesReader series(**store, {spec_.volume, current.backup()->series});
    status = backup::RunArchiver(**site, series, spec_.timeline, Options(run));
    if (run.stop_requested()) return absl::OkStatus();
    if (absl::IsNotFound(status)) SetEnded(status);
    if (!absl::IsFailedPrecondition(status)) return status;
    Log(std::string(status.message()));
    return BeginSeries(current);
  }

  backup::ArchiverOptions Options(std::stop_source& run) {
    backup::ArchiverOptions options;
    options.every = work().every;
    options.settings = [this] {
      const absl::MutexLock lock(&settings_mutex_);
      return settings_;
    };
    options.wants_full_image = [this] { return wants_full_image_.exchange(false); };
    options.note = [this](const std::string& line) { Log(line); };
    options.report = [this, &run](const backup::BackupProgress& progress) {
      if (wants_restart_) run.request_stop();
      SetProgress(progress.log);
      Change([&progress](JobReport& report) {
        report.backup.has_base = progress.has_base;
        report.backup.image_bytes = progress.image_bytes;
      });
      const auto base = std::pair(progress.has_base, progress.gaps);
      if (std::exchange(last_base_, base) != base && progress.has_base) wants_listing_ = true;
      progress.error.ok() ? SetRunning() : SetFailing(progress.error);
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
      report.backup = {.series = *series};
    });
    return absl::OkStatus();
  }

  // A restore in another cluster needs the server's secret options too. The archive is encrypted.
  absl::Status ReadSettings(control::ServerRegister& server) {
    auto spec = server.Read();
    if (absl::IsDataLoss(spec.status())) return absl::OkStatus();  // no reason to stop the backup
    if (!spec.ok() && !absl::IsNotFound(spec.status())) return spec.status();
    const Engine* engine = spec.ok() ? FindEngine(spec->engine) : nullptr;
    if (engine != nullptr && cluster_.dir() != nullptr) {
      const SecretStore secrets(cluster_.dir()->secrets_folder(), spec_.volume);
      spec->options = secrets.Reveal(*engine, spec->options).value_or(spec->options);
    }
    const absl::MutexLock lock(&settings_mutex_);
    settings_ = spec.ok() ? control::EncodeSettings(*spec) : "";
    return absl::OkStatus();
  }

  // --- the upkeep thread

  void KeepUp() {
    backup::DeletionDelay delay(kExpireEvery);
    const Duration period = std::min(work().keep, kExpireEvery);
    Instant expire_at = MonotonicNow() + std::min(period, kListRetry);
    Instant list_at = Instant::Never();
    Instant verify_at;
    absl::Status listed;
    absl::Status expired;
    absl::Status verified;
    while (Pause(kUpkeepTick)) {
      const JobReport report = Report();
      const std::string& series = report.backup.series;
      // Also while the archiver fails, because its store may be full.
      if (MonotonicNow() >= expire_at) {
        expired = WithSeries(series, [&](const auto& reader) { return Expire(reader, delay); });
        expire_at = MonotonicNow() + (expired.ok() ? period : std::min(period, kListRetry));
        list_at = Instant();
      }
      const bool is_ready = report.backup.has_base && report.phase == control::JobPhase::kRunning;
      if (is_ready && (wants_listing_.exchange(false) || MonotonicNow() >= list_at)) {
        listed = WithSeries(series, [this](const auto& reader) { return List(reader); });
        if (!listed.ok() && !is_stopping()) NoteFailedListing(series, listed);
        list_at = listed.ok() ? Instant::Never() : MonotonicNow() + kListRetry;
      }
      const int64_t age_us = WallClockNow().value() - report.backup.verified_at.value();
      if (is_ready && std::abs(age_us) >= kVerifyEvery.micros() && MonotonicNow() >= verify_at) {
        verified = WithSeries(series, [this](const auto& reader) { return Verify(reader); });
        if (!verified.ok()) verify_at = MonotonicNow() + kVerifyRetry;
      }
      if (is_stopping()) return;
      ShowUpkeepError({{"listing", listed}, {"verification", verified}, {"expiry", expired}});
    }
  }

  absl::Status WithSeries(const std::string& id,
                          absl::FunctionRef<absl::Status(const backup::SeriesReader&)> use) const {
    const auto store = backup::OpenArchive(work().location, stop_token());
    if (!store.ok()) return store.status();
    return use(backup::SeriesReader(**store, {spec_.volume, id}));
  }

  // The series may have been replaced meanwhile.
  void ChangeSeries(const std::string& id, absl::FunctionRef<void(BackupReport&)> change) {
    Change([&](JobReport& report) {
      if (report.backup.series == id) change(report.backup);
    });
  }

  absl::Status List(const backup::SeriesReader& series) {
    const auto catalog = series.ReadCatalog();
    if (!catalog.ok()) return catalog.status();
    const std::vector<backup::Range> ranges = catalog->Ranges();
    if (ranges.empty()) return absl::DataLossError("the series has nothing to restore");
    ChangeSeries(series.series().id, [&ranges](BackupReport& report) {
      report.restorable_from = std::max(ranges.front().from, CommitTime(1));
      report.gaps = ranges.size() - 1;
    });
    return absl::OkStatus();
  }

  // If the archive was emptied, as by a lifecycle rule, the archiver adds log that nothing can restore.
  void NoteFailedListing(const std::string& id, const absl::Status& error) {
    const bool is_lost = absl::IsDataLoss(error) || absl::IsNotFound(error);
    if (is_lost) wants_restart_ = true;
    ChangeSeries(id, [&](BackupReport& report) {
      report.restorable_from = CommitTime();
      if (!absl::IsDataLoss(error)) return;
      report.verified_at = WallClockNow();
      report.problem = std::string(error.message());
    });
  }

  absl::Status Expire(const backup::SeriesReader& series, backup::DeletionDelay& delay) const {
    const auto counts = backup::Expire(series, work().keep, delay, MonotonicNow());
    if (counts.ok() && counts->images + counts->log_objects + counts->chunks != 0) {
      Log(absl::StrCat("expired ", counts->images, " images, ", counts->chunks, " chunks and ",
                       counts->log_objects, " log objects"));
    }
    return counts.status();
  }

  absl::Status Verify(const backup::SeriesReader& series) {
    const auto scratch = backup::CreateScratchFile(state_dir_);
    if (!scratch.ok()) return scratch.status();
    const auto verify = [&] {
      return backup::Verify(series, backup::VerifyDepth::kNewest, **scratch, [](const auto&) {});
    };
    auto verified = verify();
    // It may have listed the series between a gap or a backtrack and the image that follows.
    if (verified.ok() && !verified->problems.empty()) {
      if (!Pause(kVerifyAgainAfter) || !Report().backup.has_base) return absl::OkStatus();
      verified = verify();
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
  std::pair<bool, uint64_t> last_base_;  // has_base and gaps, of its last report

  std::atomic<bool> wants_full_image_;
  std::atomic<bool> wants_listing_ = false;
  std::atomic<bool> wants_restart_ = false;
  absl::Mutex settings_mutex_;
  std::string settings_ ABSL_GUARDED_BY(settings_mutex_);
};

}  // namespace

std::unique_ptr<RunningJob> StartBackupJob(const JobCluster& cluster, const control::JobSpec& spec,
                                           const JobReport& first, const std::string& state_dir) {
  return std::make_unique<BackupJob>(cluster, spec, first, state_dir);
}

}  // namespace hexad::launcher
