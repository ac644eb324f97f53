#include "compute/failover/core/read_gate.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "quorum/base/prng.h"

namespace hexad::compute {
namespace {

constexpr Duration kGateMaxLag = Duration::Seconds(30);
constexpr Duration kGateStep = Duration::Millis(100);

// A volume with commits and backtracks, and a replica whose segment and surveys fail independently.
class GateWorld {
 public:
  explicit GateWorld(uint64_t seed) : prng_(seed) {}

  void Step(bool faults) {
    now_ = now_ + kGateStep;
    if (faults && prng_.OneIn(400)) segment_stalls_ = !segment_stalls_;
    if (faults && prng_.OneIn(400)) surveys_fail_ = !surveys_fail_;
    if (!faults) segment_stalls_ = surveys_fail_ = false;
    ChangeVolume(faults);
    // A stalled segment still responds, so its follower reports no lag.
    if (!segment_stalls_ && (!faults || prng_.OneIn(3))) own_ = states_.back().position;
    StepSurvey();
    gate_.Observe(own_, Duration(), now_);
  }

  bool Serves() const { return gate_.Check(announcements_, now_) == ReadGate::Verdict::kServing; }
  bool HasUndoneRows() const { return own_.epoch < announced_epoch_; }
  bool LagsTooMuch() const {
    const auto missing = std::ranges::upper_bound(states_, own_, {}, &State::position);
    return missing != states_.end() && now_ - missing->since > kGateMaxLag;
  }

 private:
  struct State {
    ReadGate::Position position;
    Instant since;
  };

  void ChangeVolume(bool faults) {
    ReadGate::Position next = states_.back().position;
    if (next.epoch != announced_epoch_ && prng_.OneIn(2)) {
      announced_epoch_ = next.epoch;
      ++announcements_;
    }
    if (faults && prng_.OneIn(200)) {
      next = {{next.epoch.number + 1, 0}, Lsn(prng_.Below(next.vdl.value() + 1))};
    } else {
      next.vdl = Lsn(++last_lsn_);
    }
    states_.push_back({next, now_});
  }

  void StepSurvey() {
    if (!survey_ && gate_.WantsSurvey(announcements_, now_)) {
      survey_ = ReadGate::SurveyStart{announcements_, now_};
      found_ = surveys_fail_ ? std::nullopt : std::optional(states_.back().position);
    } else if (survey_ && prng_.OneIn(4)) {
      gate_.Surveyed(*survey_, found_, now_);
      survey_.reset();
    }
  }

  Prng prng_;
  Instant now_;
  ReadGate gate_{kGateMaxLag};
  std::vector<State> states_ = {State()};
  uint64_t last_lsn_ = 0;
  EpochId announced_epoch_;
  uint64_t announcements_ = 0;
  ReadGate::Position own_;
  bool segment_stalls_ = false;
  bool surveys_fail_ = false;
  std::optional<ReadGate::SurveyStart> survey_;
  std::optional<ReadGate::Position> found_;
};

TEST(ReadGateTest, NeverServesUndoneOrOldRows) {
  int undone = 0;
  int lagging = 0;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    GateWorld world(seed);
    for (int step = 0; step < 4'000; ++step) {
      world.Step(/*faults=*/true);
      undone += world.HasUndoneRows() ? 1 : 0;
      lagging += world.LagsTooMuch() ? 1 : 0;
      ASSERT_FALSE(world.Serves() && world.HasUndoneRows()) << "seed " << seed;
      ASSERT_FALSE(world.Serves() && world.LagsTooMuch()) << "seed " << seed;
    }
    for (int step = 0; step < 200; ++step) world.Step(/*faults=*/false);
    ASSERT_TRUE(world.Serves()) << "seed " << seed;
  }
  EXPECT_GT(undone, 0);
  EXPECT_GT(lagging, 0);
}

TEST(ReadGateTest, ReportsTheFollowersLagUntilASurveyIsOverdue) {
  const ReadGate::Position position{{1, 0}, Lsn(7)};
  const auto at = [](int seconds) { return Instant() + Duration::Seconds(seconds); };
  ReadGate gate(kGateMaxLag);
  gate.Observe(position, Duration(), at(0));
  EXPECT_FALSE(gate.Lag(at(0)).has_value());
  gate.Surveyed({0, at(0)}, position, at(0));
  gate.Observe(position, Duration::Millis(3), at(4));
  EXPECT_EQ(gate.Lag(at(4))->millis(), 3);
  gate.Observe(position, Duration(), at(20));
  EXPECT_EQ(gate.Lag(at(20))->millis(), 20'000);
  EXPECT_EQ(gate.Check(0, at(30)), ReadGate::Verdict::kServing);
  EXPECT_EQ(gate.Check(1, at(30)), ReadGate::Verdict::kAwaitsBacktrack);
  EXPECT_EQ(gate.Check(0, at(31)), ReadGate::Verdict::kLagging);
}

}  // namespace
}  // namespace hexad::compute
