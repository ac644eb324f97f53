#include "replication/core/catalog.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <limits>
#include <numeric>
#include <span>
#include <tuple>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::backup {
namespace {

// After an object's last commit, only the next commits show that nothing else was committed. A
// backtrack does not: without a record, its time is when the backup noticed it, which can be after
// later commits.
bool IsFollowed(const LogName& object, std::span<const LogName> later) {
  Lsn covered_to = object.last;
  for (const LogName& next : later) {
    if (next.kind == LogKind::kGap || next.prev > covered_to || next.last <= covered_to) continue;
    if (next.has_commits()) return true;
    covered_to = next.last;
  }
  return false;
}

// A jump whose time is not a commit's, but a backtrack's, or the backup's when it saw the jump (NameOf).
bool HasBackupTime(const LogName& object) {
  return !object.has_commits() && (object.last > object.after || object.after.IsNone());
}

// A listing may repeat a name. Expiry would keep one entry and delete the object for the other.
template <class Name, class Key = std::identity>
void SortUnique(std::vector<Name>& names, Key key = {}) {
  std::ranges::sort(names, {}, key);
  names.erase(std::ranges::unique(names).begin(), names.end());
}

// Removes the objects that a larger one covers, and returns them. REQUIRES: `log` is sorted.
std::vector<LogName> TakeCovered(std::vector<LogName>& log) {
  std::vector<LogName> with_commits;
  std::ranges::copy_if(log, std::back_inserter(with_commits), &LogName::has_commits);
  std::ranges::sort(with_commits, [](const LogName& a, const LogName& b) {
    return std::pair(b.last, a.prev) < std::pair(a.last, b.prev);
  });
  std::vector<LogName> covered;
  const LogName* longest = nullptr;  // of those that end here or later
  for (const LogName& object : with_commits) {
    if (longest == nullptr || object.prev < longest->prev) {
      longest = &object;
    } else if (object.last < longest->last || object.prev > longest->prev) {
      covered.push_back(object);
    }
  }
  std::ranges::sort(covered);
  std::erase_if(log,
                [&](const LogName& name) { return std::ranges::binary_search(covered, name); });
  return covered;
}

}  // namespace

Catalog::Catalog(Listing listing) : listing_(std::move(listing)) {
  std::vector<LogName>& log = listing_.log;
  SortUnique(log);
  covered_ = TakeCovered(log);
  SortUnique(listing_.images);
  SortUnique(listing_.snapshots, [](const auto& s) { return std::tie(s.lsn, s.name, s.time); });
  by_lsn_ = listing_.images;
  std::ranges::sort(by_lsn_, {},
                    [](const ImageName& image) { return std::tie(image.lsn, image.id); });

  longest_from_.assign(log.size() + 1, log.size());
  for (size_t i = log.size(); i-- > 0;) {
    const size_t later = longest_from_[i + 1];
    const bool is_longest =
        log[i].has_commits() && (later == log.size() || log[i].prev <= log[later].prev);
    longest_from_[i] = is_longest ? i : later;
  }

  // An object's `after` is in an object with a lower `prev`; that of a jump may be in any.
  std::vector<size_t> order(log.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {},
                    [&](size_t i) { return std::pair(!log[i].has_commits(), log[i].prev); });
  is_based_.assign(log.size(), false);
  for (const size_t i : order) is_based_[i] = CanRestore(log[i].after);
}

Catalog Catalog::Without(std::span<const LogName> log, std::span<const ImageName> images) const {
  Listing rest = listing_;
  rest.log.insert(rest.log.end(), covered_.begin(), covered_.end());
  std::erase_if(rest.log, [&](const LogName& one) { return std::ranges::binary_search(log, one); });
  std::erase_if(rest.images,
                [&](const ImageName& one) { return std::ranges::binary_search(images, one); });
  return Catalog(std::move(rest));
}

Catalog Catalog::Without(const std::string& path) const {
  if (const auto name = ParseLogName(path)) return Without({&*name, 1}, {});
  if (const auto name = ParseImageName(path)) return Without({}, {&*name, 1});
  return *this;
}

void Catalog::NoteCaughtUp(const CaughtUp& caught_up) {
  const bool is_at_end = !log().empty() && caught_up.read_to == log().back().last;
  if (is_at_end && caught_up.at > idle_until()) listing_.caught_up = caught_up;
}

CommitTime Catalog::idle_until() const {
  const bool is_at_end = !log().empty() && listing_.caught_up.read_to == log().back().last;
  return is_at_end ? listing_.caught_up.at : CommitTime();
}

const LogName* Catalog::ObjectWith(Lsn commit) const {
  const auto first = std::ranges::lower_bound(log(), commit, {}, &LogName::last);
  const size_t longest = longest_from_[static_cast<size_t>(first - log().begin())];
  return longest < log().size() && log()[longest].prev < commit ? &log()[longest] : nullptr;
}

const ImageName* Catalog::NewestImageIn(Lsn first, Lsn last) const {
  const auto above = std::ranges::upper_bound(by_lsn_, last, {}, &ImageName::lsn);
  if (above == by_lsn_.begin() || std::prev(above)->lsn < first) return nullptr;
  return &*std::prev(above);
}

Catalog::Step Catalog::StepBack(Lsn state, Lsn images_below) const {
  const ImageName* exact = state < images_below ? NewestImageIn(state, state) : nullptr;
  if (exact != nullptr) return {nullptr, exact};
  const LogName* object = ObjectWith(state);
  if (object == nullptr) return {};
  INVARIANT(object->after < state);
  return {object, NewestImageIn(object->prev.Next(), std::min(state, images_below.Prev()))};
}

bool Catalog::CanRestore(Lsn state) const {
  const Step step = StepBack(state);
  return step.image != nullptr || (step.object != nullptr && is_based_[IndexOf(step.object)]);
}

std::optional<Plan> Catalog::PlanFor(Lsn state, Lsn images_below) const {
  Plan plan{{}, {}, state};
  for (Step step = StepBack(state, images_below);;
       step = StepBack(step.object->after, images_below)) {
    if (step.object != nullptr) plan.log.push_back(*step.object);
    if (step.image != nullptr) {
      plan.image = *step.image;
      std::ranges::reverse(plan.log);
      return plan;
    }
    if (step.object == nullptr) return std::nullopt;
  }
}

// A jump happened after the commits before it, even if the backup's clock is behind the writer's.
CommitTime Catalog::Start(const LogName& object) const {
  if (!HasBackupTime(object)) return object.from;
  for (size_t i = IndexOf(&object); i-- > 0;) {
    const LogName& earlier = log()[i];
    if (!earlier.has_commits()) continue;
    const bool can_follow = earlier.to.value() < std::numeric_limits<int64_t>::max();
    return std::max(object.from, CommitTime(earlier.to.value() + (can_follow ? 1 : 0)));
  }
  return object.from;
}

CommitTime Catalog::End(const LogName& object) const {
  return HasBackupTime(object) ? Start(object) : object.to;
}

bool Catalog::Offers(const LogName& object) const {
  if (!CanRestore(object.final_state())) return false;
  if (!HasBackupTime(object)) return true;
  const std::optional<Moment> then = LocateTime(Start(object));
  return then.has_value() && CanRestore(then->inside ? then->inside->after : then->state);
}

std::vector<Range> Catalog::Ranges() const {
  std::vector<Range> ranges;
  std::optional<Lsn> covered_to;  // by the last range, while it can go on
  for (const LogName& object : log()) {
    const bool is_based = is_based_[IndexOf(&object)];
    if (!is_based) {
      // It can be restored from its first image on.
      const auto image = std::ranges::upper_bound(by_lsn_, object.prev, {}, &ImageName::lsn);
      covered_to.reset();
      if (!object.has_commits() || image == by_lsn_.end() || image->lsn > object.last) continue;
      ranges.push_back({image->time, {}, image->lsn, {}});
    } else if (object.kind == LogKind::kGap || !covered_to.has_value() ||
               object.prev > *covered_to) {
      covered_to.reset();
      if (HasBackupTime(object) && !Offers(object)) continue;
      ranges.push_back({Start(object), End(object), object.after, {}});
    }
    ranges.back().from = std::min(ranges.back().from, End(object));
    if (object.kind != LogKind::kBacktrack) ranges.back().to = End(object);
    ranges.back().last_state = object.final_state();
    covered_to = object.last;
  }
  return ranges;
}

std::optional<Moment> Catalog::Locate(std::variant<Lsn, CommitTime> target) const {
  if (const auto* time = std::get_if<CommitTime>(&target)) return LocateTime(*time);
  const Lsn lsn = std::get<Lsn>(target);
  const Step step = StepBack(lsn);
  if (step.object == nullptr && step.image == nullptr) return std::nullopt;
  if (step.object == nullptr || step.object->last == lsn) return Moment{std::nullopt, lsn};
  return Moment{*step.object, lsn};
}

std::optional<Moment> Catalog::LocateTime(CommitTime time) const {
  const auto newest = std::find_if(log().rbegin(), log().rend(), [&](const LogName& object) {
    return object.from <= time && Start(object) <= time;
  });
  if (newest == log().rend()) return std::nullopt;
  const CommitTime end = End(*newest);
  if (time < end) return Moment{*newest, newest->last};
  const bool was_idle = newest == log().rbegin() && time <= idle_until();
  if (time > end && !was_idle && !IsFollowed(*newest, {newest.base(), log().end()})) {
    return std::nullopt;
  }
  return Moment{std::nullopt, newest->final_state()};
}

const LogName* Catalog::FindClockStep(Lsn state, CommitTime committed, CommitTime time) const {
  const LogName* found = nullptr;
  for (const LogName& object : log()) {
    if (object.last >= state) break;
    if (object.to <= committed || HasBackupTime(object)) continue;
    found = &object;
    if (object.to > time) break;
  }
  return found;
}

}  // namespace hexad::backup
