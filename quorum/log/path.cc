#include "quorum/log/path.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::quorum {
namespace {

constexpr size_t kMostDescribed = 16;  // steps; what lies between is counted

// May an epoch after `earlier`, on its timeline, start at `first_lsn`? Nothing is ever written in
// the root epoch, so its LSNs are still free.
bool StartsAfter(const PathStep& earlier, Lsn first_lsn) {
  return earlier.epoch == EpochId::Root() ? first_lsn >= earlier.first_lsn
                                          : first_lsn > earlier.first_lsn;
}

// What is wrong with `step` as the child of `parent` (nullptr: as a root); nullptr if nothing is.
const char* FindFault(const PathStep* parent, const PathStep& step, bool newest) {
  const Lsn fork = parent == nullptr ? Lsn::None() : parent->last_lsn;
  if (newest != (step.last_lsn == Lsn::Max())) return "only the newest step is open-ended";
  if (step.first_lsn == Lsn::Max()) return "starts at the reserved highest LSN";
  if (step.first_lsn <= fork) return "starts at or below its fork";
  if (step.is_empty() && step.last_lsn != fork) return "is empty but does not end at its fork";
  if (parent == nullptr || parent->timeline != step.timeline) return nullptr;
  if (step.epoch <= parent->epoch) return "does not raise the epoch";
  if (!StartsAfter(*parent, step.first_lsn)) return "starts at or below its parent's start";
  return nullptr;
}

// A step either leaves the PG's chain where it was, or ends it at a record of its own.
bool TailFits(Lsn before, const PathStep& step, Lsn tail) {
  return tail == before || (step.first_lsn <= tail && tail <= step.last_lsn);
}

Lsn LastTail(const Path::Closed& closed) {
  return closed.empty() ? Lsn::None() : closed.back().tail;
}

// The first step on the timeline of `last`, of a path that ends there.
const Path::Closed::Item* FirstOn(const Path::Closed::Item* last) {
  const TimelineId timeline = last->value.step.timeline;
  return Path::Closed::FirstNot(
      last, [timeline](const ClosedStep& closed) { return closed.step.timeline != timeline; });
}

// The last step on that timeline; nullptr if there is none.
const Path::Closed::Item* LastOn(const Path::Closed::Item* last, TimelineId timeline) {
  while (last != nullptr && last->value.step.timeline != timeline) {
    last = FirstOn(last)->before.get();
  }
  return last;
}

absl::Status RefuseStep(size_t i, const PathStep& step, const char* fault) {
  return absl::InvalidArgumentError(
      absl::StrCat("path step ", i, " (timeline ", step.timeline.value(), ", epoch ",
                   step.epoch.number, ".", absl::Hex(step.epoch.claimant), ", [",
                   step.first_lsn.value(), ",", step.last_lsn.value(), "]): ", fault));
}

}  // namespace

Path Path::Root(TimelineId timeline) {
  Path path;
  path.newest_ = PathStep{timeline, EpochId::Root(), Lsn::First(), Lsn::Max()};
  return path;
}

absl::StatusOr<Path> Path::FromSteps(const std::vector<PathStep>& steps,
                                     const std::vector<Lsn>& tails) {
  const bool told = !tails.empty() || steps.empty();
  return Path().Continue(0, steps, told ? tails : std::vector<Lsn>(steps.size() - 1));
}

absl::StatusOr<Path> Path::Continue(size_t shared, const std::vector<PathStep>& steps,
                                    const std::vector<Lsn>& tails) const {
  if (steps.empty()) return absl::InvalidArgumentError("path without a step");
  if (shared > closed_.size()) return absl::InvalidArgumentError("path shares what is not there");
  if (tails.size() + 1 != steps.size()) {
    return absl::InvalidArgumentError(
        absl::StrCat("path of ", steps.size(), " steps with ", tails.size(), " tails"));
  }
  Path path;
  path.closed_ = closed_.First(shared);
  for (size_t i = 0; i < steps.size(); ++i) {
    const PathStep& step = steps[i];
    const PathStep* parent = path.closed_.empty() ? nullptr : &path.closed_.back().step;
    const bool newest = i + 1 == steps.size();
    const char* fault = FindFault(parent, step, newest);
    const bool enters = parent != nullptr && parent->timeline != step.timeline;
    if (enters && LastOn(path.closed_.last(), step.timeline) != nullptr) {
      fault = "returns to a timeline";
    }
    if (!newest && !TailFits(LastTail(path.closed_), step, tails[i])) fault = "has no such tail";
    if (fault != nullptr) return RefuseStep(shared + i, step, fault);
    if (newest) {
      path.newest_ = step;
    } else {
      path.closed_ = path.closed_.With({step, tails[i]});
    }
  }
  return path;
}

bool Path::CanForkAt(Lsn lsn) const {
  if (lsn == Lsn::Max()) return false;
  return lsn.IsNone() || Holding(lsn) != nullptr;
}

Lsn Path::NewestAtOrBelow(Lsn lsn) const {
  // The last step that begins there: what ends before it lies lower, and so does an empty step's
  // end, which is its own fork.
  Lsn newest = newest_.first_lsn <= lsn ? std::min(newest_.last_lsn, lsn) : Lsn::None();
  const auto* item = Closed::FirstNot(
      closed_.last(), [lsn](const ClosedStep& closed) { return closed.step.last_lsn < lsn; });
  if (item != nullptr) {
    if (item->value.step.first_lsn <= lsn) return lsn;
    item = item->before.get();
  } else {
    item = closed_.last();
  }
  return item == nullptr ? newest : std::max(newest, item->value.step.last_lsn);
}

Path Path::Fork(TimelineId timeline, EpochId epoch, Lsn fork, Lsn first_lsn, ForkKind kind) const {
  INVARIANT(!empty());
  INVARIANT(CanForkAt(fork));
  INVARIANT(first_lsn > fork && first_lsn < Lsn::Max());
  if (timeline == newest().timeline || Crosses(timeline)) {
    INVARIANT(timeline == newest().timeline);
    const PathStep& step = newest();  // the highest of its timeline
    INVARIANT(epoch > step.epoch);
    INVARIANT(StartsAfter(step, first_lsn));
  }

  // The history forks before it comes to a step whose own fork lies above this one.
  const auto* item = Closed::FirstNot(
      closed_.last(), [fork](const ClosedStep& closed) { return closed.step.last_lsn <= fork; });
  const size_t whole = item == nullptr ? closed_.size() : item->size - 1;
  PathStep left = At(whole);
  INVARIANT(left.last_lsn > fork);
  left.last_lsn = fork;
  Path child;
  child.closed_ = closed_.First(whole).With({left, Lsn::None()});
  child.newest_ = PathStep{timeline, epoch, first_lsn, Lsn::Max(), kind == ForkKind::kGoBack};
  return child;
}

std::optional<Path> Path::WithForkTail(Lsn tail) const {
  INVARIANT(!closed_.empty());
  const Lsn fork = fork_lsn();
  // Steps that are empty at the fork end there, too, and with the same tail.
  size_t before = closed_.size() - 1;
  while (before > 0 && closed_[before - 1].step.last_lsn == fork &&
         closed_[before - 1].tail != tail) {
    --before;
  }
  Path told = *this;
  told.closed_ = closed_.First(before);
  for (size_t i = before; i < closed_.size(); ++i) {
    const PathStep& step = closed_[i].step;
    if (!TailFits(LastTail(told.closed_), step, tail)) return std::nullopt;
    told.closed_ = told.closed_.With({step, tail});
  }
  return told;
}

bool Path::CouldHaveTail(Lsn at, Lsn tail) const {
  if (at.IsNone() || tail > at) return at == tail;
  const Closed::Item* item = Closed::FirstNot(
      closed_.last(), [at](const ClosedStep& closed) { return closed.step.last_lsn < at; });
  const Closed::Item* before = item == nullptr ? closed_.last() : item->before.get();
  const PathStep& step = item == nullptr ? newest_ : item->value.step;
  return TailFits(before == nullptr ? Lsn::None() : before->value.tail, step, tail);
}

Path Path::WithoutTails(Emptied& emptied) const {
  std::vector<const Closed::Item*> later;
  const Closed::Item* item = closed_.last();
  for (; item != nullptr && !emptied.contains(item); item = item->before.get()) {
    later.push_back(item);
  }
  Path path = *this;
  path.closed_ = item == nullptr ? Closed() : emptied.at(item);
  for (auto next = later.rbegin(); next != later.rend(); ++next) {
    path.closed_ = path.closed_.With({(*next)->value.step, Lsn::None()});
    emptied[*next] = path.closed_;
  }
  return path;
}

Path Path::UpTo(size_t i) const {
  if (i + 1 == size()) return *this;
  Path path;
  path.closed_ = closed_.First(i);
  path.newest_ = closed_[i].step;
  path.newest_.last_lsn = Lsn::Max();
  return path;
}

const PathStep& Path::At(size_t i) const { return i == closed_.size() ? newest_ : closed_[i].step; }

std::vector<PathStep> Path::steps() const {
  std::vector<PathStep> steps(size());
  if (steps.empty()) return steps;
  steps.back() = newest_;
  for (const auto* item = closed_.last(); item != nullptr; item = item->before.get()) {
    steps[item->size - 1] = item->value.step;
  }
  return steps;
}

Lsn Path::fork_lsn() const {
  INVARIANT(!empty());
  return closed_.empty() ? Lsn::None() : closed_.back().step.last_lsn;
}

const PathStep* Path::Holding(Lsn lsn) const {
  // The first step that ends at or above `lsn` is the only one that can hold it: the steps before
  // end below it, and each step after starts above that step's end.
  if (empty()) return nullptr;
  const auto* item = Closed::FirstNot(
      closed_.last(), [lsn](const ClosedStep& closed) { return closed.step.last_lsn < lsn; });
  const PathStep& step = item == nullptr ? newest_ : item->value.step;
  return lsn < step.first_lsn ? nullptr : &step;
}

bool Path::Visible(TimelineId timeline, Lsn lsn) const {
  const PathStep* step = Holding(lsn);
  return step != nullptr && step->timeline == timeline;
}

std::optional<EpochId> Path::EpochOf(Lsn lsn) const {
  const PathStep* step = Holding(lsn);
  if (step == nullptr) return std::nullopt;
  return step->timeline == timeline() ? step->epoch : EpochId::Root();
}

size_t Path::FirstOfTimeline(size_t i) const {
  const TimelineId timeline = At(i).timeline;
  const Closed::Item* last = nullptr;
  if (i < closed_.size()) {
    last = closed_.ItemAt(i);
  } else if (!closed_.empty() && closed_.back().step.timeline == timeline) {
    last = closed_.last();
  }
  return last == nullptr ? i : FirstOn(last)->size - 1;
}

const Path::Closed::Item* Path::EndOfParent() const {
  const Closed::Item* last = closed_.last();
  return last == nullptr || last->value.step.timeline != newest_.timeline ? last
                                                                          : EndOfParent(last);
}

const Path::Closed::Item* Path::EndOfParent(const Closed::Item* step) {
  return FirstOn(step)->before.get();
}

bool Path::Crosses(TimelineId timeline) const {
  return !empty() && (newest_.timeline == timeline || LastOn(closed_.last(), timeline) != nullptr);
}

size_t Path::CountUpTo(TimelineId timeline, EpochId epoch) const {
  const bool newest_on_it = newest_.timeline == timeline;
  if (newest_on_it && newest_.epoch <= epoch) return size();
  const Closed::Item* last = LastOn(closed_.last(), timeline);
  if (last == nullptr) return newest_on_it ? closed_.size() : 0;
  const Closed::Item* later = Closed::FirstNot(last, [&](const ClosedStep& closed) {
    return closed.step.timeline != timeline || closed.step.epoch <= epoch;
  });
  return later == nullptr ? last->size : later->size - 1;
}

const PathStep* Path::Find(TimelineId timeline, EpochId epoch) const {
  if (empty()) return nullptr;
  // Nearly every question is about the newest.
  if (newest_.timeline == timeline && newest_.epoch == epoch) return &newest_;
  const size_t count = CountUpTo(timeline, epoch);
  if (count == 0) return nullptr;
  const PathStep& step = At(count - 1);
  return step.timeline == timeline && step.epoch == epoch ? &step : nullptr;
}

Lsn Path::Clamp(TimelineId timeline, EpochId epoch, Lsn lsn) const {
  const PathStep* step = Find(timeline, epoch);
  return step == nullptr ? Lsn::None() : std::min(lsn, step->last_lsn);
}

bool operator==(const Path& a, const Path& b) {
  if (!(a.newest_ == b.newest_) || a.closed_.size() != b.closed_.size()) return false;
  const auto* x = a.closed_.last();
  const auto* y = b.closed_.last();
  for (; x != y; x = x->before.get(), y = y->before.get()) {
    if (!(x->value.step == y->value.step)) return false;
  }
  return true;
}

std::string Path::Describe() const {
  if (empty()) return "(no path)";
  const std::vector<PathStep> all = steps();
  const bool crosses = all.front().timeline != newest().timeline;
  std::string text;
  const PathStep* parent = nullptr;
  for (size_t i = 0; i < all.size(); ++i) {
    const PathStep& step = all[i];
    if (parent != nullptr) absl::StrAppend(&text, " > ");
    if (all.size() > kMostDescribed && i == kMostDescribed / 2) {
      const size_t left_out = all.size() - kMostDescribed;
      absl::StrAppend(&text, "(", left_out, " more)");
      i += left_out - 1;
      parent = &all[i];
      continue;
    }
    if (crosses && (parent == nullptr || parent->timeline != step.timeline)) {
      absl::StrAppend(&text, "timeline ", absl::Hex(step.timeline.value()), ": ");
    }
    absl::StrAppend(&text, "e", step.epoch.number, ".", absl::Hex(step.epoch.claimant));
    if (step.is_empty()) {
      absl::StrAppend(&text, " [empty at ", step.last_lsn.value(), "]");
    } else if (step.last_lsn == Lsn::Max()) {
      absl::StrAppend(&text, " [", step.first_lsn.value(), ",...]");
    } else {
      absl::StrAppend(&text, " [", step.first_lsn.value(), ",", step.last_lsn.value(), "]");
    }
    parent = &step;
  }
  return text;
}

}  // namespace hexad::quorum
