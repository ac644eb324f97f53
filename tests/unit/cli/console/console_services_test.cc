// The rows for a volume's server, replicas and backup, and the workload that a page can start.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/console/volumes/service_rows.h"
#include "cli/console/volumes/sql_workloads.h"
#include "cli/console/volumes/workload.h"

namespace hexad::console {
namespace {

using testing::HasSubstr;

control::VolumePicture PostgresVolume() {
  control::VolumePicture volume{
      .name = "shop", .server = "postgres", .server_address = "127.0.0.1:7081"};
  volume.server_status.state = control::ServerState::kUp;
  volume.server_status.stopped = false;
  return volume;
}

TEST(ServiceRowsTest, EachDecisionAboutReplicasHasARowWithItsReason) {
  control::VolumePicture volume = PostgresVolume();
  volume.replica_scaling = control::ReplicaScaling{0, 4, 1, {{.replicas = 1}}};
  const auto rows = ServiceRows(volume, {});
  EXPECT_EQ(rows.at(1)["detail"], "1 replica for this load, in a range of 0 to 4");
  EXPECT_TRUE(rows.at(2)["detail"].get<std::string>().ends_with(
      " ago: added replica 1, because a reader connected"));
}

TEST(ServiceRowsTest, TheServerAndEachReplicaHaveARowWithTheirAddress) {
  control::VolumePicture volume = PostgresVolume();
  volume.reader_address = "127.0.0.1:7082";
  volume.replicas = {{.name = "shop.1",
                      .state = control::ReplicaState::kStreaming,
                      .address = "127.0.0.1:7101",
                      .lag_us = 4'000},
                     {.name = "shop.2", .problem = {"shop.2 is down", "it crashed", ""}}};
  const auto rows = ServiceRows(volume, {});
  ASSERT_EQ(rows.size(), 5U) << rows;
  EXPECT_EQ(rows[0]["address"], "127.0.0.1:7081");
  EXPECT_EQ(rows[1]["address"], "127.0.0.1:7082");
  EXPECT_EQ(rows[2]["address"], "127.0.0.1:7101");
  EXPECT_EQ(rows[2]["bad"], false);
  EXPECT_THAT(rows[2]["detail"].get<std::string>(), HasSubstr("ms behind"));
  EXPECT_EQ(rows[3]["bad"], true);
  EXPECT_EQ(rows[3]["detail"], "shop.2 is down: it crashed");
}

TEST(ServiceRowsTest, ABackupThatCannotBeListedIsNotReportedAsMissing) {
  control::ClusterStatus cluster;
  EXPECT_EQ(ServiceRows({}, cluster).back()["state"], "none");
  cluster.jobs.error = "no quorum";
  EXPECT_EQ(ServiceRows({}, cluster).back()["state"], "unknown");
}

TEST(WorkloadLoginTest, NeedsALocalServerThatSpeaksPostgresProtocol) {
  control::ClusterStatus cluster;
  cluster.volumes = {PostgresVolume(), {.name = "main", .sql = "127.0.0.1:7093"}, {.name = "raw"}};
  EXPECT_EQ(WorkloadLogin(cluster, "shop")->address, "127.0.0.1:7081");
  EXPECT_EQ(WorkloadLogin(cluster, "main")->database, "main");
  EXPECT_FALSE(WorkloadLogin(cluster, "raw").ok());
  EXPECT_FALSE(WorkloadLogin(cluster, "missing").ok());
  cluster.volumes[0].server_status.state =
      control::ServerState::kDown;  // another program may have its port
  EXPECT_FALSE(WorkloadLogin(cluster, "shop").ok());
  cluster.volumes[0] = PostgresVolume();
  cluster.volumes[0].server = "redis";
  EXPECT_THAT(WorkloadLogin(cluster, "shop").status().message(), HasSubstr("127.0.0.1:7081"));
  cluster.on_hosts = true;
  EXPECT_FALSE(WorkloadLogin(cluster, "main").ok());
}

// Each commit and each attempt to connect takes a simulated second, and has the next outcome.
class WorkloadTest : public testing::Test {
 protected:
  absl::Status Step() {
    now_ += std::chrono::seconds(1);
    errors_seen_.push_back(workload_.Progress()["error"]);
    if (steps_ + 1 == outcomes_.size()) workload_.Stop();
    return steps_ < outcomes_.size() ? outcomes_[steps_++] : absl::OkStatus();
  }
  std::vector<Workload::Client> OneClient() {
    return {[this] { return Step(); }};
  }

  std::vector<absl::Status> outcomes_;  // the workload is stopped during the last one
  size_t steps_ = 0;
  nlohmann::ordered_json errors_seen_;
  Workload::Clock::time_point now_;
  Workload workload_{[this]() -> absl::StatusOr<std::vector<Workload::Client>> {
                       if (absl::Status connected = Step(); !connected.ok()) return connected;
                       return OneClient();
                     },
                     {.pause = {}, .retry_delay = {}, .now = [this] { return now_; }}};
};

TEST_F(WorkloadTest, ReconnectsUntilAnOutageIsOver) {
  const absl::Status ok;
  outcomes_ = {ok, absl::UnavailableError("lost"), absl::UnavailableError("down"), ok, ok, ok};
  workload_.Run(OneClient());
  EXPECT_EQ(errors_seen_.dump(), R"([null,null,"lost","down","down",null])");
  EXPECT_EQ(workload_.Progress()["commits"], 3);
  EXPECT_EQ(workload_.Progress()["errors"], 2);
  EXPECT_FALSE(workload_.IsRunning());
}

TEST_F(WorkloadTest, StopsAfterTenMinutes) {
  EXPECT_TRUE(workload_.IsRunning());
  workload_.Run(OneClient());
  EXPECT_EQ(workload_.Progress()["commits"], 600);
  EXPECT_FALSE(workload_.IsRunning());
}

}  // namespace
}  // namespace hexad::console
