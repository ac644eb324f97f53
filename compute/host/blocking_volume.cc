#include "compute/host/blocking_volume.h"

#include <atomic>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "compute/core/user_error.h"

namespace hexad::compute {
namespace {

constexpr Duration kSnapshotTimeout = Duration::Seconds(2);
constexpr Duration kHoldPoll = Duration::Millis(1);

absl::Status ProcessIsDead() { return absl::CancelledError("the process is dead"); }

}  // namespace

// What a call waits for. Written before the event is set, and never after.
template <class T>
struct BlockingVolume::Answer {
  explicit Answer(BlockingPort& port) : event(port.NewEvent()) {}
  void Take(const T& answer) {
    value = answer;
    event->Set();
  }

  std::shared_ptr<Event> event;
  T value = ProcessIsDead();
};

// A read point that nothing is merged away from while it is held.
class BlockingVolume::View : public ReadView {
 public:
  // REQUIRES: pinned.
  View(std::shared_ptr<BlockingVolume> volume, Lsn read_point)
      : volume_(std::move(volume)), read_point_(read_point) {}
  ~View() override {
    volume_->Visit([this](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
      volume.pages().Unpin(read_point_, now, out);
    });
  }
  Lsn read_point() const override { return read_point_; }

 private:
  const std::shared_ptr<BlockingVolume> volume_;
  const Lsn read_point_;
};

// ---- commits ------------------------------------------------------------------------------------

absl::StatusOr<Lsn> BlockingVolume::Order(Mtr mtr, std::optional<Lsn> after) {
  const PagedVolume::Terms terms{WallClock(), after};
  std::optional<absl::StatusOr<Lsn>> outcome = ProcessIsDead();
  std::shared_ptr<Answer<absl::StatusOr<Lsn>>> answer;
  Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    outcome = volume.TryCommit(mtr, terms, now, out);
    if (outcome.has_value()) return;
    answer = std::make_shared<Answer<absl::StatusOr<Lsn>>>(*port_);
    volume.Commit(
        std::move(mtr), terms, now, [answer](const auto& lsn) { answer->Take(lsn); }, out);
  });
  if (outcome.has_value()) return *std::move(outcome);
  answer->event->WaitUntil(Instant::Never());
  return answer->value;
}

absl::StatusOr<std::optional<Lsn>> BlockingVolume::TryCommit(const Mtr& mtr) {
  std::optional<absl::StatusOr<Lsn>> outcome = ProcessIsDead();
  Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    outcome = volume.TryCommit(mtr, {WallClock(), std::nullopt}, now, out);
  });
  if (!outcome.has_value()) return std::nullopt;
  if (!outcome->ok()) return outcome->status();
  return **outcome;
}

void BlockingVolume::CommitAsync(Mtr mtr, OrderedCallback ordered) {
  const PagedVolume::Terms terms{WallClock(), std::nullopt};
  const bool alive = Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    auto outcome = volume.TryCommit(mtr, terms, now, out);
    if (outcome.has_value()) {
      out.told.push_back([ordered, outcome = *std::move(outcome)] { ordered(outcome); });
    } else {
      volume.Commit(std::move(mtr), terms, now, ordered, out);
    }
  });
  if (!alive) ordered(ProcessIsDead());
}

void BlockingVolume::OnDurable(Lsn lsn, DurableCallback done) {
  const bool alive = Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    volume.WaitFor(lsn, now, done, out);
  });
  if (!alive) done(ProcessIsDead());
}

absl::Status BlockingVolume::WaitDurable(Lsn lsn, Duration timeout) {
  const auto answer = std::make_shared<Answer<absl::Status>>(*port_);
  OnDurable(lsn, [answer](const absl::Status& status) { answer->Take(status); });
  if (answer->event->WaitUntil(port_->Now() + timeout)) return answer->value;
  return MakeUserError(
      UserError::kCommitUnknown,
      absl::StrCat("LSN ", lsn.value(), " was not confirmed within ", timeout.millis(), " ms"));
}

void BlockingVolume::LineStands() {
  Visit([](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    volume.Step(quorum::LineStands{}, now, out);
  });
}

void BlockingVolume::FenceAtAGap() {
  Visit([](PagedVolume& volume, Instant, PagedVolume::Effects&) {
    volume.pages().core().FenceAtAGap();
  });
}

absl::Status BlockingVolume::SetRetention(const quorum::Retention& retention) {
  return ChangeManifest(ChangeRetention{retention}, "retention",
                        [&](const quorum::Manifest& now) { return now.retention == retention; });
}

absl::Status BlockingVolume::SetReplication(const quorum::ReplicationState& state) {
  if (absl::Status status = state.Check(); !status.ok()) return status;
  return ChangeManifest(ChangeReplication{state}, "replication state",
                        [&](const quorum::Manifest& now) { return now.replication == state; });
}

absl::Status BlockingVolume::ChangeManifest(
    const VolumeInput& change, const char* what,
    absl::FunctionRef<bool(const quorum::Manifest&)> is_done) {
  std::optional<Instant> deadline;
  for (;;) {
    std::optional<absl::Status> outcome = ProcessIsDead();
    const auto changed = port_->NewEvent();
    Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
      const VolumeCore& core = volume.core();
      outcome.reset();
      if (!deadline.has_value()) deadline = now + volume.commit_timeout();
      // Full disks refuse commits, but still store a manifest.
      const auto space = volume.Space();
      const bool is_full = space.has_value() && space->headroom.until_full == 0;
      if (const absl::Status why = volume.WhyNoCommit(now); !why.ok() && !is_full) {
        outcome = why;
      } else if (is_done(core.manifest())) {
        outcome = absl::OkStatus();
      } else {
        if (core.phase() == VolumeCore::Phase::kWriting) {
          volume.Step(change, now, out);
        }
        volume.pages().OnChange([changed] { changed->Set(); });
      }
    });
    if (outcome.has_value()) return *outcome;
    if (!changed->WaitUntil(*deadline)) {
      std::string where = "a volume";
      Look([&](const PagedVolume& volume) { where = volume.core().Where(); });
      return MakeUserError(UserError::kRetry,
                           absl::StrCat(where, ": no write quorum stored the ", what));
    }
  }
}

// ---- reads --------------------------------------------------------------------------------------

// A snapshot asks again how far the volume is, unless that is known from a moment ago.
void BlockingVolume::RefreshSnapshot() {
  std::shared_ptr<Event> changed;
  Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    if (!volume.pages().WantsRefresh(now)) return;
    changed = port_->NewEvent();
    volume.pages().OnChange([changed] { changed->Set(); });
    volume.Step(AskAgain{}, now, out);
  });
  if (changed != nullptr) changed->WaitUntil(port_->Now() + kSnapshotTimeout);
}

// A view without a hold is still readable while it is retained, so a refusal is not an error. This
// polls because a Changed effect would end another thread's RefreshSnapshot too early.
void BlockingVolume::AwaitHold() {
  const Instant deadline = port_->Now() + kSnapshotTimeout;
  for (Duration pause = kHoldPoll; port_->Now() < deadline; pause = pause * 2) {
    bool settled = true;
    Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
      settled = volume.closed() || volume.pages().core().HoldPins(now, out.volume);
    });
    if (settled) return;
    port_->NewEvent()->WaitUntil(port_->Now() + pause);
  }
}

std::shared_ptr<const ReadView> BlockingVolume::PinReadPoint() {
  RefreshSnapshot();
  Lsn read_point;
  Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    read_point = volume.core().vdl();
    volume.pages().Pin(read_point, now, out);
  });
  return std::make_shared<View>(shared_from_this(), read_point);
}

absl::StatusOr<std::shared_ptr<const ReadView>> BlockingVolume::PinReadPointAt(Lsn read_point) {
  RefreshSnapshot();
  absl::Status status = ProcessIsDead();
  Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    const quorum::Manifest& manifest = volume.core().manifest();
    status = volume.pages().CheckReadPoint(read_point);
    if (status.ok()) status = CheckComplete(manifest.replication, read_point, manifest.name);
    if (status.ok()) volume.pages().Pin(read_point, now, out);
  });
  if (!status.ok()) return status;
  AwaitHold();
  return std::make_shared<View>(shared_from_this(), read_point);
}

absl::StatusOr<PageSnapshot> BlockingVolume::ReadNewest(PageNo page) {
  return ReadAt(page, VolumePages::kNewest);
}

absl::StatusOr<PageSnapshot> BlockingVolume::ReadPage(PageNo page, Lsn read_point) {
  // Only ReadNewest may see what is not durable: a number from outside never means that.
  if (read_point == VolumePages::kNewest) {
    return absl::OutOfRangeError("that read point lies above every VDL");
  }
  return ReadAt(page, read_point);
}

absl::StatusOr<PageSnapshot> BlockingVolume::ReadAt(PageNo page, Lsn read_point) {
  std::optional<absl::StatusOr<PageSnapshot>> outcome = ProcessIsDead();
  std::shared_ptr<Answer<absl::StatusOr<PageSnapshot>>> answer;
  Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    outcome = volume.pages().TryRead(page, read_point, now, out);
    if (outcome.has_value()) return;
    answer = std::make_shared<Answer<absl::StatusOr<PageSnapshot>>>(*port_);
    volume.pages().Read(
        page, read_point, now, [answer](const auto& read) { answer->Take(read); }, out);
  });
  if (outcome.has_value()) return *std::move(outcome);
  answer->event->WaitUntil(Instant::Never());
  return std::move(answer->value);
}

namespace {

template <class Visit>
void ReadAll(Visit visit, const std::vector<PageNo>& pages, Lsn read_point,
             VolumePages::Ahead ahead, Volume::PagesCallback done) {
  struct Reading {
    std::atomic<size_t> left;
    std::vector<absl::StatusOr<PageSnapshot>> read;
    Volume::PagesCallback done;
  };
  if (pages.empty()) return done({});
  const auto reading = std::make_shared<Reading>();
  reading->left = pages.size();
  reading->read.assign(pages.size(), ProcessIsDead());
  reading->done = std::move(done);
  const bool alive = visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    for (size_t i = 0; i < pages.size(); ++i) {
      const auto take = [reading, i](absl::StatusOr<PageSnapshot> page) {
        reading->read[i] = std::move(page);
        if (--reading->left == 0) reading->done(std::move(reading->read));
      };
      volume.pages().Read(pages[i], read_point, now, take, out, ahead);
    }
  });
  if (!alive) reading->done(std::move(reading->read));
}

}  // namespace

void BlockingVolume::ReadPages(const std::vector<PageNo>& pages, Lsn read_point,
                               PagesCallback done) {
  ReadAll(std::bind_front(&BlockingVolume::Visit, this), pages, read_point,
          VolumePages::Ahead::kYes, std::move(done));
}

void BlockingVolume::ReadToReplace(const std::vector<PageNo>& pages, PagesCallback done) {
  ReadAll(std::bind_front(&BlockingVolume::Visit, this), pages, kNewest, VolumePages::Ahead::kNo,
          std::move(done));
}

absl::StatusOr<std::vector<PageDigest>> BlockingVolume::ReadDigests(
    const std::vector<PageNo>& pages, Lsn read_point) {
  struct Reading {
    std::atomic<size_t> left;
    std::vector<absl::StatusOr<PageSnapshot>> read;
    std::shared_ptr<Event> ended;
  };
  if (read_point == kNewest) return absl::OutOfRangeError("that read point lies above every VDL");
  const auto reading = std::make_shared<Reading>();
  reading->left = pages.size();
  reading->read.assign(pages.size(), ProcessIsDead());
  reading->ended = port_->NewEvent();
  const bool alive = Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    for (size_t i = 0; i < pages.size(); ++i) {
      const auto take = [reading, i](absl::StatusOr<PageSnapshot> digest) {
        reading->read[i] = std::move(digest);
        if (--reading->left == 0) reading->ended->Set();
      };
      volume.pages().ReadDigest(pages[i], read_point, now, take, out);
    }
  });
  if (alive && !pages.empty()) reading->ended->WaitUntil(Instant::Never());
  std::vector<PageDigest> digests;
  digests.reserve(pages.size());
  for (const auto& read : reading->read) {
    if (!read.ok()) return read.status();
    digests.push_back({LoadLe<uint64_t>(read->page.data()), read->page_lsn, read->pages_seen});
  }
  return digests;
}

FinishRead BlockingVolume::StartDirectRead(const DirectRequest& request, Lsn read_point) {
  std::optional<DirectRead> read;
  Look([&](const PagedVolume& volume) {
    read = volume.pages().StartDirectRead(request, read_point);
  });
  if (!read.has_value()) return nullptr;
  return std::bind_front(&BlockingVolume::FinishDirectRead, this, *std::move(read));
}

bool BlockingVolume::FinishDirectRead(const DirectRead& read, std::span<char> buffer,
                                      const RetryRead& retry) {
  const Instant since = port_->Now();
  if (!read.missing.empty() || (!read.from_file.empty() && !ReadCacheFile(read, buffer))) {
    const auto await = [&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
      volume.pages().Await(read, std::bind_front(retry, ReadPath::kDirect), now, out);
    };
    if (!read.may_wait || !Visit(await)) retry(ReadPath::kReadPages);
    return false;
  }
  if (!read.ExpandPending(page_size(), buffer)) {
    retry(ReadPath::kReadPages);
    return false;
  }
  Visit([&](PagedVolume& volume, Instant now, PagedVolume::Effects& out) {
    volume.pages().DirectReadDone(read, now - since, now, out);
  });
  return true;
}

void BlockingVolume::Discard(const std::vector<PageNo>& pages) {
  Visit([&](PagedVolume& volume, Instant, PagedVolume::Effects&) {
    PageCache* cache = volume.pages().cache();
    if (cache == nullptr) return;
    for (const PageNo page : pages) cache->Discard(page);
  });
}

void BlockingVolume::Uncache(const std::vector<PageNo>& pages) {
  Visit([&](PagedVolume& volume, Instant, PagedVolume::Effects&) {
    PageCache* cache = volume.pages().cache();
    if (cache == nullptr) return;
    for (const PageNo page : pages) cache->Uncache(page);
  });
}

bool BlockingVolume::IsCached(PageNo page) const {
  bool is_cached = false;
  Look([&](const PagedVolume& volume) { is_cached = volume.pages().IsCached(page); });
  return is_cached;
}

// ---- how it is ----------------------------------------------------------------------------------

Lsn BlockingVolume::vdl() const {
  Lsn vdl;
  Look([&](const PagedVolume& volume) { vdl = volume.core().vdl(); });
  return vdl;
}

bool BlockingVolume::IsDurable(Lsn lsn) const {
  bool durable = false;
  Look([&](const PagedVolume& volume) { durable = volume.core().IsDurable(lsn); });
  return durable;
}

Lsn BlockingVolume::newest() const {
  Lsn newest;
  Look([&](const PagedVolume& volume) {
    const quorum::VolumeWriter* writer = volume.core().writer();
    newest = writer == nullptr ? volume.core().vdl() : writer->last_issued();
  });
  return newest;
}

uint64_t BlockingVolume::pages_with_pg() const {
  uint64_t pages = uint64_t{1} << 32;  // of a dead process: reading them tells
  Look([&](const PagedVolume& volume) {
    const quorum::Manifest& manifest = volume.core().manifest();
    pages = manifest.pgs.size() * uint64_t{manifest.pages_per_pg};
  });
  return pages;
}

std::optional<quorum::VolumeSpace> BlockingVolume::FreeSpace() const {
  std::optional<quorum::VolumeSpace> space;
  Look([&](const PagedVolume& volume) { space = volume.Space(); });
  return space;
}

std::optional<CommitReceipt> BlockingVolume::ReceiptOf(Lsn commit) const {
  std::optional<CommitReceipt> receipt;
  Look([&](const PagedVolume& volume) { receipt = volume.receipts().Find(commit); });
  return receipt;
}

std::vector<CommitReceipt> BlockingVolume::ReceiptsAfter(Lsn commit, size_t most) const {
  std::vector<CommitReceipt> receipts;
  Look([&](const PagedVolume& volume) { receipts = volume.receipts().After(commit, most); });
  return receipts;
}

}  // namespace hexad::compute
