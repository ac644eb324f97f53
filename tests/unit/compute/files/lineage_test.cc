#include "files/mount/lineage.h"

#include <gtest/gtest.h>

#include "quorum/log/path_fold.h"

namespace hexad::compute::files {
namespace {

// Epoch N issues LSNs from 100 * N.
class Lineage : public testing::Test {
 protected:
  void Open() {
    ++epoch_.number;
    history_ = history_.Fork(epoch_, vdl_, FirstLsn(), Lsn::None());
  }
  void OpenAndWrite() {
    Open();
    vdl_ = Lsn(FirstLsn().value() + 50);
  }
  void BacktrackTo(Lsn target) {
    ++epoch_.number;
    history_ =
        history_
            .TryBacktrack(history_, epoch_, {target, Lsn::None()}, FirstLsn(), {vdl_, Lsn::None()})
            .value();
    vdl_ = target;
  }
  Lsn FirstLsn() const { return Lsn(uint64_t{100} * epoch_.number); }
  std::string Line() const { return DescribeLineage(history_, vdl_); }

  quorum::PgPath history_ = quorum::PgPath::Root(TimelineId(7));
  EpochId epoch_;
  Lsn vdl_ = Lsn::None();
};

TEST_F(Lineage, SurvivesRestartsAndFolding) {
  OpenAndWrite();
  EXPECT_EQ(Line(), "7 false false");
  BacktrackTo(Lsn(120));
  Open();
  EXPECT_EQ(Line(), "7 false true 200");
  for (int i = 0; i < 4; ++i) OpenAndWrite();
  const size_t steps = history_.path.size();
  history_ = quorum::FoldedBefore(history_, epoch_);
  ASSERT_LT(history_.path.size(), steps);
  EXPECT_EQ(Line(), "7 false false 200");
}

TEST_F(Lineage, ListsAbandonedBacktracksThatWereWrittenTo) {
  OpenAndWrite();
  BacktrackTo(Lsn(130));
  OpenAndWrite();
  BacktrackTo(Lsn(120));
  BacktrackTo(Lsn(110));
  Open();
  EXPECT_EQ(Line(), "7 false true 200 500");
  EXPECT_EQ(LastBacktrack(history_, vdl_, Lsn()), Lsn(500));
  EXPECT_EQ(LastBacktrack(history_, vdl_, Lsn(500)), Lsn::None());
}

TEST_F(Lineage, OmitsTheBacktracksOfAReplayer) {
  OpenAndWrite();
  BacktrackTo(Lsn(120));
  OpenAndWrite();
  const Lsn replayed_to = vdl_;
  BacktrackTo(vdl_);  // as a promotion does
  EXPECT_EQ(DescribeLineage(history_, vdl_, replayed_to), "7 false true 400");
}

TEST_F(Lineage, ACloneOmitsItsParentsBacktracks) {
  OpenAndWrite();
  BacktrackTo(Lsn(120));
  OpenAndWrite();
  history_ = history_.TryClone(TimelineId(8), {vdl_, Lsn::None()}).value();
  Open();
  EXPECT_EQ(Line(), "8 true false");
}

}  // namespace
}  // namespace hexad::compute::files
