#include "replication/mirror/mirror.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/status_macros.h"
#include "quorum/base/check.h"
#include "quorum/whole_page.h"
#include "replication/core/roles.h"
#include "replication/follow/page_scanner.h"

namespace hexad::mirror {
namespace {

using follow::PageScanner;

constexpr Duration kReportEvery = Duration::Millis(500);

class MirrorRun {
 public:
  MirrorRun(follow::Site& local, follow::Site& source, const compute::VolumeEntry& entry,
            Replayer& replayer, const MirrorOptions& options)
      : local_(local), source_(source), entry_(entry), replayer_(replayer), options_(options) {
    follow::FollowerOptions follower = options.follower;
    follower.from = replayer.position();
    reader_ = source.Follow(entry, follower);
    if (follower.from.has_value()) tracker_.Stored(*follower.from);
  }

  absl::Status Run() {
    for (;;) {
      const Instant deadline = unpublished_ ? publish_at_ : Now() + kReportEvery;
      std::optional<follow::Event> event = reader_->Next(deadline);
      absl::Status status = follow::CheckRunning(local_);
      if (status.ok() && event.has_value()) {
        status = std::visit([this](auto& taken) { return On(taken); }, *event);
      }
      if (status.ok() && unpublished_ && Now() >= publish_at_) status = Publish();
      if (status.ok() && Now() >= report_at_) status = Report();
      if (!status.ok()) return status;
    }
  }

 private:
  Instant Now() const { return source_.port().Now(); }

  absl::Status On(follow::SourceChanged& changed) {
    RETURN_IF_ERROR(CheckSource(replayer_.manifest(), changed.manifest));
    tracker_.progress().retention = changed.manifest.retention;
    const quorum::ReplicationState& theirs = changed.manifest.replication;
    const bool has_new_term =
        theirs.is_primary() && theirs.term > replayer_.manifest().replication.term;
    if (has_new_term && replayer_.position().has_value()) unpublished_ = true;
    source_manifest_ = std::move(changed.manifest);
    return absl::OkStatus();
  }

  absl::Status On(const follow::Commits& commits) {
    INVARIANT(source_manifest_.has_value());
    unpublished_ = true;
    return replayer_.Apply(commits);
  }

  // After an error the mirror has no position, so the next run copies the newest state.
  absl::Status On(const follow::Jump& jump) {
    INVARIANT(source_manifest_.has_value());
    options_.note(absl::StrCat("copying the pages that differ at LSN ", jump.to.lsn.value(), ": ",
                               Describe(jump.cause)));
    ASSIGN_OR_RETURN(const auto own, replayer_.BeginCopy());
    ASSIGN_OR_RETURN(auto image, PageScanner::Open(source_, entry_.name, jump.to, "mirror"));
    absl::Status status = Copy(image, own);
    const quorum::Manifest& geometry = image.manifest();
    const uint64_t pages = geometry.pgs.size() * uint64_t{geometry.pages_per_pg};
    if (status.ok()) status = replayer_.EndCopy(jump.to, pages);
    if (status.ok()) status = Publish();
    if (!status.ok()) return status;
    options_.note(absl::StrCat(tracker_.progress().copy->copied_pages, " pages copied"));
    tracker_.progress().copy.reset();
    log_hold_ = std::move(image);
    return absl::OkStatus();
  }

  absl::Status Copy(const PageScanner& image, const PageScanner& own) {
    const uint64_t count = std::max<uint64_t>(options_.replayer.batch_bytes / entry_.page_size, 1);
    follow::CopyProgress& copy = tracker_.progress().copy.emplace();
    copy.total_bytes = image.WrittenBytesBelow(UINT64_MAX);
    for (uint64_t first = 0;; first += count) {
      first = std::min(image.NextWritten(first).value_or(UINT64_MAX),
                       own.NextWritten(first).value_or(UINT64_MAX));
      if (first == UINT64_MAX) return absl::OkStatus();
      absl::Status status = CopyRange(image, own, first, count);
      if (status.ok()) status = follow::CheckRunning(local_);
      if (!status.ok()) return status;
      copy.done_bytes = image.WrittenBytesBelow(first + count);
      options_.report(tracker_.progress());
    }
  }

  absl::Status CopyRange(const PageScanner& image, const PageScanner& own, uint64_t first,
                         uint64_t count) {
    const bool is_new = own.Written(first, count).empty();
    ASSIGN_OR_RETURN(const auto pages,
                     is_new ? image.Written(first, count) : Differing(image, own, first, count));
    ASSIGN_OR_RETURN(const auto read, image.Read(pages));
    for (size_t i = 0; i < pages.size(); ++i) {
      if (is_new && quorum::PageChecksum(read[i].page) == 0) continue;
      ++tracker_.progress().copy->copied_pages;
      RETURN_IF_ERROR(replayer_.Put(pages[i], read[i].page));
    }
    return absl::OkStatus();
  }

  // The pages to read. It clears those that are zeros at the source.
  absl::StatusOr<std::vector<PageNo>> Differing(const PageScanner& image, const PageScanner& own,
                                                uint64_t first, uint64_t count) {
    ASSIGN_OR_RETURN(const auto theirs, image.Digests(first, count));
    ASSIGN_OR_RETURN(const auto ours, own.Digests(first, count));
    std::vector<PageNo> pages;
    for (uint64_t i = 0; i < count; ++i) {
      if (theirs[i].checksum == ours[i].checksum) continue;
      const PageNo page(static_cast<uint32_t>(first + i));
      if (theirs[i].checksum != 0) {
        pages.push_back(page);
      } else if (absl::Status status = replayer_.Put(page, {}); !status.ok()) {
        return status;
      }
    }
    return pages;
  }

  absl::Status Publish() {
    const bool is_primary = source_manifest_->replication.is_primary();
    RETURN_IF_ERROR(replayer_.Publish(is_primary ? &*source_manifest_ : nullptr));
    unpublished_ = false;
    publish_at_ = Now() + options_.publish_every;
    report_at_ = Instant();
    tracker_.Stored(*replayer_.position());
    return absl::OkStatus();
  }

  absl::Status Report() {
    report_at_ = Now() + kReportEvery;
    absl::Status status = tracker_.Update(*reader_, /*all_stored=*/!unpublished_);
    if (status.ok()) status = replayer_.CheckOpen();
    if (!status.ok()) return status;
    if (log_hold_.has_value() && reader_->state().is_at_end) log_hold_.reset();
    options_.report(tracker_.progress());
    return absl::OkStatus();
  }

  follow::Site& local_;
  follow::Site& source_;
  const compute::VolumeEntry entry_;
  Replayer& replayer_;
  const MirrorOptions& options_;
  std::shared_ptr<follow::LogReader> reader_;
  follow::ProgressTracker tracker_{source_, entry_};
  std::optional<quorum::Manifest> source_manifest_;
  // The last image's hold keeps the log that was written during the copy, until that is replayed.
  std::optional<PageScanner> log_hold_;
  bool unpublished_ = false;
  Instant publish_at_;
  Instant report_at_;
};

}  // namespace

absl::Status RunMirror(follow::Site& local, follow::Site& source, const std::string& volume,
                       const MirrorOptions& options) {
  ASSIGN_OR_RETURN(const auto seen, follow::Inspect(local, volume));
  if (seen.replication.role != quorum::VolumeRole::kMirror) {
    return absl::FailedPreconditionError(absl::StrCat(
        "volume ", volume, " is not a mirror; its role is ", NameOf(seen.replication.role)));
  }
  // Each opening begins an epoch, so look at the source first.
  ASSIGN_OR_RETURN(const auto primary, follow::Inspect(source, volume));
  RETURN_IF_ERROR(CheckSource(seen, primary));
  ASSIGN_OR_RETURN(const auto entry, follow::FindTimeline(source, volume, primary.timeline));
  ASSIGN_OR_RETURN(const auto replayer, Replayer::Open(local, seen, options.replayer));
  return MirrorRun(local, source, entry, *replayer, options).Run();
}

}  // namespace hexad::mirror
