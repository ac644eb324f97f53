// `hexad status` against what the nodes themselves say, at each stage of a wipe; and slow nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>

#include "absl/cleanup/cleanup.h"
#include "control/admin_client.h"
#include "proto/repair_codec.h"
#include "tests/cluster/compute_client.h"

namespace hexad::cluster_test {
namespace {

using testing::HasSubstr;

// n6 as it describes itself, without the launcher's judgement.
struct NewDisk {
  uint32_t epoch = 0;  // 0: it has no segment
  bool changing = false;
  bool fills = false;
  bool abstains = false;
  friend bool operator==(const NewDisk&, const NewDisk&) = default;
};

class RepairStatus : public testing::Test {
 protected:
  static launcher::ClusterRequest SlowlyFilled() {
    launcher::ClusterRequest request;
    request.faults = true;
    request.fill_rate = 1;
    return request;
  }
  RepairStatus() : cluster_(SlowlyFilled()) {}

  std::string Say(const std::vector<std::string>& words, int exit_code = 0) {
    const Outcome outcome = cluster_.Run(words);
    EXPECT_EQ(outcome.exit_code, exit_code) << outcome.Said();
    return outcome.out + outcome.err;
  }
  nlohmann::json Status() { return cluster_.Run({"status", "--json"}).Json(); }
  NewDisk AskN6() {
    const auto said = cluster_.launcher().client().DescribeNodes(
        {false, false, false, false, false, true}, true, process::Millis(10'000))[5];
    const auto report = said.ok() ? proto::FromWire(*said) : said.status();
    EXPECT_TRUE(report.ok()) << report.status();
    if (!report.ok()) return {};
    if (report->segments.empty()) return {.abstains = !report->votes};
    const quorum::SegmentReport& segment = report->segments.front();
    return {segment.membership.epoch.value(), !segment.membership.replacing.empty(),
            segment.fill.has_value(), !report->votes};
  }
  void Await(const std::string& what, const std::function<bool()>& holds) {
    const absl::Status seen = process::WaitUntil({what, process::Millis(60'000), ""},
                                                 [&]() -> absl::StatusOr<bool> { return holds(); });
    ASSERT_TRUE(seen.ok()) << seen << "\n" << Say({"status"});
  }

  ScratchCluster cluster_;
};

void ExpectFilling(const nlohmann::json& status) {
  const nlohmann::json& volume = status["volumes"][0];
  EXPECT_EQ(volume["write_quorum"]["up"], 5);
  EXPECT_EQ(volume["write_quorum"]["of"], 6);
  EXPECT_EQ(status["can_lose"]["write"]["nodes"], 1);
  const nlohmann::json& pg = volume["pgs"][0];
  ASSERT_EQ(pg["replacing"].size(), 1u) << pg;
  EXPECT_EQ(pg["replacing"][0]["leaving"], "n6");
  EXPECT_EQ(pg["replacing"][0]["joining"], "n6");
  EXPECT_EQ(pg["segments"][5]["state"], "lost");
  EXPECT_EQ(pg["segments"][6]["state"], "filling");
}

TEST_F(RepairStatus, EqualsWhatTheNewDiskSaysAtEachStageOfAWipe) {
  ComputeClient compute(cluster_);
  // Log is copied in parts of 2 MiB. With three of them, two percents stand for two seconds each.
  // The pages are few, because those that are only in the log count as copied from the start.
  for (uint32_t write = 0; write < 1'200; ++write) {
    const std::string bytes(4096, static_cast<char>('a' + write % 26));
    ASSERT_TRUE(compute.Write("main", write % 300, bytes).ok());
  }

  // Nobody repairs while the compute is paused.
  Say({"pause", "compute"});
  Say({"wipe", "n6", "--no-wait"});
  ASSERT_EQ(AskN6(), NewDisk{.abstains = true});
  const nlohmann::json wiped = Status();
  EXPECT_EQ(wiped["volumes"][0]["pgs"][0]["segments"][5]["state"], "lost");
  EXPECT_EQ(wiped["volumes"][0]["write_quorum"]["up"], 5);
  EXPECT_EQ(wiped["nodes"][5]["filling"]["percent"], 0);
  EXPECT_EQ(wiped["nodes"][5]["abstains"], true);
  EXPECT_THAT(Say({"status"}), HasSubstr("Repairs wait: the compute"));
  EXPECT_THAT(Say({"kill", "az:a"}, 3), HasSubstr("would keep 3 of 6 copies"));

  Say({"resume", "compute"});
  Await("n6 to fill", [&] { return AskN6().fills; });
  std::set<int> percents;
  Await("n6 to be whole, and to vote", [&] {
    const NewDisk before = AskN6();
    const nlohmann::json status = Status();
    if (AskN6() != before) return false;
    EXPECT_EQ(status["nodes"][5]["abstains"], before.abstains);
    if (before.fills) {
      ExpectFilling(status);
      const int percent = status["nodes"][5]["filling"].value("percent", -1);
      EXPECT_THAT(percent, testing::AllOf(testing::Ge(0), testing::Le(99)));
      // Only once the percent has moved: a verify may take as long as the rest of the fill.
      if (percents.insert(percent).second && percents.size() == 2) Say({"verify", "main"});
    }
    return HasFailure() || (!before.changing && !before.abstains);
  });
  EXPECT_GE(percents.size(), 2u) << "the percent never moved";

  cluster_.AwaitWhole();
  const nlohmann::json whole = Status();
  EXPECT_EQ(whole["volumes"][0]["pgs"][0]["membership_epoch"], AskN6().epoch);
  EXPECT_TRUE(whole["volumes"][0]["pgs"][0]["replacing"].empty());
  EXPECT_TRUE(whole["nodes"][5]["filling"].is_null());
  EXPECT_EQ(whole["can_lose"]["write"]["nodes"], 2);
  EXPECT_THAT(Say({"verify", "main"}), HasSubstr("300 of 300 pages equal on all 6 segments"));
  EXPECT_THAT(Say({"volume", "show", "main"}), testing::Not(HasSubstr("lost")));
}

TEST_F(RepairStatus, NamesASlowDiskAndASlowLinkAndNoOtherNode) {
  ComputeClient compute(cluster_);
  std::atomic<bool> done = false;
  std::thread load([&] {
    while (!done) EXPECT_TRUE(compute.Write("main", 1, "text").ok());
  });
  const auto end_load = absl::MakeCleanup([&] {
    done = true;
    load.join();
  });
  Say({"slow", "n2", "--disk", "200ms"});
  Say({"slow", "n5", "--net", "200ms"});
  // The figures are of the last seconds, and a busy machine may hold any node up for a moment.
  Await("these two to be named with their figures, and no other", [&] {
    const nlohmann::json nodes = Status()["nodes"];
    const auto is_slow = [&](size_t node, const char* what) {
      const nlohmann::json& slow = nodes[node]["slow"];
      return slow.is_object() && slow["what"] == what && slow["us"] >= 200'000;
    };
    size_t named = 0;
    for (const nlohmann::json& node : nodes) named += node["slow"].is_null() ? 0 : 1;
    return named == 2 && is_slow(1, "disk") && is_slow(4, "acks");
  });
  if (HasFatalFailure()) return;
  EXPECT_THAT(Say({"doctor"}), HasSubstr("n2 has a slow disk"));
}

}  // namespace
}  // namespace hexad::cluster_test
