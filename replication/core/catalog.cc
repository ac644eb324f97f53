#include "replication/core/catalog.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <numeric>
#include <span>
#include <tuple>
#include <utility>

#include "quorum/base/check.h"

namespace hexad::backup {
namespace {

// After an object's last commit, only the next commits show that nothing else was committed. A
// backtrack does not: its time is when the backup noticed it, which can be after later commits.
bool IsFollowed(const LogName& object, std::span<const LogName> later) {
  Lsn covered_to = object.last;
  for (const LogName& next : later) {
    if (next.kind == LogKind::kGap || next.prev > covered_to || next.last <= covered_to) continue;
    if (next.has_commits()) return true;
    covered_to = next.last;
  }
  return false;
}

// A listing may repeat a name. Expiry would keep one entry and delete the object for the other.
template <class Name, class Key = std::identity>
void SortUnique(std::vector<Name>& names, Key key = {}) {
  std::ranges::sort(names, {}, key);
  names.erase(std::ranges::unique(names).begin(), names.end());
}

}  // namespace

Catalog::Catalog(Listing listing) : listing_(std::move(listing)) {
  std::vector<LogName>& log = listing_.log;
  SortUnique(log);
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

Catalog Catalog::Without(const std::string& path) const {
  Listing rest = listing_;
  if (const auto name = ParseLogName(path)) std::erase(rest.log, *name);
  if (const auto name = ParseImageName(path)) std::erase(rest.images, *name);
  return Catalog(std::move(rest));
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
      ranges.push_back({object.from, object.to, object.after, {}});
    }
    ranges.back().from = std::min(ranges.back().from, object.to);
    if (object.kind != LogKind::kBacktrack) ranges.back().to = object.to;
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
  const auto newest = std::find_if(log().rbegin(), log().rend(),
                                   [time](const LogName& object) { return object.from <= time; });
  if (newest == log().rend()) return std::nullopt;
  if (time < newest->to) return Moment{*newest, newest->last};
  if (time > newest->to && !IsFollowed(*newest, {newest.base(), log().end()})) return std::nullopt;
  return Moment{std::nullopt, newest->final_state()};
}

}  // namespace hexad::backup
