// ResolveTime against a reference model, which notes the visible state at every tick of a clock.
#include "backtrack/time_lookup.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "backtrack/first_lsn.h"
#include "quorum/base/prng.h"

namespace hexad::backtrack {
namespace {

using quorum::PgPath;
using ::testing::HasSubstr;

// A volume of one PG, in which every record is a commit. Each step takes two ticks.
class ModelledPast final : public PastSource {
 public:
  ModelledPast() { Recover(); }

  Lsn Commit() {
    vdl_ = std::max(vdl_.Next(), past_.history.path.newest().first_lsn);
    commits_[vdl_] = Tick();
    return vdl_;
  }
  void Recover() {
    past_.history = past_.history.Fork(NextEpoch(), vdl_, FirstLsn(), vdl_);
    Tick();
  }
  void Backtrack(Lsn target, bool is_recorded = true) {
    const PgPath& head = past_.history;
    const auto branch = BranchOf(head, vdl_, target, "v").value();
    const EpochId epoch = NextEpoch();
    past_.history = head.TryBacktrack(branch ? PgPath::Of(head.branches[*branch]) : head, epoch,
                                      {target, target}, FirstLsn(), {vdl_, vdl_})
                        .value();
    vdl_ = target;
    const CommitTime time = Tick();
    if (is_recorded && quorum::BranchLeftBy(past_.history, epoch) != nullptr)
      AddBacktrackTime(past_, time, times_);
  }
  // The volume is its clone from now on.
  void Clone() {
    const TimelineId clone(past_.history.path.timeline().value() + 1);
    past_.history = past_.history.TryClone(clone, {vdl_, vdl_}).value();
    std::erase_if(commits_, [this](const auto& commit) { return commit.first > vdl_; });
    past_.retained_from = vdl_;
    times_.clear();
    visible_.clear();
    epoch_ = 0;
    Recover();
  }
  void Expire(Lsn floor) { past_.retained_from = std::max(past_.retained_from, floor); }
  void ForgetExpiredBranches() {
    std::vector<quorum::Branch> kept = past_.history.branches.items();
    std::erase_if(kept, [this](const auto& one) { return one.end.at < past_.retained_from; });
    past_.history.branches = std::move(kept);
  }

  absl::StatusOr<CommitsAround> FindCommits(const ForkTarget& target,
                                            std::optional<EpochId> left_by) override {
    ++lookups_;
    const PgPath& head = past_.history;
    const quorum::Branch* branch = left_by ? quorum::BranchLeftBy(head, *left_by) : nullptr;
    if (const auto index = BranchOf(head, vdl_, target, "v").value())
      branch = &head.branches[*index];
    const quorum::Path& path = branch != nullptr ? branch->path : head.path;
    CommitsAround around;
    for (const auto& [lsn, time] : commits_) {
      if (!path.CanForkAt(lsn) || lsn > (branch != nullptr ? branch->end.at : vdl_)) continue;
      const quorum::CommitPoint commit{lsn, time};
      const auto* by = std::get_if<CommitTime>(&target);
      const bool is_before = by != nullptr ? time <= *by : lsn <= std::get<Lsn>(target);
      is_before ? around.Add(commit, std::nullopt) : around.Add(std::nullopt, commit);
    }
    return around;
  }
  absl::StatusOr<BacktrackTimes> ReadBacktrackTimes() override { return times_; }

  // None() if nothing that is retained was visible then.
  absl::StatusOr<Lsn> Resolve(CommitTime time) {
    const auto around = ResolveTime(past_, time, *this);
    if (absl::IsOutOfRange(around.status())) return Lsn::None();
    if (!around.ok()) return around.status();
    return IfRetained(around->before.value_or(quorum::CommitPoint()).lsn);
  }
  Lsn IfRetained(Lsn lsn) const { return lsn < past_.retained_from ? Lsn::None() : lsn; }
  std::vector<Lsn> Retained() const {
    std::vector<Lsn> lsns;
    for (const auto& [lsn, time] : commits_) {
      if (lsn >= past_.retained_from) lsns.push_back(lsn);
    }
    return lsns;
  }

  CommitTime now() const { return CommitTime(ticks_); }
  Lsn vdl() const { return vdl_; }
  const std::map<CommitTime, Lsn>& visible() const { return visible_; }
  const BacktrackTimes& times() const { return times_; }
  int lookups() const { return lookups_; }

 private:
  EpochId NextEpoch() { return {++epoch_, 7}; }
  Lsn FirstLsn() const { return NextFirstLsn(past_.history, vdl_, /*lal=*/10); }
  // Returns the time of the step.
  CommitTime Tick() {
    for (int i = 0; i < 2; ++i) visible_[CommitTime(++ticks_)] = vdl_;
    return CommitTime(ticks_ - 1);
  }

  KnownPast past_{PgPath::Root(TimelineId(1)), Lsn::None(), "v"};
  Lsn vdl_;
  uint32_t epoch_ = 0;
  int64_t ticks_ = 0;
  std::map<Lsn, CommitTime> commits_;
  BacktrackTimes times_;
  std::map<CommitTime, Lsn> visible_;  // the reference
  int lookups_ = 0;
};

void TakeRandomStep(ModelledPast& volume, Prng& prng, bool records_all) {
  const std::vector<Lsn> retained = volume.Retained();
  const uint64_t step = retained.empty() ? 0 : prng.Below(40);
  const Lsn any = retained.empty() ? Lsn() : retained[prng.Below(retained.size())];
  if (step < 16) {
    volume.Commit();
  } else if (step < 31) {
    volume.Backtrack(any, records_all || prng.Below(2) == 0);
  } else if (step < 35) {
    volume.Recover();
  } else if (step < 37) {
    volume.Expire(std::min(any, volume.vdl()));
  } else if (step < 39) {
    volume.ForgetExpiredBranches();
  } else {
    volume.Clone();
  }
}

// Returns how many times were refused.
int CompareWithModel(uint64_t seed, bool records_all) {
  ModelledPast volume;
  Prng prng(seed);
  for (uint64_t steps = prng.Below(40); steps > 0; --steps)
    TakeRandomStep(volume, prng, records_all);
  int refused = 0;
  for (const auto& [time, state] : volume.visible()) {
    SCOPED_TRACE(absl::StrCat("seed ", seed, ", time ", time.value()));
    const Lsn expected = volume.IfRetained(state);
    const absl::StatusOr<Lsn> resolved = volume.Resolve(time);
    if (resolved.ok()) {
      EXPECT_EQ(*resolved, expected);
      continue;
    }
    ++refused;
    EXPECT_EQ(resolved.status().code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(resolved.status().message(),
                HasSubstr(expected.IsNone() ? "expired" : absl::StrCat("LSN ", expected.value())));
  }
  return refused;
}

TEST(ResolveTime, EveryTimeMeansWhatWasVisibleThen) {
  for (uint64_t seed = 1; seed <= 1000 && !HasFailure(); ++seed)
    EXPECT_EQ(CompareWithModel(seed, /*records_all=*/true), 0) << "seed " << seed;
}

TEST(ResolveTime, WithoutABacktracksTimeItIsRightOrNamesTheRightCandidate) {
  int refused = 0;
  for (uint64_t seed = 1; seed <= 1000 && !HasFailure(); ++seed)
    refused += CompareWithModel(seed, /*records_all=*/false);
  EXPECT_GT(refused, 0);
}

TEST(ResolveTime, OnlyTheTimesAroundAnUnrecordedBacktrackAreAmbiguous) {
  ModelledPast volume;
  const Lsn fork = volume.Commit();
  const Lsn hidden = volume.Commit();
  const CommitTime on_branch = volume.now();
  const Lsn last = volume.Commit();
  const CommitTime after_last = volume.now();
  volume.Backtrack(fork, /*is_recorded=*/false);
  const Lsn next = volume.Commit();
  EXPECT_EQ(volume.Resolve(on_branch).value(), hidden);
  EXPECT_EQ(volume.Resolve(CommitTime(after_last.value() - 1)).value(), last) << "its own time";
  EXPECT_THAT(volume.Resolve(after_last).status().message(),
              HasSubstr(absl::StrCat("LSN ", fork.value(), " and LSN ", last.value())));
  EXPECT_EQ(volume.Resolve(volume.now()).value(), next);
}

TEST(ResolveTime, ManyBacktracksCostFewLookupsAndBoundedSpace) {
  ModelledPast volume;
  const Lsn fork = volume.Commit();
  const CommitTime then = volume.now();
  for (int i = 0; i < 500; ++i) {
    volume.Commit();
    volume.Backtrack(fork);
  }
  EXPECT_EQ(volume.Resolve(then).value(), fork);
  EXPECT_LE(volume.lookups(), 11);
  EXPECT_EQ(volume.times().size(), kMaxBacktrackTimes);

  volume.Expire(volume.Commit());
  const Lsn kept = volume.vdl();
  volume.Commit();
  volume.Backtrack(kept);
  EXPECT_EQ(volume.times().size(), 1U) << "the others have expired";
}

}  // namespace
}  // namespace hexad::backtrack
