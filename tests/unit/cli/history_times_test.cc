// The hidden branches and the times that `hexad history` and the console show, after backtracks and
// undos.
#include "cli/history_times.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <tuple>
#include <vector>

#include "backtrack/commit_search.h"
#include "compute/host/volume_state.h"

namespace hexad::cli {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr int64_t kSecond = 1'000'000;

// A volume with the protocol's own paths. Beside them, each state is a plain list of its commits.
class HistoryTimes : public testing::Test {
 protected:
  using Commits = std::vector<uint64_t>;
  using Row = std::tuple<uint64_t, int64_t, int64_t>;  // last LSN; first and last hidden second

  HistoryTimes() { Restart(); }

  // One commit a second, of three records. Returns the last.
  uint64_t Write(int commits) {
    for (int i = 0; i < commits; ++i) {
      next_lsn_ += 3;
      visible_.push_back(next_lsn_ - 1);
      seconds_[visible_.back()] = ++now_;
    }
    return vdl().value();
  }

  void Restart() {
    next_lsn_ += 1'000;
    path_ = path_.Fork({++epoch_, 1}, vdl(), Lsn(next_lsn_), vdl());
  }

  // Takes 100 seconds. As with a database server, another epoch follows the backtrack's own.
  void Backtrack(uint64_t lsn) {
    const auto branch = backtrack::BranchOf(path_, vdl(), Lsn(lsn), "main").value();
    const auto target = branch ? quorum::PgPath::Of(path_.branches[*branch]) : path_;
    next_lsn_ += 1'000;
    path_ = path_
                .TryBacktrack(target, {++epoch_, 1}, {Lsn(lsn), Lsn(lsn)}, Lsn(next_lsn_),
                              {vdl(), vdl()})
                .value();
    left_.push_back(visible_);
    visible_ = StateWith(lsn);
    std::erase_if(visible_, [lsn](uint64_t commit) { return commit > lsn; });
    now_ += 100;
    Restart();
  }

  v1::VolumeState State() {
    compute::VolumeStatus status;
    status.history = path_;
    v1::VolumeState state;
    state.set_vdl(vdl().value());
    compute::TellSteps(status, state.mutable_history());
    state.mutable_history()->set_retained_from(retained_from_);
    return state;
  }
  DatedHistory Read() {
    return DateHistory(State(), [this](uint64_t lsn) { return Locate(lsn); });
  }
  // Its records; its first and last second.
  Row HiddenBy(uint64_t target) {
    const HiddenBranch branch =
        DateBranchLeftBy(State(), [this](uint64_t lsn) { return Locate(lsn); }, target);
    return {branch.records, branch.first_us / kSecond, branch.last_us / kSecond};
  }

  std::vector<Row> Rows() {
    std::vector<Row> rows;
    for (const HiddenBranch& branch : Read().branches) {
      rows.emplace_back(branch.last_lsn, branch.first_us / kSecond, branch.last_us / kSecond);
    }
    return rows;
  }

  // The reference model of Rows.
  std::vector<Row> ExpectedRows() {
    std::vector<Row> rows;
    std::vector<Commits> later = {visible_};
    for (auto state = left_.rbegin(); state != left_.rend(); ++state) {
      const auto has_it = [&](const Commits& other) {
        return std::ranges::includes(other, *state);
      };
      if (std::ranges::none_of(later, has_it)) {
        const uint64_t first = *std::ranges::mismatch(*state, visible_).in1;
        rows.emplace_back(state->back(), seconds_[first], seconds_[state->back()]);
      }
      later.push_back(*state);
    }
    return rows;
  }

  std::map<uint64_t, int64_t> seconds_;  // of every commit
  uint64_t retained_from_ = 0;
  bool lookups_fail_ = false;
  std::vector<uint64_t> asked_;

 private:
  Lsn vdl() const { return Lsn(visible_.empty() ? 0 : visible_.back()); }

  Commits StateWith(uint64_t lsn) const {
    const uint64_t commit = seconds_.lower_bound(lsn)->first;
    const auto has_it = [&](const Commits& state) { return std::ranges::count(state, commit) > 0; };
    return has_it(visible_) ? visible_ : *std::ranges::find_if(left_, has_it);
  }

  absl::StatusOr<v1::LocateAnswer> Locate(uint64_t lsn) {
    asked_.push_back(lsn);
    if (lookups_fail_) return absl::UnavailableError("no quorum");
    v1::LocateAnswer answer;
    for (const uint64_t commit : StateWith(lsn)) {
      if (answer.has_after()) break;
      v1::Commit* side = commit <= lsn ? answer.mutable_before() : answer.mutable_after();
      side->set_lsn(commit);
      side->set_time_us(seconds_[commit] * kSecond);
    }
    return answer;
  }

  quorum::PgPath path_ = quorum::PgPath::Root(TimelineId(7));
  uint32_t epoch_ = 0;
  uint64_t next_lsn_ = 1;
  int64_t now_ = 0;
  Commits visible_;
  std::vector<Commits> left_;  // oldest first
};

TEST_F(HistoryTimes, EachStateThatWasLeftHasOneRowWithTheTimeOfItsLastCommit) {
  const uint64_t early = Write(10);
  const uint64_t first = Write(20);
  EXPECT_THAT(Rows(), IsEmpty());
  Backtrack(early);
  EXPECT_THAT(Rows(), ElementsAre(Row{first, 11, 30}));
  const uint64_t second = Write(34);
  Backtrack(first);
  EXPECT_THAT(Rows(), ElementsAre(Row{second, 131, 164})) << "33 seconds of writes";
  const uint64_t third = Write(5);
  Backtrack(early);
  EXPECT_THAT(Rows(), ElementsAre(Row{third, 11, 269}, Row{second, 131, 164}));
  const HiddenBranch newest = Read().branches.front();
  EXPECT_EQ(newest.forked_at, early);
  EXPECT_EQ(newest.forked_at_us, 10 * kSecond);
}

TEST_F(HistoryTimes, ADryRunCountsTheRecordsAndSecondsThatWouldBeHidden) {
  const uint64_t early = Write(10);
  Write(2);
  Restart();
  const uint64_t last = Write(3);
  EXPECT_EQ(HiddenBy(early), Row(15, 11, 15)) << "the LSNs between epochs are no records";
  EXPECT_EQ(std::get<0>(HiddenBy(last)), 0U);
  Backtrack(early);
  EXPECT_EQ(std::get<0>(HiddenBy(last)), 0U) << "an undo at once";
  const uint64_t second = Write(4);
  EXPECT_EQ(HiddenBy(last), Row(12, 116, 119));
  Backtrack(last);
  EXPECT_EQ(HiddenBy(second), Row(15, 11, 15));
}

TEST_F(HistoryTimes, AStateThatWasLeftTwiceHasOneRow) {
  const uint64_t early = Write(1);
  const uint64_t last = Write(2);
  for (const uint64_t lsn : {early, last, early, last, early}) Backtrack(lsn);
  EXPECT_THAT(Rows(), ElementsAre(Row{last, 2, 3}));
}

TEST_F(HistoryTimes, TwoBacktracksWithoutACommitBetweenThemLeaveTwoStates) {
  const uint64_t early = Write(1);
  const uint64_t middle = Write(2);
  const uint64_t last = Write(2);
  Backtrack(middle);
  Backtrack(early);
  EXPECT_THAT(Rows(), ElementsAre(Row{middle, 2, 3}, Row{last, 2, 5}));
}

TEST_F(HistoryTimes, HiddenEpochsAndTheirForksHaveTimes) {
  const uint64_t early = Write(1);
  Write(1);
  Restart();
  Write(1);
  Backtrack(early);
  const DatedHistory history = Read();
  const EpochNode& hidden = history.root.children.at(0).children.at(0);
  ASSERT_FALSE(hidden.visible_to.has_value());
  EXPECT_EQ(hidden.began_us, 3 * kSecond);
  EXPECT_EQ(hidden.forked_at_us, 2 * kSecond);
  EXPECT_TRUE(history.complete);
}

TEST_F(HistoryTimes, AnExpiredBranchIsNeitherListedNorLookedUp) {
  const uint64_t early = Write(1);
  Restart();
  retained_from_ = Write(1);
  Backtrack(early);
  EXPECT_EQ(Rows().size(), 1);
  retained_from_ = Write(1);
  asked_.clear();
  EXPECT_THAT(Rows(), IsEmpty());
  EXPECT_THAT(asked_, testing::Each(testing::AnyOf(testing::Le(early), testing::Gt(3'000))));
}

TEST_F(HistoryTimes, AFailedLookupLeavesTheTimesUnknownAndIsTheLast) {
  const uint64_t early = Write(1);
  const uint64_t last = Write(1);
  Backtrack(early);
  lookups_fail_ = true;
  EXPECT_FALSE(Read().complete);
  EXPECT_EQ(asked_.size(), 1);
  EXPECT_THAT(Rows(), ElementsAre(Row{last, 0, 0}));
}

TEST_F(HistoryTimes, OnlyTheNewestOfManyBranchesAreDated) {
  const uint64_t early = Write(1);
  uint64_t last = 0;
  for (int i = 0; i < 300; ++i) {
    last = Write(1);
    Backtrack(early);
  }
  const std::vector<Row> rows = Rows();
  ASSERT_EQ(rows.size(), 300);
  EXPECT_EQ(rows.front(), Row(last, seconds_[last], seconds_[last]));
  EXPECT_LT(asked_.size(), 200);
}

TEST_F(HistoryTimes, RandomBacktracksAgreeWithTheModel) {
  std::mt19937 random(1);
  Write(1);
  for (int step = 0; step < 60; ++step) {
    if (random() % 4 == 0) Restart();
    Write(static_cast<int>(random() % 3));
    const std::vector<Row> rows = Rows();
    const bool returns = !rows.empty() && random() % 2 == 0;
    const auto any = static_cast<ptrdiff_t>(random() % seconds_.size());
    Backtrack(returns ? std::get<0>(rows[random() % rows.size()])
                      : std::next(seconds_.begin(), any)->first);
    ASSERT_EQ(Rows(), ExpectedRows()) << "step " << step;
  }
}

}  // namespace
}  // namespace hexad::cli
