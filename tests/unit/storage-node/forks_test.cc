// Garbage collection past forks: releases, and copies between members that keep different forks.
#include "storage-node/log/page_hole.h"
#include "storage-node/work/scrub_runner.h"
#include "tests/unit/storage-node/rebuild_pg.h"

namespace hexad::storage_node {
namespace {

class ForksTest : public RebuildPg {
 protected:
  ForksTest() {
    CreateVolume();
    CoalesceAll();
    fork_ = last_;
  }

  void Sweep() {
    ForEachUp([&](NodeUnderTest& up) {
      for (int i = 0; i < 2; ++i) up.Sweep();
    });
  }
  // Members that are down miss the clone. Then all of them collect far past its fork.
  void CloneAndCollect() {
    Clone(kChild);
    down_.clear();
    for (int i = 0; i < 4; ++i) WriteAllPages();
    floor_ = last_;
    CoalesceAll();
    Sweep();
    ASSERT_GT(member().core->Describe(member().now).at(0).gc_floor, fork_);
  }
  Lsn RetainFromLast() {
    const auto begun = member().Ask(quorum::Begin{To(), path_, ManifestOf(kParent, last_)});
    return std::get<quorum::Begun>(begun).retained_from;
  }
  void Release() {
    quorum::InstallMembership order{
        member().cluster, member().Members(), {kTestPageSize, PageNo(0), 16}};
    order.release = {kChild, TimelineId(0xDEAD)};
    member().Do(InstallAsked{CallId(1), order});
  }
  std::optional<FillPlan> Versions(int i, uint64_t generation = 0) {
    const quorum::AskVersions ask{
        last_, last_, false, PageNo(0), 1, Lsn::Max(), {{fork_, fork_}}, generation};
    const auto effects = node(i).Do(FillAsked{CallId(3), {To(), member().Members(), ask}});
    const auto* serve = std::get_if<ServeFill>(&effects.back());
    return serve == nullptr ? std::nullopt : std::optional(serve->plan);
  }
  std::optional<ScrubPlan> ScrubAt(int i, const quorum::ScrubAsk& ask) {
    const auto effects = node(i).Do(ScrubAsked{CallId(3), ask});
    const auto* serve = std::get_if<ServeScrub>(&effects.back());
    return serve == nullptr ? std::nullopt : std::optional(serve->plan);
  }
  // A wrong version with a valid checksum, which only the clone reads.
  void FalsifyForkPage(int i) {
    const StoreBatch batch{{PutVersion{pg(), PageNo(0), kParent, Lsn(10), VersionKind::kImage,
                                       std::string(kTestPageSize, 'x')}}};
    ASSERT_TRUE(node(i).store.Write({&batch}, Durability::kSynced).ok());
  }
  void RunScrubEffect(const NodeEffect& effect) {
    if (const auto* own = std::get_if<ScrubOwn>(&effect)) {
      Give(Scrubbed{own->question, {}, RunScrub(member().store, own->plan).value()});
    } else if (const auto* ask = std::get_if<ScrubPeer>(&effect)) {
      const int peer = ask->peer.value().back() - '1';
      Give(Scrubbed{ask->question, ask->peer,
                    RunScrub(node(peer).store, ScrubAt(peer, ask->ask).value()).value()});
    } else if (const auto* repair = std::get_if<Repair>(&effect)) {
      Give(Repaired{member().store.Write({&repair->batch}, Durability::kSynced)});
    }
  }

  Lsn fork_;
};

TEST_F(ForksTest, ACloneLimitsRetentionUntilItIsReleased) {
  Clone(kChild);
  WriteAllPages();
  EXPECT_EQ(RetainFromLast(), fork_);
  Release();
  EXPECT_FALSE(CopyAt(kMember, kChild)->unreleased);
  Crash();
  EXPECT_TRUE(CopyAt(kMember, kChild)->unreleased);
  Release();
  EXPECT_EQ(RetainFromLast(), last_);
  Crash();
  EXPECT_FALSE(CopyAt(kMember, kChild)->unreleased);
  WriteAllPages();
  EXPECT_EQ(RetainFromLast(), last_);
}

TEST_F(ForksTest, ADroppedParentKeepsOnlyWhatItsCloneReads) {
  CloneAndCollect();
  WriteAllPages();
  member().Do(DropOf(kParent));
  Crash();
  Sweep();
  member().store.Sync();
  for (const VersionPlace& version : member().store.VersionPlaces()) EXPECT_LE(version.lsn, fork_);
  EXPECT_TRUE(member().store.LogPlaces().empty());
  EXPECT_EQ(Page(kMember, kChild, 0, fork_), "lsn 10");
}

TEST_F(ForksTest, AMemberThatCollectedPastAForkRefusesTheCloneUntilItIsRebuilt) {
  down_ = {1, kMember};
  CloneAndCollect();
  const quorum::CreateTimeline create{
      To(kChild), path_.TryClone(kChild, {fork_, fork_}).value(), {}};
  ordered_ = {kChild};
  for (int turns = 1; !Rebuild(turns); ++turns) {
    ASSERT_LT(turns, 300) << Report().rebuild.trouble;
    Crash();
    ASSERT_EQ(Reason(member().Ask(create)), quorum::RefusalReason::kOutOfRange);
    ExpectPages(kParent, last_);
  }
  Crash();
  Sweep();
  ExpectPages(kChild, fork_);
}

TEST_F(ForksTest, OnlyAMemberThatKeepsAForkGivesVersionsForIt) {
  down_ = {1};
  CloneAndCollect();
  const quorum::ScrubAsk repair{To(), PageNo(0), 1, last_, true, last_, {{fork_, fork_}}};
  EXPECT_FALSE(Versions(1).has_value());
  EXPECT_FALSE(ScrubAt(1, repair).has_value());
  const FillPlan fill = Versions(0).value();
  const ScrubPlan scrub = ScrubAt(0, repair).value();
  EXPECT_TRUE(node(0).core->MayServe(fill) && node(0).core->MayServe(scrub));
  node(0).Do(DropOf(kChild));
  EXPECT_FALSE(node(0).core->MayServe(fill) || node(0).core->MayServe(scrub));
}

TEST_F(ForksTest, ACopyDoesNotContinueAcrossASweep) {
  Clone(kChild);
  WriteAllPages();
  CoalesceAll();
  const uint64_t generation = Versions(0).value().generation;
  EXPECT_TRUE(Versions(0, generation).has_value());
  Send(quorum::Append{To(), last_, last_, {}});
  Sweep();
  EXPECT_FALSE(Versions(0, generation).has_value());
  EXPECT_TRUE(Versions(0).has_value());
}

TEST_F(ForksTest, ARebuildRejectsASourceThatIsWrongOnlyAtAFork) {
  down_ = {kMember};
  CloneAndCollect();
  FalsifyForkPage(0);
  ordered_ = {kChild};
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  EXPECT_EQ(Page(kMember, kChild, 0, fork_), "lsn 10");
}

TEST_F(ForksTest, ARebuildTakesALostPageOnlyIfNoPeerHasIt) {
  down_ = {kMember};
  CloneAndCollect();
  const auto lose = [&](int i, uint32_t page) {
    const StoreBatch batch{{PutVersion{pg(), PageNo(page), kParent, Lsn(uint64_t{10} * (page + 1)),
                                       VersionKind::kImage, Encode(Hole::kLost)}}};
    ASSERT_TRUE(node(i).store.Write({&batch}, Durability::kSynced).ok());
  };
  for (int i = 0; i < kMember; ++i) {
    if (i != 3) lose(i, 0);
    lose(i, 1);
  }
  ordered_ = {kChild};
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  EXPECT_EQ(Page(kMember, kChild, 0, fork_), "lsn 10");
  EXPECT_TRUE(Page(kMember, kChild, 1, fork_).starts_with("DATA_LOSS"));
}

TEST_F(ForksTest, ARebuildTakesHistoryFromThePeerThatHasNotLostIt) {
  down_ = {kMember};
  WriteAllPages();
  CoalesceAll();
  const Lsn newer = fork_.Plus(10);
  const StoreBatch image{{PutVersion{pg(), PageNo(0), kParent, newer, VersionKind::kImage,
                                     std::string(kTestPageSize, 'x')}}};
  const StoreBatch hole{
      {PutVersion{pg(), PageNo(0), kParent, Lsn(10), VersionKind::kImage, Encode(Hole::kLost)}}};
  for (int i = 0; i < kMember; ++i) {
    ASSERT_TRUE(node(i).store.Write({&image}, Durability::kSynced).ok());
    if (i == 3) continue;
    ASSERT_TRUE(node(i).store.Write({&hole}, Durability::kSynced).ok());
  }
  down_.clear();
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  EXPECT_EQ(Page(kMember, kParent, 0, fork_), "lsn 10");
}

TEST_F(ForksTest, TheScrubOfAnIdleCloneGetsItsDroppedParentRepaired) {
  CloneAndCollect();
  ForEachUp([&](NodeUnderTest& up) { up.Do(DropOf(kParent)); });
  FalsifyForkPage(kMember);
  member().options.scrub_pages = kPageCount;
  Crash();
  for (int ticks = 0; IsHealthy(kChild); ++ticks) {
    ASSERT_LT(ticks, 100);
    member().now = member().now + Duration::Seconds(3600);
    Give(Tick{});
    for (; !effects_.empty(); Turn()) RunScrubEffect(effects_.front());
  }
  EXPECT_EQ(CopyAt(kMember)->damage, quorum::CopyDamage::kPages);
  ordered_ = {kChild};
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  ExpectPages(kChild, fork_);
}

}  // namespace
}  // namespace hexad::storage_node
