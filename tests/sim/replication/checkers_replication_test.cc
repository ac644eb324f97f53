// Each checker of backups, mirrors and replicas accepts a correct history, and rejects a wrong one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "quorum/whole_page.h"
#include "tests/sim/replication/mirror_checkers.h"
#include "tests/sim/replication/replica_checkers.h"
#include "tests/sim/replication/restorable.h"

namespace hexad::sim {
namespace {

using follow::JumpCause;
using follow::LogPosition;

constexpr TimelineId kMirror(2);
constexpr EpochId kFirstEpoch{1, 1};

MATCHER_P(FailsWith, text, "") { return arg.value_or("").find(text) != std::string::npos; }

// Commit N of a timeline has LSN N and time N, and fills page 0 with a letter.
class ReplicationCheckers : public ::testing::Test {
 protected:
  ReplicationCheckers() {
    Open(kVolume);
    Open(kMirror);
    Commit(kVolume, 1, 'a');
    Commit(kVolume, 2, 'b');
  }

  static std::string Page(char letter) { return std::string(ModelPages::kPageSize, letter); }
  static LogPosition At(uint64_t lsn, TimelineId timeline = kVolume) {
    return {timeline, Lsn(lsn), CommitTime(static_cast<int64_t>(lsn)), Lsn(lsn)};
  }
  static uint64_t DigestOf(char letter) {
    ModelPages pages;
    pages.Set(PageNo(0), Page(letter));
    return pages.digest();
  }
  // The log of one commit.
  static follow::Commits Log(uint64_t after, uint64_t lsn, char letter) {
    const std::string page = Page(letter);
    quorum::RecordView record;
    record.lsn = Lsn(lsn);
    record.volume_prev = Lsn(after);
    record.epoch_number = 1;
    record.kind = quorum::RecordKind::kPageImage;
    record.flags = quorum::RecordFlags::kAll;
    record.commit_time = At(lsn).time;
    record.payload = page;
    std::string bytes;
    quorum::EncodeRecord(record, bytes);
    return {At(after), At(lsn), At(lsn).time, {BytesRef::Own(std::string(bytes))}, bytes.size()};
  }

  void Tell(TimelineId timeline, const Event& event) {
    followed_.See(OfClone{timeline, &event});
    mirrored_.See(OfClone{timeline, &event});
    replica_.See(OfClone{timeline, &event});
  }
  void Open(TimelineId timeline, EpochId epoch = kFirstEpoch, uint64_t fork = 0) {
    quorum::Path path = quorum::Path::Root(timeline).Fork(timeline, kFirstEpoch, Lsn(), Lsn(1));
    if (epoch != kFirstEpoch) path = path.Fork(timeline, epoch, Lsn(fork), Lsn(100));
    quorum::WriterStart start{epoch, Lsn(fork), path.newest().first_lsn, {}, {quorum::PgPath()}};
    start.pg_paths.front().path = path;
    Tell(timeline, EpochOpened{kClientId, &start});
  }
  void Issue(TimelineId timeline, uint64_t lsn, char letter, ProcessId writer = kClientId) {
    const std::vector<PageWrite> writes = {
        {PageNo(0), quorum::RecordKind::kPageImage, 0, Page(letter)}};
    Tell(timeline, MtrIssued{writer, kFirstEpoch, Lsn(lsn), Lsn(lsn), &writes, At(lsn).time});
  }
  void Commit(TimelineId timeline, uint64_t lsn, char letter, ProcessId writer = kClientId) {
    Issue(timeline, lsn, letter, writer);
    Tell(timeline, VdlMoved{writer, kFirstEpoch, Lsn(lsn)});
  }

  // A series that starts with an image of commit 1, and has the log of commit 2.
  void StoreSeries(bool with_chunk = true) {
    const follow::Jump start{At(1), JumpCause::kStart};
    restorable_.OnPut(PathOf(backup::NameOf(start, std::nullopt, At(1).time)),
                      backup::EncodeLog(start));
    const std::string page = Page('a');
    const std::array digests = {compute::PageDigest{quorum::PageChecksum(page), Lsn(1)}};
    const backup::Chunk chunk{kChunk, backup::ChunkDigest(digests)};
    if (with_chunk) restorable_.OnPut(PathOf(kChunk), backup::EncodeChunk({page}));
    restorable_.OnPut(
        PathOf(kImage),
        backup::EncodeIndex({At(1), ModelPages::kPageSize, 4, 1, 1, {}, "", {chunk}}));
    restorable_.OnPut(PathOf(backup::NameOf(Log(1, 2, 'b'))), backup::EncodeLog(Log(1, 2, 'b')));
  }

  static constexpr backup::ImageName kImage{{Lsn(1), 7}, Lsn(1), CommitTime(1)};
  static constexpr backup::ChunkName kChunk{kImage.id, PageNo(0), 9};
  FollowedChecker followed_;
  JumpsChecker jumps_{followed_.model(), /*log_is_kept=*/true};
  RestorableChecker restorable_{followed_, jumps_, Duration::Seconds(1)};
  MirroredChecker mirrored_{followed_.model()};
  OnePrimaryChecker one_primary_{followed_.model()};
  ReplicaChecker replica_;
};

TEST_F(ReplicationCheckers, ReplicaRejectsACachedPageOfAnotherCommit) {
  compute::PageCache cache(ModelPages::kPageSize, 1 << 20, Lsn(1));
  cache.Insert(PageNo(0), {Lsn(1), Page('a')}, Lsn(1));
  replica_.OnState(Lsn(1), cache, 2);
  EXPECT_EQ(replica_.failure(), std::nullopt);
  replica_.OnState(Lsn(2), cache, 2);
  EXPECT_THAT(replica_.failure(), FailsWith("caches a wrong page 0"));
}

TEST_F(ReplicationCheckers, ReplicaRejectsAViewAboveTheAppliedCommit) {
  replica_.OnViewChecked(Lsn(1), Lsn(2), /*is_readable=*/true);
  replica_.OnViewChecked(Lsn(2), Lsn(1), /*is_readable=*/false);
  EXPECT_EQ(replica_.failure(), std::nullopt);
  replica_.OnViewChecked(Lsn(2), Lsn(1), /*is_readable=*/true);
  EXPECT_THAT(replica_.failure(), FailsWith("accepts the undone view"));
}

TEST_F(ReplicationCheckers, ReplicaBoundsRejectABacklogAboveTheLimit) {
  const replica::ReplicaOptions options{.max_backlog_bytes = 100};
  ReplicaBoundsChecker bounds;
  bounds.OnState(100, 100, options);
  EXPECT_EQ(bounds.failure(), std::nullopt);
  bounds.OnState(100, 101, options);
  EXPECT_THAT(bounds.failure(), FailsWith("does not jump"));
}

TEST_F(ReplicationCheckers, FollowedRejectsLogWithOtherPages) {
  followed_.OnCommits(Log(1, 2, 'b'), At(1));
  EXPECT_EQ(followed_.failure(), std::nullopt);
  followed_.OnCommits(Log(1, 2, 'x'), At(1));
  EXPECT_THAT(followed_.failure(), FailsWith("wrong pages"));
}

TEST_F(ReplicationCheckers, FollowedRejectsAHoleAlsoIfThePagesAreRight) {
  followed_.OnCommits(Log(0, 2, 'b'), At(0));
  EXPECT_THAT(followed_.failure(), FailsWith("and follows 1"));
}

TEST_F(ReplicationCheckers, FollowedRejectsACommitAboveTheVdl) {
  Issue(kVolume, 3, 'c');
  followed_.OnPosition(At(3));
  EXPECT_THAT(followed_.failure(), FailsWith("not durable"));
}

TEST_F(ReplicationCheckers, FollowedRejectsACommitThatARecoveryAnnulsLater) {
  Issue(kVolume, 3, 'c');
  Tell(kVolume, OpeningBegins{kClientId, {2, 1}});
  followed_.OnPosition(At(3));
  EXPECT_EQ(followed_.failure(), std::nullopt);
  Open(kVolume, {2, 1}, /*fork=*/2);
  EXPECT_THAT(followed_.failure(), FailsWith("annulled"));
}

TEST_F(ReplicationCheckers, JumpsRejectsAGapInKeptLog) {
  jumps_.OnJump({At(1), JumpCause::kStart}, {});
  EXPECT_EQ(jumps_.failure(), std::nullopt);
  jumps_.OnJump({At(2), JumpCause::kLogGone}, {At(1)});
  EXPECT_THAT(jumps_.failure(), FailsWith("must keep that log"));
}

TEST_F(ReplicationCheckers, JumpsRejectsABacktrackThatSkipsACommit) {
  Tell(kVolume, BacktrackAsked{kClientId, Lsn()});
  const follow::Jump fork{{kVolume, Lsn(), {}, Lsn(99)}, JumpCause::kBacktrack};
  jumps_.OnJump(fork, {At(2)});
  EXPECT_EQ(jumps_.failure(), std::nullopt);
  jumps_.OnJump(fork, {At(1)});
  EXPECT_THAT(jumps_.failure(), FailsWith("skips commit 2"));
}

TEST(FollowerBounds, RejectsAnOverfullBufferAndAbandonedLog) {
  FollowerBoundsChecker memory;
  FollowerBoundsChecker disk;
  const follow::FollowerOptions options;
  memory.OnBuffered(options.buffer_bytes, options);
  disk.OnAbandonedLog(0, 0);
  EXPECT_FALSE(memory.failure().has_value() || disk.failure().has_value());
  memory.OnBuffered(options.buffer_bytes * 4, options);
  disk.OnAbandonedLog(0, 1);
  EXPECT_THAT(memory.failure(), FailsWith("buffers"));
  EXPECT_THAT(disk.failure(), FailsWith("keeps 1 boxcars"));
}

TEST_F(ReplicationCheckers, RestorableRejectsAnIndexBeforeItsChunk) {
  StoreSeries(/*with_chunk=*/false);
  EXPECT_THAT(restorable_.failure(), FailsWith("lacks chunk"));
}

TEST_F(ReplicationCheckers, RestorableRejectsTheDeletionOfAListedChunk) {
  StoreSeries();
  EXPECT_EQ(restorable_.failure(), std::nullopt);
  restorable_.OnDelete(PathOf(kChunk));
  EXPECT_THAT(restorable_.failure(), FailsWith("lists it"));
}

TEST_F(ReplicationCheckers, RestorableRejectsADeletionInTheWindow) {
  StoreSeries();
  restorable_.OnDelete(PathOf(backup::NameOf(Log(1, 2, 'b'))));
  EXPECT_THAT(restorable_.failure(), FailsWith("in the window"));
}

TEST_F(ReplicationCheckers, RestorableRejectsAReportAheadOfTheStore) {
  StoreSeries();
  restorable_.OnReport(At(2), /*has_base=*/true);
  EXPECT_EQ(restorable_.failure(), std::nullopt);
  restorable_.OnReport(At(3), /*has_base=*/true);
  EXPECT_THAT(restorable_.failure(), FailsWith("reports LSN 3"));
}

TEST_F(ReplicationCheckers, RestorableRejectsAHalfRestoredVolume) {
  StoreSeries();
  restorable_.OnRestored(Lsn(2), DigestOf('b'));
  EXPECT_EQ(restorable_.failure(), std::nullopt);
  restorable_.OnRestored(Lsn(2), DigestOf('a'));
  EXPECT_THAT(restorable_.failure(), FailsWith("wrong pages"));
}

TEST_F(ReplicationCheckers, MirroredRejectsAWriteOnAnIncompleteState) {
  Commit(kMirror, 1, 'x', kReplayerId);
  mirrored_.OnPages("a reader", DigestOf('a'));
  EXPECT_EQ(mirrored_.failure(), std::nullopt);
  Commit(kMirror, 2, 'c');
  EXPECT_THAT(mirrored_.failure(), FailsWith("no client has committed"));
}

TEST_F(ReplicationCheckers, MirroredRejectsAWrongSourcePosition) {
  Commit(kMirror, 1, 'b', kReplayerId);
  auto state = quorum::ReplicationState::Empty(quorum::VolumeRole::kMirror);
  state.complete_to = Lsn(1);
  state.source = At(2);
  mirrored_.OnState(kMirror, state);
  EXPECT_EQ(mirrored_.failure(), std::nullopt);
  state.source = At(1);
  mirrored_.OnState(kMirror, state);
  EXPECT_THAT(mirrored_.failure(), FailsWith("pages differ"));
}

// The mirror has commit 1 of 2, and a client continues there.
class LaggingMirror : public ReplicationCheckers {
 protected:
  LaggingMirror() {
    one_primary_.OnPromotion(kVolume, 0);
    one_primary_.OnAcknowledged(kVolume, 0, Lsn(2));
    Commit(kMirror, 1, 'a', kReplayerId);
    Commit(kMirror, 2, 'c');
  }
};

TEST_F(LaggingMirror, OnePrimaryRejectsASwitchThatLosesACommit) {
  one_primary_.OnSwitch(kMirror, 1);
  one_primary_.OnAcknowledged(kMirror, 1, Lsn(2));
  EXPECT_THAT(one_primary_.failure(), FailsWith("lacks the acknowledged commit 2"));
}

TEST_F(LaggingMirror, OnePrimaryAcceptsAPromotionOnlyIfACloneKeepsTheRest) {
  one_primary_.OnPromotion(kMirror, 1);
  one_primary_.OnAcknowledged(kMirror, 1, Lsn(2));
  one_primary_.OnEnd({DigestOf('c'), DigestOf('b')});
  EXPECT_EQ(one_primary_.failure(), std::nullopt);
  one_primary_.OnEnd({DigestOf('c'), DigestOf('a')});
  EXPECT_THAT(one_primary_.failure(), FailsWith("neither in the primary nor in a clone"));
}

}  // namespace
}  // namespace hexad::sim
