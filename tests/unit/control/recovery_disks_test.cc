// What `hexad recover` reads from a surviving disk.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "control/recovery/disks.h"
#include "storage-node/log/foreign_version.h"
#include "storage-node/log/segment_state.h"
#include "tests/unit/compute/repair/nodes_in_memory.h"

namespace hexad::control {
namespace {

using storage_node::ChainRecord;
using storage_node::kChainPage;

constexpr TimelineId kTimeline(0xA);
constexpr Lsn kCommit(7);

// A chain entry with one commit: the format, the commit's flag, and twice its time.
BytesRef EntryAt(CommitTime time) {
  return BytesRef::Own(std::string{1, 1, static_cast<char>(2 * time.value())});
}

// The node sends an entry of time 5, and `arrived` is what the caller gets.
absl::StatusOr<std::vector<ChainRecord>> Fetch(const BytesRef& arrived) {
  quorum::TimelineSurvey held;
  held.timeline = kTimeline;
  held.begun = quorum::PgPath::Root(kTimeline).Fork({1, 9}, Lsn::None(), Lsn(1), Lsn::None());
  held.scl = kCommit;
  storage_node::CoalescedMark mark;
  mark.up_to = mark.vdl = kCommit;
  held.mark = storage_node::Encode(mark);

  quorum::StoredVersion entry = storage_node::ForPeer(
      {kTimeline, kCommit, storage_node::VersionKind::kImage, EntryAt(CommitTime(5))}, kChainPage);
  entry.bytes = arrived;
  compute::NodesInMemory nodes;
  nodes.fill_part.emplace();
  nodes.fill_part->timelines = {held};
  nodes.fill_part->versions = {{kChainPage, entry}};
  const quorum::Membership membership;
  return FetchRecords(nodes, {NodeId("n1"), &membership, &held}, held.begun, kCommit);
}

TEST(RecoveryDisks, ReadCommitsFromTheChainIndex) {
  const auto records = Fetch(EntryAt(CommitTime(5)));
  ASSERT_TRUE(records.ok()) << records.status();
  EXPECT_THAT(*records, testing::ElementsAre(ChainRecord{kCommit, true, CommitTime(5)}));
}

// DATA_LOSS would blame a disk that is intact.
TEST(RecoveryDisks, TreatAnEntryThatWasCorruptedInTransitAsAFailedCall) {
  const auto records = Fetch(EntryAt(CommitTime(6)));
  EXPECT_TRUE(absl::IsUnavailable(records.status())) << records.status();
  EXPECT_THAT(records.status().message(), testing::StartsWith("n1: "));
}

}  // namespace
}  // namespace hexad::control
