// Clients that come again as soon as their commit is durable: how many of them travel together.
// The writer is the real one; time and the nodes are the test's.
#include <gtest/gtest.h>

#include <algorithm>

#include "gmock/gmock.h"
#include "quorum/base/prng.h"
#include "quorum/writer/volume_writer.h"
#include "tests/model/writer_world.h"

namespace hexad::quorum {
namespace {

using model::Of;
using model::WriterWorld;

constexpr Duration kThere = Duration::Micros(500);  // from sealing to the nodes' fsync, and back

struct Clients {
  int count = 0;
  Duration think;
  bool random = false;  // they think for between nothing and twice as long
  Duration turn = {};   // one after the other, each writes for so long before it commits
  std::optional<Duration> reads = {};  // so far into its turn, what those before it have committed
  int records = 1;                     // of an MTR, at most
};

class ClosedLoop {
 public:
  ClosedLoop(Duration longest_wait, const Clients& clients)
      : world_(With(longest_wait)), clients_(clients) {
    world_.BeginAll();
    // They start one after the other, so the first one leaves alone.
    for (int i = 0; i < clients.count; ++i) back_.push_back(world_.now + Duration::Micros(10 * i));
  }

  // MTRs that became durable within `duration`.
  int Run(Duration duration) {
    const Instant end = world_.now + duration;
    while (world_.now < end) Next();
    return durable_;
  }
  int boxcars() const { return boxcars_; }

 private:
  static WriterOptions With(Duration longest_wait) {
    WriterOptions options;
    options.longest_wait = longest_wait;
    options.heartbeat = options.announce_after = Duration::Seconds(1000);
    return options;
  }

  void Next() {
    const Instant client = WhoIsNext();
    const Instant nodes = arriving_.empty() ? Instant::Never() : arriving_.front();
    world_.now = std::min({client, nodes, world_.writer.NextDeadline()});
    if (world_.now == client) {
      GoOn();
    } else if (world_.now == nodes) {
      arriving_.pop_front();
      for (int n = 1; n <= 6; ++n) {
        const std::string name = "n" + std::to_string(n);
        world_.Handle(name);
        See(world_.Hear(name));
      }
    } else {
      See(world_.Tick());
    }
  }

  // Of those who come again, the first one reads or commits then.
  Instant WhoIsNext() const {
    if (back_.empty()) return Instant::Never();
    const Instant begins = std::max(back_.front(), last_commit_);
    if (!clients_.reads.has_value()) return begins + clients_.turn;
    if (!read_at_.has_value()) return begins + *clients_.reads;
    if (waits()) return Instant::Never();
    return std::max(*read_at_, durable_at_) + (clients_.turn - *clients_.reads);
  }
  bool waits() const { return !ordered_.empty(); }

  void GoOn() {
    if (clients_.reads.has_value() && !read_at_.has_value()) {
      read_at_ = world_.now;
      if (waits()) See(world_.Step(LineStands{}));
      return;
    }
    read_at_.reset();
    back_.pop_front();
    last_commit_ = world_.now;
    const auto come = [this](Instant back) { return back <= world_.now; };
    const auto behind = static_cast<size_t>(std::ranges::count_if(back_, come));
    const std::vector<PageChange> changes(1 + prng_.Below(static_cast<uint64_t>(clients_.records)),
                                          PageChange{PageNo(1), RecordKind::kNop, Lsn(), {}});
    See(world_.Step(SubmitMtr{1, changes, CommitTime(1), clients_.turn > Duration() ? behind : 0}));
  }

  void See(const std::vector<WriterEffect>& effects) {
    for (const auto& [node, append] : model::Sent<Append>(effects)) {
      if (node != "n1" || append.boxcar.empty()) continue;
      arriving_.push_back(world_.now + kThere + kThere);
      ++boxcars_;
    }
    for (const MtrIssued& issued : Of<MtrIssued>(effects)) ordered_.push_back(issued.commit_lsn);
    for (const VdlMoved& moved : Of<VdlMoved>(effects)) {
      for (; !ordered_.empty() && ordered_.front() <= moved.vdl; ordered_.pop_front()) {
        ++durable_;
        durable_at_ = world_.now;
        back_.push_back(world_.now + Think());
      }
      std::ranges::sort(back_);
    }
  }

  Duration Think() {
    if (!clients_.random) return clients_.think;
    const auto nanos = static_cast<uint64_t>(clients_.think.nanos());
    return Duration::Nanos(static_cast<int64_t>(prng_.Below(2 * nanos)));
  }

  WriterWorld world_;
  const Clients clients_;
  Prng prng_{1};
  std::deque<Instant> back_;        // when a client submits again
  std::deque<Instant> arriving_;    // when a boxcar's answers are here
  std::deque<Lsn> ordered_;         // and not durable
  Instant durable_at_;              // the last one that is
  std::optional<Instant> read_at_;  // by whose turn it is
  Instant last_commit_;
  int durable_ = 0;
  int boxcars_ = 0;
};

// Without waiting, 16 clients are two halves for ever: one half waits while the other is under way.
TEST(ClosedLoop, ThePacerBringsTheHalvesTogether) {
  const auto run = [](Duration longest_wait) {
    return ClosedLoop(longest_wait, {16, Duration::Micros(50)}).Run(Duration::Millis(200));
  };
  const int without = run(Duration());
  const int with = run(Duration::Millis(10));
  EXPECT_NEAR(without, 200 * 8, 40);
  EXPECT_GT(with, without * 17 / 10);
}

TEST(ClosedLoop, ThePacerCountsTheClientsOfGroupedWrites) {
  WriterWorld world{WriterOptions()};
  world.BeginAll();
  const std::vector<PageChange> changes = {{PageNo(1), RecordKind::kNop, Lsn(), {}}};
  const auto leaves_at_once = [&](size_t clients) {
    return !model::Sent<Append>(world.Step(SubmitMtr{1, changes, CommitTime(1), 0, clients}))
                .empty();
  };
  EXPECT_TRUE(leaves_at_once(16));
  world.now = world.now + kThere;
  for (const char* name : {"n1", "n2", "n3", "n4", "n5", "n6"}) {
    world.Handle(name);
    world.Hear(name);
  }
  EXPECT_FALSE(leaves_at_once(1));
  EXPECT_TRUE(leaves_at_once(15));
}

// Clients that think for longer than the pacer would wait lose next to nothing to it.
TEST(ClosedLoop, ThePacerCostsSlowClientsNothing) {
  const auto run = [](Duration longest_wait) {
    return ClosedLoop(longest_wait, {16, Duration::Micros(700)}).Run(Duration::Millis(200));
  };
  EXPECT_GE(run(Duration::Millis(10)), run(Duration()) * 97 / 100);
}

// Clients that come at any time fill the next boxcar by themselves.
TEST(ClosedLoop, ThePacerCostsClientsWithoutARhythmLittle) {
  for (const int64_t think_us : {1'000, 3'000}) {
    const auto run = [&](Duration longest_wait) {
      return ClosedLoop(longest_wait, {64, Duration::Micros(think_us), /*random=*/true})
          .Run(Duration::Millis(500));
    };
    EXPECT_GE(run(Duration::Millis(10)), run(Duration()) * 96 / 100) << think_us;
  }
}

// Who is answered sooner only joins the end of the line: as many commits, in fewer boxcars.
TEST(ClosedLoop, ThoseWhoWriteInTurnTravelTogether) {
  const auto run = [](Duration longest_wait) {
    ClosedLoop loop(longest_wait,
                    {.count = 16, .think = Duration::Micros(50), .turn = Duration::Micros(300)});
    const int durable = loop.Run(Duration::Seconds(1));  // the last boxcar's 16 count for little
    return std::pair(durable, loop.boxcars());
  };
  const auto [durable_without, boxcars_without] = run(Duration());
  const auto [durable, boxcars] = run(Duration::Millis(10));
  EXPECT_GE(durable, durable_without * 98 / 100);
  EXPECT_LT(2 * boxcars, boxcars_without);
}

// A round of 1 ms needs 20 of them to keep the writer busy: all others can travel together.
TEST(ClosedLoop, ThoseWhoAreAnsweredAreCountedInALineThatHasJustEnded) {
  ClosedLoop loop(Duration::Millis(10),
                  {.count = 64, .think = Duration::Micros(10), .turn = Duration::Micros(50)});
  const int durable = loop.Run(Duration::Millis(300));
  EXPECT_GE(durable, 300 * 20 * 95 / 100);
  EXPECT_GE(durable / loop.boxcars(), 38);
}

// Who has read the newest rows waits in its turn until they are durable, and with it all others.
TEST(ClosedLoop, ALineThatWaitsForTheLogIsNotWaitedFor) {
  const auto run = [](Duration longest_wait) {
    return ClosedLoop(longest_wait, {.count = 16,
                                     .think = Duration::Micros(50),
                                     .turn = Duration::Micros(300),
                                     .reads = Duration()})
        .Run(Duration::Millis(300));
  };
  EXPECT_GE(run(Duration::Millis(10)), run(Duration()) * 98 / 100);
}

// Without the wait, what came before is durable when it is read, and nobody waits at all.
TEST(ClosedLoop, ALineThatReadsLateInItsTurnIsSoonNotWaitedFor) {
  for (const auto& [before_us, after_us] : {std::pair(1000, 300), {1500, 500}, {500, 500}}) {
    const auto run = [before = Duration::Micros(before_us),
                      after = Duration::Micros(after_us)](Duration longest_wait) {
      return ClosedLoop(longest_wait, {.count = 16,
                                       .think = Duration::Micros(50),
                                       .turn = before + after,
                                       .reads = before})
          .Run(Duration::Seconds(1));
    };
    EXPECT_GE(run(Duration::Millis(10)), run(Duration()) * 95 / 100) << before_us;
  }
}

// A few who write in turn would wait for each other.
TEST(ClosedLoop, AShortLineIsNotWaitedFor) {
  const auto run = [](Duration longest_wait) {
    return ClosedLoop(longest_wait,
                      {.count = 3, .think = Duration::Micros(50), .turn = Duration::Micros(300)})
        .Run(Duration::Millis(300));
  };
  EXPECT_GE(run(Duration::Millis(10)), run(Duration()) * 97 / 100);
}

TEST(ClosedLoop, OneClientAloneIsNeverHeldBack) {
  for (const int records : {1, 6}) {
    const auto run = [records](Duration longest_wait) {
      return ClosedLoop(longest_wait,
                        {.count = 1, .think = Duration::Micros(50), .records = records})
          .Run(Duration::Millis(200));
    };
    EXPECT_EQ(run(Duration::Millis(10)), run(Duration())) << records;
  }
}

}  // namespace
}  // namespace hexad::quorum
