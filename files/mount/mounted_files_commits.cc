// How what was written becomes MTRs, one after the other.
#include <algorithm>
#include <cerrno>
#include <vector>

#include "absl/strings/str_cat.h"
#include "files/mount/mounted_files.h"

namespace hexad::compute::files {
namespace {

// By then, the count has closed nearly every ordinary write().
constexpr Duration kInspectThreadAfter = Duration::Millis(2);

}  // namespace

bool MountedFiles::HasRoom() {
  return is_over_ || line_bytes_ + state_.files.changed_bytes() < options_.most_bytes;
}

bool MountedFiles::MustWait(CallerId caller, bool& order) {
  state_.parts.Heard(caller);  // its last write() has returned
  if (is_held_) order = Depart(Now());
  return is_held_;
}

void MountedFiles::Note(const WritePart& part, bool is_rest, int error) {
  if (error == ENOSPC && part.kind == WritePart::Kind::kMapped) state_.refused_write_back = true;
  if (error == 0) {
    state_.parts.Wrote(part, Now());
  } else if (error == kWantsPages && is_rest) {
    state_.parts.Waits(part.caller());
  } else {
    state_.parts.Heard(part.caller());
  }
}

void MountedFiles::CountCalls() {
  if (!has_parts_ || !options_.write_calls) return;
  std::vector<WriteParts::Call> counted;
  {
    const absl::MutexLock lock(&mutex_);
    counted = state_.parts.Counted();
  }
  for (const WriteParts::Call& call : counted) {
    ThreadActivity activity{.left_call = options_.write_calls(call.last.thread) != call.last.calls};
    if (!activity.left_call && options_.activity && Now() >= call.arrived + kInspectThreadAfter) {
      activity = options_.activity(call.last.thread);
    }
    const absl::MutexLock lock(&mutex_);
    state_.parts.Observed(call, activity);
  }
}

bool MountedFiles::WritesAreWhole() {
  CountCalls();
  const absl::MutexLock lock(&mutex_);
  return state_.parts.AllWhole(Now());
}

void MountedFiles::RefuseChanges() {
  const absl::MutexLock lock(&mutex_);
  refuses_changes_ = true;
}

bool MountedFiles::Depart(Instant now) {
  const size_t bytes = state_.files.changed_bytes();
  const bool was_held = std::exchange(is_held_, false);
  if (!state_.parts.empty()) has_parts_ = true;
  if (bytes > 0) {
    if (window_since_ == Instant::Never()) {
      window_since_ = now;
      WakeBy(now + options_.flush_after);
    }
    // Those who sync while an MTR is being ordered share the next one.
    const bool is_old = now >= window_since_ + options_.flush_after;
    const bool is_full = bytes >= options_.flush_bytes;
    const bool is_due = is_full || (line_.empty() && (is_old || !next_syncs_.empty()));
    is_held_ = is_due && !state_.parts.AllWhole(now);
    if (is_held_) {
      WakeBy(state_.parts.deadline(now));
    } else if (is_due) {
      TakeWindow(is_full || is_old ? Scope::kAll : next_scope_);
    }
  }
  if (was_held && !is_held_ && !for_room_.empty()) WakeBy(Instant());
  if (line_.empty() || is_ordering_ || order_again_ != Instant::Never()) return false;
  is_ordering_ = true;
  return true;
}

bool MountedFiles::LeaveToTick() {
  const auto is_awaited = [](const Taken& taken) { return !taken.syncs.empty(); };
  if (!wake_ || !next_syncs_.empty() || std::ranges::any_of(line_, is_awaited)) return false;
  is_ordering_ = false;
  WakeBy(Instant());
  return true;
}

void MountedFiles::TakeWindow(Scope scope) {
  Mtr mtr(volume_->page_size());
  mtr.UseReserve();  // the budget has admitted each change
  const size_t bytes_before = state_.files.changed_bytes();
  const bool has_changes = state_.files.TakeChanges(mtr, scope);
  const size_t bytes = bytes_before - state_.files.changed_bytes();
  if (bytes == bytes_before) window_since_ = Instant::Never();
  std::vector<Synced> syncs = std::exchange(next_syncs_, {});
  next_scope_ = Scope::kOrdered;
  if (has_changes) {
    line_.push_back({std::make_shared<const Mtr>(std::move(mtr)), bytes, std::move(syncs)});
    line_bytes_ += bytes;
  } else if (!line_.empty()) {
    // All is again as it was: whoever syncs waits for what is on its way.
    for (Synced& sync : syncs) line_.back().syncs.push_back(std::move(sync));
  } else if (!syncs.empty()) {
    ask_again_.push_back({newest_, std::move(syncs)});
    ask_at_ = Instant();
    WakeBy(ask_at_);
  }
  if (!for_room_.empty()) WakeBy(Instant());
}

void MountedFiles::Heard(CallerId caller) {
  if (!has_parts_) return;
  bool order = false;
  {
    const absl::MutexLock lock(&mutex_);
    state_.parts.Heard(caller);
    has_parts_ = !state_.parts.empty();
    order = !has_parts_ && Depart(Now());
  }
  if (order) OrderNext();
}

void MountedFiles::Sync(Synced done, pid_t thread, Scope scope) {
  if (thread != 0) done = syncs_.Add(thread, std::move(done));
  if (!options_.run_sync) return StartSync(std::move(done), scope);
  options_.run_sync(
      thread, [this, scope](Synced synced) { StartSync(std::move(synced), scope); },
      std::move(done));
}

void MountedFiles::StartSync(Synced done, Scope scope) {
  absl::ReleasableMutexLock lock(&mutex_);
  if (!is_over_ && state_.files.changed_bytes() > 0) {
    next_syncs_.push_back(std::move(done));
    if (scope == Scope::kAll) next_scope_ = scope;
    const bool order = Depart(Now());
    if (!state_.parts.empty()) WakeBy(Instant());  // Tick counts the calls
    lock.Release();
    if (order) OrderNext();
    return;
  }
  if (!is_over_ && !line_.empty()) {
    line_.back().syncs.push_back(std::move(done));
    return;
  }
  const int error = is_over_ ? EIO : 0;
  const Lsn newest = newest_;
  const bool is_known = is_over_ || newest <= durable_;
  lock.Release();
  if (is_known) return done(error);
  std::vector<Synced> syncs;
  syncs.push_back(std::move(done));
  AwaitDurable(newest, std::move(syncs));
}

// REQUIRES: Depart said so. Commits on this thread, which is the one that asked for it as a rule.
void MountedFiles::OrderNext() {
  for (;;) {
    std::shared_ptr<const Mtr> mtr;
    {
      const absl::MutexLock lock(&mutex_);
      if (is_over_) return;
      mtr = line_.front().mtr;
    }
    const absl::StatusOr<std::optional<Lsn>> tried = volume_->TryCommit(*mtr);
    if (tried.ok() && !tried->has_value()) {
      return volume_->CommitAsync(mtr->Copy(), [this](const absl::StatusOr<Lsn>& outcome) {
        if (Ordered(outcome)) OrderNext();
      });
    }
    if (!Ordered(tried.ok() ? absl::StatusOr<Lsn>(**tried) : tried.status())) return;
  }
}

bool MountedFiles::Ordered(const absl::StatusOr<Lsn>& outcome) {
  const UserError error = UserErrorOf(outcome.status());
  if (!outcome.ok() && error != UserError::kRetry && error != UserError::kReadOnly) {
    End(outcome.status());
    return false;
  }
  std::vector<Synced> syncs;
  WaitingList with_room;
  bool has_next = false;
  {
    const absl::MutexLock lock(&mutex_);
    if (is_over_) return false;
    if (!outcome.ok()) {
      stalls_.Stalled(outcome.status(), Now());
      is_ordering_ = false;
      order_again_ = Now() + options_.retry_after;
      WakeBy(order_again_);
      return false;
    }
    stalls_.Ordered();
    newest_ = *outcome;
    undurable_.push_back(newest_);
    syncs = std::move(line_.front().syncs);
    line_bytes_ -= line_.front().bytes;
    state_.budget.Ordered(line_.front().bytes);
    line_.pop_front();
    is_ordering_ = false;
    has_next = Depart(Now());
    if (!for_room_.empty() && HasRoom()) with_room.swap(for_room_);
  }
  const bool is_awaited = !syncs.empty();
  AwaitDurable(*outcome, std::move(syncs));
  // Whoever syncs does nothing else meanwhile: the MTR need not wait for company.
  if (is_awaited) volume_->LineStands();
  for (const auto& waiting : with_room) waiting->TryAgain();
  return has_next;
}

void MountedFiles::AwaitDurable(Lsn lsn, std::vector<Synced> syncs) {
  const auto waiting = std::make_shared<std::vector<Synced>>(std::move(syncs));
  volume_->OnDurable(lsn, [this, lsn, waiting](const absl::Status& fate) {
    int error = 0;
    {
      const absl::MutexLock lock(&mutex_);
      if (fate.ok()) {
        durable_ = std::max(durable_, lsn);
        for (; !undurable_.empty() && undurable_.front() <= lsn; undurable_.pop_front()) {
          state_.files.ChangesTaken();
        }
        stalls_.Durable(Now());
      } else if (!is_over_ && UserErrorOf(fate) == UserError::kCommitUnknown) {
        // It is still on its way: too few nodes have confirmed it so far.
        stalls_.Stalled(fate, Now());
        ask_again_.push_back({lsn, std::move(*waiting)});
        ask_at_ = std::min(ask_at_, Now() + options_.retry_after);
        return WakeBy(ask_at_);
      } else {
        error = EIO;
      }
    }
    if (!fate.ok()) End(fate);
    for (const Synced& sync : *waiting) sync(error);
  });
}

}  // namespace hexad::compute::files
