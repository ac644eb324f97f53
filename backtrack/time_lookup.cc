#include "backtrack/time_lookup.h"

#include <algorithm>
#include <set>
#include <span>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "quorum/base/check.h"

namespace hexad::backtrack {
namespace {

// The time from one backtrack to the next.
struct Period {
  EpochId began_by = EpochId::Root();  // Root() for the first one
  Lsn fork;                            // its state until its first commit; None() if expired
  Lsn first_lsn;                       // commits from here on are its own
  std::optional<EpochId> left_by;      // names its branch; nothing for the head
  bool is_searchable = false;          // it may have commits of its own that are retained
};

// Of the epochs from `epoch` on, the first that `path` has.
Period PeriodFrom(const quorum::Path& path, EpochId epoch) {
  size_t step = path.CountUpTo(path.timeline(), epoch);
  if (path.Find(path.timeline(), epoch) != nullptr) --step;
  step = std::min(step, path.size() - 1);
  Period period;
  period.began_by = path.At(step).epoch;
  period.fork = step == 0 ? Lsn::None() : path.At(step - 1).last_lsn;
  period.first_lsn = path.At(step).first_lsn;
  return period;
}

// Oldest first. A recovery removes expired branches, so a backtrack may lead to no known history.
std::vector<Period> PeriodsOf(const KnownPast& past) {
  const auto& branches = past.history.branches;
  std::vector<Period> periods;
  for (size_t i = 0; i <= branches.size(); ++i) {
    const bool is_head = i == branches.size();
    Period period;
    if (i > 0) {
      const EpochId backtrack = branches[i - 1].left_by;
      period = PeriodFrom(is_head ? past.history.path : branches[i].path, backtrack);
      if (period.began_by != backtrack) periods.emplace_back().began_by = backtrack;
    }
    if (!is_head) period.left_by = branches[i].left_by;
    period.is_searchable =
        !is_head && branches[i].end.at >= std::max(period.first_lsn, past.retained_from);
    periods.push_back(period);
  }
  return periods;
}

bool HasOwnCommit(const Period& period, const CommitsAround& around) {
  return around.before.has_value() && around.before->lsn >= period.first_lsn;
}

struct LastCommit {
  size_t period = 0;
  CommitsAround around;  // along that period's history
};

// The last commit by `time` of any period that has ended.
absl::StatusOr<std::optional<LastCommit>> SearchBranches(const std::vector<Period>& periods,
                                                         CommitTime time, PastSource& source) {
  std::vector<size_t> searchable;
  for (size_t i = 0; i < periods.size(); ++i) {
    if (periods[i].is_searchable) searchable.push_back(i);
  }
  std::optional<LastCommit> last;
  for (size_t low = 0, high = searchable.size(); low < high;) {
    const size_t middle = low + (high - low) / 2;
    const Period& period = periods[searchable[middle]];
    const auto around = source.FindCommits(time, period.left_by);
    if (!around.ok()) return around.status();
    if (HasOwnCommit(period, *around)) {
      last = {searchable[middle], *around};
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return last;
}

// The states that may have been visible at `time`. `last` is the last commit by then, and `later` are
// the periods after its own.
std::set<Lsn> StatesAfter(Lsn last, std::span<const Period> later, CommitTime time,
                          const BacktrackTimes& times) {
  std::set<Lsn> states = {last};
  for (const Period& period : later) {
    const auto began = times.find(period.began_by.number);
    if (began != times.end() && began->second > time) break;
    if (began != times.end()) states.clear();
    states.insert(period.fork);
    if (period.is_searchable) break;  // its first commit is later than `time`
  }
  return states;
}

absl::Status Ambiguous(const KnownPast& past, const std::set<Lsn>& states) {
  const auto describe = [&](std::string* out, Lsn lsn) {
    absl::StrAppend(out, lsn.IsNone() || lsn < past.retained_from
                             ? "an expired state"
                             : absl::StrCat("LSN ", lsn.value()));
  };
  return absl::FailedPreconditionError(absl::StrCat(
      "volume ", past.volume,
      ": that time is ambiguous, because the time of a backtrack near it was not recorded. The "
      "candidates are ",
      absl::StrJoin(states, " and ", describe), "; choose one by its LSN"));
}

}  // namespace

absl::StatusOr<CommitsAround> ResolveTime(const KnownPast& past, CommitTime time,
                                          PastSource& source) {
  auto on_head = source.FindCommits(time, std::nullopt);
  if (!on_head.ok() || past.history.branches.empty()) return on_head;
  const std::vector<Period> periods = PeriodsOf(past);
  if (HasOwnCommit(periods.back(), *on_head)) return on_head;
  const auto searched = SearchBranches(periods, time, source);
  if (!searched.ok()) return searched.status();
  const std::optional<LastCommit>& last = *searched;
  // No state is newer than the last commit, so all that can be meant has expired with it.
  if (!last.has_value()) return on_head;
  const quorum::CommitPoint& commit = last->around.before.value();
  if (commit.lsn < past.retained_from) return last->around;

  std::set<Lsn> states = {commit.lsn};
  // The time that is printed for a commit always leads back to it.
  if (!last->around.after.has_value() && commit.time != time) {
    const auto times = source.ReadBacktrackTimes();
    if (!times.ok()) return times.status();
    states = StatesAfter(commit.lsn, std::span(periods).subspan(last->period + 1), time, *times);
  }
  INVARIANT(!states.empty());
  const Lsn newest = *states.rbegin();
  if (newest.IsNone() || newest < past.retained_from) {
    return absl::OutOfRangeError(absl::StrCat(
        "volume ", past.volume, ": the state at that time is older than what is retained"));
  }
  if (states.size() > 1) return Ambiguous(past, states);
  if (on_head->before.has_value() && on_head->before->lsn == newest) return on_head;
  return source.FindCommits(newest, std::nullopt);
}

void AddBacktrackTime(const KnownPast& past, CommitTime time, BacktrackTimes& times) {
  const uint32_t epoch = past.history.path.epoch().number;
  times[epoch] = time;
  const auto& branches = past.history.branches;
  const auto oldest = std::find_if(branches.begin(), branches.end(), [&](const auto& branch) {
    return branch.end.at >= past.retained_from;
  });
  const uint32_t needed_from = oldest == branches.end() ? epoch : oldest->left_by.number;
  times.erase(times.begin(), times.lower_bound(needed_from));
  while (times.size() > kMaxBacktrackTimes) times.erase(times.begin());
}

ForkTarget ForkTargetOf(const CommitsAround& resolved, CommitTime time, Lsn vdl) {
  if (!resolved.before.has_value() || resolved.before->lsn == vdl) return time;
  return resolved.before->lsn;
}

}  // namespace hexad::backtrack
