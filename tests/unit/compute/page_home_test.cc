// Which node serves a volume's reads, and how many are hedged, while nodes are slow, dead or behind.
#include "compute/core/reads/page_home.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "compute/core/page_reads.h"

namespace hexad::compute {
namespace {

// Members 0 and 3 are in zone a, 1 and 4 in b, 2 and 5 in c.
class PageHomeTest : public ::testing::Test {
 protected:
  static constexpr Lsn kVdl{5};
  static constexpr Duration kUsual = Duration::Micros(300);
  using Served = std::array<int, 6>;

  static quorum::Membership PgNumbered(uint64_t id) {
    quorum::Membership pg;
    pg.pg = PgId(id);
    pg.write = 4;
    for (uint64_t i = 0; i < 6; ++i) {
      const AzId az(std::string(1, static_cast<char>('a' + i % 3)));
      pg.members.push_back({NodeId("n" + std::to_string(i)), az, Incarnation(i + 1)});
    }
    return pg;
  }

  void Open(const std::string& zone) {
    reads_.emplace(1, AzId(zone));
    quorum::Manifest manifest;
    manifest.page_size = 4096;
    manifest.pgs = {pg_};
    for (const auto& member : pg_.members) sources().NodeUp(member.node, member.incarnation);
    sources().Begin({EpochId{1, 5}}, manifest, {std::vector<std::optional<Lsn>>(6, kVdl)});
  }
  PageSources& sources() { return reads_->sources(); }

  // One read after the other. Returns how many each member served.
  Served Read(int count) {
    Served served{};
    for (int i = 0; i < count; ++i) ++served.at(ReadOne());
    return served;
  }
  int ReadOne() {
    PageReads::Effects out;
    const uint64_t id =
        reads_->Start(*sources().QuestionFor(PageNo(3), kVdl, kVdl), true, now_, out);
    std::set<std::pair<Instant, int>> due;
    for (;;) {
      for (const auto& ask : std::exchange(out.asks, {})) {
        due.emplace(now_ + latency_(ask.member), ask.member);
      }
      const auto [at, member] = *due.begin();
      now_ = std::min(at, reads_->NextDeadline());
      if (now_ < at) {
        reads_->Tick(now_, out);
        continue;
      }
      const quorum::PageRead zeros{Lsn(), kVdl, {}, 0, quorum::PageForm::kZeros};
      reads_->Answered(id, {member, zeros}, now_, out);
      return member;
    }
  }
  int FindHome() {
    const Served served = Read(100);
    return static_cast<int>(std::ranges::max_element(served) - served.begin());
  }
  void SlowDown(int slow, Duration latency) {
    latency_ = [=](int member) { return member == slow ? latency : kUsual; };
  }

  const quorum::Membership pg_ = PgNumbered(7);
  std::optional<PageReads> reads_;
  Instant now_{1'000'000'000};
  std::function<Duration(int)> latency_ = [](int) { return kUsual; };
};

TEST_F(PageHomeTest, IsInTheReadersZoneEvenIfAnotherIsALittleFaster) {
  Open("b");
  latency_ = [](int member) { return member % 3 == 1 ? kUsual * 2 : kUsual; };
  const int home = FindHome();
  EXPECT_EQ(home % 3, 1);
  EXPECT_GT(Read(10'000)[home], 9'800);
}

TEST_F(PageHomeTest, TheNodesOfAZoneShareThePgs) {
  int at_first = 0;
  for (uint64_t id = 1; id <= 200; ++id) {
    at_first += PageHome(PgNumbered(id), AzId("a")).IsFirstChoice(0) ? 1 : 0;
  }
  EXPECT_NEAR(at_first, 100, 25);
}

TEST_F(PageHomeTest, AReaderWithoutAZoneFindsTheNearest) {
  for (const int near : {0, 1, 2}) {
    Open("");
    latency_ = [near](int member) { return member % 3 == near ? kUsual : kUsual * 3; };
    Read(1000);
    EXPECT_EQ(FindHome() % 3, near);
  }
}

TEST_F(PageHomeTest, AZoneWithoutMembersGetsTheFastest) {
  Open("elsewhere");
  latency_ = [](int member) { return member == 4 ? kUsual : kUsual * 3; };
  EXPECT_EQ(FindHome(), 4);
}

TEST_F(PageHomeTest, ALongTailCausesFewHedgesAndDoesNotMoveIt) {
  Open("");
  Prng prng(3);
  latency_ = [&](int) {
    return kUsual * static_cast<int64_t>(1 + prng.Below(prng.OneIn(20) ? 60 : 3));
  };
  Read(20'000);
  EXPECT_LT(reads_->hedged(), 200U);
  EXPECT_GT(reads_->from_home(), 19'000U);
}

TEST_F(PageHomeTest, AHungHomeDelaysFewReadsAndGetsThemBack) {
  Open("a");
  const int home = FindHome();
  SlowDown(home, Duration::Seconds(100));
  const Instant began = now_;
  EXPECT_GT(Read(10'000)[(home + 3) % 6], 9'800);
  EXPECT_LT(now_ - began, kUsual * 10'500);
  SlowDown(home, kUsual);
  now_ = now_ + PageHome::kLongestPause;
  EXPECT_EQ(FindHome(), home);
}

TEST_F(PageHomeTest, ASlowHomeIsLeftAfterASecondEvenIfNoHedgeOvertakesIt) {
  Open("a");
  Read(2000);
  const int home = FindHome();
  for (int i = 0; i < 100; ++i) sources().hedge_delay().Observe(Duration::Seconds(1), now_);
  SlowDown(home, Duration::Millis(5));
  EXPECT_GT(Read(100)[home], 90);
  Read(200);
  EXPECT_EQ(FindHome(), (home + 3) % 6);
  SlowDown(home, kUsual);
  Read(10'000);
  EXPECT_EQ(FindHome(), home);
}

TEST(HedgeDelay, ForgetsAStallWithinMinutesEvenIfReadsAreRare) {
  HedgeDelay delay;
  Instant now(1);
  for (int i = 0; i < 100; ++i) delay.Observe(Duration::Seconds(1), now);
  EXPECT_EQ(delay.value(), quorum::SegmentSelector::kMaxHedge);
  for (int i = 0; i < 100; ++i) delay.Observe(Duration(), now = now + Duration::Seconds(1));
  EXPECT_EQ(delay.value(), quorum::SegmentSelector::kMinHedge);
}

TEST_F(PageHomeTest, AHomeThatIsBehindOrDownIsNotAsked) {
  Open("a");
  const int home = FindHome();
  quorum::SegmentSelector& selector = sources().Find(pg_.pg)->selector;
  selector.SetScl(home, kVdl.Prev());
  EXPECT_EQ(Read(1000)[home], 0);
  selector.SetScl(home, kVdl);
  EXPECT_EQ(FindHome(), home);
  sources().NodeDown(pg_.members[home].node);
  EXPECT_EQ(FindHome(), (home + 3) % 6);
}

}  // namespace
}  // namespace hexad::compute
