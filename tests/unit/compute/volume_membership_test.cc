// A volume, its page reads and its growth while members are replaced (docs/internals/repair.md). Six real node
// cores take the log; the test answers the page reads.
#include <gmock/gmock.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "compute/core/paged_volume.h"
#include "quorum/sets/membership_change.h"
#include "quorum/sets/placed_pg_id.h"
#include "tests/unit/opening_cluster.h"

namespace hexad::compute {
namespace {

using backtrack::OpeningCluster;
using backtrack::OpenMode;
using quorum::Membership;
using ::testing::ElementsAre;

class VolumeMembership : public ::testing::Test {
 protected:
  VolumeMembership() {
    Open(OpenMode::kOperator);
    Commit();
  }

  void Open(OpenMode mode) {
    VolumeCoreOptions options;
    options.named = cluster_.named;
    options.lal = options.writer.lal = backtrack::kLal;
    options.seed = ++opened_;
    volume_ = std::make_unique<PagedVolume>(options, size_t{64} * options.named.page_size);
    Step(OpenVolume{mode});
    for (const auto& node : cluster_.roster) Step(quorum::NodeUp{node.node, node.incarnation});
  }
  void Step(const VolumeInput& in) {
    Visit([&](PagedVolume::Effects& out) { volume_->Step(in, cluster_.now, out); });
  }
  // With everything that the segments answer to it. Nodes beyond n6 answer nothing.
  void Visit(const std::function<void(PagedVolume::Effects&)>& visitor) {
    PagedVolume::Effects out;
    visitor(out);
    volume_->CheckInvariants();
    for (auto& effect : out.volume) {
      if (const auto* located = std::get_if<Located>(&effect)) located_ = located->around;
      if (std::holds_alternative<quorum::NodesWanted>(effect)) answers_.emplace_back(listed_);
      const quorum::Send* send = std::get_if<quorum::Send>(&effect);
      if (auto* opening = std::get_if<OpeningSend>(&effect)) send = &opening->send;
      if (send == nullptr) continue;
      sent_.push_back(*send);
      if (send->node > OpeningCluster::N(6)) continue;
      for (auto& answer : cluster_.Ask(send->node, send->request)) {
        answers_.emplace_back(quorum::NodeAnswered{send->node, std::move(answer)});
      }
    }
    for (auto& ask : out.asks) asks_.push_back(std::move(ask));
    for (const auto& tell : out.told) tell();
    if (answers_.empty()) return;
    const VolumeInput next = std::move(answers_.front());
    answers_.pop_front();
    Step(next);
  }
  void RunFor(Duration time) {
    const Instant end = cluster_.now + time;
    while (volume_->NextDeadline(cluster_.now) <= end) {
      cluster_.now = std::max(cluster_.now, volume_->NextDeadline(cluster_.now));
      Step(VolumeTick{});
    }
    cluster_.now = end;
  }
  void Commit() {
    const Lsn before = core().vdl();
    Mtr mtr(cluster_.named.page_size);
    ASSERT_TRUE(mtr.Write(PageNo(0), 7, std::to_string(++written_)).ok());
    Visit([&](PagedVolume::Effects& out) {
      volume_->Commit(
          std::move(mtr), {CommitTime(written_), std::nullopt}, cluster_.now,
          [](const auto& lsn) { EXPECT_EQ(lsn.status(), absl::OkStatus()); }, out);
    });
    RunFor(Duration::Millis(9));
    EXPECT_GT(core().vdl(), before);
  }

  void InstallEverywhere(const Membership& membership) {
    quorum::Envelope to = cluster_.To(0, EpochId::Root());
    to.membership_epoch = membership.epoch;
    for (int node = 1; node <= 6; ++node) cluster_.Ask(node, quorum::Install{to, membership});
  }
  void Read() {
    Visit([&](PagedVolume::Effects& out) {
      volume_->pages().Read(
          PageNo(2), core().vdl(), cluster_.now,
          [this](const auto& page) { read_ = page.status(); }, out);
    });
  }
  void Answer(absl::StatusOr<std::variant<quorum::PageRead, quorum::Refused>> answer) {
    ASSERT_EQ(asks_.size(), 1u);
    const PageReads::Ask ask = std::exchange(asks_, {}).front();
    Visit([&](PagedVolume::Effects& out) {
      volume_->Answered(ask.read, {ask.member, std::move(answer)}, cluster_.now, out);
    });
    Step(VolumeTick{});
  }
  void RefuseWith(const Membership& told) {
    Answer(quorum::Refused{asks_.at(0).question.to, quorum::RefusalReason::kStaleMembership,
                           EpochId(), told.epoch, "", told});
    // The read that was given up has asked one more segment; nobody waits for that answer.
    std::erase_if(asks_,
                  [&](const auto& ask) { return ask.question.to.membership_epoch < told.epoch; });
  }
  void ExpectReadUnder(const Membership& membership) {
    EXPECT_EQ(core().manifest().pgs[0], membership);
    EXPECT_EQ(asks_.at(0).question.to.membership_epoch, membership.epoch);
    const std::string page(cluster_.named.page_size, 'x');
    Answer(quorum::PageRead{core().vdl(), core().vdl(), BytesRef::Own(page), 0});
    EXPECT_EQ(read_, absl::OkStatus());
  }
  // The nodes that one round of the read asks if none of them answers.
  std::multiset<std::string> AskedInVain() {
    std::multiset<std::string> nodes;
    while (asks_.size() == 1) {
      nodes.insert(asks_[0].node.value());
      Answer(absl::UnavailableError("no"));
    }
    return nodes;
  }
  // The disks of the PG that is added.
  std::set<uint64_t> Grow() {
    const size_t pgs = core().manifest().pgs.size() + 1;
    Step(GrowTo{pgs});
    std::set<uint64_t> disks;
    for (const auto& member : core().manifest().pgs.at(pgs - 1).members) {
      disks.insert(member.incarnation.value());
    }
    return disks;
  }
  // Adds six spares, with the disks 106 to 111. Returns the first PG as if it had moved there.
  Membership AddSixNodes() {
    Membership moved = cluster_.Pg(0);
    moved.epoch = MembershipEpoch(19);
    for (int i = 0; i < 6; ++i) {
      quorum::Member& member = moved.members[i];
      member = {NodeId("spare" + std::to_string(i)), member.az, Incarnation(106 + i)};
      listed_.nodes[member.node].az = member.az;
      Step(quorum::NodeUp{member.node, member.incarnation});
    }
    return moved;
  }
  void ExpectToFindAMovedPg() {
    const Membership moved = AddSixNodes();
    const auto to_spare = [&] {
      return std::ranges::find(sent_, moved.members[0].node, &quorum::Send::node);
    };
    RunFor(Duration::Seconds(3));
    EXPECT_TRUE(to_spare() == sent_.end()) << "no polls while there is a write quorum";
    for (const auto& node : cluster_.roster) Step(quorum::NodeDown{node.node});
    RunFor(Duration::Seconds(2));
    sent_.clear();  // the first polls are lost
    RunFor(Duration::Seconds(2));
    ASSERT_TRUE(to_spare() != sent_.end());
    const quorum::Refused refused{std::get<quorum::Poll>(to_spare()->request).to,
                                  quorum::RefusalReason::kStaleMembership,
                                  EpochId(),
                                  moved.epoch,
                                  "",
                                  moved};
    Step(quorum::NodeAnswered{moved.members[0].node, refused});
    EXPECT_EQ(core().manifest().pgs[0], moved);
  }
  const VolumeCore& core() const { return volume_->core(); }

  OpeningCluster cluster_;
  quorum::NodesListed listed_ = cluster_.Listed();
  const quorum::Member n7_{OpeningCluster::N(7), AzId("c"), Incarnation(106)};
  const Membership filling_ = *StartFilling(cluster_.Pg(0), 5, n7_);
  std::unique_ptr<PagedVolume> volume_;
  std::deque<VolumeInput> answers_;
  std::vector<quorum::Send> sent_;
  std::vector<PageReads::Ask> asks_;
  std::optional<backtrack::CommitsAround> located_;
  absl::Status read_ = absl::UnknownError("not yet");
  uint64_t opened_ = 0;
  int written_ = 0;
};

TEST_F(VolumeMembership, ACommitDuringAnInstallWaitsForNoTimer) {
  InstallEverywhere(filling_);
  Commit();
  EXPECT_EQ(core().manifest().pgs[0], filling_);
}

TEST_F(VolumeMembership, TheNextOpeningStartsWithTheNewestMembership) {
  const Lsn first = core().vdl();
  InstallEverywhere(filling_);
  Commit();
  sent_.clear();
  Step(Backtrack{first});
  EXPECT_EQ(core().vdl(), first);
  for (const quorum::Send& send : sent_) {
    EXPECT_EQ(std::visit([](const auto& r) { return r.to.membership_epoch; }, send.request),
              filling_.epoch);
  }
}

TEST_F(VolumeMembership, APageReadTeachesTheWriter) {
  Read();
  RefuseWith(filling_);
  EXPECT_EQ(core().writer()->manifest().pgs[0], filling_);
  ExpectReadUnder(filling_);
}

TEST_F(VolumeMembership, APageReadTeachesASnapshotWhichTeachesSegmentsThatAreBehind) {
  Open(OpenMode::kSnapshot);
  Read();
  RefuseWith(filling_);
  sent_.clear();
  const NodeId behind = asks_.at(0).node;
  RefuseWith(cluster_.Pg(0));
  ASSERT_EQ(sent_.size(), 1u);
  EXPECT_EQ(sent_[0].node, behind);
  EXPECT_EQ(std::get<quorum::Install>(sent_[0].request).membership, filling_);
  ExpectReadUnder(filling_);
}

TEST_F(VolumeMembership, ASnapshotWhoseEpochIsRefusedPollsAgainAndIsNeverFenced) {
  Open(OpenMode::kSnapshot);
  Read();
  sent_.clear();
  cluster_.now = cluster_.now + VolumePages::kReadTimeout;
  for (size_t i = 0; i < 4; ++i) {
    const PageReads::Ask ask = asks_.at(i);
    quorum::Refused refused;
    refused.reason = quorum::RefusalReason::kStaleEpoch;
    Visit([&](PagedVolume::Effects& out) {
      volume_->Answered(ask.read, {ask.member, refused}, cluster_.now, out);
    });
  }
  EXPECT_FALSE(sent_.empty());
  Step(VolumeTick{});
  EXPECT_TRUE(absl::IsUnavailable(read_)) << "FENCED would end a mount";
}

TEST_F(VolumeMembership, ALookUpIsRepeatedWithAndWithoutAWriter) {
  const Lsn commit = core().vdl();
  for (const Membership& membership : {filling_, TakeBack(filling_, 5)}) {
    InstallEverywhere(membership);
    located_.reset();
    Step(Locate{commit});
    EXPECT_EQ(located_.value().before.value().lsn, commit);
    Open(OpenMode::kSnapshot);
  }
}

TEST_F(VolumeMembership, ASnapshotTriesANewMemberOnlyWhenItCounts) {
  Open(OpenMode::kSnapshot);
  Step(quorum::NodeUp{n7_.node, n7_.incarnation});
  Read();
  RefuseWith(filling_);
  EXPECT_THAT(AskedInVain(), ElementsAre("n1", "n2", "n3", "n4", "n5", "n6"));
  cluster_.now = cluster_.now + PageReadCore::kRetryPause;
  Step(VolumeTick{});
  RefuseWith(HandOver(CountBoth(filling_, 5), 5));
  EXPECT_THAT(AskedInVain(), ElementsAre("n1", "n2", "n3", "n4", "n5", "n7"));
}

TEST_F(VolumeMembership, ANodeWithTwoMembersIsAskedForTheDiskThatIsConnected) {
  Open(OpenMode::kSnapshot);
  Step(quorum::NodeUp{OpeningCluster::N(1), Incarnation(9)});
  Read();
  RefuseWith(CountBoth(
      *StartFilling(cluster_.Pg(0), 5, {OpeningCluster::N(6), AzId("c"), Incarnation(8)}), 5));
  EXPECT_THAT(AskedInVain(), ElementsAre("n2", "n3", "n4", "n5", "n6"));
}

TEST_F(VolumeMembership, ANewPgTakesTheDiskThatANodeHasNow) {
  Step(quorum::NodeUp{OpeningCluster::N(6), Incarnation(999)});
  EXPECT_THAT(Grow(), ElementsAre(100, 101, 102, 103, 104, 999));
  Step(quorum::NodeDown{OpeningCluster::N(6)});
  Step(quorum::NodeDown{OpeningCluster::N(5)});
  EXPECT_THAT(Grow(), ElementsAre(100, 101, 102, 103, 104, 999)) << "by the manifest";
}

TEST_F(VolumeMembership, APgThatADeadWriterHalfAddedIsNotInTheWayOfOtherDisks) {
  for (int node = 1; node <= 6; ++node) cluster_.Create(1, node);
  Step(quorum::NodeUp{OpeningCluster::N(6), Incarnation(999)});
  EXPECT_THAT(Grow(), ElementsAre(100, 101, 102, 103, 104, 999));
  const PgId added = core().manifest().pgs[1].pg;
  EXPECT_TRUE(quorum::IsOwnPg(added, cluster_.named.timeline, 1));
  EXPECT_FALSE(quorum::IsOwnPg(added, TimelineId(0xB), 1));
}

TEST_F(VolumeMembership, AnAddedNodeGetsPgsOnlyWhileItIsConnected) {
  listed_.nodes[n7_.node].az = n7_.az;
  for (int i = 0; i < 5; ++i) EXPECT_THAT(Grow(), ElementsAre(100, 101, 102, 103, 104, 105));
  Step(quorum::NodeUp{n7_.node, n7_.incarnation});
  size_t with_n7 = 0;
  for (int i = 0; i < 5; ++i) with_n7 += Grow().count(106);
  EXPECT_GT(with_n7, 0u);
}

TEST_F(VolumeMembership, GrowthFollowsNodesThatAreAddedAndDrainedLater) {
  EXPECT_THAT(Grow(), ElementsAre(100, 101, 102, 103, 104, 105));
  listed_.nodes[n7_.node].az = n7_.az;
  listed_.nodes[OpeningCluster::N(6)].drained = true;
  Step(quorum::NodeUp{n7_.node, n7_.incarnation});
  RunFor(Duration::Seconds(1));
  for (int i = 0; i < 5; ++i) EXPECT_THAT(Grow(), ElementsAre(100, 101, 102, 103, 104, 106));
  Step(quorum::NodeDown{n7_.node});
  EXPECT_THAT(Grow(), ElementsAre(100, 101, 102, 103, 104, 105)) << "drained is better than down";
}

TEST_F(VolumeMembership, GrowthAvoidsRemovedNodesAndReplacedDisks) {
  const Membership spares = AddSixNodes();
  for (const int i : {1, 2, 3, 5}) Step(quorum::NodeDown{spares.members[i].node});
  listed_.nodes.erase(OpeningCluster::N(1));
  listed_.nodes[OpeningCluster::N(6)].replaced = Incarnation(105);
  for (int i = 0; i < 5; ++i) EXPECT_THAT(Grow(), ElementsAre(101, 102, 103, 104, 106, 110));
}

TEST_F(VolumeMembership, APgWhoseNodesFailIsPlacedAgain) {
  for (auto& [id, node] : listed_.nodes) node.drained = true;
  const Membership spares = AddSixNodes();
  Step(GrowTo{2});
  RunFor(Duration::Seconds(5));
  ASSERT_EQ(core().manifest().pgs.size(), 1u) << "the spares do not respond";
  for (const auto& member : spares.members) Step(quorum::NodeDown{member.node});
  RunFor(quorum::Growth::kTimeout);
  ASSERT_EQ(core().manifest().pgs.size(), 2u);
  EXPECT_EQ(core().manifest().pgs[1].members, cluster_.Pg(1).members);
  Commit();
}

TEST_F(VolumeMembership, AWriterFindsAPgAfterAllMembersWereReplaced) { ExpectToFindAMovedPg(); }

TEST_F(VolumeMembership, ASnapshotFindsAPgAfterAllMembersWereReplaced) {
  Open(OpenMode::kSnapshot);
  ExpectToFindAMovedPg();
}

}  // namespace
}  // namespace hexad::compute
