// n3 to n6 acknowledged a commit, and then n3 was restored from an older copy. So the read quorum n1,
// n2, n3 does not have the commit.
#include <gtest/gtest.h>

#include <optional>
#include <variant>
#include <vector>

#include "tests/unit/clone_drive.h"
#include "tests/unit/opening_cluster.h"

namespace hexad::backtrack {
namespace {

class RestoredDisk : public ::testing::Test {
 protected:
  RestoredDisk() {
    cluster_.Append({1, 2, 3, 4, 5, 6}, cluster_.Box(0, first_.epoch, Lsn(1), Lsn(), Lsn()));
  }

  void CommitOnIntactDisks(EpochId epoch, Lsn lsn, Lsn vdl = Lsn()) {
    EXPECT_EQ(cluster_.Append(intact_, cluster_.Box(0, epoch, lsn, Lsn(1), Lsn(1)), vdl), 3);
  }
  // Opens read-only with the three stale nodes, and then connects n4.
  quorum::WriterStart RecoverWithALateFourth(const OpeningOptions& options) {
    OpeningDrive drive(cluster_, options);
    drive.Up({1, 2, 3}).Run(nullptr, Duration::Seconds(3));
    EXPECT_EQ(drive.read_only.value().read_point, Lsn(1));
    drive.Up({4}).Run();
    return drive.opened.value().start;
  }

  OpeningCluster cluster_;
  const std::vector<int> intact_ = {4, 5, 6};
  const quorum::WriterStart first_ = OpenWith(cluster_, 1, {1, 2, 3, 4, 5, 6}).start;
};

TEST_F(RestoredDisk, TheFourthInventoryShowsACommit) {
  CommitOnIntactDisks(first_.epoch, Lsn(2));
  EXPECT_EQ(RecoverWithALateFourth(cluster_.Options(9)).vdl, Lsn(2));
}

TEST_F(RestoredDisk, TheFourthInventoryShowsAHigherVdl) {
  CommitOnIntactDisks(first_.epoch, Lsn(2), Lsn(2));
  EXPECT_EQ(RecoverWithALateFourth(cluster_.Options(9)).vdl, Lsn(2));
}

TEST_F(RestoredDisk, TheFourthPromiseShowsANewerEpoch) {
  const EpochId second{2, 1};
  const Lsn commit(kLal + 2);
  const quorum::PgPath path = first_.pg_paths[0].TryFork(second, Lsn(1), commit, Lsn(1)).value();
  for (const int node : intact_)
    cluster_.Ask(node, quorum::Begin{cluster_.To(0, second), path, std::nullopt});
  CommitOnIntactDisks(second, commit);
  EXPECT_EQ(RecoverWithALateFourth(cluster_.Options(9)).vdl, commit);
}

TEST_F(RestoredDisk, TheFourthPromiseShowsAnotherPg) {
  quorum::Manifest grown = first_.manifest;
  grown.geometry_epoch = GeometryEpoch(2);
  grown.pgs.push_back(cluster_.Pg(1));
  const std::vector<int> all = {1, 2, 3, 4, 5, 6};
  for (const int node : all) {
    cluster_.Create(1, node);
    cluster_.Ask(node,
                 quorum::Begin{cluster_.To(1, first_.epoch), first_.pg_paths[0], std::nullopt});
  }
  for (const int node : intact_)
    cluster_.Ask(node, quorum::Begin{cluster_.To(0, first_.epoch), first_.pg_paths[0], grown});
  ASSERT_EQ(cluster_.Append(all, cluster_.Box(1, first_.epoch, Lsn(2), Lsn(1), Lsn())), 6);
  EXPECT_EQ(RecoverWithALateFourth(cluster_.Options(9)).vdl, Lsn(2));
}

TEST_F(RestoredDisk, AFourthMemberThatIsAlwaysLateDoesNotCauseEndlessRestarts) {
  CommitOnIntactDisks(first_.epoch, Lsn(2));
  int requests = 0;
  OpeningDrive drive(cluster_, cluster_.Options(9));
  drive.Through([&](const quorum::Send& send) -> std::optional<OpeningCluster::Answers> {
    const bool slow = send.node == OpeningCluster::N(4) &&
                      std::holds_alternative<quorum::TakeInventory>(send.request);
    if (slow && ++requests % 3 != 0) return OpeningCluster::Answers{};
    return std::nullopt;
  });
  drive.Up({1, 2, 3, 4}).Run();
  EXPECT_EQ(drive.opened.value().start.vdl, Lsn(2));
}

TEST_F(RestoredDisk, ABacktrackKeepsTheCommitOnItsBranch) {
  CommitOnIntactDisks(first_.epoch, Lsn(2));
  OpeningOptions options = cluster_.Options(9);
  options.backtrack = Lsn(1);
  OpeningDrive drive(cluster_, options);
  drive.Up({1, 2, 3}).Run([&] { return drive.opening().Count()[0].listed.size() == 3; });
  drive.Up({4}).Run();
  EXPECT_EQ(drive.opened.value().start.pg_paths[0].branches.at(0).end.at, Lsn(2));
}

TEST_F(RestoredDisk, ACloneIncludesTheCommit) {
  CommitOnIntactDisks(first_.epoch, Lsn(2), Lsn(2));
  CloneOptions options;
  options.parent = cluster_.named;
  options.timeline = TimelineId(0xB);
  options.name = "clone";
  CloneDrive drive(cluster_, options);
  // The intact disks are unreachable for a second. Then gossip brings the commit to n1.
  const Instant reachable = cluster_.now + Duration::Seconds(1);
  drive.Through([&](const quorum::Send& send) -> std::optional<OpeningCluster::Answers> {
    if (send.node <= OpeningCluster::N(3)) return std::nullopt;
    if (cluster_.now < reachable) return OpeningCluster::Answers{};
    cluster_.Append({1}, cluster_.Box(0, first_.epoch, Lsn(2), Lsn(1), Lsn(1)));
    return std::nullopt;
  });
  drive.Up({1, 2, 3, 4, 5, 6}).Run();
  EXPECT_EQ(drive.cloned.value().forked_at.lsn, Lsn(2));
}

}  // namespace
}  // namespace hexad::backtrack
