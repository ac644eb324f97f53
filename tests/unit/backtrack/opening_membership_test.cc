// Openings and clones while a member is replaced (docs/internals/repair.md). The joining disk, n7, is down.
#include <gmock/gmock.h>

#include "quorum/sets/membership_change.h"
#include "tests/unit/clone_drive.h"

namespace hexad::backtrack {
namespace {

using Answers = OpeningCluster::Answers;

const std::vector<int> kAll = {1, 2, 3, 4, 5, 6};

// One commit, LSN 1, is durable.
class ChangeOfMembers : public ::testing::Test {
 protected:
  ChangeOfMembers() {
    const EpochId epoch = OpenWith(cluster, 1, kAll).start.epoch;
    EXPECT_EQ(cluster.Append(kAll, cluster.Box(0, epoch, Lsn(1), Lsn(), Lsn()), Lsn(1)), 6);
  }

  void Install(const std::vector<int>& nodes) {
    quorum::Envelope to = cluster.To(0, EpochId::Root());
    to.membership_epoch = filling.epoch;
    for (const int node : nodes) cluster.Ask(node, quorum::Install{to, filling});
  }
  // Three members get the membership just before the first request of this kind.
  template <class Request>
  OpeningCluster::Between InstallBefore() {
    return [this](const quorum::Send& send) -> std::optional<Answers> {
      if (std::holds_alternative<Request>(send.request)) Install({1, 2, 3});
      return std::nullopt;
    };
  }
  // The number of the epoch that opened, without any time passing.
  template <class Request>
  uint32_t OpenWithChangeBefore() {
    const Instant start = cluster.now;
    OpeningDrive drive(cluster, cluster.Options(2));
    drive.Through(InstallBefore<Request>()).Up(kAll).Run();
    const Opened opened = drive.opened.value();
    EXPECT_EQ(cluster.now, start);
    EXPECT_EQ(opened.start.vdl, Lsn(1));
    EXPECT_EQ(opened.start.manifest.pgs[0], filling);
    EXPECT_EQ(opened.scls[0].size(), 7u);
    EXPECT_EQ(drive.opening().Count()[0].membership, filling);
    return opened.start.epoch.number;
  }
  template <class Request>
  void CloneWithChangeBefore() {
    const Instant start = cluster.now;
    CloneOptions options;
    options.parent = cluster.named;
    options.timeline = TimelineId(0xB);
    options.name = "copy";
    CloneDrive drive(cluster, options);
    drive.Through(InstallBefore<Request>()).Up(kAll).Run();
    ASSERT_TRUE(drive.cloned.has_value()) << drive.Outcome();
    EXPECT_EQ(cluster.now, start);
    EXPECT_EQ(drive.cloned->forked_at.lsn, Lsn(1));
    EXPECT_EQ(drive.cloned->manifest.pgs[0], filling);
  }

  OpeningCluster cluster;
  const quorum::Membership filling =
      *StartFilling(cluster.Pg(0), 5, {OpeningCluster::N(7), AzId("c"), Incarnation(106)});
};

TEST_F(ChangeOfMembers, AnOpeningPollsAgain) {
  EXPECT_EQ(OpenWithChangeBefore<quorum::Poll>(), 2u);
}

TEST_F(ChangeOfMembers, AnOpeningSealsAgainInTheSameEpoch) {
  EXPECT_EQ(OpenWithChangeBefore<quorum::Seal>(), 2u);
}

TEST_F(ChangeOfMembers, AnOpeningThatTakesInventoryStartsOverWithoutAPause) {
  EXPECT_EQ(OpenWithChangeBefore<quorum::TakeInventory>(), 3u);
}

TEST_F(ChangeOfMembers, AnOpeningThatBeginsStartsOverWithoutAPause) {
  EXPECT_EQ(OpenWithChangeBefore<quorum::Begin>(), 3u);
}

TEST_F(ChangeOfMembers, AnOpeningStartsWithTheMembershipsThatItKnows) {
  Install(kAll);
  OpeningOptions options = cluster.Options(2);
  options.known = {filling};
  OpeningDrive drive(cluster, options);
  drive.Up(kAll).Run();
  EXPECT_TRUE(drive.opened.has_value());
  EXPECT_EQ(std::get<quorum::Poll>(drive.sent[0].request).to.membership_epoch, filling.epoch);
}

TEST_F(ChangeOfMembers, ASnapshotIsNumberedByTheNewMembership) {
  Install({4});
  OpeningOptions options = cluster.Options(2);
  options.mode = OpenMode::kSnapshot;
  OpeningDrive drive(cluster, options);
  drive.Up(kAll).Run();
  ASSERT_TRUE(drive.read_only.has_value()) << drive.opening().Describe();
  EXPECT_EQ(drive.read_only->manifest.pgs[0], filling);
  EXPECT_EQ(drive.read_only->scls[0].size(), 7u);
  EXPECT_EQ(drive.read_only->read_point, Lsn(1));
}

TEST_F(ChangeOfMembers, AnOpeningFindsAPgWhoseFirstMembersAreAllGone) {
  Install(kAll);
  OpeningOptions options = cluster.Options(2);
  for (quorum::Member& member : options.named.pgs[0].members) member.incarnation = Incarnation(1);
  OpeningDrive drive(cluster, options);
  drive.Up(kAll).Run();
  ASSERT_TRUE(drive.opened.has_value()) << drive.opening().Describe();
  EXPECT_EQ(drive.opened->start.vdl, Lsn(1));
}

TEST_F(ChangeOfMembers, ACloneThatLooksForItsForkStartsOver) {
  CloneWithChangeBefore<quorum::FindCommit>();
}

TEST_F(ChangeOfMembers, ACloneThatPinsRepeatsItsRequest) {
  CloneWithChangeBefore<quorum::CreateTimeline>();
}

}  // namespace
}  // namespace hexad::backtrack
