// Pages of a dropped parent are freed once no clone on any member reads them.
#include <gmock/gmock.h>

#include "tests/unit/storage-node/rebuild_pg.h"

namespace hexad::storage_node {
namespace {

using quorum::RecordKind;
using testing::ElementsAre;
using testing::IsEmpty;

class UnreadPagesTest : public RebuildPg {
 protected:
  static constexpr TimelineId kSibling{0xC};
  static constexpr TimelineId kGrandchild{0xD};

  struct Writer {
    quorum::PgPath path;
    Lsn last;
  };

  UnreadPagesTest() {
    CreateVolume();
    CoalesceAll();
    writers_[kParent] = {path_, last_};
    Fork(kParent, kChild);
  }

  quorum::Envelope ToWriter(TimelineId id) { return {id, pg(), Epoch(1), MembershipEpoch(1)}; }
  quorum::CreateTimeline Creation(TimelineId parent, TimelineId id) {
    const auto& [path, last] = writers_.at(parent);
    return {To(id), path.TryClone(id, {last, last}).value(), {}};
  }
  void Fork(TimelineId parent, TimelineId id) {
    const quorum::CreateTimeline create = Creation(parent, id);
    Send(create);
    const Lsn last = writers_.at(parent).last;
    writers_[id] = {create.history.Fork(Epoch(1), last, last.Next(), last), last};
    Send(quorum::Begin{ToWriter(id), writers_.at(id).path, std::nullopt});
  }
  void Drop(TimelineId id) {
    ForEachUp([&](NodeUnderTest& up) { up.Do(DropOf(id)); });
  }
  // Clears or truncates the page, or appends a delta to the parent's last record of it.
  void Write(TimelineId id, RecordKind kind, uint32_t page) {
    Lsn& last = writers_.at(id).last;
    std::string payload;
    quorum::RecordView record;
    record.volume_prev = record.pg_prev = last;
    record.lsn = last = last.Next();
    record.page = PageNo(page);
    record.epoch_number = 1;
    record.kind = kind;
    record.flags = quorum::RecordFlags::kAll;
    record.commit_time = CommitTime(1);
    if (kind == RecordKind::kDelta) {
      record.page_prev = node(0).page_tail.at(record.page);
      quorum::AppendDeltaRange(0, "L", payload);
    }
    record.payload = payload;
    quorum::BoxcarBuilder builder(id, pg(), Epoch(1));
    builder.Add(record);
    Send(quorum::Append{ToWriter(id), Lsn(), Lsn(), builder.Seal(Lsn(), Lsn()).bytes});
  }
  void Expire(TimelineId id) {
    const Lsn last = writers_.at(id).last;
    Send(quorum::Append{ToWriter(id), last, last, {}});
  }

  // The parent's pages that the member has freed after all nodes have come to rest.
  std::vector<uint32_t> Freed(TimelineId id = kParent) {
    for (int round = 0; round < 20; ++round) {
      for (int i = 0; i < kMember; ++i) node(i).Sweep();
      member().now = member().now + member().options.sweep_every;
      for (const NodeEffect& effect : member().Do(Tick{})) {
        const auto* ask = std::get_if<AskFill>(&effect);
        if (ask != nullptr) member().Do(FillAnswered{ask->question, AnswerOf(*ask)});
      }
      while (!member().coalesces.empty()) member().RunCoalesce();
    }
    std::vector<uint32_t> freed;
    const auto add = [&](PageNo page, const VersionInfo& version) {
      if (version.bytes == 1) freed.push_back(page.value());
      return true;
    };
    EXPECT_TRUE(member().store.ScanKeys(pg(), id, add).ok());
    return freed;
  }
  std::string Read(TimelineId id, uint32_t page) {
    const Lsn at = writers_.at(id).last;
    const auto read = member().Read({ToWriter(id), PageNo(page), at, at});
    if (!read.ok()) return read.status().ToString();
    return std::string(read->page.view().substr(0, read->page.view().find('\0')));
  }

  std::map<TimelineId, Writer> writers_;
};

TEST_F(UnreadPagesTest, FreesWhatTheCloneHasClearedOrTruncatedOnceThatHasExpired) {
  Drop(kParent);
  Write(kChild, RecordKind::kNewPage, 1);
  Write(kChild, RecordKind::kDelta, 2);
  Write(kChild, RecordKind::kTruncate, 4);
  EXPECT_THAT(Freed(), IsEmpty());
  Expire(kChild);
  EXPECT_THAT(Freed(), ElementsAre(1, 4, 5));
  Crash();
  EXPECT_EQ(Read(kChild, 0), "lsn 10");
  EXPECT_EQ(Read(kChild, 1), "");
  EXPECT_EQ(Read(kChild, 2), "Lsn 30");
  EXPECT_EQ(Read(kChild, 4), "");
}

TEST_F(UnreadPagesTest, FreesNothingOfALiveParent) {
  Write(kChild, RecordKind::kNewPage, 1);
  Expire(kChild);
  EXPECT_THAT(Freed(), IsEmpty());
}

TEST_F(UnreadPagesTest, WaitsForAMemberWhoseCloneStillReadsThePage) {
  Drop(kParent);
  Write(kChild, RecordKind::kNewPage, 1);
  down_ = {2};
  Expire(kChild);
  EXPECT_THAT(Freed(), IsEmpty());
  down_.clear();
  EXPECT_THAT(Freed(), IsEmpty());
  Expire(kChild);
  EXPECT_THAT(Freed(), ElementsAre(1));
}

TEST_F(UnreadPagesTest, KeepsThePagesOfACloneThatThisMemberMissed) {
  down_ = {kMember};
  Fork(kParent, kSibling);
  down_.clear();
  Drop(kParent);
  Write(kChild, RecordKind::kNewPage, 1);
  Expire(kChild);
  EXPECT_THAT(Freed(), IsEmpty());
  Drop(kSibling);
  EXPECT_THAT(Freed(), ElementsAre(1));
  EXPECT_EQ(Reason(member().Ask(Creation(kParent, TimelineId(0xE)))),
            quorum::RefusalReason::kUnknownSegment);
}

TEST_F(UnreadPagesTest, FreesThroughSeveralDroppedGenerations) {
  Write(kChild, RecordKind::kNewPage, 1);
  Expire(kChild);
  Fork(kChild, kGrandchild);
  Write(kChild, RecordKind::kNewPage, 2);
  Write(kChild, RecordKind::kNewPage, 3);
  Write(kGrandchild, RecordKind::kNewPage, 3);
  Expire(kChild);
  Expire(kGrandchild);
  Drop(kParent);
  EXPECT_THAT(Freed(), ElementsAre(1));
  Drop(kChild);
  EXPECT_THAT(Freed(), ElementsAre(1, 3));
  EXPECT_EQ(Read(kGrandchild, 2), "lsn 30");
}

}  // namespace
}  // namespace hexad::storage_node
