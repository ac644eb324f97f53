#include "bench/workload/tally.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace hexad::workload {
namespace {

using std::chrono::steady_clock;

constexpr auto kLastAnswers = std::chrono::seconds(15);
constexpr size_t kAckBatch = 64;

absl::Status CommitUnknown(const std::string& why) {
  return compute::MakeUserError(compute::UserError::kCommitUnknown, why);
}

}  // namespace

Duration Since(steady_clock::time_point start) {
  return Duration::Nanos(
      std::chrono::duration_cast<std::chrono::nanoseconds>(steady_clock::now() - start).count());
}

Tally::Tally(const Rules& rules) : rules_(rules), hands_on_(rules.hands_on) {
  if (rules.count_at != 0) counter_.emplace(rules.count_at);
}

void Tally::AddResult(uint64_t micros, const AckLine& line) {
  ++acked_;
  commit_us_.Add(micros);
  interval_us_.Add(micros);
  if (rules_.timeline != nullptr) rules_.timeline->AddCommit(micros);
  if (rules_.keeps_acks) acks_.push_back(line);
}

void Tally::End(const absl::Status& why) {
  if (ended_.ok()) ended_ = why;
}

// --- the driver ----------------------------------------------------------------------------------

Tally::Room Tally::AwaitRoom() {
  const absl::MutexLock lock(&mutex_);
  if (in_flight_ >= rules_.depth) {
    const Time deadline = steady_clock::now() + kLook;
    driver_waits_ = true;
    while (in_flight_ >= rules_.depth && ended_.ok() && changed_.WaitUntil(&mutex_, deadline)) {
    }
    driver_waits_ = false;
  }
  EndIfAnAckIsOverdue();
  if (!ended_.ok()) return {.ended = true};
  Room room{.is_free = in_flight_ < rules_.depth};
  if (acks_.size() >= kAckBatch || !room.is_free) room.acks.swap(acks_);
  return room;
}

void Tally::TakePlace() {
  const absl::MutexLock lock(&mutex_);
  ++in_flight_;
}

void Tally::Refused(const absl::Status& why, bool had_place) {
  const absl::MutexLock lock(&mutex_);
  if (had_place) --in_flight_;
  ++failed_;
  End(why);
}

bool Tally::IsAnswered() const {
  return in_flight_ == 0 && (!counter_.has_value() || counter_->empty());
}

std::vector<AckLine> Tally::AwaitLastAnswers() {
  const absl::MutexLock lock(&mutex_);
  driver_waits_ = true;
  hands_on_ = false;
  const Time deadline = steady_clock::now() + kLastAnswers;
  while (!IsAnswered() && steady_clock::now() < deadline) {
    changed_.WaitUntil(&mutex_, steady_clock::now() + kLook);
    EndIfAnAckIsOverdue();
  }
  while (handing_on_) changed_.Wait(&mutex_);  // that completion uses the run
  if (!IsAnswered()) {
    const absl::Status never = CommitUnknown("the last commits of the run were never answered");
    GiveUpCounting(never);
    unknown_ += std::exchange(in_flight_, 0);
    End(never);
  }
  counter_.reset();
  return std::exchange(acks_, {});
}

void Tally::Fill(WriteProgress& progress) {
  const absl::MutexLock lock(&mutex_);
  progress.acked = acked_;
  progress.failed = failed_;
  progress.unknown = unknown_;
  progress.interval_acked = interval_us_.count();
  progress.interval_commit_us = std::exchange(interval_us_, {});
}

void Tally::Fill(WriteResult& result) {
  const absl::MutexLock lock(&mutex_);
  result.acked = acked_;
  result.failed = failed_;
  result.unknown = unknown_;
  result.ended = ended_;
  result.commit_us = commit_us_;
}

// --- completions ---------------------------------------------------------------------------------

bool Tally::Completed(const absl::Status& status, Time start, const AckLine& line) {
  const auto micros = static_cast<uint64_t>(Since(start).micros());
  absl::ReleasableMutexLock lock(&mutex_);
  if (status.ok()) {
    AddResult(micros, line);
    if (hands_on_ && ended_.ok()) return handing_on_ = true;
  } else {
    ++unknown_;
    End(status);
  }
  --in_flight_;
  const bool wake = driver_waits_;
  lock.Release();
  if (wake) changed_.Signal();
  return false;
}

void Tally::HandedOn(bool submitted) {
  const absl::MutexLock lock(&mutex_);
  handing_on_ = false;
  if (!submitted) --in_flight_;
  if (!submitted || !hands_on_) changed_.Signal();
}

template <class Tell>
bool Tally::Recount(bool may_hand_on, const Tell& tell) {
  absl::ReleasableMutexLock lock(&mutex_);
  if (!counter_.has_value()) return false;
  AckCounter& counter = *counter_;
  tell(counter);
  const size_t freed = counter.Count(steady_clock::now());
  while (const auto result = counter.TakeResult()) AddResult(result->micros, result->line);
  if (freed > 0 && may_hand_on && hands_on_ && ended_.ok()) return handing_on_ = true;
  in_flight_ -= freed;
  const bool wake = driver_waits_ && (freed > 0 || (!hands_on_ && counter.empty()));
  lock.Release();
  if (wake) changed_.Signal();
  return false;
}

// The acks may have come already. Only the listener hands on: its calls never overlap.
bool Tally::Ordered(const AckLine& line, Time start) {
  bool taken = false;
  Recount(/*may_hand_on=*/false, [&](AckCounter& counter) {
    counter.Ordered(line, start, steady_clock::now());
    taken = true;
  });
  if (taken) return true;
  const absl::MutexLock lock(&mutex_);
  ++unknown_;
  --in_flight_;
  return false;
}

bool Tally::Acked(const NodeId& node, Lsn up_to) {
  return Recount(/*may_hand_on=*/true, [&](AckCounter& counter) { counter.Acked(node, up_to); });
}

void Tally::Durable(Lsn lsn, const absl::Status& status) {
  if (status.ok()) {
    Recount(/*may_hand_on=*/false, [lsn](AckCounter& counter) { counter.Durable(lsn); });
    return;
  }
  const absl::MutexLock lock(&mutex_);
  GiveUpCounting(status);
}

// The commits that the counter holds become unknown, and the run ends.
void Tally::GiveUpCounting(const absl::Status& why) {
  if (!counter_.has_value()) return;
  unknown_ += counter_->size();
  in_flight_ -= counter_->uncounted();
  counter_.reset();
  End(why);
  changed_.Signal();
}

void Tally::EndIfAnAckIsOverdue() {
  if (!counter_.has_value()) return;
  const auto since = counter_->UncountedSince();
  if (!since.has_value() || Since(*since) < rules_.ack_timeout) return;
  GiveUpCounting(
      CommitUnknown(absl::StrCat("fewer than ", rules_.count_at, " nodes acknowledged a commit in ",
                                 rules_.ack_timeout.millis(), " ms")));
}

}  // namespace hexad::workload
