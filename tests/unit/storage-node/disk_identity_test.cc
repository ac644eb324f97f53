// The format number of a node's folder keeps programs off a log that they cannot read.
#include "storage-node/host/disk_identity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "quorum/base/hex.h"
#include "storage-node/store/memory_segment_store.h"

namespace hexad::storage_node {
namespace {

class DiskFormatTest : public testing::Test {
 protected:
  // Incarnation 5 of node n1 in zone a.
  static std::string Identity(char format) {
    return format + BytesOfHex("0500000000000000026e310161").value();
  }
  void Store(char format) {
    const StoreBatch batch{{PutMeta{"h/disk", Identity(format)}}};
    ASSERT_TRUE(store_.Write({&batch}, Durability::kSynced).ok());
  }
  std::string Stored() {
    store_.CutPower();
    std::string stored;
    EXPECT_TRUE(
        store_.ScanMeta("h/disk", [&](auto, std::string_view value) { stored = value; }).ok());
    return stored;
  }
  void JoinACluster() {
    const StoreBatch batch{{PutMeta{"n/identity", "x"}}};
    ASSERT_TRUE(store_.Write({&batch}, Durability::kSynced).ok());
  }
  static std::string AtLevel(char level) {
    return std::string{4, level, 0, 0, 0} + Identity(0).substr(1);
  }
  absl::Status Claim(const char* node, EarlierLevel earlier = EarlierLevel::kRefuse) {
    return ClaimDisk(store_, NodeId(node), AzId("a"), Incarnation(9), earlier).status();
  }

  MemorySegmentStore store_;
};

TEST_F(DiskFormatTest, AnEarlierLevelRisesOnlyOnRequestAndForItsOwnNode) {
  JoinACluster();
  for (const std::string& earlier : {Identity(1), Identity(2), Identity(3), AtLevel(2)}) {
    const StoreBatch batch{{PutMeta{"h/disk", earlier}}};
    ASSERT_TRUE(store_.Write({&batch}, Durability::kSynced).ok());
    EXPECT_THAT(std::string(Claim("n1").message()), testing::HasSubstr("hexad upgrade --finish"));
    EXPECT_FALSE(Claim("n2", EarlierLevel::kRaise).ok());
    EXPECT_EQ(Stored(), earlier);
    EXPECT_TRUE(Claim("n1", EarlierLevel::kRaise).ok());
    EXPECT_EQ(Stored(), AtLevel(3));
  }
}

// 0.3.0 gives a new directory level 1, and raises it only in a cluster.
TEST_F(DiskFormatTest, ANodeThatNeverJoinedAClusterRisesByItself) {
  Store(3);
  EXPECT_TRUE(Claim("n1").ok());
  EXPECT_EQ(Stored(), AtLevel(3));
}

TEST_F(DiskFormatTest, RefusesALaterFolder) {
  Store(5);
  EXPECT_EQ(Claim("n1").message(), "the data folder has format 5, this program knows 4");
  EXPECT_EQ(Stored(), Identity(5));
}

TEST_F(DiskFormatTest, RefusesALevelThatTheReleaseDoesNotSpeak) {
  ASSERT_TRUE(WriteIdentity(store_, {NodeId("n1"), AzId("a"), Incarnation(5), 9}).ok());
  const std::string stored = AtLevel(9);
  EXPECT_EQ(Stored(), stored);
  EXPECT_THAT(std::string(Claim("n1", EarlierLevel::kRaise).message()),
              testing::ContainsRegex("is at level 9, and Hexad .* install the newer release"));
  EXPECT_EQ(Stored(), stored);

  const proto::Release later{"7.0.1", 2, 3};
  EXPECT_THAT(std::string(CheckDiskLevel(1, later).message()),
              testing::ContainsRegex("level 1, and Hexad 7.0.1 speaks levels 2 and 3.*--finish"));
  EXPECT_TRUE(CheckDiskLevel(2, later).ok());
  EXPECT_TRUE(CheckDiskLevel(3, later).ok());
}

TEST_F(DiskFormatTest, AResetLeavesOnlyTheNewIdentity) {
  Store(2);
  const StoreBatch data{{PutMeta{"r/key", "x"}, PutMeta{SegmentMetaPrefix(PgId(3)) + "config", "x"},
                         PutBoxcar{PgId(3), TimelineId(1), Lsn(1), BytesRef::Own("x")}}};
  ASSERT_TRUE(store_.Write({&data}, Durability::kSynced).ok());
  ASSERT_TRUE(ResetDisk(store_, {NodeId("n1"), AzId("a"), Incarnation(6)}).ok());
  store_.CutPower();
  EXPECT_TRUE(store_.ScanMeta("", [](auto key, auto) { EXPECT_EQ(key, "h/disk"); }).ok());
  EXPECT_TRUE(store_.LogPlaces().empty());
  EXPECT_EQ(ClaimDisk(store_, NodeId("n1"), AzId("a"), Incarnation(9))->incarnation,
            Incarnation(6));
}

}  // namespace
}  // namespace hexad::storage_node
