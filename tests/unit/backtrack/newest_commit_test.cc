// Snapshots and clones of a volume whose writer died before it announced its last commits.
#include "backtrack/newest_commit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "tests/unit/clone_drive.h"
#include "tests/unit/opening_cluster.h"

namespace hexad::backtrack {
namespace {

using Nodes = std::vector<int>;
using ::testing::HasSubstr;

// Two PGs, with odd LSNs in the first and even ones in the second. The nodes have heard VDL 2.
class NewestCommitTest : public ::testing::Test {
 protected:
  NewestCommitTest() {
    quorum::WriterStart start = OpenWith(cluster, 1, all).start;
    epoch = start.epoch;
    start.manifest.geometry_epoch = GeometryEpoch(2);
    start.manifest.pgs.push_back(cluster.Pg(1));
    for (const int node : all) {
      cluster.Create(1, node);
      cluster.Ask(node, quorum::Begin{cluster.To(1, epoch), start.pg_paths[0], std::nullopt});
      cluster.Ask(node, quorum::Begin{cluster.To(0, epoch), start.pg_paths[0], start.manifest});
    }
    Store(1, all);
    Store(2, all);
    Heartbeat(all);
  }

  void Store(uint64_t lsn, const Nodes& nodes) {
    const auto pg = static_cast<uint32_t>((lsn + 1) % 2);
    const auto boxcar = cluster.Box(pg, epoch, Lsn(lsn), Lsn(lsn - 1), Lsn(lsn < 2 ? 0 : lsn - 2));
    ASSERT_EQ(cluster.Append(nodes, boxcar), std::ssize(nodes));
  }
  void Heartbeat(const Nodes& nodes, Lsn vdl = Lsn(2)) {
    for (const int node : nodes)
      cluster.Ask(node, quorum::Append{cluster.To(0, epoch), vdl, {}, {}});
  }
  void KillWriter() {
    for (const int node : all) {
      cluster.Step(OpeningCluster::N(node), storage_node::StreamClosed{storage_node::ConnId(1)});
    }
  }
  void Seal(const Nodes& nodes) {
    for (const int node : nodes) cluster.Ask(node, quorum::Seal{cluster.To(0, EpochId{9, 9})});
  }

  OpeningOptions Options(Freshness freshness = Freshness::kConfirmed) const {
    OpeningOptions options = cluster.Options(2);
    options.mode = OpenMode::kSnapshot;
    options.freshness = freshness;
    return options;
  }
  static absl::StatusOr<OpenedReadOnly> Finish(OpeningDrive& drive) {
    drive.Run([&] { return drive.read_only.has_value(); });
    if (drive.read_only.has_value()) return *drive.read_only;
    return drive.failed.value_or(absl::InternalError(drive.opening().Describe()));
  }
  absl::StatusOr<OpenedReadOnly> Snapshot(const Nodes& up, const OpeningOptions& options) {
    OpeningDrive drive(cluster, options);
    return Finish(drive.Up(up));
  }
  absl::StatusOr<OpenedReadOnly> Snapshot(const Nodes& up) { return Snapshot(up, Options()); }
  absl::StatusOr<Lsn> CloneAt(CloneTarget at, const Nodes& up) {
    CloneDrive drive(cluster, {cluster.named, at, TimelineId(++last_timeline), "clone", Lsn()});
    drive.Up(up).Run();
    if (drive.cloned.has_value()) return drive.cloned->forked_at.lsn;
    return drive.failed.value().status;
  }

  const Nodes all = {1, 2, 3, 4, 5, 6};
  OpeningCluster cluster;
  EpochId epoch;
  uint64_t last_timeline = 0xB;
};

TEST_F(NewestCommitTest, AWriteQuorumOfEachPgConfirmsTheLastCommits) {
  Store(3, {1, 2, 3, 4});
  Store(4, {3, 4, 5, 6});
  KillWriter();
  const OpenedReadOnly snapshot = Snapshot(all).value();
  EXPECT_EQ(snapshot.read_point, Lsn(4));
  EXPECT_EQ(snapshot.complete_to, std::vector({Lsn(3), Lsn(4)}));
  EXPECT_EQ(Snapshot(all, Options(Freshness::kBestEffort)).value().read_point, Lsn(4));
  EXPECT_EQ(CloneAt(CloneNow(), all).value(), Lsn(4));
  EXPECT_EQ(CloneAt(CommitTime(35), all).value(), Lsn(3));
  EXPECT_EQ(Snapshot(all, Options(Freshness::kAnnounced)).value().read_point, Lsn(2));
}

TEST_F(NewestCommitTest, ItNeitherWaitsForALivingWriterNorFencesIt) {
  Store(3, {1, 2, 3, 4});
  Store(4, {1, 2, 3});
  OpeningDrive drive(cluster, Options());
  const Instant began = cluster.now;
  EXPECT_EQ(Finish(drive.Up(all)).value().read_point, Lsn(3));
  EXPECT_EQ(CloneAt(CloneNow(), all).value(), Lsn(3));
  EXPECT_EQ(cluster.now, began);
  Store(4, {4, 5, 6});
}

TEST_F(NewestCommitTest, ACommitAfterAGapInAnotherPgWasNotAcknowledged) {
  Store(3, {1});
  Store(4, all);
  KillWriter();
  EXPECT_EQ(Snapshot(all).value().read_point, Lsn(2));
}

TEST_F(NewestCommitTest, FourNodesConfirmACommitOnceAllOfThemHaveIt) {
  Store(3, {1, 2, 5, 6});
  KillWriter();
  OpeningDrive drive(cluster, Options());
  drive.Up({1, 2, 3, 4}).Run([&] { return drive.read_only.has_value(); }, Duration::Seconds(3));
  ASSERT_FALSE(drive.read_only.has_value() || drive.failed.has_value());
  Store(3, {3, 4});  // as gossip does
  KillWriter();
  EXPECT_EQ(Finish(drive).value().read_point, Lsn(3));
}

TEST_F(NewestCommitTest, ThreeNodesRefuseUnlessTheReaderAcceptsAnOlderState) {
  Store(3, all);
  KillWriter();
  const absl::Status refused = Snapshot({1, 2, 3}).status();
  EXPECT_TRUE(IsUnconfirmed(refused) && !NeedsRecovery(refused)) << refused;
  EXPECT_THAT(refused.message(), HasSubstr("after LSN 2"));

  const OpenedReadOnly older = Snapshot({1, 2, 3}, Options(Freshness::kBestEffort)).value();
  EXPECT_EQ(older.read_point, Lsn(2));
  EXPECT_EQ(older.unconfirmed_to, Lsn(3));
  OpeningOptions past = Options();
  past.wanted = Lsn(2);
  EXPECT_EQ(Snapshot({1, 2, 3}, past).value().read_point, Lsn(2));
}

TEST_F(NewestCommitTest, ThreeNodesSufficeIfNothingLiesAboveTheVdl) {
  KillWriter();
  EXPECT_EQ(Snapshot({1, 2, 3}).value().read_point, Lsn(2));
}

TEST_F(NewestCommitTest, AStalledWritersLaterHeartbeatRulesTheCommitOut) {
  Store(3, {1, 2, 3});
  OpeningDrive drive(cluster, Options());
  drive.Up({1, 2, 3}).Run([&] { return drive.read_only.has_value(); }, Duration::Seconds(1));
  ASSERT_FALSE(drive.read_only.has_value()) << "a hung writer looks the same so far";
  Heartbeat({1, 2, 3});
  EXPECT_EQ(Finish(drive).value().read_point, Lsn(2));
}

TEST_F(NewestCommitTest, AHungWriterRulesNothingOut) {
  Store(3, all);
  EXPECT_TRUE(IsUnconfirmed(Snapshot({1, 2, 3}).status()));
}

TEST_F(NewestCommitTest, SealedSegmentsConfirmNothing) {
  Store(3, all);
  KillWriter();
  Seal({1, 2, 3});
  EXPECT_TRUE(NeedsRecovery(Snapshot(all).status()));
  EXPECT_TRUE(NeedsRecovery(CloneAt(CloneNow(), all).status()));
  EXPECT_EQ(CloneAt(Lsn(2), all).value(), Lsn(2));
  OpenWith(cluster, 3, all);
  EXPECT_EQ(Snapshot(all).value().read_point, Lsn(3));
}

TEST_F(NewestCommitTest, ARecoveryThatEndsMeanwhileDecides) {
  Store(3, all);
  KillWriter();
  Seal(all);
  OpeningDrive drive(cluster, Options());
  drive.Up(all).Run([&] { return drive.read_only.has_value(); }, Duration::Seconds(5));
  OpenWith(cluster, 3, all);
  EXPECT_EQ(Finish(drive).value().read_point, Lsn(3));
}

// n2 had the commit too, before its disk was restored from an old copy.
TEST_F(NewestCommitTest, OneRestoredDiskAmongFourHidesNoCommit) {
  Store(3, {1, 5, 6});
  KillWriter();
  EXPECT_TRUE(IsUnconfirmed(CloneAt(CloneNow(), {1, 2, 3, 4}).status()));
}

TEST_F(NewestCommitTest, ANodeThatListsNothingMayHaveACommit) {
  Store(3, all);
  KillWriter();
  OpeningDrive drive(cluster, Options());
  drive.Through([&](const quorum::Send& send) {
    auto poll = std::get<quorum::Poll>(send.request);
    poll.list_above_vdl = false;
    return std::optional(cluster.Ask(send.node, poll));
  });
  EXPECT_TRUE(NeedsRecovery(Finish(drive.Up(all)).status()));
}

// The first writer is cut off with n1 and n2. The second one has died after its commit, and n6 is down.
TEST_F(NewestCommitTest, AReplacedWritersHeartbeatRulesNothingOut) {
  const Nodes others = {3, 4, 5, 6};
  const quorum::WriterStart second = OpenWith(cluster, 3, others).start;
  const auto commit = cluster.Box(0, second.epoch, second.first_lsn, Lsn(2), Lsn(1));
  ASSERT_EQ(cluster.Append(others, commit), 4);
  KillWriter();
  OpeningDrive drive(cluster, Options());
  drive.Up({1, 2, 3, 4, 5}).Run([&] { return drive.read_only.has_value(); }, Duration::Seconds(1));
  Heartbeat({1, 2});
  EXPECT_TRUE(IsUnconfirmed(Finish(drive).status()));
}

TEST_F(NewestCommitTest, ASlowFourthNodeIsWaitedFor) {
  Store(3, all);
  KillWriter();
  OpeningDrive drive(cluster, Options());
  uint64_t round = 0;  // n4 answers only when a poll is repeated, 400 ms later
  drive.Through([&](const quorum::Send& send) -> std::optional<OpeningCluster::Answers> {
    const uint64_t asked = std::get<quorum::Poll>(send.request).round;
    if (send.node != OpeningCluster::N(4) || std::exchange(round, asked) == asked)
      return std::nullopt;
    return OpeningCluster::Answers{};
  });
  EXPECT_EQ(Finish(drive.Up({1, 2, 3, 4})).value().read_point, Lsn(3));
}

}  // namespace
}  // namespace hexad::backtrack
