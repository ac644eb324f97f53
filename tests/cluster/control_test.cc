// Operates a cluster through control/ with only a copy of its cluster file, as from another host.
// The launcher only starts the processes and injects faults.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <string>
#include <thread>
#include <utility>

#include "control/cluster.h"
#include "control/repair/orders.h"
#include "control/status/look.h"
#include "control/status/slack.h"
#include "control/time_travel.h"
#include "control/volume_view.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

class ControlTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_FALSE(HasFailure());
    const std::string file = local_.folder().root() + "/copy.toml";
    std::filesystem::copy_file(local_.launcher().dir().topology_file(), file);
    remote_ = control::Cluster::Open(file);
    ASSERT_TRUE(remote_.ok()) << remote_.status();
  }

  template <class Predicate>
  absl::Status AwaitStatus(const std::string& what, const Predicate& holds) {
    return process::WaitUntil({what, process::Millis(30'000), ""}, [&]() -> absl::StatusOr<bool> {
      return holds(control::CollectStatus(*remote_));
    });
  }

  // Returns once the status shows the commit as durable.
  absl::StatusOr<v1::Target> WriteFirstPage(compute::Volume& writer, const std::string& text) {
    compute::Mtr mtr = writer.BeginMtr();
    if (absl::Status written = mtr.Write(PageNo(0), 0, text); !written.ok()) return written;
    const auto lsn = writer.Commit(std::move(mtr));
    if (!lsn.ok()) return lsn.status();
    const std::string name = writer.Status().name;
    absl::Status shown = AwaitStatus("the commit", [&](const control::ClusterStatus& seen) {
      const auto volume = std::ranges::find(seen.volumes, name, &control::VolumePicture::name);
      return volume != seen.volumes.end() && volume->vdl >= lsn->value();
    });
    if (!shown.ok()) return shown;
    v1::Target target;
    target.set_lsn(lsn->value());
    return target;
  }

  // The page, or the error.
  std::string ReadFirstPage(const std::string& volume) {
    auto view = control::VolumeView::Of(*remote_, volume);
    if (!view.ok()) return view.status().ToString();
    const auto page = view->ReadPage(0, 0);
    return page.ok() ? page->data() : page.status().ToString();
  }

  ScratchCluster local_;
  absl::StatusOr<control::Cluster> remote_;
};

TEST_F(ControlTest, StatusWaitsForANodeThatIsSlowToAcceptAConnection) {
  const pid_t node = local_.Look().nodes.front().pid;
  ASSERT_GT(node, 0);
  ASSERT_EQ(kill(node, SIGSTOP), 0);
  const std::jthread resume([node] {
    std::this_thread::sleep_for(process::Millis(1'000));
    EXPECT_EQ(kill(node, SIGCONT), 0);
  });
  EXPECT_EQ(control::CollectStatus(*remote_).nodes.front().state, control::NodeState::kUp);
}

TEST_F(ControlTest, CreatesClonesAndBacktracksAVolume) {
  const auto engine = remote_->ConnectEngine();
  ASSERT_TRUE(engine.ok()) << engine.status();
  ASSERT_EQ((*engine)->Create("data", {}), absl::OkStatus());
  const auto writer = (*engine)->Open("data", {});
  ASSERT_TRUE(writer.ok()) << writer.status();
  const auto first = WriteFirstPage(**writer, "first");
  ASSERT_TRUE(first.ok()) << first.status();

  const absl::Status retained = control::SetRetention(*remote_, "data", {});
  EXPECT_TRUE(absl::IsUnavailable(retained)) << "it must not fence the writer: " << retained;
  const auto second = WriteFirstPage(**writer, "second");
  ASSERT_TRUE(second.ok()) << second.status();

  v1::CloneVolumeRequest clone;
  clone.set_volume("data");
  clone.set_name("copy");
  *clone.mutable_target() = *second;
  ASSERT_EQ(control::CloneVolume(*remote_, clone, /*flush=*/{}).status(), absl::OkStatus());
  (*writer)->Close();
  ASSERT_EQ(control::Backtrack(*remote_, "data", *first).status(), absl::OkStatus());
  EXPECT_THAT(ReadFirstPage("data"), testing::StartsWith("first"));
  EXPECT_THAT(ReadFirstPage("copy"), testing::StartsWith("second"));
}

TEST_F(ControlTest, ReportsHealthAndHoldsANodeThatDoesNotRespond) {
  EXPECT_EQ(remote_->spec().id.value(), local_.launcher().record().cluster);
  const auto await_slack = [&](int nodes) {
    return AwaitStatus("the fault tolerance", [nodes](const control::ClusterStatus& seen) {
      return control::SlackOf(seen).write.nodes == nodes;
    });
  };
  ASSERT_EQ(await_slack(2), absl::OkStatus());

  auto repairs = control::Repairs::Connect(*remote_);
  ASSERT_TRUE(repairs.ok()) << repairs.status();
  const CommitTime in_ten_minutes(repairs->calls()->WallClock().value() + 600'000'000);
  ASSERT_EQ(control::Hold(*repairs, "n1", in_ten_minutes), absl::OkStatus());
  ASSERT_EQ(local_.launcher().Pause({"n1"}), absl::OkStatus());

  control::NodePicture remote;
  const auto is_held = [&](const control::ClusterStatus& seen) {
    remote = seen.nodes.front();
    return remote.held_for_ms > 0;
  };
  EXPECT_EQ(AwaitStatus("the hold", is_held), absl::OkStatus());
  EXPECT_EQ(remote.state, control::NodeState::kSilent);
  EXPECT_EQ(remote.pid, 0);
  const control::NodePicture local = local_.Look().nodes.front();
  EXPECT_EQ(local.state, control::NodeState::kPaused);
  EXPECT_NE(local.pid, 0);

  ASSERT_EQ(local_.launcher().Kill({"n1"}), absl::OkStatus());
  EXPECT_EQ(await_slack(1), absl::OkStatus());
}

}  // namespace
}  // namespace hexad::cluster_test
