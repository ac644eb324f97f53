// `hexad bench write --rate, --count-at` and a short `hexad bench sweep`, as a user runs them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "launcher/machine/folder_processes.h"
#include "process/read_file.h"
#include "process/wait.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::HasSubstr;

constexpr int kWrongUsage = 2;

TEST(BenchWrite, KeepsARateAndCountsAtAnyAck) {
  launcher::ClusterRequest request;
  request.faults = true;
  const ScratchCluster cluster(request);
  ASSERT_FALSE(HasFatalFailure());
  const auto write = [&cluster](std::vector<std::string> options) {
    options.insert(options.begin(), {"bench", "write", "--seconds", "1", "--pages", "16"});
    return cluster.Run(options);
  };
  // Two nodes are fast, so the third ack takes 50 ms.
  ASSERT_EQ(cluster.Run({"slow", "az:b,az:c", "--disk", "50ms", "--force"}).exit_code, 0);

  const Outcome third = write({"--rate", "50", "--count-at", "3", "--json"});
  ASSERT_EQ(third.exit_code, 0) << third.Said();
  EXPECT_EQ(third.Json().at("acked"), 50 - third.Json().at("rate").at("never_started").get<int>());
  EXPECT_EQ(third.Json().at("unsafe"), true);
  EXPECT_GE(third.Json().at("commit_us").at("p50"), 50'000);

  // Each boxcar is freed before the next one is made, which may get its address.
  const Outcome sixth = write({"--depth", "1", "--count-at", "6", "--json"});
  EXPECT_EQ(sixth.Json().at("records_per_boxcar"), 1) << sixth.Said();

  const std::string page = cluster.folder().root() + "/write.html";
  fs::create_symlink(page, page + ".link");
  const Outcome behind =
      write({"--rate", "5000", "--depth", "2", "--count-at", "3", "--html", page + ".link"});
  EXPECT_THAT(behind.out, AllOf(HasSubstr("unsafe: "), HasSubstr("rate could not be offered")));
  EXPECT_THAT(process::ReadFile(page).value_or(""), HasSubstr("unsafe: "));

  // Far slower than the two other disks, even on a busy machine.
  ASSERT_EQ(cluster.Run({"slow", "az:b,az:c", "--disk", "300ms", "--force"}).exit_code, 0);
  const Outcome second = write({"--depth", "1", "--count-at", "2", "--json"});
  ASSERT_EQ(second.exit_code, 0) << second.Said();
  EXPECT_LT(second.Json().at("commit_us").at("p50"), 250'000) << "no boxcar waits for a quorum";
  EXPECT_GE(second.Json().at("ack_us").at(3).at("p50"), 300'000);

  const nlohmann::json status = cluster.Run({"status", "--json"}).Json();
  for (const auto& volume : status.at("volumes"))
    EXPECT_EQ(volume.at("write_quorum").at("need"), 4);
}

TEST(BenchOptions, AreRefusedBeforeAnythingStarts) {
  const ScratchFolder folder;
  const std::string acks = folder.root() + "/acks";
  const Outcome unsafe = folder.Run({"bench", "write", "--count-at", "3", "--ack-log", acks});
  EXPECT_EQ(unsafe.exit_code, kWrongUsage);
  EXPECT_THAT(unsafe.err, HasSubstr("unsafe"));
  EXPECT_FALSE(fs::exists(acks));
  const std::vector<std::vector<std::string>> wrong = {
      {"bench", "write", "--count-at", "0"},   {"bench", "write", "--count-at", "7"},
      {"bench", "write", "--rate", "0"},       {"bench", "write", "--rate", "9", "--with-floor"},
      {"bench", "sweep", "--distance", "0.5"}, {"bench", "sweep", "--disk=-1ms"},
      {"bench", "sweep", "--disk", "1h"},      {"bench", "sweep", "--seconds", "nan"},
      {"bench", "sweep", "--rounds", "0"},     {"bench", "sweep", "--seconds", "0.1"}};
  for (const auto& words : wrong) {
    const Outcome refused = folder.Run(words);
    EXPECT_EQ(refused.exit_code, kWrongUsage) << refused.Said();
  }
  const Outcome nowhere = folder.Run({"bench", "sweep", "--html", folder.root() + "/no/page.html"});
  EXPECT_THAT(nowhere.err, HasSubstr("the report cannot be written"));
}

// The sweep makes its cluster in a folder of the test's.
class Sweep : public testing::Test {
 protected:
  Sweep() {
    fs::create_directory(temporary_);
    if (const char* before = std::getenv("TMPDIR")) before_ = before;
    setenv("TMPDIR", temporary_.c_str(), 1);
  }
  ~Sweep() override { setenv("TMPDIR", before_.c_str(), 1); }

  std::vector<launcher::FolderProcess> ItsProcesses() const {
    const fs::directory_iterator root(temporary_);
    if (root == fs::directory_iterator()) return {};
    return launcher::ProcessesIn(root->path() / "cluster");
  }

  const ScratchFolder folder_;
  const std::string temporary_ = folder_.root() + "/tmp";
  std::string before_ = "/tmp";
};

TEST_F(Sweep, MeasuresEveryCellAtADistanceAndLeavesNothing) {
  const std::string page = folder_.root() + "/report.html";
  const Outcome swept =
      folder_.Run({"bench", "sweep", "--seconds", "0.1", "--rounds", "1", "--distance", "1.5ms",
                   "--disk", "1ms", "--html", page, "--json"},
                  /*deadline_seconds=*/240);
  ASSERT_EQ(swept.exit_code, 0) << swept.Said();
  EXPECT_TRUE(fs::is_empty(temporary_));
  EXPECT_FALSE(fs::exists(folder_.cluster())) << "--dir is not the sweep's";
  const Outcome shown =
      RunProgram({"/usr/bin/env", "PYTHONPATH=tests", "tests/console/sweep_page.py", page}, 120);
  EXPECT_EQ(shown.exit_code, 0) << shown.Said();

  const nlohmann::json json = swept.Json();
  ASSERT_EQ(json.at("cells").size(), 6u * 3 + 4 * 4);
  for (const auto& cell : json.at("cells")) {
    SCOPED_TRACE(cell.dump());
    const std::string fault = cell.at("fault");
    const int w = cell.at("count_at");
    const int nodes = fault == "dead_zone" ? 4 : fault == "dead_node" || fault == "refill" ? 5 : 6;
    EXPECT_EQ(cell.at("unsafe"), w < 4);
    ASSERT_EQ(cell.at("writes"), w <= nodes);
    if (w > nodes) continue;
    // An fsync; from the third ack on a round trip too; and for the sixth the slow node's 20 ms.
    const int least_us =
        1'000 + (w > 2 ? 3'000 : 0) + (fault == "slow_node" && w == 6 ? 17'000 : 0);
    EXPECT_GE(cell.at("commit_us").at("p50"), least_us);
  }
  EXPECT_EQ(json.at("p99_ratios").size(), 3u);
  EXPECT_EQ(json.at("timeline").at("marks").size(), 4u);
  EXPECT_FALSE(json.at("offered_load").empty());
  EXPECT_EQ(json.at("recovery").size(), 3u);
  ASSERT_EQ(json.at("latency").size(), 18u);
  EXPECT_EQ(json.at("latency").at(6).at("round_trip_us"), 5'000);
  EXPECT_GE(json.at("latency").at(6).at("p50_us"), 4'900) << "within the histogram's precision";
  EXPECT_TRUE(json.at("latency").at(6).at("neighbour_mb_per_s").is_null());
  EXPECT_GT(json.at("latency").at(17).at("neighbour_mb_per_s"), 0);
}

class InterruptedSweep : public Sweep, public testing::WithParamInterface<int> {};

INSTANTIATE_TEST_SUITE_P(Signals, InterruptedSweep, testing::Values(SIGINT, SIGHUP));

TEST_P(InterruptedSweep, RemovesItsCluster) {
  const BackgroundHexad sweep({"bench", "sweep"}, folder_.root() + "/sweep.log");
  std::vector<launcher::FolderProcess> processes;
  const auto await = [](const std::string& what, const std::function<bool()>& holds) {
    return process::WaitUntil({what, process::Millis(60'000), ""},
                              [&]() -> absl::StatusOr<bool> { return holds(); });
  };
  ASSERT_EQ(
      await("six nodes and the compute", [&] { return (processes = ItsProcesses()).size() >= 8; }),
      absl::OkStatus());
  // A node that hangs keeps the sweep from ending by itself in time.
  for (const launcher::FolderProcess& process : processes) {
    ASSERT_EQ(launcher::Signal(process.identity, SIGSTOP), absl::OkStatus());
  }
  sweep.Signal(GetParam());
  ASSERT_EQ(await("the sweep to end", [&] { return !sweep.running(); }), absl::OkStatus());
  EXPECT_TRUE(fs::is_empty(temporary_));
  for (const launcher::FolderProcess& process : processes) {
    EXPECT_EQ(launcher::StateOf(process.identity), launcher::ProcessState::kDown) << process.name;
  }
}

}  // namespace
}  // namespace hexad::cluster_test
