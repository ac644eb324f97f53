#include "replication/core/expiry.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "quorum/base/check.h"
#include "quorum/base/checksum.h"

namespace hexad::backup {
namespace {

// The objects that some plans use.
class Needed {
 public:
  explicit Needed(const Catalog& catalog)
      : catalog_(catalog), log_(catalog.log().size()), followed_(log_.size()) {}

  void AddPlan(Lsn state) {
    for (Catalog::Step step = catalog_.StepBack(state);;
         step = catalog_.StepBack(step.object->after)) {
      if (step.image != nullptr) images_.insert(*step.image);
      if (step.object == nullptr) return;
      const size_t index = IndexOf(*step.object);
      log_[index] = true;
      if (step.image != nullptr || followed_[index]) return;
      followed_[index] = true;
    }
  }
  void Add(const Plan& plan) {
    images_.insert(plan.image);
    for (const LogName& object : plan.log) Add(object);
  }
  void Add(const LogName& object) { log_[IndexOf(object)] = true; }
  void Add(const ImageName& image) { images_.insert(image); }

  const std::set<ImageName>& images() const { return images_; }
  bool Has(size_t object) const { return log_[object]; }

 private:
  size_t IndexOf(const LogName& object) const {
    const auto& all = catalog_.log();
    return static_cast<size_t>(std::ranges::lower_bound(all, object) - all.begin());
  }

  const Catalog& catalog_;
  std::vector<bool> log_;
  std::vector<bool> followed_;  // the plan for its `after` is added
  std::set<ImageName> images_;
};

// The object that has the state at the window's start, or an earlier one if a clock may be wrong.
size_t FirstOfWindow(const std::vector<LogName>& log, Duration keep) {
  const auto time_of = [&](size_t i) { return std::max<int64_t>(log[i].to.value(), 0); };
  // A commit under a clock that is behind must not end the window, so search from the oldest on.
  size_t by_time = 0;
  while (time_of(by_time) < time_of(log.size() - 1) - keep.micros()) ++by_time;
  // A clock that jumps ahead must not end it either, so one pause counts for half of it at most.
  size_t by_pauses = log.size() - 1;
  for (int64_t left = keep.micros(); by_pauses > 0; --by_pauses) {
    left -= std::clamp<int64_t>(time_of(by_pauses) - time_of(by_pauses - 1), 0, keep.micros() / 2);
    if (left <= 0) break;
  }
  return std::max<size_t>(std::min(by_time, by_pauses), 1) - 1;
}

}  // namespace

Expired FindExpired(const Catalog& catalog, Duration keep) {
  INVARIANT(keep >= Duration());
  const std::vector<LogName>& log = catalog.log();
  if (log.empty() || catalog.images().empty()) return {};
  size_t first = FirstOfWindow(log, keep);
  // After a gap, the window keeps the last state that can be restored, until there is a newer one.
  const auto can_restore = [&](const LogName& o) { return catalog.Offers(o); };
  const auto restorable = std::find_if(log.rbegin(), log.rend(), can_restore);
  if (restorable == log.rend()) return {};
  first = std::min(first, static_cast<size_t>(log.rend() - restorable) - 1);

  Needed needed(catalog);
  for (size_t i = first; i < log.size(); ++i) {
    needed.Add(log[i]);
    needed.AddPlan(log[i].after);
    needed.AddPlan(log[i].final_state());
  }
  for (const ImageName& image : catalog.images()) {
    if (image.id.read_to > log[first].prev) needed.Add(image);
  }
  needed.Add(catalog.images().back());  // the next image shares its chunks
  if (const auto base = catalog.PlanFor(log[first].after)) {
    if (const auto older = catalog.PlanFor(base->image.lsn, base->image.lsn)) needed.Add(*older);
  }
  Expired expired;
  expired.chunks_below = needed.images().begin()->id.read_to;
  for (const SnapshotName& snapshot : catalog.snapshots()) needed.AddPlan(snapshot.lsn);

  std::ranges::set_difference(catalog.images(), needed.images(),
                              std::back_inserter(expired.images));
  for (size_t i = 0; i < first; ++i) {
    if (!needed.Has(i)) expired.log.push_back(log[i]);
  }
  expired.log.insert(expired.log.end(), catalog.covered().begin(), catalog.covered().end());
  std::ranges::sort(expired.log);
  INVARIANT(expired.images.size() < catalog.images().size());
  INVARIANT(expired.chunks_below <= catalog.images().back().id.read_to);
  return expired;
}

bool Covers(const LogName& merged, const LogName& part) {
  return merged.has_commits() && part.has_commits() && merged.prev <= part.prev &&
         part.last <= merged.last;
}

std::vector<LogName> FindReplacements(const Catalog& catalog, std::span<const LogName> deleted) {
  INVARIANT(std::ranges::is_sorted(deleted));
  std::vector<LogName> replacements;
  for (const LogName& object : catalog.log()) {
    if (!object.has_commits() || std::ranges::binary_search(deleted, object)) continue;
    const auto begin = std::ranges::upper_bound(deleted, object.prev, {}, &LogName::last);
    const auto end =
        std::ranges::upper_bound(begin, deleted.end(), object.last, {}, &LogName::last);
    if (std::any_of(begin, end, [&](const LogName& part) { return Covers(object, part); })) {
      replacements.push_back(object);
    }
  }
  return replacements;
}

std::vector<LogName> FindLostMerges(const Catalog& needed, std::span<const LogName> before) {
  const std::vector<LogName>& log = needed.log();
  std::vector<LogName> gone;
  std::ranges::set_difference(before, log, std::back_inserter(gone));
  std::erase_if(gone, [&](const LogName& merged) {
    const auto begin = std::ranges::upper_bound(log, merged.prev, {}, &LogName::last);
    const auto end = std::ranges::upper_bound(begin, log.end(), merged.last, {}, &LogName::last);
    return std::none_of(begin, end, [&](const LogName& part) { return Covers(merged, part); });
  });
  return gone;
}

ChunkUsers::ChunkUsers(std::vector<ChunkName> stored) : stored_(std::move(stored)) {
  std::ranges::sort(stored_);
  stored_.erase(std::ranges::unique(stored_).begin(), stored_.end());
  users_.resize(stored_.size());
}

std::optional<ChunkName> ChunkUsers::Add(const ImageName& image, const ImageIndex& index) {
  INVARIANT(images_.empty() || images_.back() < image);
  const auto position = static_cast<uint32_t>(images_.size());
  images_.push_back(image);
  std::optional<ChunkName> missing;
  for (const Chunk& chunk : index.chunks) {
    const auto found = std::ranges::lower_bound(stored_, chunk.name);
    if (found == stored_.end() || *found != chunk.name) {
      missing = missing.value_or(chunk.name);
      continue;
    }
    Users& users = users_[static_cast<size_t>(found - stored_.begin())];
    users = {users.begin == users.end ? position : users.begin, position + 1};
  }
  return missing;
}

void ChunkUsers::AddUnreadable(const ImageName& image) { unreadable_.push_back(image); }

std::vector<ChunkName> ChunkUsers::Unused(const Expired& expired,
                                          std::span<const ImageName> gone) const {
  const auto stays = [&](const ImageName& image) {
    return !std::ranges::binary_search(gone, image);
  };
  std::vector<uint32_t> staying_before = {0};  // by position in `images_`
  for (const ImageName& image : images_) {
    staying_before.push_back(staying_before.back() + (stays(image) ? 1 : 0));
  }
  const auto unknown = std::find_if(unreadable_.rbegin(), unreadable_.rend(), stays);
  std::vector<ChunkName> unused;
  for (size_t i = 0; i < stored_.size(); ++i) {
    const ImageId& attempt = stored_[i].image;
    const bool is_listed = staying_before[users_[i].end] > staying_before[users_[i].begin];
    const bool may_be_listed = unknown != unreadable_.rend() && attempt <= unknown->id;
    if (attempt.read_to < expired.chunks_below && !is_listed && !may_be_listed) {
      unused.push_back(stored_[i]);
    }
  }
  return unused;
}

void DeletionDelay::BeginPass() { last_pass_ = std::exchange(this_pass_, {}); }

bool DeletionDelay::IsDue(std::string_view path, Instant now) {
  if (delay_ == Duration()) return true;
  const uint64_t key = Checksum(path);
  const auto known = last_pass_.find(key);
  const Instant since = known == last_pass_.end() ? now : known->second;
  this_pass_.emplace(key, since);
  return now - since >= delay_;
}

}  // namespace hexad::backup
