// A writer that forces its way in while a name moves (docs/internals/forks.md, "Moving a name").
#include <gtest/gtest.h>

#include "control/snapshots.h"
#include "control/upgrade.h"
#include "proto/release.h"
#include "tests/cluster/engine_fixture.h"

namespace hexad::compute {
namespace {

class NameMove : public EngineTest {
 protected:
  void SetUp() override {
    EngineTest::SetUp();
    ASSERT_EQ(control::RaiseLevel(Control(), proto::kSnapshotLevel), absl::OkStatus());
    Create();
    mover_ = OpenTestVolume(*cluster_);
    ASSERT_TRUE(Put(*mover_, 0, "earlier").ok());
    ASSERT_TRUE(cluster_->Clone({"main", "target", {}, mover_->vdl()}).ok());
    old_ = cluster_->Find("main").value();
  }

  control::Cluster Control() const {
    control::ClusterSpec spec;
    spec.id = cluster_->id();
    spec.topology = nodes_.topology();
    return control::Cluster(control::Connections(spec), nullptr, {});
  }
  absl::StatusOr<VolumePolicy> Begin() {
    return control::BeginMove(Control(), old_, mover_->Status().epoch);
  }
  absl::Status Finish(const VolumePolicy& move) {
    return cluster_->Clone({"target", "main", {}, Lsn(), {}, move}).status();
  }
  void Intrude() { ASSERT_TRUE(Put(*OpenTestVolume(*cluster_), 0, "intruder").ok()); }
  std::string FirstWord() { return Text(*OpenTestVolume(*cluster_)->ReadNewest(PageNo(0)), 7); }

  std::shared_ptr<Volume> mover_;
  VolumeEntry old_;
};

TEST_F(NameMove, DoesNotBeginAfterAWriterThatHasComeAndGone) {
  Intrude();
  EXPECT_TRUE(absl::IsAborted(Begin().status()));
}

TEST_F(NameMove, FailsIfAWriterComesAfterItBeganAndCanBeRepeated) {
  const VolumePolicy move = Begin().value();
  Intrude();
  EXPECT_EQ(UserErrorOf(Finish(move)), UserError::kRetry);
  EXPECT_EQ(FirstWord(), "intrude");
  mover_ = OpenTestVolume(*cluster_);
  ASSERT_EQ(Finish(Begin().value()), absl::OkStatus());
  EXPECT_EQ(FirstWord(), "earlier");
}

}  // namespace
}  // namespace hexad::compute
