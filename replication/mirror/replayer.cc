#include "replication/mirror/replayer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/core/deltas/page_difference.h"
#include "compute/core/paged_volume.h"
#include "quorum/base/check.h"
#include "quorum/base/marks.h"
#include "quorum/log/boxcar.h"
#include "replication/core/roles.h"

namespace hexad::mirror {
namespace {

using compute::Mtr;

constexpr Duration kDurableTimeout = Duration::Seconds(30);

Lsn HighestBranchEnd(const compute::VolumeStatus& status) {
  Lsn highest;
  for (const quorum::Branch& branch : status.history->branches) {
    highest = std::max(highest, branch.end.at);
  }
  return highest;
}

}  // namespace

Mtr EmptyCommit(uint32_t page_size) {
  Mtr mtr(page_size);
  mtr.Truncate(PageNo(UINT32_MAX));
  return mtr;
}

absl::Status CheckWritable(const compute::Volume& volume) {
  const compute::VolumeStatus status = volume.Status();
  if (status.mode == compute::VolumeMode::kReadWrite) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("volume ", status.name, ": ", status.reason));
}

Replayer::Replayer(follow::Site& site, std::shared_ptr<compute::Volume> volume,
                   const Options& options)
    : site_(site),
      volume_(std::move(volume)),
      options_(options),
      manifest_(volume_->Status().manifest),
      zeros_(manifest_.page_size, '\0'),
      fold_(manifest_.page_size),
      puts_(manifest_.page_size) {}

absl::StatusOr<std::unique_ptr<Replayer>> Replayer::Open(follow::Site& site,
                                                         const quorum::Manifest& seen,
                                                         const Options& options) {
  INVARIANT(!seen.replication.is_primary());
  compute::OpenOptions open;
  open.automatic = options.automatic;
  open.claim = quorum::RoleClaim::Of(seen.replication);
  auto volume = follow::OpenVolume(site, seen.name, seen.timeline, std::move(open));
  if (!volume.ok()) return volume.status();
  if (absl::Status status = CheckWritable(**volume); !status.ok()) return status;
  std::unique_ptr<Replayer> replayer(new Replayer(site, *std::move(volume), options));
  if (absl::Status resumed = replayer->Resume(); !resumed.ok()) return resumed;
  return replayer;
}

absl::Status Replayer::Resume() {
  const quorum::ReplicationState& state = manifest_.replication;
  last_ = volume_->vdl();
  const mirror::Resume how = HowToResume(state, last_);
  const bool abandons = options_.abandon_copy && !state.complete_to.IsNone();
  if (how == Resume::kBacktrack || (abandons && last_ != state.complete_to)) {
    SOMETIMES(replayer_returns_to_its_last_complete_state);
    absl::Status status = volume_->Backtrack(state.complete_to).status();
    // The retention floor of an interrupted manifest write can have passed it.
    if (absl::IsOutOfRange(status) && !abandons) return absl::OkStatus();
    if (!status.ok()) return status;
    last_ = state.complete_to;
  }
  if (how != Resume::kCopy || abandons) position_ = state.source;
  has_partial_ = HighestBranchEnd(volume_->Status()) > state.complete_to;
  return absl::OkStatus();
}

absl::Status Replayer::CheckOpen() const {
  const compute::VolumeStatus status = volume_->Status();
  if (status.mode != compute::VolumeMode::kFenced) return absl::OkStatus();
  return compute::MakeUserError(compute::UserError::kFenced, status.reason);
}

// --- log -----------------------------------------------------------------------------------------

absl::Status Replayer::Apply(const follow::Commits& commits) {
  INVARIANT(position_.has_value() && position_->HasStateOf(commits.after));
  for (const BytesRef& run : commits.records) {
    folded_.push_back(run);
    quorum::RecordCursor cursor(run.view());
    for (quorum::RecordView record; cursor.Next(record);) {
      fold_.Add(record);
      folded_bytes_ += quorum::kRecordHeaderBytes + record.payload.size();
      const size_t bytes = std::max(fold_.page_count() * manifest_.page_size, folded_bytes_);
      if (bytes < options_.batch_bytes * (record.is_cpl() ? 1 : 3)) continue;
      if (!record.is_cpl()) SOMETIMES(replayer_splits_a_commit);
      has_partial_ = has_partial_ || !record.is_cpl();
      if (absl::Status status = CommitFold(); !status.ok()) return status;
      folded_.push_back(run);
    }
  }
  position_ = commits.last;
  return absl::OkStatus();
}

absl::Status Replayer::CommitFold() {
  if (const auto highest = fold_.highest_page()) {
    if (absl::Status status = GrowTo(uint64_t{highest->value()} + 1); !status.ok()) return status;
  }
  const auto before =
      follow::ReadAll(*volume_, site_.port(), fold_.PagesToRead(), compute::Volume::kNewest);
  if (!before.ok()) return before.status();
  Mtr mtr(manifest_.page_size);
  if (const auto from = fold_.truncated_from()) mtr.Truncate(*from);
  absl::Status built =
      fold_.Build(*before, [&](PageNo page, const std::string* base, const std::string& after) {
        if (base == nullptr) mtr.Clear(page);
        compute::WriteDifference(page, base == nullptr ? zeros_ : *base, after, mtr);
      });
  if (!built.ok()) return built;
  fold_ = PageFold(manifest_.page_size);
  folded_.clear();
  folded_bytes_ = 0;
  return Commit(std::move(mtr));
}

// --- images --------------------------------------------------------------------------------------

absl::StatusOr<follow::PageScanner> Replayer::BeginCopy() {
  absl::Status status = CommitFold();
  if (status.ok()) status = AwaitDurable(last_);
  if (status.ok()) status = Store(WhileCopying(manifest_.replication, last_));
  if (!status.ok()) return status;
  position_.reset();
  has_partial_ = true;
  return follow::PageScanner::Of(volume_, site_.port(), last_);
}

absl::Status Replayer::Put(PageNo page, std::string_view bytes) {
  INVARIANT(manifest_.replication.copying);
  puts_.Clear(page);
  if (!bytes.empty()) compute::WriteDifference(page, zeros_, bytes, puts_);
  put_end_ = std::max(put_end_, uint64_t{page.value()} + 1);
  return ++put_pages_ * manifest_.page_size < options_.batch_bytes ? absl::OkStatus()
                                                                   : CommitPuts();
}

absl::Status Replayer::CommitPuts() {
  if (absl::Status status = GrowTo(std::exchange(put_end_, 0)); !status.ok()) return status;
  put_pages_ = 0;
  return Commit(std::exchange(puts_, Mtr(manifest_.page_size)));
}

absl::Status Replayer::EndCopy(const quorum::LogPosition& position, uint64_t pages) {
  INVARIANT(manifest_.replication.copying);
  absl::Status status = CommitPuts();
  if (status.ok()) status = GrowTo(std::min(pages, uint64_t{UINT32_MAX} + 1));
  if (status.ok()) position_ = position;
  return status;
}

// --- commits -------------------------------------------------------------------------------------

// One MTR is in flight while the next is built. CommitAfter refuses to follow one that was annulled.
absl::Status Replayer::Commit(Mtr mtr) {
  if (mtr.empty()) return absl::OkStatus();
  if (absl::Status running = follow::CheckRunning(site_); !running.ok()) return running;
  const auto lsn = volume_->CommitAfter(last_, std::move(mtr));
  if (!lsn.ok()) return lsn.status();
  return AwaitDurable(std::exchange(last_, *lsn));
}

absl::Status Replayer::AwaitDurable(Lsn lsn) {
  return lsn.IsNone() ? absl::OkStatus() : volume_->WaitDurable(lsn, kDurableTimeout);
}

// Clearing a page that has no PG changes no state.
absl::Status Replayer::GrowTo(uint64_t pages) {
  const uint64_t step = compute::PagedVolume::kMaxGrowthPgs * manifest_.pages_per_pg;
  for (uint64_t now = volume_->pages_with_pg(); now < pages; now = volume_->pages_with_pg()) {
    Mtr mtr(manifest_.page_size);
    mtr.Clear(PageNo(static_cast<uint32_t>(std::min(pages, now + step) - 1)));
    if (absl::Status status = Commit(std::move(mtr)); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status Replayer::Store(const quorum::ReplicationState& state) {
  absl::Status status = volume_->SetReplication(state);
  if (status.ok()) manifest_.replication = state;
  return status;
}

// --- publishing ----------------------------------------------------------------------------------

absl::Status Replayer::Publish(const quorum::Manifest* primary) {
  INVARIANT(position_.has_value() || options_.abandon_copy);
  absl::Status status = CommitFold();
  // The complete range must begin above every partial commit, also those on a branch.
  if (status.ok() && has_partial_) status = Commit(EmptyCommit(manifest_.page_size));
  if (status.ok()) status = AwaitDurable(last_);
  if (!status.ok()) return status;
  quorum::ReplicationState state = Published(manifest_.replication, last_, has_partial_);
  state.source = position_;
  if (primary != nullptr) state = AsMirrorOf(state, *primary);
  status = Store(state);
  if (status.ok()) has_partial_ = false;
  return status;
}

absl::StatusOr<quorum::LogPosition> Replayer::OwnPosition() {
  INVARIANT(last_ == manifest_.replication.complete_to && !has_partial_);
  const auto around = volume_->Locate(last_);
  if (!around.ok()) return around.status();
  if (!around->before.has_value() || around->before->lsn != last_) {
    return absl::UnavailableError(absl::StrCat("volume ", manifest_.name, ": its last commit, LSN ",
                                               last_.value(), ", was not found"));
  }
  return quorum::LogPosition{manifest_.timeline, last_, around->before->time, last_};
}

absl::Status Replayer::MarkFork() {
  absl::Status status = Publish();
  if (status.ok()) status = volume_->Backtrack(last_).status();
  // Another replayer may have opened the volume and written just before the backtrack fenced it.
  if (status.ok()) has_partial_ = HighestBranchEnd(volume_->Status()) > last_;
  return status;
}

absl::Status Replayer::BecomePrimary(uint64_t term) {
  absl::Status status = Publish();
  return status.ok() ? Store(Promoted(manifest_.replication, term)) : status;
}

}  // namespace hexad::mirror
