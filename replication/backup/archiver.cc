#include "replication/backup/archiver.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "replication/core/common_time.h"
#include "replication/core/image_restarts.h"

namespace hexad::backup {
namespace {

using follow::JumpCause;

constexpr Duration kReportEvery = Duration::Millis(500);
constexpr Duration kLongestUnseenBacktrack = Duration::Seconds(30);
constexpr Duration kFirstRetry = Duration::Millis(250);
constexpr Duration kLongestRetry = Duration::Seconds(4);
constexpr Duration kLastCommitsPoll = Duration::Millis(50);
constexpr int kLastCommitsPolls = 60;

// Where a run starts.
struct SeriesEnd {
  std::optional<LogPosition> position;
  std::optional<ImageName> image;
  std::string settings;
  uint64_t volume_bytes = 0;
  bool has_base = false;
};

// DATA_LOSS if the object cannot be read.
absl::Status ReadEndOf(const SeriesReader& series, const LogName& object, SeriesEnd& end) {
  return series.ReadLog({&object, 1}, [&](const LogName&, const Commits& commits) {
    end.position = commits.last;
    return absl::OkStatus();
  });
}

// An object that cannot be read is stored again, if the nodes still have its log.
absl::StatusOr<SeriesEnd> FindEnd(const SeriesReader& series) {
  SeriesEnd end;
  // Without the tail, it stores some log twice.
  auto catalog = series.ReadCatalogQuickly(SeriesReader::Tail::kOptional);
  if (catalog.ok() && !catalog->log().empty()) {
    absl::Status status = ReadEndOf(series, catalog->log().back(), end);
    if (!status.ok() && !absl::IsDataLoss(status)) return status;
    if (!status.ok()) catalog = series.ReadCatalog();
  }
  if (!catalog.ok()) return catalog.status();
  const std::vector<LogName>& log = catalog->log();
  for (auto newest = log.rbegin(); newest != log.rend() && !end.position.has_value(); ++newest) {
    absl::Status status = ReadEndOf(series, *newest, end);
    if (!status.ok() && !absl::IsDataLoss(status)) return status;
  }
  if (!end.position.has_value() || catalog->images().empty()) return end;
  const auto index = series.ReadIndex(catalog->images().back());
  if (absl::IsDataLoss(index.status())) return end;
  if (!index.ok()) return index.status();
  end.image = catalog->images().back();
  end.settings = index->settings;
  end.volume_bytes = index->bytes();
  const auto jump = std::find_if_not(log.rbegin(), log.rend(), std::mem_fn(&LogName::has_commits));
  end.has_base = catalog->CanRestore(end.position->lsn) &&
                 (jump == log.rend() || jump->last <= end.image->id.read_to);
  return end;
}

class Archiver {
 public:
  Archiver(follow::Site& site, const SeriesReader& series, const compute::VolumeEntry& volume,
           const ArchiverOptions& options, SeriesEnd end)
      : site_(site),
        series_(series),
        options_(options),
        tracker_(site, volume),
        position_(end.position),
        bundler_(options.bundles),
        image_settings_(std::move(end.settings)),
        volume_bytes_(end.volume_bytes) {
    progress_.image = end.image;
    progress_.has_base = end.has_base && !options.needs_image;
    if (position_.has_value()) tracker_.Stored(*position_);
    follow::FollowerOptions follower = options.follower;
    follower.from = position_;
    reader_ = site.Follow(volume, follower);
  }

  absl::Status Run() {
    absl::Status status;
    while (status.ok()) {
      status = TakeLog(image_.has_value() ? std::min(image_retry_at_, NextWake()) : NextWake());
      if (status.ok() && pending_.has_value() && Now() >= close_at_) status = StorePending();
      if (status.ok() && Now() >= image_retry_at_) AdvanceImage();
      if (status.ok() && Now() >= report_at_) status = Report();
      if (status.ok()) status = follow::CheckRunning(site_);
    }
    if (absl::IsCancelled(status)) StoreLastCommits();
    // The volume was dropped, so these commits exist nowhere else.
    if (absl::IsNotFound(status) && StorePending().ok()) Tell();
    return status;
  }

 private:
  Instant Now() const { return site_.port().Now(); }
  Instant NextWake() const {
    return pending_.has_value() ? std::min(close_at_, report_at_) : report_at_;
  }

  // --- the log

  // Until there is no more by the deadline, or an object is stored.
  absl::Status TakeLog(Instant deadline) {
    while (std::optional<follow::Event> event = reader_->Next(deadline)) {
      if (const auto* jump = std::get_if<follow::Jump>(&*event)) return On(*jump);
      if (const auto* changed = std::get_if<follow::SourceChanged>(&*event)) {
        tracker_.progress().retention = changed->manifest.retention;
        continue;
      }
      const uint64_t objects_before = progress_.log_objects;
      for (Commits& commits : SplitWhereTimeFalls(std::get<Commits>(*std::move(event)))) {
        if (absl::Status status = Add(std::move(commits)); !status.ok()) return status;
      }
      if (progress_.log_objects != objects_before || Now() >= close_at_) break;
      deadline = std::min(deadline, close_at_);
    }
    return absl::OkStatus();
  }

  absl::Status Add(Commits commits) {
    if (pending_.has_value() && (pending_->bytes + commits.bytes > options_.object_bytes ||
                                 commits.earliest < pending_->last.time)) {
      if (absl::Status status = StorePending(); !status.ok()) return status;
    }
    position_ = commits.last;
    is_following_ = true;
    if (pending_.has_value()) {
      pending_->Append(std::move(commits));
    } else {
      close_at_ = commits.bytes >= options_.object_bytes ? Now() : Now() + options_.every;
      pending_ = std::move(commits);
    }
    return absl::OkStatus();
  }

  absl::Status On(const follow::Jump& jump) {
    if (jump.cause == JumpCause::kOtherHistory) {
      return absl::FailedPreconditionError(
          absl::StrCat("series ", series_.series().id, " ends at LSN ", position_->lsn.value(),
                       ", which volume ", series_.series().volume,
                       " never had; the cluster is a copy, or was restored from one"));
    }
    absl::Status status = StorePending();
    if (!status.ok()) return status;
    const CommitTime now = site_.WallClock();
    const auto recorded = site_.BacktrackTimeOf(series_.series().volume, jump);
    LogName name = NameOf(jump, position_, std::min(now, recorded.value_or(now)));
    // The log does not show every backtrack. After a long absence, no time since the last commit has a
    // known state.
    if (now.value() - tracker_.progress().current_at.value() > kLongestUnseenBacktrack.micros()) {
      name.kind = LogKind::kGap;
    }
    status = Store(name, [&] { return EncodeLog(jump); });
    if (!status.ok()) return status;
    if (name.kind == LogKind::kGap && position_.has_value()) {
      SOMETIMES(backup_leaves_a_gap);
      ++progress_.gaps;
      options_.note(absl::StrCat("gap from LSN ", position_->lsn.value(), " to ",
                                 jump.to.lsn.value(), ": ", Describe(jump.cause)));
    }
    // Expiry may be deleting the log that leads to a fork, so a backtrack gets an image too.
    progress_.has_base = false;
    image_.reset();
    image_retry_at_ = Instant();
    position_ = jump.to;
    is_following_ = true;
    tracker_.Stored(jump.to);
    return absl::OkStatus();
  }

  absl::Status StorePending() {
    if (!pending_.has_value()) return absl::OkStatus();
    absl::Status status = Store(NameOf(*pending_), [&] { return EncodeLog(*pending_); });
    if (!status.ok()) return status;
    progress_.log_bytes += pending_->bytes;
    log_since_image_ += pending_->bytes;
    tracker_.Stored(pending_->last);
    std::optional<Bundle> bundle = bundler_.Add(*pending_);
    pending_.reset();
    report_at_ = Instant();
    if (bundle.has_value()) StoreBundle(*std::move(bundle));
    return absl::OkStatus();
  }

  // It is tried once: the small objects have the same commits, and new ones are waiting.
  void StoreBundle(Bundle bundle) {
    SOMETIMES(backup_merges_log_objects);
    const absl::Status status = Put(PathOf(bundle.name), std::move(bundle.bytes));
    if (!status.ok()) options_.note(absl::StrCat("log objects stay unmerged: ", status.message()));
  }

  absl::Status Put(const std::string& path, std::string bytes) {
    std::vector<Object> objects;
    objects.push_back({series_.FullName(path), std::move(bytes)});
    return series_.store().Put(std::move(objects));
  }

  absl::Status Store(const LogName& name, absl::FunctionRef<std::string()> encode) {
    INVARIANT(ParseLogName(PathOf(name)).has_value());
    for (Duration pause = kFirstRetry;; pause = std::min(pause * 2, kLongestRetry)) {
      log_error_ = Put(PathOf(name), encode());
      if (log_error_.ok()) break;
      Tell();
      if (absl::Status slept = follow::Sleep(site_, pause); !slept.ok()) return slept;
    }
    ++progress_.log_objects;
    return absl::OkStatus();
  }

  void StoreLastCommits() {
    if (!log_error_.ok()) return;
    const Instant complete_at = Now() + kCommitNewsDelay;
    absl::Status taken;
    // Counted, because a reader that has stopped answers at once.
    for (int poll = 0; poll < kLastCommitsPolls; ++poll) {
      taken = TakeLog(Now() + kLastCommitsPoll);
      if (taken.ok() && pending_.has_value() && Now() >= close_at_) taken = StorePending();
      if (!taken.ok() || reader_->state().caught_up_at >= complete_at) break;
    }
    if (!taken.ok() || !StorePending().ok()) return;
    // A group is restored to a time that its idle shards' series are known to reach.
    info_at_ = Instant();
    if (!Report().ok()) Tell();
  }

  // --- images

  bool IsImageDue() {
    wants_full_image_ = options_.wants_full_image() || wants_full_image_;
    // A stored position counts only once the follower has checked it against the volume.
    is_following_ = is_following_ || reader_->state().is_at_end;
    if (!is_following_) return false;
    if (!progress_.has_base || wants_full_image_ || options_.settings() != image_settings_)
      return true;
    const int64_t age_us = site_.WallClock().value() - progress_.image->id.started().value();
    return position_->lsn != progress_.image->lsn &&
           (age_us >= options_.image_every.micros() ||
            log_since_image_ > std::max(volume_bytes_, options_.min_image_log_bytes));
  }

  absl::StatusOr<bool> StepImage() {
    if (image_.has_value()) return image_->Step();
    // An image comes after its log: `has_base` is about the position that is reported.
    if (absl::Status status = StorePending(); !status.ok()) return status;
    ImageOptions options = options_.image;
    options.share_chunks = !wants_full_image_;
    auto writer = ImageWriter::Start(site_, series_, *position_, options_.settings(), options);
    if (!writer.ok()) return writer.status();
    image_ = *std::move(writer);
    log_since_image_ = 0;
    return false;
  }

  // Its errors never stop the log.
  void AdvanceImage() {
    if (!image_.has_value() && !IsImageDue()) {
      image_error_ = absl::OkStatus();
      return;
    }
    const absl::StatusOr<bool> done = StepImage();
    image_error_ = done.status();
    image_pause_ = done.ok() ? kFirstRetry : std::min(image_pause_ * 2, kLongestRetry);
    if (!done.ok()) {
      image_retry_at_ = Now() + image_pause_;
      if (image_.has_value() && image_restarts_.Abandons(image_error_, Now())) {
        image_.reset();
        log_since_image_ = UINT64_MAX / 2;  // it is still due
      }
    } else if (*done) {
      image_restarts_.ImageCompleted();
      progress_.has_base = true;
      progress_.image = image_->name();
      progress_.image_bytes = image_->uploaded_bytes();
      image_settings_ = image_->index().settings;
      volume_bytes_ = image_->index().bytes();
      wants_full_image_ = false;
      options_.note(absl::StrCat("image at LSN ", progress_.image->lsn.value(), " stored, with ",
                                 image_->progress().copied_pages, " new pages"));
      image_.reset();
      report_at_ = Instant();
    }
  }

  // --- reports

  absl::Status Report() {
    report_at_ = Now() + kReportEvery;
    absl::Status status = tracker_.Update(*reader_, /*all_stored=*/!pending_.has_value());
    if (!status.ok()) return status;
    if (Now() >= info_at_) StoreInfo();
    Tell();
    return absl::OkStatus();
  }

  void StoreInfo() {
    const follow::Progress& log = tracker_.progress();
    // Not into the series of another history, which the follower may yet find this one to be.
    if (!is_following_ || !log.position.has_value()) return;
    SeriesInfo info = options_.info;
    info.caught_up = {log.position->read_to, log.current_at};
    info_error_ = Put(kInfoPath, EncodeInfo(info));
    // Some stores forbid overwrites. The hourly pass reports that, and the log needs none.
    if (absl::IsPermissionDenied(info_error_)) info_error_ = absl::OkStatus();
    info_at_ = Now() + (info_error_.ok() ? options_.info_every : kLongestRetry);
  }

  void Tell() {
    progress_.log = tracker_.progress();
    if (image_.has_value()) progress_.log.copy = image_->progress();
    progress_.error = log_error_;
    progress_.error.Update(image_error_);
    progress_.error.Update(info_error_);
    options_.report(progress_);
  }

  follow::Site& site_;
  const SeriesReader& series_;
  const ArchiverOptions& options_;
  std::shared_ptr<follow::LogReader> reader_;
  follow::ProgressTracker tracker_;
  BackupProgress progress_;
  Instant report_at_;
  Instant info_at_;
  absl::Status info_error_;

  std::optional<LogPosition> position_;  // after the last event, stored or pending
  bool is_following_ = false;
  std::optional<Commits> pending_;
  Instant close_at_;
  absl::Status log_error_;
  LogBundler bundler_;

  std::optional<ImageWriter> image_;
  Instant image_retry_at_;
  Duration image_pause_ = kFirstRetry;
  ImageRestarts image_restarts_;
  absl::Status image_error_;
  std::string image_settings_;
  uint64_t volume_bytes_ = 0;
  uint64_t log_since_image_ = 0;
  bool wants_full_image_ = false;
};

}  // namespace

absl::Status RunArchiver(follow::Site& site, const SeriesReader& series, TimelineId timeline,
                         const ArchiverOptions& options) {
  const auto volume = follow::FindTimeline(site, series.series().volume, timeline);
  if (!volume.ok()) return volume.status();
  auto end = FindEnd(series);
  if (absl::IsNotFound(end.status()) || absl::IsFailedPrecondition(end.status())) {
    return absl::UnavailableError(end.status().message());  // of the store, not of the volume
  }
  if (!end.ok()) return end.status();
  return Archiver(site, series, *volume, options, *std::move(end)).Run();
}

}  // namespace hexad::backup
