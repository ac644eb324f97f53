// What `hexad recover` reads from a surviving disk.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "control/recovery/disks.h"
#include "quorum/log/boxcar.h"
#include "storage-node/log/foreign_version.h"
#include "storage-node/log/segment_state.h"
#include "tests/unit/compute/repair/nodes_in_memory.h"

namespace hexad::control {
namespace {

using storage_node::ChainRecord;
using storage_node::kChainPage;

constexpr TimelineId kTimeline(0xA);
constexpr EpochId kEpoch{1, 9};
constexpr Lsn kCommit(7);
constexpr CommitTime kTime(5);

// A chain entry with one commit: the format, the commit's flag, and twice its time.
BytesRef EntryAt(CommitTime time) {
  return BytesRef::Own(std::string{1, 1, static_cast<char>(2 * time.value())});
}

// A copy with one commit: in its chain index if `part` has a version, or else in its log.
absl::StatusOr<std::vector<ChainRecord>> Fetch(quorum::FillPart part) {
  quorum::TimelineSurvey held;
  held.timeline = kTimeline;
  held.begun = quorum::PgPath::Root(kTimeline).Fork(kEpoch, Lsn::None(), Lsn(1), Lsn::None());
  held.scl = kCommit;
  storage_node::CoalescedMark mark;
  if (!part.versions.empty()) mark.up_to = mark.vdl = kCommit;
  held.mark = storage_node::Encode(mark);
  part.timelines = {held};

  compute::NodesInMemory nodes;
  nodes.fill_part = std::move(part);
  const quorum::Membership membership;
  return FetchRecords(nodes, {NodeId("n1"), &membership, &held}, held.begun, kCommit);
}

quorum::FillPart WithIndex() {
  const storage_node::PageVersion entry{kTimeline, kCommit, storage_node::VersionKind::kImage,
                                        EntryAt(kTime)};
  quorum::FillPart part;
  part.versions = {{kChainPage, storage_node::ForPeer(entry, kChainPage)}};
  return part;
}

quorum::FillPart WithLog() {
  std::string payload;
  quorum::AppendDeltaRange(0, "data", payload);
  quorum::RecordView record;
  record.lsn = kCommit;
  record.epoch_number = kEpoch.number;
  record.kind = quorum::RecordKind::kDelta;
  record.flags = quorum::RecordFlags::kMtrBegin | quorum::RecordFlags::kCpl;
  record.commit_time = kTime;
  record.payload = payload;
  quorum::BoxcarBuilder builder(kTimeline, PgId(1), kEpoch);
  builder.Add(record);
  quorum::FillPart part;
  part.boxcars = {builder.Seal(Lsn::None(), Lsn::None()).bytes};
  return part;
}

// DATA_LOSS would blame a disk that is intact.
void ExpectFailedCall(const absl::Status& status) {
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_THAT(status.message(), testing::StartsWith("n1: "));
}

TEST(RecoveryDisks, ReadCommitsFromTheChainIndexAndTheLog) {
  for (const quorum::FillPart& part : {WithIndex(), WithLog()}) {
    const auto records = Fetch(part);
    ASSERT_TRUE(records.ok()) << records.status();
    EXPECT_THAT(*records, testing::ElementsAre(ChainRecord{kCommit, true, kTime}));
  }
}

TEST(RecoveryDisks, TreatAnEntryThatWasCorruptedInTransitAsAFailedCall) {
  quorum::FillPart part = WithIndex();
  part.versions.front().version.bytes = EntryAt(CommitTime(6));
  ExpectFailedCall(Fetch(part).status());
}

TEST(RecoveryDisks, TreatLogThatWasCorruptedInTransitAsAFailedCall) {
  quorum::FillPart part = WithLog();
  std::string bytes(part.boxcars.front().view());
  bytes.replace(bytes.find("data"), 4, "date");
  part.boxcars = {BytesRef::Own(bytes)};
  ExpectFailedCall(Fetch(part).status());
}

}  // namespace
}  // namespace hexad::control
