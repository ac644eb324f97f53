// Three NodeCores on memory disks exchange stamps. Messages and writes take no time.
#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "proto/stamp_codec.h"
#include "storage-node/core/node_core.h"
#include "storage-node/log/meta_keys.h"
#include "storage-node/store/memory_segment_store.h"

namespace hexad::storage_node {
namespace {

using State = StampGuard::State;
using Disk = std::unique_ptr<MemorySegmentStore>;

constexpr ClusterId kStampedCluster(7);

class Stamps : public testing::Test {
 protected:
  static constexpr size_t kNodes = 3;
  struct Node {
    Disk disk = std::make_unique<MemorySegmentStore>();
    std::unique_ptr<NodeCore> core;
    bool hangs = false;
    bool rejects_writes = false;
    int flushes = 0;
    int votes = 0;
    int erases = 0;
  };

  Stamps() {
    for (size_t n = 0; n < kNodes; ++n) roster_.push_back({Id(n), AzId("a"), Incarnation(n + 1)});
    for (size_t n = 0; n < kNodes; ++n) {
      Start(n);
      Give(n, FormAsked{{}, kStampedCluster, roster_});
    }
    Pass(5000);
  }

  static NodeId Id(size_t n) { return NodeId(std::to_string(n)); }
  const StampGuard& Guard(size_t n) const { return nodes_[n].core->stamps(); }
  Disk Copy(size_t n) const { return nodes_[n].disk->AfterPowerCut(); }
  void Kill(size_t n) { nodes_[n].core.reset(); }

  // The node takes no step yet.
  void Start(size_t n, Disk restored = nullptr) {
    Node& node = nodes_[n];
    if (restored != nullptr) node.disk = std::move(restored);
    NodeOptions options{Id(n), AzId("a"), Incarnation(n + 1)};
    options.stamps = {++runs_, listed_};
    node.core = std::make_unique<NodeCore>(options);
    const auto load = [&](auto key, auto value) {
      EXPECT_TRUE(node.core->LoadMeta(key, value).ok());
    };
    ASSERT_TRUE(node.disk->ScanMeta("", load).ok());
    ASSERT_TRUE(node.core->LogsToLoad().ok());
  }
  void Restart(size_t n, Disk restored = nullptr) {
    Start(n, std::move(restored));
    Pass(100);
  }
  Disk OldCopy(size_t n) {
    Disk copy = Copy(n);
    Restart(n);
    return copy;
  }
  // A vote is also a synced write.
  bool Votes(size_t n, ClusterId cluster = kStampedCluster) {
    const int before = nodes_[n].votes;
    Give(n, RegisterAsked{{}, cluster, "key", {++ballots_, 1}, std::nullopt});
    return nodes_[n].votes > before;
  }
  bool HasQuarantineKey(size_t n) const {
    bool found = false;
    EXPECT_TRUE(nodes_[n].disk->ScanMeta(kQuarantineKey, [&](auto, auto) { found = true; }).ok());
    return found;
  }

  void Pass(int millis) {
    for (; millis > 0; millis -= 10) {
      now_ = now_ + Duration::Millis(10);
      for (size_t n = 0; n < kNodes; ++n) {
        if (nodes_[n].core != nullptr && nodes_[n].core->NextDeadline() <= now_) Give(n, Tick{});
      }
    }
  }
  void Give(size_t n, NodeInput input) {
    for (inputs_.emplace_back(n, std::move(input)); !inputs_.empty(); inputs_.pop_front()) {
      const auto& [to, next] = inputs_.front();
      if (nodes_[to].hangs) continue;
      NodeCore::Effects effects;
      nodes_[to].core->Step(next, now_, effects);
      for (const NodeEffect& effect : effects) Execute(to, effect);
    }
  }
  void Execute(size_t n, const NodeEffect& effect) {
    Node& node = nodes_[n];
    if (const auto* write = std::get_if<Persist>(&effect)) {
      ++node.flushes;
      const bool stored =
          !node.rejects_writes && node.disk->Write({&write->batch}, Durability::kSynced).ok();
      inputs_.emplace_back(
          n, stored ? NodeInput(Persisted{write->ticket}) : NodeInput(NotPersisted{write->ticket}));
    } else if (const auto* send = std::get_if<SendStamps>(&effect)) {
      const size_t peer = std::stoul(send->peer.value());
      if (peer >= kNodes || nodes_[peer].core == nullptr) {
        inputs_.emplace_back(n, StampsAnswered{send->peer, std::nullopt});
      } else {
        inputs_.emplace_back(peer, StampsReceived{CallId(n), send->message});
      }
    } else if (const auto* done = std::get_if<StampsDone>(&effect)) {
      inputs_.emplace_back(done->call.value(), StampsAnswered{Id(n), done->message});
    } else if (const auto* vote = std::get_if<RegisterDone>(&effect)) {
      node.votes += vote->granted ? 1 : 0;
    } else if (std::holds_alternative<EraseDisk>(effect)) {
      ++node.erases;
    }
  }

  std::array<Node, kNodes> nodes_;
  std::vector<quorum::RosterNode> roster_;
  std::deque<std::pair<size_t, NodeInput>> inputs_;
  std::vector<NodeId> listed_ = {Id(0), Id(1), Id(2)};
  Instant now_;
  uint64_t runs_ = 0;
  uint64_t ballots_ = 0;
};

TEST_F(Stamps, AnOldCopyNeverVotes) {
  ASSERT_TRUE(Votes(0));
  Start(0, OldCopy(0));
  EXPECT_FALSE(nodes_[0].core->CheckVoter(kStampedCluster).ok());
  EXPECT_FALSE(Votes(0));
  const quorum::DiskReport report = nodes_[0].core->Report(now_, true);
  EXPECT_TRUE(report.quarantined);
  EXPECT_EQ(report.rollback, (quorum::Rollback{Id(1), false}));
}

TEST_F(Stamps, AQuarantineSurvivesARestartWithoutWitnesses) {
  Restart(0, OldCopy(0));
  Kill(1);
  Kill(2);
  Restart(0);
  EXPECT_FALSE(Votes(0));
  EXPECT_TRUE(HasQuarantineKey(0));
  EXPECT_FALSE(ParseMetaKey(kQuarantineKey).ok()) << "older programs must refuse the directory";
}

TEST_F(Stamps, TheCurrentDirectoryCanBePutBack) {
  Kill(2);  // it would accept a new stamp of the old copy
  Disk old = OldCopy(0);
  Disk current = Copy(0);
  Kill(0);
  Restart(2);
  Restart(0, std::move(old));
  ASSERT_FALSE(Votes(0));
  Restart(0, std::move(current));
  EXPECT_TRUE(Votes(0));
}

TEST_F(Stamps, AMinorityOfOldCopiesDoesNotCondemnACurrentDirectory) {
  listed_.push_back(Id(3));  // it is down, so a majority needs all the others
  Disk first = Copy(0);
  Disk second = OldCopy(1);
  Restart(0);
  Disk current = Copy(0);
  Kill(2);
  Start(0, std::move(first));
  Restart(1, std::move(second));
  ASSERT_TRUE(Votes(0) && Votes(1));
  Pass(5000);
  Restart(0, std::move(current));
  EXPECT_TRUE(Votes(0));
  EXPECT_FALSE(Votes(1));
}

TEST_F(Stamps, AReturningWitnessFindsARollbackThatHasOvertakenItsCounter) {
  Kill(1);
  Disk old = OldCopy(0);
  Kill(0);
  Kill(2);
  Restart(1);
  Restart(0, std::move(old));
  EXPECT_TRUE(Votes(0));
  Restart(0);
  Restart(0);
  Start(2);
  EXPECT_TRUE(Votes(2));
  EXPECT_EQ(Guard(0).rollback(), (quorum::Rollback{Id(2), true}));
}

TEST_F(Stamps, ACopyOfARunningNodeIsDetectedTwoPeriodsAfterAWrite) {
  Disk copy = Copy(0);
  ASSERT_TRUE(Votes(0));
  Pass(4100);
  Restart(0, std::move(copy));
  EXPECT_FALSE(Votes(0));
}

TEST_F(Stamps, ACleanStopSendsALastStamp) {
  Disk copy = Copy(0);
  ASSERT_TRUE(Votes(0));
  Give(0, StopAnnounced{});
  EXPECT_TRUE(Guard(0).IsSettled());
  Restart(0, std::move(copy));
  EXPECT_FALSE(Votes(0));
}

TEST_F(Stamps, AFullRestoreOfCopiesFromOnePeriodIsAccepted) {
  for (int delay = 0; delay < 5000; delay += 300) {
    ASSERT_TRUE(Votes(0)) << delay;
    Pass(delay);
    std::array<Disk, kNodes> backup;
    for (size_t n = 0; n < kNodes; ++n) {
      backup[n] = Copy(n);
      Pass(900);
    }
    for (size_t n = 0; n < kNodes; ++n) Restart(n);
    for (size_t n = 0; n < kNodes; ++n) Start(n, std::move(backup[n]));
    Pass(100);
  }
  EXPECT_TRUE(Votes(0) && Votes(1) && Votes(2));
}

TEST_F(Stamps, AStampThatWasNotStoredIsNotSent) {
  nodes_[0].rejects_writes = true;
  Restart(0);
  Pass(15'000);
  nodes_[0].rejects_writes = false;
  Restart(0);
  EXPECT_TRUE(Votes(0));
}

TEST_F(Stamps, AFailedWriteOfTheQuarantineIsRetried) {
  Disk old = OldCopy(0);
  nodes_[0].rejects_writes = true;
  Restart(0, std::move(old));
  EXPECT_EQ(Guard(0).state(), State::kQuarantined);
  nodes_[0].rejects_writes = false;
  Pass(1000);
  EXPECT_TRUE(HasQuarantineKey(0));
}

TEST_F(Stamps, APeerMayMissMoreRunsThanAHistoryHolds) {
  Kill(1);
  for (size_t run = 0; run < 2 * quorum::kMaxStampRuns; ++run) Restart(0);
  Restart(1);
  EXPECT_TRUE(Votes(0));
}

TEST_F(Stamps, AHangingPeerDelaysRequestsByOneSecond) {
  nodes_[1].hangs = true;
  Start(0);
  EXPECT_FALSE(Votes(0));
  Pass(1000);
  EXPECT_EQ(nodes_[0].votes, 1);
}

TEST_F(Stamps, CostNoFlushWhenIdleOrUnderLoad) {
  nodes_[0].flushes = 0;
  Pass(60'000);
  EXPECT_EQ(nodes_[0].flushes, 0);
  for (int i = 0; i < 1000; ++i) {
    ASSERT_TRUE(Votes(0) && Votes(1) && Votes(2));
    Pass(10);
  }
  EXPECT_EQ(nodes_[0].flushes, 1000);
}

TEST_F(Stamps, ARecoveryReadsAQuarantinedDiskAndReleasesIt) {
  Restart(0, OldCopy(0));
  EXPECT_FALSE(nodes_[0].core->CheckVoter(kStampedCluster).ok());
  EXPECT_TRUE(nodes_[0].core->CheckVoter(kStampedCluster, /*salvage=*/true).ok());
  for (size_t n = 0; n < kNodes; ++n) {
    Give(n, ReformAsked{{}, {kStampedCluster, ClusterId(8), roster_}});
    Restart(0);
    EXPECT_TRUE(Votes(0, ClusterId(8)));
  }
  EXPECT_FALSE(HasQuarantineKey(0));
}

TEST_F(Stamps, OnlyTheNamedQuarantinedDiskIsDiscarded) {
  const DiscardAsked discard{{}, {kStampedCluster, Incarnation(1)}};
  Give(0, discard);
  Restart(0, OldCopy(0));
  Give(0, DiscardAsked{{}, {kStampedCluster, Incarnation(2)}});
  Give(0, DiscardAsked{{}, {ClusterId(8), Incarnation(1)}});
  EXPECT_EQ(nodes_[0].erases, 0);
  Give(0, discard);
  Give(0, discard);
  EXPECT_EQ(nodes_[0].erases, 1);
}

TEST_F(Stamps, ADiscardCannotOvertakeARecovery) {
  Restart(0, OldCopy(0));
  inputs_.emplace_back(0, ReformAsked{{}, {kStampedCluster, ClusterId(8), roster_}});
  Give(0, DiscardAsked{{}, {kStampedCluster, Incarnation(1)}});
  EXPECT_EQ(nodes_[0].erases, 0);
}

TEST(StampRecord, RemembersEarlierDisksOfANodeAndRejectsTruncatedBytes) {
  StampRecord record{kStampedCluster, {{5, 300}}, {5, 2}, quorum::Rollback{NodeId("n2"), true}};
  for (uint64_t disk = 1; disk <= 4; ++disk) {
    EXPECT_TRUE(record.Remember({NodeId("n2"), Incarnation(disk), {{9, 1}}}));
  }
  EXPECT_EQ(record.peers.front().disk, Incarnation(2));
  const std::string bytes = Encode(record);
  EXPECT_EQ(DecodeStampRecord(bytes).value(), record);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_TRUE(absl::IsDataLoss(DecodeStampRecord(bytes.substr(0, size)).status())) << size;
  }
}

TEST(StampCodec, RejectsWhatNoNodeSends) {
  const auto survives = [](const char* node, const quorum::StampHistory& history) {
    const quorum::DiskStamps disk{NodeId(node), Incarnation(3), history};
    const quorum::StampExchange message{kStampedCluster, disk, {disk}};
    v1::StampExchange wire;
    proto::ToWire(message, &wire);
    const auto decoded = proto::FromWire(wire);
    return decoded.ok() && *decoded == message;
  };
  quorum::StampHistory history;
  for (uint64_t i = 1; i <= quorum::kMaxStampRuns; ++i) history.push_back({i, i});
  EXPECT_TRUE(survives("n1", history));
  EXPECT_FALSE(survives("", history));
  history.push_back({99, 99});
  EXPECT_FALSE(survives("n1", history));
  EXPECT_FALSE(survives("n1", {{1, 2}, {2, 2}}));
  EXPECT_FALSE(survives("n1", {{0, 1}}));
}

}  // namespace
}  // namespace hexad::storage_node
