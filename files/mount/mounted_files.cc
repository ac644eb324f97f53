#include "files/mount/mounted_files.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <set>

#include "absl/strings/str_cat.h"
#include "compute/core/gapless.h"

namespace hexad::compute::files {
namespace {

constexpr Duration kRetryForSpaceAfter = Duration::Millis(5);

FileSystemOptions CoreOptions(Volume& volume, const MountOptions& options) {
  FileSystemOptions core;
  core.page_size = volume.page_size();
  core.read_only = options.read_point != Volume::kNewest;
  core.most_pages = options.most_pages;
  core.cache_bytes = options.cache_bytes;
  core.read_ahead_bytes = options.read_ahead_bytes;
  core.is_cached = [&volume](PageNo page) { return volume.IsCached(page); };
  const uint64_t first_blank = volume.pages_with_pg();
  core.was_blank = [&volume, first_blank, end = first_blank](PageNo page) mutable {
    if (page.value() >= end) end = volume.pages_with_pg();  // waits while a commit is ordered
    return page.value() >= first_blank && page.value() < end;
  };
  if (auto* direct = dynamic_cast<DirectReads*>(&volume)) {
    core.start_direct_read = [direct, at = options.read_point](const DirectRequest& request) {
      return direct->StartDirectRead(request, at);
    };
  }
  return core;
}

}  // namespace

Instant SteadyNow() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return Instant(std::chrono::duration_cast<std::chrono::nanoseconds>(now).count());
}

MountedFiles::MountedFiles(std::shared_ptr<Volume> volume, const MountOptions& options,
                           std::function<void(const absl::Status&)> end)
    : volume_(std::move(volume)),
      options_(options),
      end_(std::move(end)),
      state_{FileSystem(CoreOptions(*volume_, options)), {}, {}, SpaceBudget(options.use_reserve)} {
  // Only volumes in memory are not Gapless, and those have one epoch.
  if (auto* gapless = dynamic_cast<Gapless*>(volume_.get())) gapless->FenceAtAGap();
  UpdateBudget();
}

std::string MountedFiles::problem() const {
  const absl::MutexLock lock(&mutex_);
  return state_.files.problem();
}

size_t MountedFiles::waiting_bytes() const {
  const absl::MutexLock lock(&mutex_);
  return line_bytes_ + state_.files.changed_bytes();
}

// ---- pages --------------------------------------------------------------------------------------

// Nothing is wanted: another operation has asked for the same pages already.
void MountedFiles::Fetch(std::vector<WantedPage> wanted, bool replaces_pages) {
  if (wanted.empty()) return;
  std::vector<PageNo> pages;
  pages.reserve(wanted.size());
  for (const WantedPage& page : wanted) pages.push_back(page.page);
  auto done = [this, wanted = std::move(wanted)](auto read) { Fetched(wanted, std::move(read)); };
  if (replaces_pages && direct_ != nullptr) return direct_->ReadToReplace(pages, std::move(done));
  volume_->ReadPages(pages, options_.read_point, std::move(done));
}

void MountedFiles::Fetched(const std::vector<WantedPage>& wanted,
                           std::vector<absl::StatusOr<PageSnapshot>> read) {
  const uint64_t pages_with_pg = volume_->pages_with_pg();
  const bool is_past = options_.read_point != Volume::kNewest;
  absl::Status fatal;
  WaitingList again;
  WaitingList lost;
  {
    const absl::MutexLock lock(&mutex_);
    absl::Status failed;
    for (size_t i = 0; i < wanted.size(); ++i) {
      absl::StatusOr<PageSnapshot>& page = read[i];
      if (page.ok()) {
        state_.files.Give(wanted[i], std::move(page->page));
      } else if (wanted[i].page.value() >= pages_with_pg) {
        // The volume has not grown that far: nobody ever wrote there.
        state_.files.Give(wanted[i], std::string(volume_->page_size(), '\0'));
      } else {
        state_.files.Give(wanted[i], {});
        failed = page.status();
        // Neither a dropped volume nor an expired past comes back.
        const bool is_gone = absl::IsNotFound(failed) || (is_past && absl::IsOutOfRange(failed));
        if (is_gone || UserErrorOf(failed) == UserError::kFenced) fatal = failed;
        if (!absl::IsDataLoss(failed)) continue;
        for (auto& one : std::exchange(for_pages_, {})) {
          const bool may_fail = !one->request.changes || one->request.thread != 0;
          (one->page == wanted[i].page && may_fail ? lost : for_pages_).push_back(std::move(one));
        }
      }
    }
    if (failed.ok()) {
      for (auto& waiting : std::exchange(for_pages_, {})) {
        (state_.files.IsWanted(waiting->page) ? for_pages_ : again).push_back(std::move(waiting));
      }
      if (std::exchange(said_unreadable_, false)) spdlog::info("pages can be read again");
    } else if (fatal.ok()) {
      if (!std::exchange(said_unreadable_, true)) {
        spdlog::warn("a page cannot be read now, and is asked for again: {}",
                     std::string(failed.message()));
      }
      read_again_ = Now() + options_.retry_after;
      WakeBy(read_again_);
    }
  }
  for (const auto& waiting : lost) {
    spdlog::error("page {} is damaged on every copy: EIO", waiting->page.value());
    waiting->Fail(EIO);
  }
  if (!fatal.ok()) return End(fatal);
  for (const auto& waiting : again) waiting->TryAgain();
}

bool MountedFiles::MakeSpace(int& error) {
  const uint64_t before = state_.files.space().free_pages;
  for (;;) {
    const Answer<bool> has_more = state_.files.Tidy();
    if (!has_more.ok()) error = has_more.error;
    if (!has_more.ok() || state_.files.space().free_pages > before) return has_more.ok();
    if (!has_more.value) return false;
  }
}

SpaceBudget::Estimate MountedFiles::EstimateSpace(uint64_t request_bytes) {
  const Space space = state_.files.space();
  const SpaceBudget::Estimate disks = state_.budget.EstimateFor(
      request_bytes, line_bytes_ + state_.files.changed_bytes(), space.preallocated_bytes);
  const quorum::SpaceState own = state_.budget.WithinLimit(space, page_size()).state();
  return {std::max(disks.reported, own), std::max(disks.worst_case, own)};
}

bool MountedFiles::AwaitSpace(SpaceBudget::Estimate disks, Request& request) {
  const Instant now = Now();
  if (disks.worst_case > disks.reported) {
    // Flush now: the nodes' next report shows how much space the buffered changes really take.
    if (window_since_ != Instant::Never())
      window_since_ = Instant(now.nanos() - options_.flush_after.nanos());
    awaits_report_ = true;
    WakeBy(now + kRetryForSpaceAfter);
    return true;
  }
  if (!state_.removals.MayFree(now, request.space_by)) return false;
  WakeBy(request.space_by);
  return true;
}

// Without a write quorum, the last report stays in force.
void MountedFiles::UpdateBudget() {
  uint64_t ordered_before = 0;
  {
    const absl::MutexLock lock(&mutex_);
    if (is_over_) return;
    ordered_before = state_.budget.ordered_bytes();
  }
  const std::optional<quorum::VolumeSpace> space = volume_->FreeSpace();
  if (!space.has_value()) return;
  const absl::MutexLock lock(&mutex_);
  state_.budget.Update(*space, ordered_before);
}

// ---- time ---------------------------------------------------------------------------------------

void MountedFiles::set_wake(std::function<void()> wake) {
  const absl::MutexLock lock(&mutex_);
  wake_ = std::move(wake);
}

void MountedFiles::WakeBy(Instant when) {
  if (when >= wakes_at_) return;
  wakes_at_ = when;
  if (wake_) wake_();
}

void MountedFiles::Postpone(std::unique_ptr<Waiting> change) {
  {
    const absl::MutexLock lock(&mutex_);
    if (!is_over_) {
      for_room_.push_back(std::move(change));
      return WakeBy(Instant());
    }
  }
  change->TryAgain();  // is refused
}

Instant MountedFiles::NextDeadline(Instant now) const {
  Instant next = std::min({order_again_, read_again_, ask_at_});
  if (is_held_) return std::min(next, state_.parts.deadline(now));
  if (window_since_ == Instant::Never() || !line_.empty()) return next;
  return std::min(next, next_syncs_.empty() ? window_since_ + options_.flush_after : now);
}

Instant MountedFiles::Tick(Instant now) {
  WaitingList again;
  std::vector<Unsure> unsure;
  bool order = false;
  Instant next;
  CountCalls();
  UpdateBudget();
  {
    const absl::MutexLock lock(&mutex_);
    if (is_over_) return Instant::Never();
    wakes_at_ = Instant();  // it is awake
    if (now >= order_again_) order_again_ = Instant::Never();
    if (now >= read_again_) {
      read_again_ = Instant::Never();
      again.swap(for_pages_);
    }
    if (now >= ask_at_) {
      ask_at_ = Instant::Never();
      unsure.swap(ask_again_);
    }
    order = Depart(now);
    if (!is_held_ && HasRoom()) {
      for (auto& waiting : for_room_) again.push_back(std::move(waiting));
      for_room_.clear();
    }
    next = wakes_at_ = NextDeadline(now);
    if (std::exchange(awaits_report_, false))
      next = wakes_at_ = std::min(next, now + kRetryForSpaceAfter);
  }
  for (const auto& waiting : again) waiting->TryAgain();
  for (Unsure& one : unsure) AwaitDurable(one.lsn, std::move(one.syncs));
  if (order) OrderNext();  // last: it goes on while a writer fills further windows
  return next;
}

void MountedFiles::EndIfFenced() {
  const VolumeStatus status = volume_->Status();
  if (status.mode == VolumeMode::kFenced) End(MakeUserError(UserError::kFenced, status.reason));
}

void MountedFiles::Interrupt(const std::function<bool(pid_t)>& is_killed) {
  syncs_.Interrupt(is_killed);
  std::set<pid_t> killed;
  {
    const absl::MutexLock lock(&mutex_);
    for (const auto& one : for_pages_) killed.insert(one->request.thread);
    for (const auto& one : for_room_) killed.insert(one->request.thread);
  }
  std::erase_if(killed, [&](pid_t thread) { return thread == 0 || !is_killed(thread); });
  WaitingList interrupted;
  {
    const absl::MutexLock lock(&mutex_);
    for (WaitingList* list : {&for_pages_, &for_room_}) {
      for (auto& one : std::exchange(*list, {})) {
        WaitingList& into = killed.contains(one->request.thread) ? interrupted : *list;
        into.push_back(std::move(one));
      }
    }
  }
  for (const auto& one : interrupted) one->Fail(EINTR);
}

std::vector<Ino> MountedFiles::Close() {
  End(absl::OkStatus());
  const absl::MutexLock lock(&mutex_);
  return state_.lookups.All();
}

void MountedFiles::End(const absl::Status& why) {
  WaitingList waiting;
  std::vector<Synced> syncs;
  const auto take = [&syncs](std::vector<Synced>& from) {
    for (Synced& sync : from) syncs.push_back(std::move(sync));
    from.clear();
  };
  {
    const absl::MutexLock lock(&mutex_);
    if (std::exchange(is_over_, true)) return;
    waiting.swap(for_pages_);
    for (auto& one : for_room_) waiting.push_back(std::move(one));
    for_room_.clear();
    for (Taken& taken : line_) take(taken.syncs);
    for (Unsure& one : ask_again_) take(one.syncs);
    take(next_syncs_);
  }
  if (!why.ok()) end_(why);
  for (const auto& one : waiting) one->TryAgain();
  for (const Synced& sync : syncs) sync(EIO);
}

}  // namespace hexad::compute::files
