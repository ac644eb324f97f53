// Rebuilding a member's copies in place, and what the member reports about them.
#include <gmock/gmock.h>

#include "storage-node/core/segment_timelines.h"
#include "storage-node/work/scrub_runner.h"
#include "tests/unit/storage-node/rebuild_pg.h"

namespace hexad::storage_node {
namespace {

using quorum::CopyDamage;

class RebuildTest : public RebuildPg {
 protected:
  void MissVolume() {
    down_ = {kMember};
    CreateVolume();
    FallBehind();
  }
  // The peers get pages, a higher GC floor and new log, and delete the log that the member lacks.
  void FallBehind() {
    down_ = {kMember};
    WriteAllPages();
    floor_ = last_;
    WriteAllPages();
    CoalesceAll();
    WriteAllPages();
  }
  void DropParent() {
    ForEachUp([&](NodeUnderTest& up) { up.Do(DropOf(kParent)); });
  }
  void Damage(uint32_t page) {
    Corrupt(kMember, page);
    Give(PageUnreadable{To(), PageNo(page)});
  }
  EpochId Promise() { return member().core->Describe(member().now).at(0).promised; }
  // Each attempt gets one step further before `interrupt` ends it.
  void InterruptAtEveryStep(const std::function<void()>& interrupt) {
    int turns = 1;
    for (; !Rebuild(turns) && !HasFailure(); ++turns) {
      ASSERT_LT(turns, 300) << Report().rebuild.trouble;
      interrupt();
    }
    EXPECT_GT(turns, 20);
  }
};

TEST_F(RebuildTest, CopiesAMissedVolumeFromASingleSource) {
  MissVolume();
  down_ = {1, 2, 3, 4};
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  EXPECT_EQ(member().store.VersionPlaces(), node(0).store.VersionPlaces());
  ExpectPages(kParent, last_);
  Crash();
  ExpectPages(kParent, floor_);
  EXPECT_EQ(CopyAt(kMember)->name, "v10");
}

TEST_F(RebuildTest, AMissingCopyIsInvisibleUntilItIsComplete) {
  MissVolume();
  InterruptAtEveryStep([&] {
    Crash();
    EXPECT_FALSE(CopyAt(kMember).has_value());
    if (member().store.VersionPlaces().empty()) return;
    EXPECT_EQ(Reason(member().Ask(member().Create())), quorum::RefusalReason::kOverloaded);
    EXPECT_TRUE(member().store.VersionPlaces().empty()) << "the partial copy is erased";
  });
  ExpectPages(kParent, last_);
}

TEST_F(RebuildTest, NoCrashLosesAPromiseLogOrAClonesPages) {
  CreateVolume();
  CoalesceAll();
  Clone(kChild);
  const Lsn fork = last_;
  WriteAllPages();
  const Lsn acknowledged = last_;
  member().Ask(quorum::Seal{member().To(Epoch(7))});
  FallBehind();
  const auto crash_and_check = [&] {
    Crash();
    ASSERT_TRUE(CopyAt(kMember).has_value());
    EXPECT_GE(CopyAt(kMember)->log_end, acknowledged);
    EXPECT_EQ(Promise(), Epoch(7));
    ExpectPages(kChild, fork);
  };
  InterruptAtEveryStep(crash_and_check);
  crash_and_check();
  EXPECT_EQ(member().store.VersionPlaces(), node(0).store.VersionPlaces());
}

TEST_F(RebuildTest, AFullDiskNeverMakesAStalledCopyServeAWrongPage) {
  CreateVolume();
  CoalesceAll();
  const Lsn old = last_;
  FallBehind();
  for (int writes = 0; !IsHealthy(kParent); ++writes) {
    ASSERT_LT(writes, 20);
    member().store.writes_left = writes;
    Rebuild(200);
    EXPECT_THAT(Page(kMember, kParent, 0, old), testing::AnyOf("refused", "lsn 10"));
  }
  ExpectPages(kParent, floor_);
  ExpectPages(kParent, last_);
}

// Found by the simulator: only "every peer has deleted that log" led to a snapshot.
TEST_F(RebuildTest, TakesASnapshotAlthoughOnePeersLogIsDamaged) {
  CreateVolume();
  FallBehind();
  has_damaged_log_ = {1};
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  ExpectPages(kParent, last_);
}

TEST_F(RebuildTest, KeepsWhatTheWriterSendsMeanwhile) {
  CreateVolume();
  FallBehind();
  const Lsn target = last_;
  for (uint32_t step = 0; CopyAt(kMember)->log_end < target; ++step) {
    ASSERT_LT(step, 200u);
    const quorum::Append append = NextAppend(step % kPageCount);
    Send(append);
    if (effects_.empty()) RepeatOrder();
    Give(RequestReceived{kConn, append});
    for (size_t turns = effects_.size(); turns > 0; --turns) Turn();
  }
  while (!effects_.empty()) Turn();
  ExpectPages(kParent, last_);
}

TEST_F(RebuildTest, CopiesOnlyLogFromSealedPeersThatStillHaveIt) {
  CreateVolume();
  CoalesceAll();
  down_ = {kMember};
  WriteAllPages();
  Send(quorum::Seal{member().To(Epoch(2))});
  ASSERT_TRUE(Rebuild());
  EXPECT_EQ(page_requests_, 0);
}

// The member has asked for a boxcar that only its peers have. A recovery cuts that off before the
// response arrives.
class RebuildDuringARecovery : public RebuildTest {
 protected:
  void SetUp() override {
    CreateVolume();
    log_before_ = member().store.LogPlaces();
    const quorum::PgPath recovered = path_.Fork(Epoch(2), last_, Lsn(1000), last_);
    begin_ = {member().To(Epoch(2)), recovered, std::nullopt};
    down_ = {kMember};
    Send(NextAppend(0));
    for (int turns = 0; !AsksForLog(); Turn()) ASSERT_LT(++turns, 100);
    const AskFill ask = std::get<AskFill>(effects_.front());
    effects_.pop_front();
    response_ = {ask.question, AnswerOf(ask)};
    ASSERT_EQ(std::get<quorum::FillPart>(response_.answer.value()).boxcars.size(), 1u);
    Begin(recovered);
  }
  bool AsksForLog() const {
    const auto* ask = effects_.empty() ? nullptr : std::get_if<AskFill>(&effects_.front());
    return ask != nullptr && std::holds_alternative<quorum::AskLog>(ask->ask.what);
  }
  void ExpectResponseIsDropped() {
    Give(response_);
    while (!effects_.empty()) Turn();
    EXPECT_EQ(member().store.LogPlaces(), log_before_);
    EXPECT_TRUE(Rebuild()) << Report().rebuild.trouble;
  }

  std::vector<LogPlace> log_before_;
  quorum::Begin begin_;
  FillAnswered response_;
};

TEST_F(RebuildDuringARecovery, StoresNoLogThatWasCutOff) {
  ASSERT_EQ(Reason(member().Ask(begin_)), std::nullopt);
  ExpectResponseIsDropped();
}

TEST_F(RebuildDuringARecovery, StoresNoLogWhileTheNewHistoryIsBeingWritten) {
  Give(RequestReceived{kConn, begin_});
  ExpectResponseIsDropped();
}

// The member lacks only log. A single part of it takes the hot log past twice its limit.
class RebuildWithASmallHotLog : public RebuildTest {
 protected:
  RebuildWithASmallHotLog() {
    CreateVolume();
    CoalesceAll();
    down_ = {kMember};
    WriteAllPages();
    boxcars_per_part_ = 1;
    member().options.fill.bytes_per_second = UINT64_MAX;
    member().options.hot_log_limit_bytes = 100;
    member().options.coalesce_at_bytes = 1;
    member().options.scrub_pages = kPageCount;
    EXPECT_TRUE(member().Start().ok());
  }
  template <class Kind>
  const Kind* Next() const {
    return effects_.empty() ? nullptr : std::get_if<Kind>(&effects_.front());
  }
  size_t HotBytes() { return member().core->Describe(member().now).at(0).hot_log_bytes; }
  // Runs until the hot log has its first part, and returns its size.
  size_t FetchOnePart() {
    for (int turn = 0; turn < 100 && HotBytes() == 0; ++turn) Turn();
    return HotBytes();
  }
  // Runs a scrub of a corrupt page up to its request for a peer's versions, and returns that.
  std::optional<ScrubPeer> StartPageRepair() {
    Corrupt(kMember, kPageCount - 1);
    for (int turn = 0; turn < 100; ++turn) {
      if (effects_.empty()) {
        member().now = member().now + Duration::Seconds(1);
        Give(Tick{});
      } else if (const auto* own = Next<ScrubOwn>()) {
        Give(Scrubbed{own->question, {}, RunScrub(member().store, own->plan).value()});
        effects_.pop_front();
      } else if (const auto* ask = Next<ScrubPeer>()) {
        if (ask->ask.with_versions) return *ask;
        const NodeEffect serve = node(0).Step(ScrubAsked{CallId(5), ask->ask}).at(0);
        const auto digests = RunScrub(node(0).store, std::get<ServeScrub>(serve).plan);
        Give(Scrubbed{ask->question, ask->peer, digests.value()});
        effects_.pop_front();
      } else {
        Turn();
      }
    }
    return std::nullopt;
  }
};

TEST_F(RebuildWithASmallHotLog, FetchesNoLogAtTwiceTheLimit) {
  const size_t part = FetchOnePart();
  ASSERT_GT(part, 2 * member().options.hot_log_limit_bytes);
  for (int turn = 0; !IsHealthy(kParent); ++turn) {
    ASSERT_LT(turn, 200) << Report().rebuild.trouble;
    Turn();
    ASSERT_LT(HotBytes(), 2 * part);
  }
}

// Other volumes may write up to twice the limit, and could keep the coalescer busy forever.
TEST_F(RebuildWithASmallHotLog, GoesBeforeTheCoalescerBelowTwiceTheLimit) {
  const size_t limit = member().options.hot_log_limit_bytes = 500;
  ASSERT_TRUE(member().Start().ok());
  ASSERT_THAT(FetchOnePart(), testing::AllOf(testing::Gt(limit), testing::Lt(2 * limit)));
  ASSERT_NE(Next<Persist>(), nullptr);
  Turn();
  EXPECT_NE(Next<AskFill>(), nullptr);
}

TEST_F(RebuildWithASmallHotLog, DoesNotWaitForACoalescerThatFails) {
  for (int turn = 0; !IsHealthy(kParent); ++turn) {
    ASSERT_LT(turn, 200) << Report().rebuild.trouble;
    if (const auto* job = Next<Coalesce>()) {
      Give(Coalesced{job->ticket, absl::DataLossError("a page is corrupt")});
      effects_.pop_front();
    } else {
      Turn();
    }
  }
  EXPECT_GT(HotBytes(), kPageCount * member().options.hot_log_limit_bytes);
}

TEST_F(RebuildWithASmallHotLog, WaitsWhileAScrubBlocksTheCoalescer) {
  // The start of a rebuild ends a scrub of its PG, so the scrub begins between two parts.
  const size_t part = FetchOnePart();
  for (int turn = 0; turn < 10 && HotBytes() > 0; ++turn) Turn();
  const auto delayed = std::exchange(effects_, {});
  const auto request = StartPageRepair();
  ASSERT_TRUE(request.has_value());
  effects_ = delayed;
  EXPECT_FALSE(Rebuild(20));
  EXPECT_GT(HotBytes(), 0U);
  EXPECT_LT(HotBytes(), 2 * part);

  // No peer responds, so the scrub gives up.
  effects_.assign(1, *request);
  for (; const auto* ask = Next<ScrubPeer>(); effects_.pop_front()) {
    Give(Scrubbed{ask->question, ask->peer, std::nullopt});
  }
  EXPECT_TRUE(Rebuild()) << Report().rebuild.trouble;
}

TEST_F(RebuildTest, LearnsAMissedBacktrackAndOutbidsTheRecoveryThatSealedIt) {
  CreateVolume();
  const quorum::ForkPoint fork{last_, last_};
  member().Ask(quorum::Seal{member().To(Epoch(3))});
  down_ = {kMember};
  WriteAllPages();
  Begin(path_.TryBacktrack(path_, Epoch(2), fork, Lsn(1000), {last_, last_}).value());
  ASSERT_TRUE(Rebuild());
  Crash();
  EXPECT_EQ(member().store.LogPlaces(), node(0).store.LogPlaces());
  EXPECT_GT(Promise(), Epoch(3));
}

TEST_F(RebuildTest, StopsReportingABranchThatNobodyHas) {
  CreateVolume();
  Begin(path_.TryBacktrack(path_, Epoch(2), {last_, last_}, Lsn(1000), {Lsn(99), Lsn(99)}).value());
  down_ = {2, 3, 4};
  EXPECT_FALSE(Rebuild(100)) << "an unreachable peer may have it";
  down_.clear();
  EXPECT_TRUE(Rebuild());
}

TEST_F(RebuildTest, CopiesTheDroppedParentOfAClone) {
  MissVolume();
  Clone(kChild);
  DropParent();
  ordered_ = {kChild};
  InterruptAtEveryStep([&] { Crash(); });
  EXPECT_TRUE(CopyAt(kMember)->dropped);
  ExpectPages(kChild, last_);
}

TEST_F(RebuildTest, ExtendsADroppedParentThatWasKeptForAnEarlierClone) {
  CreateVolume();
  const Lsn earlier = last_;
  Clone(TimelineId(0xC));
  FallBehind();
  Clone(kChild);
  down_.clear();
  DropParent();
  ordered_ = {kChild};
  InterruptAtEveryStep([&] {
    Crash();
    ExpectPages(TimelineId(0xC), earlier);
  });
  ExpectPages(kChild, last_);
}

TEST_F(RebuildTest, ReplacesAStalledParentThatThePeersHaveDropped) {
  CreateVolume();
  FallBehind();
  Clone(kChild);
  DropParent();
  ordered_ = {kChild};
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  ExpectPages(kChild, last_);
  EXPECT_TRUE(CopyAt(kMember)->dropped);
}

TEST_F(RebuildTest, AMissedIdleCloneCostsOneWrite) {
  CreateVolume();
  CoalesceAll();
  down_ = {kMember};
  ordered_.clear();
  for (uint64_t id = 100; id < 140; ++id) Clone(ordered_.emplace_back(id));
  EXPECT_NE(Report().unlisted_digest, Report(0).unlisted_digest);
  ASSERT_TRUE(Rebuild());
  EXPECT_EQ(writes_, 40);
  EXPECT_EQ(page_requests_, 0);
  EXPECT_TRUE(Report().copies.empty());
  EXPECT_EQ(Report().unlisted_digest, Report(0).unlisted_digest);
}

TEST_F(RebuildTest, ADropAtAnyStepLeavesNothing) {
  MissVolume();
  for (int turns = 1; !Rebuild(turns); ++turns) {
    ASSERT_LT(turns, 300);
    Give(DropOf(kParent));
    ASSERT_FALSE(Rebuild(100)) << "the peers still have it, and orders still arrive";
    ASSERT_TRUE(member().store.VersionPlaces().empty() && member().store.LogPlaces().empty());
    Crash();
    ASSERT_FALSE(CopyAt(kMember).has_value());
  }
}

TEST_F(RebuildTest, DeletesADroppedParentWhoseCloneNeverArrived) {
  MissVolume();
  Clone(kChild);
  DropParent();
  ordered_ = {kChild};
  for (int turns = 0; turns < 500 && !CopyAt(kMember).has_value(); ++turns) Turn();
  ASSERT_FALSE(member().store.VersionPlaces().empty());
  Give(DropOf(kChild));
  EXPECT_FALSE(Rebuild(100));
  ordered_.clear();  // the repairer has seen the drop
  for (int turns = 0; turns < 20; ++turns) Turn();
  EXPECT_TRUE(member().store.VersionPlaces().empty());
}

TEST_F(RebuildTest, CombinesSourcesThatAreDamagedInDifferentPages) {
  MissVolume();
  down_ = {0, 3, 4};
  Corrupt(1, 2);
  Corrupt(2, 3);
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  ExpectPages(kParent, last_);
}

TEST_F(RebuildTest, RejectsASourceThatItsPeersContradict) {
  MissVolume();
  down_ = {0};
  const std::string wrong(kTestPageSize, 'x');
  const StoreBatch batch{
      {PutVersion{pg(), PageNo(0), kParent, floor_.Plus(10), VersionKind::kImage, wrong}}};
  ASSERT_TRUE(node(1).store.Write({&batch}, Durability::kSynced).ok());
  ASSERT_TRUE(Rebuild());
  ExpectPages(kParent, floor_.Plus(10));
}

TEST_F(RebuildTest, NeverServesAPageThatWasCorruptedInTransit) {
  CreateVolume();
  CoalesceAll();
  Damage(2);
  int forged = 0;
  forge_ = [&](int peer, quorum::FillPart& part) {
    if (peer != 0 || part.versions.empty()) return;
    quorum::StoredVersion& version = part.versions.front().version;
    version.bytes = BytesRef::Own(std::string(kTestPageSize, 'x'));
    version.is_image = true;
    version.is_record = false;
    ++forged;
  };
  for (int turn = 0; !IsHealthy(kParent); ++turn) {
    ASSERT_LT(turn, 200) << Report().rebuild.trouble;
    Turn();
    ASSERT_THAT(Page(kMember, kParent, 2, last_), testing::Not(testing::StartsWith("xxx")));
  }
  EXPECT_GT(forged, 0);
  ExpectPages(kParent, last_);
}

TEST_F(RebuildTest, ReadingBackFindsACorruptPageThatHadNoChecksum) {
  CreateVolume();
  CoalesceAll();
  Damage(2);
  bool forged = false;
  forge_ = [&](int, quorum::FillPart& part) {
    if (part.versions.empty() || std::exchange(forged, true)) return;
    quorum::StoredVersion& version = part.versions.front().version;
    version = {version.lsn, true, BytesRef::Own(std::string(kTestPageSize, 'x'))};
  };
  for (int turns = 0; Report().rebuild.trouble.empty(); Turn()) ASSERT_LT(++turns, 100);
  EXPECT_THAT(Report().rebuild.trouble, testing::HasSubstr("after they were copied"));
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  ExpectPages(kParent, last_);
}

TEST_F(RebuildTest, ATimelineThatCannotBeCopiedBlocksNoOther) {
  CreateVolume();
  down_ = {kMember};
  Clone(kChild);
  FallBehind();
  for (int i = 0; i < kMember; ++i) Corrupt(i, 3);
  ordered_ = {kParent, kChild};
  EXPECT_FALSE(Rebuild(500));
  EXPECT_TRUE(IsHealthy(kChild));
  EXPECT_THAT(Report().rebuild.trouble, testing::HasSubstr("timeline a cannot be copied: page 3"));
}

TEST_F(RebuildTest, ReplacesADamagedPageFromPeersThatHadNotCoalescedIt) {
  CreateVolume();
  down_ = {0, 1, 2, 3, 4};
  CoalesceAll();
  down_.clear();
  Damage(2);
  EXPECT_EQ(CopyAt(kMember)->damage, CopyDamage::kPages);
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  EXPECT_EQ(page_requests_, 1);
  ExpectPages(kParent, last_);
}

TEST_F(RebuildTest, DamageThatSurvivesRewritingIsPermanent) {
  CreateVolume();
  CoalesceAll();
  Damage(2);
  for (int turns = 0; turns < 50; ++turns) {
    Turn();
    Corrupt(kMember, 2);
  }
  EXPECT_EQ(CopyAt(kMember)->damage, CopyDamage::kPermanent);
  EXPECT_TRUE(quorum::IsReadable(*CopyAt(kMember)));
}

TEST_F(RebuildTest, ReplacesALostBoxcarThatThePeersHaveDeleted) {
  CreateVolume();
  down_ = {kMember};
  CoalesceAll();
  ASSERT_TRUE(member().store.CorruptBoxcar(pg(), kParent, Lsn(11)));
  Crash();
  EXPECT_FALSE(quorum::IsReadable(*CopyAt(kMember)));
  ASSERT_TRUE(Rebuild()) << Report().rebuild.trouble;
  Crash();
  EXPECT_TRUE(IsHealthy(kParent));
  ExpectPages(kParent, last_);
}

TEST_F(RebuildTest, ASourceHoldsItsFloorUntilTheLeaseEnds) {
  NodeUnderTest& source = node(0);
  source.options.coalesce_at_bytes = 1;
  ASSERT_TRUE(source.Start().ok());
  CreateVolume();
  source.Do(FillAsked{CallId(3), {To(), source.Members(), quorum::AskLog()}});
  const auto floor_after = [&](Duration time) {
    source.Tick(time);
    floor_ = last_;
    WriteAllPages();
    while (!source.coalesces.empty()) source.RunCoalesce();
    return source.core->Describe(source.now).at(0).gc_floor;
  };
  EXPECT_EQ(floor_after(kSourceLease / 2), Lsn::None());
  EXPECT_EQ(floor_after(kSourceLease), Lsn(120));
}

TEST_F(RebuildTest, ACopyHearsItsWriterBeforeTheFirstHeartbeat) {
  CreateVolume();
  node(0).Tick(AppendPace::kRecent);
  ASSERT_FALSE(CopyAt(0)->hears_writer);
  Begin(path_.Fork(Epoch(2), last_, Lsn(1000), last_));
  EXPECT_TRUE(CopyAt(0)->hears_writer);
  node(0).Tick(AppendPace::kRecent);
  EXPECT_FALSE(CopyAt(0)->hears_writer);
}

TEST_F(RebuildTest, ReportsWhetherACopyFollowsItsWriter) {
  CreateVolume();
  EXPECT_TRUE(CopyAt(0)->keeps_up && CopyAt(0)->active);
  for (int seconds = 0; seconds < 4; ++seconds) {
    quorum::Append late = NextAppend(0);
    late.vdl = last_;
    node(0).Tick(Duration::Seconds(1));
    node(0).Ask(late);
  }
  EXPECT_FALSE(CopyAt(0)->keeps_up) << "it receives only what is committed already";
  Send(NextAppend(0));
  EXPECT_TRUE(CopyAt(0)->keeps_up);
  EXPECT_FALSE(CopyAt(1)->keeps_up) << "it has a gap";
  node(0).Tick(AppendPace::kRecent);
  EXPECT_FALSE(CopyAt(0)->hears_writer || CopyAt(0)->active);
}

}  // namespace
}  // namespace hexad::storage_node
