// What checks clones must refuse (docs/internals/simulator.md): each with a history made by hand.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "storage-node/log/meta_keys.h"
#include "tests/sim/checkers/clones.h"
#include "tests/sim/history.h"

namespace hexad::sim {
namespace {

using ::testing::HasSubstr;

const TimelineId kClone(0xC1000);
const TimelineId kItsClone(0xC1001);

class Clones : public ::testing::Test {
 protected:
  // Epoch 1 of process 1 has committed [101,103] and [104,105], both on page 3.
  Clones()
      : h_([](auto disks) {
          return std::make_unique<ClonesChecker>(4096, 1000, disks->memberships());
        }) {
    h_.StartFirstEpoch();
    h_.Tell(Wrote(101, 103, "first"));
    h_.Tell(Wrote(104, 105, "second"));
  }

  Event Wrote(uint64_t first, uint64_t commit, const std::string& bytes) {
    writes_ = {{PageNo(3), quorum::RecordKind::kDelta, 0, bytes}};
    return MtrIssued{1, Epoch(1), Lsn(first), Lsn(commit), &writes_, CommitTime(1)};
  }
  void Keep(const std::vector<NodeIndex>& nodes, TimelineId clone = kClone) {
    for (const NodeIndex node : nodes) {
      h_.Persist(node, {storage_node::PutMeta{storage_node::PathKey(kPg, clone), "any"}});
    }
  }
  void Make(uint64_t at) {
    const quorum::Manifest manifest = OnePg();
    h_.Tell(CloneMade{kClone, kVolume, &manifest, Lsn(at)});
  }
  void TellClone(const Event& event, TimelineId clone = kClone) { h_.Tell(OfClone{clone, &event}); }

  // A clone at 103 whose process 2 has begun epoch 1 there, from LSN 104 on.
  void MakeAndOpen() {
    Keep({0, 1, 2, 3});
    Make(103);
    history_ = h_.path().path.Fork(kClone, EpochId::Root(), Lsn(103), Lsn(104));
    history_ = history_.Fork(kClone, Epoch(1), Lsn(103), Lsn(104));
    quorum::WriterStart start;
    start.epoch = Epoch(1);
    start.vdl = Lsn(103);
    start.first_lsn = Lsn(104);
    start.manifest = OnePg();
    start.pg_paths = {quorum::PgPath{history_, {}}};
    TellClone(EpochOpened{2, &start});
  }
  void Write(uint64_t first, uint64_t commit, const std::string& bytes) {
    Event wrote = Wrote(first, commit, bytes);
    std::get<MtrIssued>(wrote).writer = 2;
    TellClone(wrote);
  }
  void Read(const std::string& bytes, uint64_t at, TimelineId clone = kClone) {
    std::string page = bytes;
    page.resize(4096);
    TellClone(PageAnswered{2, 0, PageNo(3), Lsn(at), Lsn(at), page, &history_}, clone);
  }

  History h_;
  std::vector<PageWrite> writes_;
  quorum::Path history_;
};

TEST_F(Clones, AcceptWhatTheParentWasAtTheForkAndTheirOwnWrites) {
  MakeAndOpen();
  Read("first", 103);
  Write(104, 104, "FI");
  Read("FIrst", 104);
  Read("first", 103);
  EXPECT_EQ(h_.failure(), "accepted");
}

TEST_F(Clones, RefuseOneThatOnlyThreeDisksHave) {
  Keep({0, 1, 2});
  Make(103);
  EXPECT_THAT(h_.failure(), HasSubstr("only 3 disks have it"));
}

TEST_F(Clones, RefuseAForkInsideAnMtr) {
  Keep({0, 1, 2, 3});
  Make(102);
  EXPECT_THAT(h_.failure(), HasSubstr("which is no commit"));
}

TEST_F(Clones, RefuseWhatTheParentWroteLater) {
  MakeAndOpen();
  Write(104, 104, "FI");
  Read("second", 104);
  EXPECT_THAT(h_.failure(), HasSubstr("clone c1000, I5 read point: n1 gave process 2 page 3"));
}

TEST_F(Clones, RefuseAnotherPage) {
  MakeAndOpen();
  Read("fir_t", 103);
  EXPECT_THAT(h_.failure(), HasSubstr("differs from byte 3 on"));
}

TEST_F(Clones, RefuseAHistoryWithoutAnAcknowledgedWrite) {
  MakeAndOpen();
  Write(104, 104, "FI");
  TellClone(MtrAcked{2, Epoch(1), Lsn(104)});
  EXPECT_EQ(h_.failure(), "accepted");
  quorum::WriterStart start;
  start.epoch = Epoch(2);
  start.vdl = Lsn(103);
  start.first_lsn = Lsn(1105);
  start.manifest = OnePg();
  start.pg_paths = {quorum::PgPath{history_.Fork(kClone, Epoch(2), Lsn(103), Lsn(1105)), {}}};
  TellClone(EpochOpened{3, &start});
  EXPECT_THAT(h_.failure(), HasSubstr("I1 durability: the MTR at 104 of epoch 1 was acknowledged"));
}

TEST_F(Clones, OfClonesStartFromTheirParentsWrites) {
  MakeAndOpen();
  Write(104, 104, "FI");
  Keep({0, 1, 2, 3}, kItsClone);
  const quorum::Manifest manifest = OnePg();
  h_.Tell(CloneMade{kItsClone, kClone, &manifest, Lsn(104)});
  Write(105, 105, "xx");
  history_ = history_.Fork(kItsClone, EpochId::Root(), Lsn(104), Lsn(105));
  h_.Tell(CloneDropped{kClone});
  Read("FIrst", 104, kItsClone);
  EXPECT_EQ(h_.failure(), "accepted");
  Read("xxrst", 104, kItsClone);
  EXPECT_THAT(h_.failure(), HasSubstr("clone c1001"));
}

}  // namespace
}  // namespace hexad::sim
