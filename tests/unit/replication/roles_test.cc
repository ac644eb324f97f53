#include "replication/core/roles.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage-node/log/segment_state.h"
#include "tests/unit/opening_cluster.h"

namespace hexad::mirror {
namespace {

using quorum::VolumeRole;
using ::testing::HasSubstr;

// A primary, and a mirror that has replayed its LSN 10.
struct Regions {
  Manifest east = backtrack::OpeningCluster().named;
  Manifest west = east;

  Regions() {
    west.timeline = TimelineId(0xB);
    west.replication = AsMirrorOf(ReplicationState::Empty(VolumeRole::kMirror), east);
    Replay(Lsn(10), /*own=*/Lsn(3));
  }
  void Replay(Lsn source, Lsn own) {
    west.replication = Published(west.replication, own, /*has_partial=*/false);
    west.replication.source = {east.timeline, source, CommitTime(1), source};
  }
  SwitchStep Next() const { return NextSwitchStep(west, east).value(); }
};

TEST(Roles, ASwitchWaitsForTheLastCommitOfTheDemotedPrimary) {
  Regions r;
  EXPECT_EQ(r.Next(), SwitchStep::kDemote);
  r.east.replication = Demoted(r.east, Lsn(12), 1, r.west.timeline);
  EXPECT_EQ(r.Next(), SwitchStep::kWait);
  EXPECT_TRUE(CheckSource(r.west, r.east).ok());
  r.Replay(Lsn(12), Lsn(4));
  EXPECT_EQ(r.Next(), SwitchStep::kHandOver);

  r.east.replication =
      HandedOver(r.east.replication, {r.west.timeline, Lsn(4), CommitTime(2), Lsn(4)});
  EXPECT_EQ(r.Next(), SwitchStep::kHandOver) << "an interrupted switch continues";
  EXPECT_FALSE(CheckSource(r.east, r.west).ok()) << "west is no primary yet";
  r.west.replication = Promoted(r.west.replication, 1);
  EXPECT_EQ(r.Next(), SwitchStep::kDone);
  EXPECT_TRUE(CheckSource(r.east, r.west).ok());
  EXPECT_EQ(HowToResume(r.east.replication, Lsn(12)), Resume::kContinue) << "nothing is copied";
  EXPECT_FALSE(IsSuperseded(r.west, r.east));
}

TEST(Roles, APromotionSupersedesTheOldPrimaryWhichNeverOverwritesAMirrorOfTheNewOne) {
  Regions r;
  EXPECT_FALSE(IsSuperseded(r.east, r.west));
  r.west.replication = Promoted(r.west.replication, 1);
  EXPECT_TRUE(IsSuperseded(r.east, r.west));
  EXPECT_FALSE(IsSuperseded(r.west, r.east));
  Manifest north = r.west;
  north.timeline = TimelineId(0xC);
  north.replication = AsMirrorOf(ReplicationState::Empty(VolumeRole::kMirror), r.west);
  EXPECT_THAT(CheckSource(north, r.east).message(), HasSubstr("outdated primary"));
}

TEST(Roles, OfTwoPromotionsToOneTermExactlyOneIsSuperseded) {
  Regions r;
  r.west.replication = Promoted(r.west.replication, 1);
  Manifest north = r.west;
  north.timeline = TimelineId(0xC);
  EXPECT_NE(IsSuperseded(r.west, north), IsSuperseded(north, r.west));
}

TEST(Roles, AnUnrelatedVolumeOfTheSameNameIsNoSourceAndSupersedesNothing) {
  Regions r;
  r.east.timeline = TimelineId(0xD);
  EXPECT_THAT(CheckSource(r.west, r.east).message(), HasSubstr("unrelated"));
  r.west.replication = Promoted(r.west.replication, 1);
  EXPECT_FALSE(IsSuperseded(r.east, r.west));
}

TEST(Roles, AReplayerNeverContinuesAfterCommitsThatItDidNotPublish) {
  const ReplicationState state = Regions().west.replication;
  EXPECT_EQ(HowToResume(state, Lsn(3)), Resume::kContinue);
  EXPECT_EQ(HowToResume(state, Lsn(4)), Resume::kBacktrack);
  EXPECT_EQ(HowToResume(state, Lsn(2)), Resume::kCopy);
  EXPECT_EQ(HowToResume(WhileCopying(state, Lsn(3)), Lsn(4)), Resume::kCopy);
}

TEST(Roles, PartialCommitsAreOutsideTheCompleteRange) {
  const ReplicationState before = Regions().west.replication;
  EXPECT_FALSE(CheckComplete(before, Lsn(5), "v").ok());
  EXPECT_TRUE(CheckComplete(Published(before, Lsn(9), false), Lsn(5), "v").ok());
  EXPECT_FALSE(CheckComplete(Published(before, Lsn(9), true), Lsn(5), "v").ok());
}

TEST(Roles, ARecoveredCopyKeepsItsRoleAndOnlyACompleteState) {
  const ReplicationState mirror = Regions().west.replication;
  EXPECT_TRUE(mirror.CutAt(Lsn(3)).is_readable());
  EXPECT_FALSE(mirror.CutAt(Lsn(4)).is_readable());
  EXPECT_EQ(mirror.CutAt(Lsn(3)).role, VolumeRole::kMirror);
  EXPECT_TRUE(ReplicationState().CutAt(Lsn(3)).is_default());
  EXPECT_FALSE(Promoted(mirror, 1).CutAt(Lsn(3)).is_default()) << "its name says mirror";
}

TEST(Roles, OnlyAManifestWithAStateIsStoredInTheNewFormat) {
  const Regions r;
  EXPECT_EQ(storage_node::Encode(r.east).front(), 3);
  const std::string bytes = storage_node::Encode(r.west);
  EXPECT_EQ(bytes.front(), 5);
  EXPECT_EQ(storage_node::DecodeManifest(bytes).value(), r.west);
  EXPECT_FALSE(storage_node::DecodeManifest(bytes.substr(0, bytes.size() - 1)).ok());
}

// A cluster whose volume is a mirror with one published commit, and one that is not.
struct MirrorCluster {
  backtrack::OpeningCluster cluster;
  backtrack::Opened opened = OpenWith(cluster, 1, {1, 2, 3, 4, 5, 6});
  Lsn published = opened.start.first_lsn;

  MirrorCluster() {
    const EpochId epoch = opened.start.epoch;
    cluster.Append({1, 2, 3, 4, 5, 6}, cluster.Box(0, epoch, published, Lsn(), Lsn()), published);
    cluster.Append({1, 2, 3, 4, 5, 6},
                   cluster.Box(0, epoch, published.Next(), published, published), published.Next());
    Manifest manifest = opened.start.manifest;
    manifest.geometry_epoch = GeometryEpoch(9);
    manifest.retained_from = published.Next();
    manifest.replication =
        Published(ReplicationState::Empty(VolumeRole::kMirror), published, false);
    for (int node = 1; node <= 6; ++node) {
      cluster.Ask(node, quorum::Begin{cluster.To(0, epoch), opened.start.pg_paths[0], manifest});
    }
  }
  quorum::Polled Poll() {
    return std::get<quorum::Polled>(cluster.Ask(1, quorum::Poll{cluster.To(0, {})}).at(0));
  }
};

TEST(MirrorOpening, AClientIsRefusedBeforeItFencesTheReplayer) {
  MirrorCluster m;
  backtrack::OpeningDrive drive(m.cluster, m.cluster.Options(2));
  drive.Up({1, 2, 3, 4, 5, 6}).Run();
  ASSERT_TRUE(drive.failed.has_value());
  EXPECT_THAT(drive.failed->message(), HasSubstr("is a mirror"));
  EXPECT_EQ(m.Poll().from.epoch, m.opened.start.epoch);
}

TEST(MirrorOpening, AClientThatPolledBeforeTheDemotionIsRefusedAfterThePromises) {
  MirrorCluster m;
  backtrack::OpeningDrive drive(m.cluster, m.cluster.Options(2));
  drive.Through([&](const quorum::Send& send) -> std::optional<backtrack::OpeningCluster::Answers> {
    if (!std::holds_alternative<quorum::Poll>(send.request)) return std::nullopt;
    auto answers = m.cluster.Ask(send.node, send.request);
    std::get<quorum::Polled>(answers.at(0)).manifest.reset();
    return answers;
  });
  drive.Up({1, 2, 3, 4, 5, 6}).Run();
  ASSERT_TRUE(drive.failed.has_value());
  EXPECT_TRUE(drive.failed->GetPayload(quorum::kVolumeRolePayload).has_value());
}

TEST(MirrorOpening, AReplayerNeedsItsOwnTerm) {
  for (const uint64_t term : {0, 1}) {
    MirrorCluster m;
    backtrack::OpeningOptions options = m.cluster.Options(2);
    options.claim = {VolumeRole::kMirror, term};
    backtrack::OpeningDrive drive(m.cluster, options);
    drive.Up({1, 2, 3, 4, 5, 6}).Run();
    EXPECT_EQ(drive.failed.has_value(), term != 0);
  }
}

TEST(MirrorOpening, ReadersAndTheRetentionFloorStopAtThePublishedCommit) {
  MirrorCluster m;
  backtrack::OpeningOptions options = m.cluster.Options(2);
  options.mode = backtrack::OpenMode::kSnapshot;
  backtrack::OpeningDrive drive(m.cluster, options);
  drive.Up({1, 2, 3, 4, 5, 6}).Run([&] { return drive.read_only.has_value(); });
  EXPECT_EQ(drive.read_only.value().read_point, m.published);
  EXPECT_EQ(m.Poll().manifest->retained_from, m.published);
}

TEST(Roles, OnlyTheLastStateOfARestoreBecomesReadable) {
  for (const auto role : {quorum::VolumeRole::kRestoring, quorum::VolumeRole::kMirror}) {
    const auto image = Published(quorum::ReplicationState::Empty(role), Lsn(3), true);
    EXPECT_EQ(Promoted(Published(image, Lsn(7), false), 1).complete_from,
              Lsn(role == quorum::VolumeRole::kRestoring ? 7 : 3));
  }
}

}  // namespace
}  // namespace hexad::mirror
