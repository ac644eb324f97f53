// Who may write: one handle fences another for ever, and only then. A contender that dies half-way
// costs a writer an epoch, and no more.
#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "backtrack/live_writer.h"
#include "compute/host/volume_host.h"
#include "compute/io/cluster_nodes.h"
#include "compute/io/grpc_node_calls.h"
#include "compute/repair/catalog.h"
#include "tests/cluster/engine_fixture.h"
#include "tests/unit/node_client.h"

namespace hexad::compute {
namespace {

using storage_node::as_writer::NodeClient;

TEST_F(EngineTest, ASecondWriterFencesTheFirstForEver) {
  Create();
  auto first = OpenTestVolume(*cluster_);
  ASSERT_NE(first, nullptr);
  ASSERT_TRUE(Put(*first, 1, "first").ok());
  const auto elsewhere = nodes_.Connect();
  auto second = OpenTestVolume(*elsewhere);
  ASSERT_NE(second, nullptr);
  EXPECT_EQ(Text(*second->ReadNewest(PageNo(1)), 5), "first");
  ASSERT_TRUE(Put(*second, 1, "second").ok());
  const auto refused = Put(*first, 1, "zombie");
  EXPECT_EQ(UserErrorOf(refused.status()), UserError::kFenced) << refused.status();
  EXPECT_EQ(first->Status().mode, VolumeMode::kFenced);
  EXPECT_EQ(UserErrorOf(first->ReadNewest(PageNo(1)).status()), UserError::kFenced);
  EXPECT_EQ(UserErrorOf(Put(*first, 1, "zombie").status()), UserError::kFenced);
  EXPECT_EQ(Text(*second->ReadNewest(PageNo(1)), 6), "second");
  EXPECT_TRUE(Put(*second, 2, "goes on").ok());
}

TEST_F(EngineTest, ASuccessorOpensOnlyAfterTheLeaseHasEnded) {
  Create();
  for (const LeaseRenewal renewal : {LeaseRenewal::kOnDemand, LeaseRenewal::kContinuous}) {
    OpenOptions options;
    options.lease = {Duration::Millis(500), renewal};
    options.writer.heartbeat = Duration::Seconds(1000);  // it does not learn that it is fenced
    const auto first = OpenTestVolume(*cluster_, options);
    ASSERT_NE(first, nullptr);
    ASSERT_TRUE(first->lease()->Await(kPatience).ok());
    const Instant deadline = first->lease()->state().deadline;
    ASSERT_NE(OpenTestVolume(*cluster_), nullptr);
    EXPECT_GT(LeaseClockNow(), deadline);
    EXPECT_FALSE(first->lease()->Await(Duration::Millis(100)).ok());
  }
}

TEST_F(EngineTest, CommitsDoNotRenewALease) {
  Create();
  OpenOptions options;
  options.lease = kComputeLease;
  const auto volume = OpenTestVolume(*cluster_, options);
  ASSERT_NE(volume, nullptr);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(Put(*volume, 1, "no read").ok());
  EXPECT_EQ(volume->lease()->state().deadline, Instant());
  ASSERT_TRUE(volume->lease()->Await(kPatience).ok());
  EXPECT_GT(volume->lease()->state().deadline, Instant());
}

TEST_F(EngineTest, AnotherClientCanReturnALease) {
  Create();
  OpenOptions options;
  options.lease = {Duration::Millis(501), LeaseRenewal::kContinuous};
  EXPECT_TRUE(absl::IsInvalidArgument(cluster_->Open("main", options).status()));
  options.lease.length = Duration::Millis(500);
  const auto volume = OpenTestVolume(*cluster_, options);
  ASSERT_NE(volume, nullptr);
  const auto ended = std::make_shared<std::atomic<bool>>(false);
  volume->lease()->Listen([ended](const LeaseState& state) { *ended = state.ended; });
  ASSERT_TRUE(volume->lease()->Await(kPatience).ok());
  const auto elsewhere = nodes_.Connect();
  const EpochId epoch = volume->lease()->state().epoch;
  ASSERT_TRUE(Eventually([&] { return elsewhere->ReturnLease("main", epoch).ok(); }));
  EXPECT_TRUE(Eventually([&] { return ended->load(); }));
  EXPECT_EQ(UserErrorOf(volume->lease()->Await(kPatience)), UserError::kFenced);
}

TEST_F(EngineTest, AZombieLearnsFromAReadThatItIsFenced) {
  Create();
  OpenOptions quiet;
  quiet.cache_bytes = 4096;
  quiet.writer.heartbeat = Duration::Seconds(1000);  // it says nothing by itself
  auto first = OpenTestVolume(*cluster_, quiet);
  ASSERT_NE(first, nullptr);
  for (uint32_t page = 0; page < 8; ++page) ASSERT_TRUE(Put(*first, page, "x").ok());
  const auto elsewhere = nodes_.Connect();
  auto second = OpenTestVolume(*elsewhere);
  ASSERT_NE(second, nullptr);
  // An opening needs four nodes, and the read may go to any.
  ASSERT_TRUE(Eventually([&] {
    return std::ranges::all_of(second->Status().pgs.at(0).members,
                               &quorum::PgDescription::MemberState::begun);
  }));
  const auto read = first->ReadNewest(PageNo(0));
  EXPECT_EQ(UserErrorOf(read.status()), UserError::kFenced) << read.status();
}

TEST_F(EngineTest, AnAutomaticOpeningKeepsOffWhileTheWriterIsHeard) {
  Create();
  auto first = OpenTestVolume(*cluster_);
  ASSERT_NE(first, nullptr);
  ASSERT_TRUE(Put(*first, 1, "first").ok());
  OpenOptions automatic;
  automatic.automatic = true;
  const auto second = nodes_.Connect()->Open("main", automatic);
  EXPECT_TRUE(absl::IsUnavailable(second.status())) << second.status();
  EXPECT_TRUE(backtrack::IsLiveWriter(second.status())) << second.status();
  EXPECT_TRUE(Put(*first, 2, "goes on").ok());
}

class UnconfirmedNameTest : public EngineTest {
 protected:
  // Only nodes 1 to 3 run afterwards, and only node 3 of those has the name's last ballot.
  void LeaveThreeNodesThatDisagree(const std::string& name = "main") {
    for (const int node : {1, 2}) nodes_.Stop(node);
    RegisterClient registers(
        std::make_shared<GrpcNodeCalls>(ConnectNodes(nodes_.topology(), kPatience).value()));
    ASSERT_TRUE(registers.Decide(NameKey(name), kPatience).ok());
    for (const int node : {4, 5, 6}) nodes_.Stop(node);
    for (const int node : {1, 2}) nodes_.Start(node);
    cluster_ = nodes_.Connect();
  }
};

TEST_F(UnconfirmedNameTest, TheFirstWriterNeedsAFourthNode) {
  Create();
  LeaveThreeNodesThatDisagree();
  const absl::Status refused = cluster_->Open("main", {}).status();
  EXPECT_TRUE(absl::IsUnavailable(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), testing::HasSubstr("confirm that volume main"));
  OpenOptions read_only;
  read_only.read_only = true;
  EXPECT_NE(OpenTestVolume(*cluster_, read_only), nullptr);
  nodes_.Start(4);
  cluster_ = nodes_.Connect();
  EXPECT_NE(OpenTestVolume(*cluster_), nullptr);
}

TEST_F(UnconfirmedNameTest, TheCommitsOfItsParentDoNotConfirmAClone) {
  Create();
  for (const int node : {5, 6}) nodes_.Stop(node);  // so that nodes 1 to 3 all get the clone
  ASSERT_TRUE(Put(*OpenTestVolume(*cluster_), 1, "inherited").ok());
  CloneSpec spec;
  spec.parent = "main";
  spec.name = "clone";
  ASSERT_TRUE(cluster_->Clone(spec).ok());
  for (const int node : {5, 6}) nodes_.Start(node);
  LeaveThreeNodesThatDisagree("clone");
  EXPECT_THAT(std::string(cluster_->Open("clone", {}).status().message()),
              testing::HasSubstr("confirm that volume clone was created"));
  EXPECT_THAT(std::string(cluster_->Drop("clone", /*force=*/true).message()),
              testing::HasSubstr("confirm that volume clone was created"));
}

TEST_F(UnconfirmedNameTest, AnUnconfirmedDropIsNotReportedAsNotFound) {
  Create();
  ASSERT_TRUE(cluster_->Drop("main", /*force=*/true).ok());
  LeaveThreeNodesThatDisagree();
  EXPECT_TRUE(absl::IsUnavailable(cluster_->Find("main").status()));
  nodes_.Start(4);
  EXPECT_TRUE(absl::IsNotFound(nodes_.Connect()->Find("main").status()));
}

TEST_F(UnconfirmedNameTest, AWrittenVolumeOpensWithThreeNodes) {
  Create();
  auto volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  ASSERT_TRUE(Put(*volume, 1, "kept").ok());
  volume.reset();
  LeaveThreeNodesThatDisagree();
  volume = OpenTestVolume(*cluster_);
  ASSERT_NE(volume, nullptr);
  EXPECT_EQ(Text(*volume->ReadNewest(PageNo(1)), 4), "kept");
}

// A contender that got promises from some nodes of the volume's PG and then died.
class ContenderTest : public EngineTest {
 protected:
  void Promise(const Volume& volume, int node) {
    const VolumeStatus status = volume.Status();
    const quorum::Membership& pg = status.manifest.pgs[0];
    const EpochId higher{status.epoch.number + 1, 77};
    const std::string& address = nodes_.topology().nodes[static_cast<size_t>(node - 1)].address;
    NodeClient client(std::stoi(address.substr(address.rfind(':') + 1)));
    const auto promised = client.Ask<quorum::Promised>(
        quorum::Seal{quorum::Envelope{status.manifest.timeline, pg.pg, higher, pg.epoch}});
    ASSERT_EQ(promised.from.epoch, higher) << "node " << node;
  }

  static ptrdiff_t CopiesOf(const Volume& volume, Lsn lsn) {
    return std::ranges::count_if(volume.Status().pgs.at(0).members,
                                 [lsn](const auto& member) { return member.scl >= lsn; });
  }

  // A volume with "before" in page 0; `stopped` are down, 1 and 2 have promised a contender that is
  // gone. Null if that failed.
  std::shared_ptr<Volume> WrittenThenHalfPromised(const std::vector<int>& stopped = {6}) {
    Create();
    OpenOptions patient;
    patient.commit_timeout = Duration::Seconds(60);
    auto volume = OpenTestVolume(*cluster_, patient);
    if (volume == nullptr || !Put(*volume, 0, "before").ok()) return nullptr;
    EXPECT_TRUE(Eventually([&] { return CopiesOf(*volume, volume->vdl()) == 6; }));
    for (const int node : stopped) nodes_.Stop(node);
    Promise(*volume, 1);
    Promise(*volume, 2);
    return HasFatalFailure() ? nullptr : volume;
  }
};

TEST_F(ContenderTest, ThatDiedHalfWayDoesNotStopFiveNodesOfSix) {
  const auto volume = WrittenThenHalfPromised();
  ASSERT_NE(volume, nullptr);
  const EpochId first = volume->Status().epoch;
  // Three of six still accept: this one cannot get its quorum under this epoch.
  const auto held = Put(*volume, 1, "held");
  EXPECT_TRUE(held.ok() || UserErrorOf(held.status()) == UserError::kCommitUnknown)
      << held.status();
  EXPECT_TRUE(Eventually([&] { return volume->Status().epoch > first; })) << "it follows itself";
  const auto after = Put(*volume, 2, "after");
  EXPECT_TRUE(after.ok()) << after.status();
  EXPECT_EQ(Text(*volume->ReadNewest(PageNo(0)), 6), "before");
  EXPECT_EQ(Text(*volume->ReadNewest(PageNo(2)), 5), "after");
  const std::string second = Text(*volume->ReadNewest(PageNo(1)), 4);
  EXPECT_TRUE(!held.ok() || second == "held") << second;
}

// Only nodes 3 and 4 take the second record, and the next epoch opens without them.
TEST_F(ContenderTest, MayCostWhatWasNotDurableAndNothingElse) {
  const auto volume = WrittenThenHalfPromised({5, 6});
  ASSERT_NE(volume, nullptr);
  const EpochId first = volume->Status().epoch;
  Mtr mtr = volume->BeginMtr();
  ASSERT_TRUE(mtr.Write(PageNo(0), 0, "doomed").ok());
  const auto doomed = volume->Commit(std::move(mtr));
  ASSERT_TRUE(doomed.ok()) << doomed.status();
  std::mutex mutex;
  std::optional<absl::Status> told;
  volume->OnDurable(*doomed, [&](const absl::Status& status) {
    const std::lock_guard lock(mutex);
    told = status;
  });
  const auto fate = [&] {
    const std::lock_guard lock(mutex);
    return told;
  };
  ASSERT_TRUE(Eventually([&] { return CopiesOf(*volume, *doomed) == 2; }));
  for (const int node : {3, 4}) nodes_.Stop(node);
  EXPECT_EQ(volume->Status().last_issued, *doomed);
  ASSERT_TRUE(Eventually([&] { return volume->Status().last_issued < *doomed; }))
      << "a writer that cannot drain is ended";
  nodes_.Start(6);  // three that never saw the record: enough to read
  ASSERT_TRUE(Eventually([&] {
    const VolumeStatus status = volume->Status();
    return status.mode == VolumeMode::kReadOnly && status.epoch > first;
  }));
  EXPECT_EQ(UserErrorOf(Put(*volume, 0, "no").status()), UserError::kReadOnly);
  EXPECT_EQ(Text(*volume->ReadNewest(PageNo(0)), 6), "before");
  EXPECT_FALSE(fate().has_value()) << "nobody knows it yet";

  nodes_.Start(5);  // the fourth inventory lacks it too, so it is cut off
  EXPECT_TRUE(Eventually([&] { return volume->Status().mode != VolumeMode::kReadOnly; }));
  ASSERT_EQ(volume->Status().mode, VolumeMode::kReadWrite) << volume->Status().reason;
  EXPECT_TRUE(Eventually([&] { return fate().has_value(); }));
  EXPECT_EQ(UserErrorOf(*fate()), UserError::kCommitUnknown) << *fate();
  EXPECT_EQ(Text(*volume->ReadNewest(PageNo(0)), 6), "before") << "not from the cache either";
  const auto after = Put(*volume, 1, "after");
  ASSERT_TRUE(after.ok()) << after.status();
  ASSERT_GT(volume->vdl(), *doomed);
  EXPECT_EQ(UserErrorOf(volume->WaitDurable(*doomed, kPatience)), UserError::kCommitUnknown)
      << "VDL has passed it, but it is in no history";
}

TEST_F(EngineTest, AnOpeningEndsWhenItIsToldTo) {
  Create();
  const auto nodes = ConnectNodes(nodes_.topology(), kPatience);
  ASSERT_TRUE(nodes.ok()) << nodes.status();
  const auto entry = cluster_->Find("main");
  ASSERT_TRUE(entry.ok()) << entry.status();
  for (const int node : {1, 2, 3, 4}) nodes_.Stop(node);  // too few to open anything
  std::stop_source stop;
  OpenOptions options;
  options.open_timeout = kPatience * 2;
  options.stop = stop.get_token();
  const auto host = std::make_shared<VolumeHost>(*nodes, *entry, options);
  const auto start = std::chrono::steady_clock::now();
  std::thread teller([&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
    stop.request_stop();
  });
  const absl::Status opened = host->Open();
  teller.join();
  EXPECT_TRUE(absl::IsUnavailable(opened)) << opened;
  EXPECT_LT(std::chrono::steady_clock::now() - start,
            std::chrono::milliseconds(kPatience.millis()));
}

TEST_F(EngineTest, TimersStayFewHoweverManyCommits) {
  Create();
  const auto nodes = ConnectNodes(nodes_.topology(), kPatience);
  ASSERT_TRUE(nodes.ok()) << nodes.status();
  const auto entry = cluster_->Find("main");
  ASSERT_TRUE(entry.ok()) << entry.status();
  const auto host = std::make_shared<VolumeHost>(*nodes, *entry, OpenOptions{});
  ASSERT_TRUE(host->Open().ok());
  const size_t before = (*nodes)->timer->pending();
  for (int i = 0; i < 500; ++i) ASSERT_TRUE(Put(*host, 0, std::to_string(i)).ok());
  EXPECT_LE((*nodes)->timer->pending(), before + 20);
  host->Close();
}

}  // namespace
}  // namespace hexad::compute
