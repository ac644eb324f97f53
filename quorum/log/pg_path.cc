#include "quorum/log/pg_path.h"

#include <algorithm>
#include <cstddef>
#include <unordered_map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "quorum/base/check.h"

namespace hexad::quorum {
namespace {

// The tail of step `i`; Max() for the newest, whose end is still open.
Lsn TailOf(const Path& path, size_t i) {
  return i < path.closed().size() ? path.closed()[i].tail : Lsn::Max();
}

// The newest epoch that two paths share, as its place on each of them. An epoch has one parent and
// one fork, so what lies before it is shared and cut alike, whichever steps either path tells as
// one. From the newest on: the later epoch of two is not on the other path.
struct SharedStep {
  size_t in_a;
  size_t in_b;
};
std::optional<SharedStep> NewestShared(const Path& a, const Path& b) {
  size_t i = a.size();
  size_t j = b.size();
  // Nearly always one of them goes on where the other ends, and both are told alike.
  if (const size_t both = std::min(i, j); both > 0) {
    const PathStep& x = a.At(both - 1);
    const PathStep& y = b.At(both - 1);
    if (x.timeline == y.timeline && x.epoch == y.epoch) return SharedStep{both - 1, both - 1};
  }
  while (i > 0 && j > 0) {
    const PathStep& x = a.At(i - 1);
    const PathStep& y = b.At(j - 1);
    if (x.timeline != y.timeline) {
      // The clone's own steps come after those that it continues.
      const bool b_has_x = b.Crosses(x.timeline);
      size_t& later = b_has_x ? j : i;
      later = b_has_x ? b.FirstOfTimeline(j - 1) : a.FirstOfTimeline(i - 1);
    } else if (x.epoch == y.epoch) {
      return SharedStep{i - 1, j - 1};
    } else if (x.epoch < y.epoch) {
      j = std::min(j - 1, b.CountUpTo(x.timeline, x.epoch));
    } else {
      i = std::min(i - 1, a.CountUpTo(y.timeline, y.epoch));
    }
  }
  return std::nullopt;
}

// Steps of two paths that were found to be the same, and with them all that come before. The
// branches of a history share most of their steps: none is compared twice.
class SameSteps {
 public:
  bool operator()(const Path& a, const Path& b) {
    if (!(a.newest() == b.newest()) || a.size() != b.size()) return false;
    const Path::Closed::Item* x = a.closed().last();
    const Path::Closed::Item* y = b.closed().last();
    for (; x != y; x = x->before.get(), y = y->before.get()) {
      if (!(x->value == y->value)) return false;
      const auto [known, is_new] = same_.try_emplace(x, y);
      if (!is_new && known->second == y) break;
    }
    return true;
  }

 private:
  std::unordered_map<const Path::Closed::Item*, const Path::Closed::Item*> same_;
};

absl::Status CheckBranch(const Branch& branch, const PgPath& history) {
  const auto refuse = [&](const char* why) {
    return absl::InvalidArgumentError(absl::StrCat("branch ", branch.path.Describe(), " up to ",
                                                   branch.end.at.value(), ": ", why));
  };
  if (branch.path.empty()) return refuse("without a step");
  if (branch.path.timeline() != history.path.timeline()) return refuse("of another timeline");
  if (!NewestShared(branch.path, history.path)) return refuse("of another root");
  if (branch.left_by <= branch.path.epoch()) return refuse("left by an epoch before it");
  if (branch.left_by > history.path.epoch()) return refuse("left by an epoch to come");
  // The end is a fork like any other.
  if (!branch.path.CanForkAt(branch.end.at)) return refuse("its end is outside");
  if (!branch.path.CouldHaveTail(branch.end.at, branch.end.tail)) return refuse("no such tail");
  if (std::max(branch.end.at, branch.path.newest().first_lsn).Next() == Lsn::Max()) {
    return refuse("no LSN is left to start at");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PgPath::Check() const {
  if (path.empty()) return absl::InvalidArgumentError("PG path without a step");
  for (size_t i = 0; i < branches.size(); ++i) {
    if (absl::Status status = CheckBranch(branches[i], *this); !status.ok()) return status;
    if (i > 0 && branches[i].left_by <= branches[i - 1].left_by) {
      return absl::InvalidArgumentError("branches out of order");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<PgPath> PgPath::TryFork(EpochId epoch, Lsn fork, Lsn first_lsn, Lsn tail,
                                       ForkKind kind) const {
  const auto refuse = [&](const char* why) {
    return absl::InvalidArgumentError(absl::StrCat("epoch ", epoch.number, " at ", fork.value(),
                                                   " of ", path.Describe(), ", with tail ",
                                                   tail.value(), ": ", why));
  };
  if (path.empty() || !path.CanForkAt(fork)) return refuse("the fork is outside the history");
  if (tail > fork) return refuse("the tail lies above the fork");
  if (first_lsn <= fork || first_lsn == Lsn::Max()) return refuse("no LSN is left to start at");
  const PathStep& newest = path.newest();  // the highest of its timeline
  if (epoch <= newest.epoch) return refuse("the epoch is not a later one");
  // Nothing is ever written in the root epoch, so its LSNs are still free.
  if (first_lsn < newest.first_lsn ||
      (first_lsn == newest.first_lsn && newest.epoch != EpochId::Root())) {
    return refuse("it starts at or below an earlier epoch");
  }
  for (const Branch& branch : branches) {
    if (first_lsn <= std::max(branch.end.at, branch.path.newest().first_lsn)) {
      return refuse("it starts at or below what a branch holds");
    }
  }
  auto child = path.Fork(path.timeline(), epoch, fork, first_lsn, kind).WithForkTail(tail);
  if (!child.has_value()) return refuse("the tail is not of that step");
  return PgPath{*std::move(child), branches};
}

PgPath PgPath::Fork(EpochId epoch, Lsn fork, Lsn first_lsn, Lsn tail) const {
  auto child = TryFork(epoch, fork, first_lsn, tail);
  INVARIANT(child.ok());
  return *std::move(child);
}

absl::StatusOr<PgPath> PgPath::TryBacktrack(const PgPath& target, EpochId epoch, ForkPoint fork,
                                            Lsn first_lsn, ForkPoint end) const {
  auto child = target.TryFork(epoch, fork.at, first_lsn, fork.tail, ForkKind::kGoBack);
  if (!child.ok()) return child.status();
  std::vector<Branch> left = branches.items();
  const Branch head{path, end, epoch};
  // An epoch without commits is kept too. It may be the only record of an earlier backtrack.
  const bool continues_head = child->path.Find(path.timeline(), path.epoch()) != nullptr &&
                              ContainsBranch(child->path, head);
  if (!continues_head) left.push_back(head);
  child->branches = std::move(left);
  for (const Branch& branch : child->branches) {
    if (first_lsn <= std::max(branch.end.at, branch.path.newest().first_lsn)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "epoch ", epoch.number, " starts at ", first_lsn.value(), ", below what a branch holds"));
    }
  }
  if (absl::Status status = child->Check(); !status.ok()) return status;
  return child;
}

absl::StatusOr<PgPath> PgPath::TryClone(TimelineId clone, ForkPoint fork) const {
  const auto refuse = [&](const char* why) {
    return absl::InvalidArgumentError(absl::StrCat("a clone at ", fork.at.value(), " of ",
                                                   path.Describe(), ", with tail ",
                                                   fork.tail.value(), ": ", why));
  };
  if (path.empty() || !path.CanForkAt(fork.at)) return refuse("the fork is outside the history");
  if (fork.tail > fork.at) return refuse("the tail lies above the fork");
  if (fork.at.Next() == Lsn::Max()) return refuse("no LSN is left to start at");
  if (path.Crosses(clone)) return refuse("the timeline is an ancestor of its own");
  auto child = path.Fork(clone, EpochId::Root(), fork.at, fork.at.Next()).WithForkTail(fork.tail);
  if (!child.has_value()) return refuse("the tail is not of that step");
  return PgPath{*std::move(child), {}};
}

// Two paths that share a step share everything before it; they can differ only from the end of the
// last shared step on. What the segment holds of that step counts up to the lower of the two cuts:
//
//   from   e1 [1,900] > e2 [1901,...]    scl 2000     e1 was cut at 900 there,
//   this   e1 [1,700] > e3 [3401,...]                 at 700 here: the PG's tail at 700
//
//   from   e1 [1,...]                    scl 880      open there, 900 here: 880 stays 880, and a
//   this   e1 [1,900] > e2 [1901,...]                 scl of 950 becomes the PG's tail at 900
//
// Beyond the lower cut the longer of the two histories has records that the segment was never asked
// to have, or has records that this history does not.
Lsn PgPath::SclFrom(const PgPath& from, Lsn scl) const {
  const auto shared = NewestShared(path, from.path);
  if (!shared.has_value()) return Lsn::None();  // two histories of nothing in common
  // The lower cut has the lower tail.
  return std::min({scl, TailOf(path, shared->in_a), TailOf(from.path, shared->in_b)});
}

Lsn SharedUpTo(const Path& a, const Path& b) {
  const auto shared = NewestShared(a, b);
  if (!shared.has_value()) return Lsn::None();
  return std::min(a.At(shared->in_a).last_lsn, b.At(shared->in_b).last_lsn);
}

std::vector<Inherited> InheritedBy(const PgPath& path) {
  std::vector<Inherited> inherited;
  if (path.path.empty()) return inherited;
  size_t own = path.path.FirstOfTimeline(path.path.size() - 1);
  for (; own > 0; own = path.path.FirstOfTimeline(own - 1)) {
    const ClosedStep& last = path.path.closed()[own - 1];
    inherited.push_back({PgPath{path.path.UpTo(own - 1), {}}, {last.step.last_lsn, last.tail}});
  }
  std::reverse(inherited.begin(), inherited.end());
  return inherited;
}

bool HasBranchAbove(const PgPath& history, Lsn vdl) {
  return vdl < history.path.newest().first_lsn &&
         std::any_of(
             history.branches.begin(), history.branches.end(),
             [vdl](const Branch& branch) { return branch.end.at > vdl; });
}

PgPath WithoutRecords(const PgPath& path) {
  Path::Emptied emptied;
  PgPath without{path.path.WithoutTails(emptied), {}};
  std::vector<Branch> branches;
  for (const Branch& branch : path.branches) {
    branches.push_back(
        {branch.path.WithoutTails(emptied), {branch.end.at, Lsn::None()}, branch.left_by});
  }
  without.branches = std::move(branches);
  return without;
}

bool operator==(const PgPath& a, const PgPath& b) {
  SameSteps same;
  if (!same(a.path, b.path) || a.branches.size() != b.branches.size()) return false;
  if (a.branches.IsSameAs(b.branches)) return true;
  return std::equal(a.branches.begin(), a.branches.end(), b.branches.begin(),
                    [&](const Branch& x, const Branch& y) {
                      return x.end == y.end && x.left_by == y.left_by && same(x.path, y.path);
                    });
}

bool ContainsBranch(const Path& head, const Branch& branch) {
  return SharedUpTo(branch.path, head) >= branch.end.at;
}

const Branch* BranchLeftBy(const PgPath& known, EpochId epoch) {
  const auto found = std::lower_bound(
      known.branches.begin(), known.branches.end(), epoch,
      [](const Branch& branch, EpochId left_by) { return branch.left_by < left_by; });
  return found == known.branches.end() || found->left_by != epoch ? nullptr : &*found;
}

const Path* PathThrough(const PgPath& known, EpochId epoch) {
  const TimelineId timeline = known.path.timeline();
  if (known.path.Find(timeline, epoch) != nullptr) return &known.path;
  const auto branch = std::find_if(
      known.branches.begin(), known.branches.end(),
      [&](const Branch& other) { return other.path.Find(timeline, epoch) != nullptr; });
  return branch == known.branches.end() ? nullptr : &branch->path;
}

std::optional<PgPath> HistoryOf(const PgPath& known, EpochId epoch) {
  if (known.path.empty()) return std::nullopt;
  if (epoch == known.path.epoch()) return known;
  const Path* path = PathThrough(known, epoch);
  if (path == nullptr) return std::nullopt;
  PgPath history{path->UpTo(path->CountUpTo(known.path.timeline(), epoch) - 1), {}};
  std::vector<Branch> branches;
  for (const Branch& branch : known.branches) {
    if (branch.left_by <= epoch) branches.push_back(branch);
  }
  history.branches = std::move(branches);
  return history;
}

}  // namespace hexad::quorum
