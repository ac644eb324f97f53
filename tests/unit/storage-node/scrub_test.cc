// The scrub on a few nodes that talk to each other: what it finds, whom it believes, what it puts
// where, and what it leaves alone.
#include "storage-node/core/scrub.h"

#include <array>

#include "storage-node/log/meta_keys.h"
#include "storage-node/work/scrub_runner.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

constexpr uint64_t kRecords = 40;
const PageNo kPage{1};

struct Member : NodeUnderTest {
  explicit Member(size_t index) {
    options.node = roster[index].node;
    options.az = roster[index].az;
    options.incarnation = roster[index].incarnation;
    EXPECT_TRUE(Start().ok());
  }
  // One page with kRecords records, all durable.
  void Write() {
    Open();
    Ask(Append(Box(Epoch(1), Lsn(1), kRecords, Lsn(), kPage)));
  }
  void CoalesceWith(Lsn floor) {
    Ask(Tell(Epoch(1), Lsn(kRecords), floor));
    Tick();
    RunCoalesce();
    Scrubs(floor);
  }
  // From now on, on what is on the disk.
  void Scrubs(Lsn floor) {
    options.scrub_pages = 4;
    store.Sync();
    ASSERT_TRUE(Start().ok());
    Ask(Tell(Epoch(1), Lsn(kRecords), floor));
  }
  // How the page begins: "lsn 38".
  absl::StatusOr<std::string> PageAt(uint64_t read_point) {
    auto read = Read(ReadOf(Epoch(1), kPage, Lsn(read_point), Lsn(read_point)));
    if (!read.ok()) return read.status();
    return std::string(read->page.view().substr(0, 6));
  }
};

// Members of one PG: the first one scrubs. Those that were not made do not answer.
struct Cluster {
  std::vector<std::unique_ptr<Member>> nodes;
  std::map<NodeId, int> asked;
  std::vector<Lsn> asked_at;
  std::function<void(quorum::ScrubFill&)> forge = [](quorum::ScrubFill&) {};

  explicit Cluster(size_t count, Lsn floor = Lsn(20)) {
    for (size_t i = 0; i < count; ++i) {
      nodes.push_back(std::make_unique<Member>(i));
      nodes.back()->Write();
      nodes.back()->CoalesceWith(floor);
    }
  }
  Member& scrubbing() { return *nodes.front(); }
  const ScrubProgress& progress() { return scrubbing().core->scrub(); }

  // Until the scrub rests, having checked every page once.
  void Round() {
    const uint64_t rounds = progress().rounds;
    for (int tick = 0; tick < 20 && progress().rounds == rounds; ++tick) Turn();
    EXPECT_EQ(progress().rounds, rounds + 1);
  }
  void Turn() {
    scrubbing().now = scrubbing().now + Duration::Seconds(1);
    CarryOut(scrubbing().Step(storage_node::Tick{}));
  }
  void RestartDaily() {
    scrubbing().options.scrub_period = Duration::Seconds(86'400);
    scrubbing().Scrubs(Lsn(20));
  }
  // The pages checked in one turn after so many seconds.
  uint64_t PagesAfter(int64_t seconds) {
    const uint64_t before = progress().pages;
    scrubbing().now = scrubbing().now + Duration::Seconds(seconds);
    CarryOut(scrubbing().Do(storage_node::Tick{}));
    return progress().pages - before;
  }
  void CarryOut(std::vector<NodeEffect> effects) {
    for (NodeEffect& effect : effects) {
      if (const auto* own = std::get_if<ScrubOwn>(&effect)) {
        Scrubbed scrubbed{own->question, {}, RunScrub(scrubbing().store, own->plan).value()};
        CarryOut(scrubbing().Step(scrubbed));
      } else if (const auto* ask = std::get_if<ScrubPeer>(&effect)) {
        ++asked[ask->peer];
        asked_at.push_back(ask->ask.at);
        CarryOut(scrubbing().Step(Answer(*ask)));
      } else if (const auto* repair = std::get_if<Repair>(&effect)) {
        CarryOut(scrubbing().Step(
            Repaired{scrubbing().store.Write({&repair->batch}, Durability::kOrdered)}));
      }
    }
  }
  Scrubbed Answer(const ScrubPeer& ask) {
    Scrubbed scrubbed{ask.question, ask.peer, std::nullopt};
    for (const auto& node : nodes) {
      if (node->options.node != ask.peer) continue;
      for (const NodeEffect& effect : node->Step(ScrubAsked{CallId(5), ask.ask})) {
        const auto* serve = std::get_if<ServeScrub>(&effect);
        if (serve == nullptr) continue;
        auto fill = RunScrub(node->store, serve->plan);
        if (!fill.ok()) continue;
        forge(*fill);
        scrubbed.fill = *std::move(fill);
      }
    }
    return scrubbed;
  }
  void DamageEverything(Member& member) {
    for (const VersionPlace& place : member.store.VersionPlaces()) {
      ASSERT_TRUE(member.store.CorruptVersion(place.pg, place.page, place.timeline, place.lsn));
    }
  }
};

TEST(Scrub, OfWhatIsWholeAsksOnePeerAndWritesNothing) {
  Cluster cluster(6);
  cluster.Round();
  EXPECT_EQ(cluster.progress().pages, 2u);  // page 0 was never written
  EXPECT_EQ(cluster.progress().damaged + cluster.progress().different, 0u);
  EXPECT_EQ(cluster.asked.size(), 1u);
}

TEST(Scrub, RunsOncePerPeriodAndAfterAFailedRead) {
  Cluster cluster(6);
  cluster.RestartDaily();
  cluster.Round();
  EXPECT_EQ(cluster.PagesAfter(86'000), 0u);
  EXPECT_EQ(cluster.PagesAfter(400), 2u);
  cluster.Round();
  cluster.scrubbing().Do(PageUnreadable{cluster.scrubbing().To(Epoch(1)), kPage});
  EXPECT_EQ(cluster.PagesAfter(1), 2u);
}

TEST(Scrub, RepeatsARoundDuringWhichAReadFailed) {
  Cluster cluster(6);
  cluster.RestartDaily();
  ASSERT_EQ(cluster.PagesAfter(1), 2u);
  cluster.scrubbing().Do(PageUnreadable{cluster.scrubbing().To(Epoch(1)), kPage});
  cluster.Round();
  EXPECT_EQ(cluster.PagesAfter(60), 2u);
}

TEST(Scrub, RepeatsARoundWithoutPeersWithBackoff) {
  Cluster cluster(1);
  cluster.RestartDaily();
  for (const int64_t seconds : {60, 120, 240}) {
    cluster.Round();
    EXPECT_EQ(cluster.PagesAfter(seconds - 1), 0u);
    EXPECT_EQ(cluster.PagesAfter(1), 2u);
  }
}

TEST(Scrub, ContinuesAtItsCursorAfterARestart) {
  Cluster cluster(6);
  Member& node = cluster.scrubbing();
  node.options.scrub_pages = 1;
  ASSERT_TRUE(node.Start().ok());
  ASSERT_EQ(cluster.PagesAfter(1), 1u);
  ASSERT_EQ(cluster.PagesAfter(300), 1u);
  cluster.RestartDaily();
  EXPECT_EQ(cluster.PagesAfter(1), 1u) << "only the second page";
  EXPECT_EQ(cluster.PagesAfter(1), 0u);
  cluster.RestartDaily();
  EXPECT_EQ(cluster.PagesAfter(1), 2u) << "the end of the round removed the cursor";
}

TEST(Scrub, StartsOverIfItsCursorIsUnreadable) {
  Cluster cluster(6);
  StoreBatch batch;
  batch.ops.emplace_back(PutMeta{std::string(kScrubCursorKey), "truncated"});
  ASSERT_TRUE(cluster.scrubbing().store.Write({&batch}, Durability::kSynced).ok());
  cluster.RestartDaily();
  EXPECT_EQ(cluster.PagesAfter(1), 2u);
}

// Pages with a long past, or a busy machine, make a turn long: the next one comes so much later.
TEST(Scrub, RestsLongAfterALongTurn) {
  Cluster cluster(6);
  Member& node = cluster.scrubbing();
  const auto tick_after = [&](Duration wait) {
    node.now = node.now + wait;
    return node.Step(storage_node::Tick{});
  };
  uint64_t question = 0;
  for (const NodeEffect& effect : tick_after(Duration::Seconds(1))) {
    if (const auto* own = std::get_if<ScrubOwn>(&effect)) question = own->question;
  }
  ASSERT_NE(question, 0u);
  node.now = node.now + Duration::Millis(100);
  node.Step(Scrubbed{question, {}, std::nullopt});
  tick_after(Duration::Millis(4'800));
  EXPECT_EQ(cluster.progress().rounds, 0u) << "it goes on before 49 times the turn is over";
  tick_after(Duration::Millis(200));
  EXPECT_EQ(cluster.progress().rounds, 1u) << "there were no more pages";

  for (const NodeEffect& effect : tick_after(Duration::Seconds(2))) {
    if (const auto* own = std::get_if<ScrubOwn>(&effect)) question = own->question;
  }
  node.now = node.now + Duration::Seconds(3600);
  node.Step(Scrubbed{question, {}, std::nullopt});
  tick_after(Duration::Seconds(61));
  EXPECT_EQ(cluster.progress().rounds, 2u) << "an hour was no work, but a wait";
}

TEST(Scrub, RestsLongerWhileLogArrives) {
  Cluster cluster(6);
  Member& node = cluster.scrubbing();
  // A turn of 100 ms, then the time until the next one begins.
  const auto rest_after = [&](const quorum::SegmentRequest& request) {
    node.now = node.now + Duration::Seconds(10);
    uint64_t question = 0;
    for (const NodeEffect& effect : node.Step(storage_node::Tick{})) {
      if (const auto* own = std::get_if<ScrubOwn>(&effect)) question = own->question;
    }
    EXPECT_NE(question, 0u);
    node.Ask(request);
    node.now = node.now + Duration::Millis(100);
    node.Step(Scrubbed{question, {}, std::nullopt});
    const Instant ended = node.now;
    for (const uint64_t rounds = cluster.progress().rounds; cluster.progress().rounds == rounds;) {
      node.now = node.now + Duration::Millis(100);
      node.Step(storage_node::Tick{});
    }
    return node.now - ended;
  };
  EXPECT_EQ(rest_after(node.Append(node.Box(Epoch(1), Lsn(kRecords + 1), 1, Lsn(kRecords), kPage))),
            Duration::Millis(19'900));
  EXPECT_EQ(rest_after(node.Tell(Epoch(1), Lsn(kRecords), Lsn(20))), Duration::Millis(4'900))
      << "a heartbeat is no load";
}

TEST(Scrub, LeavesTheHotLogOutWhileLogArrives) {
  Cluster cluster(6);
  Member& node = cluster.scrubbing();
  const auto hot_records_of_a_round = [&] {
    node.now = node.now + Duration::Seconds(1);
    std::vector<NodeEffect> effects = node.Step(storage_node::Tick{});
    std::optional<size_t> records;
    for (const NodeEffect& effect : effects) {
      const auto* own = std::get_if<ScrubOwn>(&effect);
      if (own != nullptr) records = own->plan.pages.at(kPage.value()).hot.size();
    }
    cluster.CarryOut(std::move(effects));
    cluster.Turn();  // finds no more pages
    return records;
  };
  for (const auto& member : cluster.nodes) {
    member->options.coalesce_at_bytes = 1 << 20;  // what follows stays hot
    member->Scrubs(Lsn(20));
    member->Ask(member->Append(member->Box(Epoch(1), Lsn(kRecords + 1), 3, Lsn(kRecords), kPage)));
    member->Ask(member->Tell(Epoch(1), Lsn(kRecords + 3), Lsn(20)));
  }
  cluster.DamageEverything(node);
  EXPECT_EQ(hot_records_of_a_round(), 0u);
  EXPECT_EQ(cluster.progress().repaired, 1u) << "what is stored is checked all the same";
  EXPECT_EQ(cluster.asked_at.back(), Lsn(kRecords + 3)) << "but judged and mended at the VDL";
  EXPECT_EQ(hot_records_of_a_round(), 3u) << "at rest";
}

TEST(Scrub, PutsAPeersVersionsInThePlaceOfDamagedOnes) {
  Cluster cluster(6);
  Member& node = cluster.scrubbing();
  std::map<uint64_t, std::string> before;
  for (uint64_t at = 20; at <= kRecords; ++at) before[at] = node.PageAt(at).value();
  cluster.DamageEverything(node);
  ASSERT_FALSE(node.PageAt(kRecords).ok());
  cluster.Round();
  EXPECT_EQ(cluster.progress().damaged, 1u);
  EXPECT_EQ(cluster.progress().repaired, 1u);
  EXPECT_EQ(cluster.progress().unrepaired, 0u);
  for (const auto& [at, page] : before) EXPECT_EQ(node.PageAt(at).value(), page) << at;
  ASSERT_TRUE(node.Start().ok());
  EXPECT_EQ(node.PageAt(20).value(), before.at(20)) << "after a restart";
}

// Read points in the past need them, a read of today does not.
TEST(Scrub, ReportsDamageUntilItIsRepaired) {
  Cluster cluster(2);
  Member& node = cluster.scrubbing();
  const auto damage_after_a_round = [&] {
    cluster.Round();
    return node.core->Copies({node.pg, TimelineId()}, node.now).value().copies.at(0).damage;
  };
  cluster.DamageEverything(node);
  cluster.forge = [](quorum::ScrubFill& fill) { fill.digests.clear(); };
  EXPECT_EQ(damage_after_a_round(), quorum::CopyDamage::kPages);
  cluster.forge = [](quorum::ScrubFill&) {};
  EXPECT_EQ(damage_after_a_round(), quorum::CopyDamage::kNone);
}

TEST(Scrub, FindsDamageBelowTheNewestImage) {
  Cluster cluster(6);
  Member& node = cluster.scrubbing();
  const PutVersion image{node.pg,
                         kPage,
                         node.timeline,
                         Lsn(kRecords),
                         VersionKind::kImage,
                         std::string(kTestPageSize, 'i')};
  for (const auto& member : cluster.nodes) {
    const StoreBatch batch{{image}};
    ASSERT_TRUE(member->store.Write({&batch}, Durability::kSynced).ok());
  }
  ASSERT_TRUE(node.store.CorruptVersion(node.pg, kPage, node.timeline,
                                        node.store.VersionPlaces().front().lsn));
  ASSERT_TRUE(node.PageAt(kRecords).ok());
  ASSERT_FALSE(node.PageAt(kRecords - 1).ok());
  cluster.Round();
  EXPECT_EQ(cluster.progress().repaired, 1u);
  EXPECT_TRUE(node.PageAt(kRecords - 1).ok());
}

struct Different : testing::Test {
  static void Falsify(Member& node) {
    const PutVersion wrong{node.pg,
                           kPage,
                           node.timeline,
                           Lsn(kRecords),
                           VersionKind::kImage,
                           std::string(kTestPageSize, 'x')};
    const StoreBatch batch{{wrong}};
    ASSERT_TRUE(node.store.Write({&batch}, Durability::kSynced).ok());
  }
};

TEST_F(Different, WhatMostHaveReplacesIt) {
  Cluster cluster(3);
  Falsify(cluster.scrubbing());
  cluster.Round();
  EXPECT_EQ(cluster.progress().different, 1u);
  EXPECT_EQ(cluster.progress().repaired, 1u);
  EXPECT_EQ(cluster.scrubbing().PageAt(kRecords).value(),
            cluster.nodes[1]->PageAt(kRecords).value());
}

TEST_F(Different, OneAgainstOneIsCountedAndLeftAlone) {
  Cluster cluster(2);
  Falsify(cluster.scrubbing());
  cluster.Round();
  EXPECT_EQ(cluster.progress().unrepaired, 1u);
  EXPECT_EQ(cluster.progress().repaired, 0u);
  EXPECT_EQ(cluster.scrubbing().PageAt(kRecords).value(), "xxxxxx");
}

TEST_F(Different, ThePeerThatStandsAloneIsNotBelieved) {
  Cluster cluster(3);
  const std::string right = cluster.scrubbing().PageAt(kRecords).value();
  Falsify(*cluster.nodes[1]);
  for (int round = 0; round < 8; ++round) cluster.Round();
  EXPECT_EQ(cluster.progress().repaired, 0u);
  EXPECT_EQ(cluster.scrubbing().PageAt(kRecords).value(), right);
}

// Its page store lacks what this one has already let go of in the hot log.
TEST(Scrub, APeerThatHasCoalescedLessGivesNothing) {
  Cluster cluster(1);
  auto behind = std::make_unique<Member>(1);
  behind->Write();
  behind->Ask(behind->Tell(Epoch(1), Lsn(kRecords)));
  cluster.nodes.push_back(std::move(behind));
  cluster.DamageEverything(cluster.scrubbing());
  cluster.Round();
  EXPECT_EQ(cluster.progress().unrepaired, 1u);
  EXPECT_EQ(cluster.progress().repaired, 0u);
}

// It merged versions that readers here were promised.
TEST(Scrub, APeerWithAFloorThatNobodyToldHereGivesNothing) {
  Cluster cluster(1, Lsn(20));
  auto ahead = std::make_unique<Member>(1);
  ahead->Write();
  ahead->CoalesceWith(Lsn(35));
  cluster.nodes.push_back(std::move(ahead));
  cluster.DamageEverything(cluster.scrubbing());
  cluster.Round();
  EXPECT_EQ(cluster.progress().repaired, 0u);
  cluster.scrubbing().Ask(cluster.scrubbing().Tell(Epoch(1), Lsn(kRecords), Lsn(35)));
  cluster.Round();
  EXPECT_EQ(cluster.progress().repaired, 1u);
  EXPECT_FALSE(cluster.scrubbing().PageAt(34).ok()) << "the floor came with the versions";
  EXPECT_TRUE(cluster.scrubbing().PageAt(35).ok());
}

TEST(Scrub, AnImageThatWasCorruptedInTransitIsNotTaken) {
  Cluster cluster(6);
  cluster.DamageEverything(cluster.scrubbing());
  const auto before = cluster.scrubbing().store.VersionPlaces();
  int forged = 0;
  cluster.forge = [&](quorum::ScrubFill& fill) {
    if (fill.versions.empty()) return;
    quorum::StoredVersion& last = fill.versions.back();
    last = {last.lsn, true, BytesRef::Own(std::string(kTestPageSize, 'x')), false, last.checksum};
    ++forged;
  };
  cluster.Round();
  EXPECT_GT(forged, 0);
  EXPECT_EQ(cluster.scrubbing().store.VersionPlaces(), before);
  EXPECT_FALSE(cluster.scrubbing().PageAt(kRecords).ok()) << "the damaged versions are still there";
}

TEST(Scrub, VersionsThatCannotBeAreNotTaken) {
  using Fill = quorum::ScrubFill;
  const std::vector<std::function<void(Fill&)>> forgeries = {
      [](Fill& fill) { fill.versions.back().bytes = BytesRef::Own("short"); },
      [](Fill& fill) { fill.versions.push_back(fill.versions.back()); },
      [](Fill& fill) { fill.versions.front().lsn = Lsn::None(); },
      [](Fill& fill) { fill.versions.back().lsn = fill.versions.back().lsn.Next(); },
      [](Fill& fill) { fill.coalesced = Lsn(3); },
      [](Fill& fill) { fill.digests.clear(); },
      [](Fill& fill) { fill.gc_floor = Lsn::Max(); },
  };
  for (size_t i = 0; i < forgeries.size(); ++i) {
    Cluster cluster(6);
    cluster.DamageEverything(cluster.scrubbing());
    cluster.forge = [&](Fill& fill) {
      for (quorum::StoredVersion& version : fill.versions) version.checksum = 0;  // as 0.3.0 does
      if (!fill.versions.empty()) forgeries[i](fill);
    };
    cluster.Round();
    EXPECT_EQ(cluster.progress().repaired, 0u) << i;
    EXPECT_EQ(cluster.progress().unrepaired, 1u) << i;
  }
}

// Versions that are in order and do not make the page that was promised: found by reading them
// back.
TEST(Scrub, ARepairIsProven) {
  Cluster cluster(6);
  cluster.DamageEverything(cluster.scrubbing());
  cluster.forge = [&](quorum::ScrubFill& fill) {
    if (fill.versions.size() > 1) fill.versions.pop_back();
  };
  cluster.Round();
  EXPECT_EQ(cluster.progress().repaired, 0u);
  cluster.forge = [](quorum::ScrubFill&) {};
  cluster.Round();
  EXPECT_EQ(cluster.progress().repaired, 1u);
}

TEST(Scrub, ADropWaitsForTheWriteThatIsUnderWay) {
  Cluster cluster(6);
  Member& node = cluster.scrubbing();
  cluster.DamageEverything(node);
  std::optional<Repair> repair;
  std::vector<NodeEffect> effects;
  const auto step = [&](const NodeInput& input) { effects = node.Step(input); };
  for (int turn = 0; turn < 20 && !repair.has_value(); ++turn) {
    node.now = node.now + Duration::Seconds(1);
    step(storage_node::Tick{});
    while (!effects.empty() && !repair.has_value()) {
      const NodeEffect effect = std::move(effects.front());
      if (const auto* own = std::get_if<ScrubOwn>(&effect)) {
        step(Scrubbed{own->question, {}, RunScrub(node.store, own->plan).value()});
      } else if (const auto* ask = std::get_if<ScrubPeer>(&effect)) {
        step(cluster.Answer(*ask));
      } else if (const auto* found = std::get_if<Repair>(&effect)) {
        repair = *found;
      } else {
        effects.erase(effects.begin());
      }
    }
  }
  ASSERT_TRUE(repair.has_value());
  step(DropSegmentsAsked{CallId(3), node.cluster, node.timeline, {node.pg}});
  EXPECT_TRUE(effects.empty()) << "its write would come after the drop";
  ASSERT_TRUE(node.store.Write({&repair->batch}, Durability::kOrdered).ok());
  node.CarryOut(node.Step(Repaired{absl::OkStatus()}));
  EXPECT_TRUE(node.store.VersionPlaces().empty());
}

}  // namespace
}  // namespace hexad::storage_node
