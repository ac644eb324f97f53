// The loops of `hexad bench write`: the plan of an open loop, commits that are counted at their Wth
// ack, and errors, which are never results.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/workload/ack_counter.h"
#include "bench/workload/rate_schedule.h"
#include "bench/workload/write_workload.h"
#include "tests/unit/idle_volume.h"

namespace hexad::workload {
namespace {

using std::chrono::microseconds;
using testing::HasSubstr;

TEST(RateSchedule, PlansStartsEvenlyAndWithoutDrift) {
  const RateSchedule schedule(3, Duration::Seconds(1'000'000'000), 0);
  EXPECT_EQ(schedule.planned(), 3'000'000'000u);
  EXPECT_EQ(schedule.StartOf(0), Duration());
  EXPECT_EQ(schedule.StartOf(1), Duration::Nanos(333'333'333));
  EXPECT_EQ(schedule.StartOf(2'999'999'997), Duration::Seconds(999'999'999));
}

TEST(RateSchedule, GoesOnForAWhileWhenItIsBehind) {
  const RateSchedule schedule(100, Duration::Seconds(10), 0);
  EXPECT_FALSE(schedule.IsOver(999, Duration::Seconds(11)));
  EXPECT_TRUE(schedule.IsOver(999, Duration::Seconds(12)));
  EXPECT_TRUE(schedule.IsOver(1'000, Duration::Seconds(9)));
}

TEST(RateSchedule, SaysWhenTheRateWasNotOffered) {
  const RateSchedule schedule(100, Duration::Seconds(10), 0);
  EXPECT_TRUE(schedule.Offered(1'000, Duration::Millis(9'990), false).held);
  EXPECT_FALSE(schedule.Offered(1'000, Duration::Seconds(11), false).held);
  EXPECT_TRUE(schedule.Offered(300, Duration::Millis(3'005), /*interrupted=*/true).held);
  const OfferedLoad behind = schedule.Offered(600, Duration::Seconds(12), false);
  EXPECT_FALSE(behind.held);
  EXPECT_EQ(behind.never_started, 400u);
  EXPECT_DOUBLE_EQ(behind.offered_per_s, 50);
}

AckLine LineAt(uint64_t lsn) {
  AckLine line;
  line.lsn = Lsn(lsn);
  return line;
}

TEST(AckCounter, CountsACommitWhenEnoughNodesHaveReachedIt) {
  const AckCounter::Time start;
  AckCounter counter(2);
  counter.Ordered(LineAt(10), start, start);
  counter.Ordered(LineAt(20), start, start);
  counter.Acked(NodeId("n1"), Lsn(10));
  counter.Acked(NodeId("n1"), Lsn(15));
  EXPECT_EQ(counter.Count(start + microseconds(100)), 0u) << "one node is one ack";
  counter.Acked(NodeId("n2"), Lsn(20));  // the first ack of 20 is the second of 10
  EXPECT_EQ(counter.Count(start + microseconds(200)), 1u);
  EXPECT_FALSE(counter.TakeResult().has_value()) << "not durable yet";
  counter.Durable(Lsn(20));
  EXPECT_EQ(counter.Count(start + microseconds(900)), 0u);
  EXPECT_EQ(counter.TakeResult().value_or(AckCounter::Commit()).micros, 200u);
  EXPECT_FALSE(counter.TakeResult().has_value()) << "20 is durable, but not counted";
}

// A 4/6 volume on which the test says what becomes of each commit. One thread uses it.
class ScriptedVolume : public unit::IdleVolume {
 public:
  absl::StatusOr<Lsn> Commit(compute::Mtr) override { return last_ = last_.Next(); }
  void OnDurable(Lsn lsn, DurableCallback done) override { script(lsn, std::move(done)); }
  bool ListenToAcks(const AckListener& listener) override {
    listener_ = listener;
    return true;
  }
  compute::VolumeStatus Status() const override {
    compute::VolumeStatus status;
    status.manifest.pages_per_pg = 64;
    status.manifest.pgs.emplace_back().members.resize(6);
    return status;
  }
  void AckBy(int nodes, Lsn lsn) const {
    for (int n = 1; n <= nodes; ++n) listener_({n, PgId(), NodeId(absl::StrCat("n", n)), lsn, {}});
  }

  std::function<void(Lsn, DurableCallback)> script;

 private:
  Lsn last_;
  AckListener listener_;
};

constexpr Duration kStall = Duration::Millis(200);

// The first commit takes kStall, and all others no time.
WriteResult RunWithAStall(uint64_t rate) {
  ScriptedVolume volume;
  compute::Volume::DurableCallback stalled;
  volume.script = [&stalled](Lsn lsn, compute::Volume::DurableCallback done) {
    if (lsn == Lsn(1)) {
      stalled = std::move(done);
    } else {
      done(absl::OkStatus());
    }
  };
  WriteOptions options{.depth = 1, .pages = 8, .count = 100, .rate = rate};
  options.progress_every = kStall;
  options.progress = [&stalled](const WriteProgress&) {
    if (stalled) std::exchange(stalled, nullptr)(absl::OkStatus());
  };
  return RunWriteWorkload(volume, options).value();
}

TEST(WriteLoop, AStallShowsInEveryCommitThatWasPlannedDuringIt) {
  const WriteResult open = RunWithAStall(/*rate=*/500);  // all 100 are planned within the stall
  EXPECT_GT(open.acked, 0u);
  EXPECT_GE(open.commit_us.Percentile(5'000), 95'000u);
  const WriteResult closed = RunWithAStall(/*rate=*/0);
  EXPECT_EQ(closed.acked, 100u);
  EXPECT_LE(closed.commit_us.sum(), static_cast<uint64_t>(closed.elapsed.micros()))
      << "a closed loop counts it once";
}

TEST(WriteLoop, FreesAPlaceAtTheCountedAckButWaitsForDurability) {
  ScriptedVolume volume;
  std::vector<compute::Volume::DurableCallback> waiting;
  volume.script = [&](Lsn lsn, compute::Volume::DurableCallback done) {
    volume.AckBy(2, lsn);
    waiting.push_back(std::move(done));
    if (waiting.size() < 10) return;  // ten are ordered, with two places in flight
    for (size_t i = 0; i < waiting.size(); ++i) {
      waiting[i](i < 7 ? absl::OkStatus() : absl::UnavailableError("no quorum"));
    }
  };
  const WriteResult result =
      RunWriteWorkload(volume, {.depth = 2, .pages = 8, .count = 10, .count_at = 2}).value();
  EXPECT_TRUE(result.unsafe());
  EXPECT_EQ(result.acked, 7u);
  EXPECT_EQ(result.commit_us.count(), 7u);
  EXPECT_EQ(result.unknown, 3u);
  EXPECT_FALSE(result.ended.ok());
  EXPECT_THAT(FormatJson(result), HasSubstr(R"("count_at":2,"unsafe":true)"));
}

TEST(WriteLoop, DurableCommitsWithoutTheirSixthAckAreNoResults) {
  ScriptedVolume volume;
  volume.script = [&volume](Lsn lsn, const compute::Volume::DurableCallback& done) {
    volume.AckBy(5, lsn);
    done(absl::OkStatus());
  };
  const WriteResult result =
      RunWriteWorkload(volume,
                       {.depth = 4, .pages = 8, .count_at = 6, .ack_timeout = Duration::Millis(50)})
          .value();
  EXPECT_FALSE(result.unsafe());
  EXPECT_EQ(result.acked, 0u);
  EXPECT_EQ(result.commit_us.count(), 0u);
  EXPECT_GT(result.unknown, 0u);
  EXPECT_THAT(std::string(result.ended.message()), HasSubstr("fewer than 6 nodes"));
}

TEST(WriteLoop, RefusesWhatCannotBeCounted) {
  ScriptedVolume volume;
  const auto refusal = [&volume](const WriteOptions& options) {
    return std::string(RunWriteWorkload(volume, options).status().message());
  };
  EXPECT_THAT(refusal({.pages = 8, .count_at = 7}), HasSubstr("has 6 copies"));
  EXPECT_THAT(refusal({.pages = 8, .count_at = 3, .ack_log = "acks"}), HasSubstr("no promise"));
  EXPECT_THAT(refusal({.pages = 65, .count_at = 5}), HasSubstr("one PG"));
}

}  // namespace
}  // namespace hexad::workload
