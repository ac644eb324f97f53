// What a sweep's result becomes: its ratios, its JSON, its text and its page.
#include "cli/bench/sweep/sweep_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>
#include <string>

namespace hexad::sweep {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

// 100 commits in half a second, in 25 boxcars.
Slice SliceOf(uint64_t micros) {
  Slice slice;
  slice.fsyncs = 150;
  slice.run.elapsed = Duration::Millis(500);
  slice.run.acked = 100;
  slice.run.boxcars = 25;
  slice.run.log_bytes = 17'000;
  for (uint64_t i = 0; i < slice.run.acked; ++i) slice.run.commit_us.Add(micros);
  slice.run.fourth_ack = {{"n1", 5}, {"n2", 20}};
  return slice;
}

SweepResult SmallSweep() {
  SweepResult result;
  result.options.distance = Duration::Micros(500);
  for (const uint32_t depth : kDepths) {
    for (const uint64_t micros : {10, 60}) {
      result.cells[{Fault::kNone, depth, 4}].Add(SliceOf(micros));
    }
  }
  result.cells[{Fault::kDeadNode, kFaultDepth, 3}].Add(SliceOf(40));
  Slice stuck;
  stuck.run.unknown = 16;
  result.cells[{Fault::kDeadNode, kFaultDepth, 6}].Add(stuck);
  result.paired[Fault::kDeadNode] = {{100, 140, 100}, {100, 900, 100}, {100, 110, 100}};
  result.recoveries = {{1'000, Duration::Millis(20)}};
  return result;
}

TEST(SweepRatio, DoesNotFollowAMachineThatDrifts) {
  // The machine takes 100 us longer with each slice, and the fault costs nothing.
  EXPECT_DOUBLE_EQ(MedianRatio({{100, 200, 300}, {300, 400, 500}, {500, 600, 700}}), 1);
  // One round is disturbed.
  EXPECT_DOUBLE_EQ(MedianRatio({{100, 120, 100}, {100, 5'000, 100}, {200, 220, 200}}), 1.2);
}

TEST(SweepJson, SumsTheSlicesOfACell) {
  const auto json = SweepJson(SmallSweep());
  const auto& cell = json.at("cells").at(0);
  EXPECT_EQ(cell.at("commits_per_s"), 200);
  EXPECT_EQ(cell.at("commit_us").dump(), R"({"p50":10,"p99":60,"p999":60,"max":60})");
  EXPECT_EQ(cell.at("histogram_us").dump(), "[[10,100],[60,100]]");
  EXPECT_EQ(cell.at("fourth_ack_node").dump(), R"({"n1":0.2,"n2":0.8})");
  const auto& sent = json.at("per_transaction").at("measured").at(0);
  EXPECT_EQ(sent.at("bytes"), 170);
  EXPECT_EQ(sent.at("ios"), 0.25);
  EXPECT_EQ(sent.at("fsyncs_per_node"), 0.25);
  EXPECT_EQ(json.at("recovery").at(0).at("log_bytes"), 170'000);
}

TEST(SweepJson, LabelsUnsafeCellsAndGivesNoFiguresWithoutWrites) {
  const auto cells = SweepJson(SmallSweep()).at("cells");
  EXPECT_EQ(cells.at(0).at("unsafe"), false);
  EXPECT_EQ(cells.at(3).at("unsafe"), true);
  EXPECT_EQ(cells.at(4).dump(), R"({"fault":"dead_node","depth":16,"count_at":6,"unsafe":false,)"
                                R"("writes":false,"acked":0,"uncounted":16})");
}

TEST(SweepText, SaysUnsafeNoWritesAndMissed) {
  std::ostringstream text;
  PrintSweep(SmallSweep(), /*colour=*/false, text);
  EXPECT_THAT(text.str(), ContainsRegex("one dead node +16 +3 unsafe +200 "));
  EXPECT_THAT(text.str(), ContainsRegex("one dead node +16 +6 +no writes "));
  EXPECT_THAT(text.str(), ContainsRegex("one dead node +1.40 missed +1.40 9.00 1.10"));
}

TEST(SweepPage, NeedsNoOtherFile) {
  const std::string page = SweepPage(SmallSweep());
  EXPECT_THAT(page, Not(ContainsRegex("src=|href=|url\\(|@import|SWEEP_JSON")));
  EXPECT_THAT(page, HasSubstr("default-src 'none'"));
  EXPECT_THAT(page, HasSubstr("function showPercentiles"));
  EXPECT_THAT(page, Not(HasSubstr("innerHTML")));
}

TEST(SweepPage, KeepsAnyTextInsideItsData) {
  const std::string hostile = R"(</script><!--<script src="plot.js"></script> SWEEP_JSON & ")";
  SweepResult result = SmallSweep();
  result.command = hostile;
  result.faults[Fault::kDeadNode] = "no UTF-8: \xff";
  const std::string page = SweepPage(result);
  const std::string opening = R"(type="application/json">)";
  const size_t from = page.find(opening) + opening.size();
  const auto data = nlohmann::json::parse(page.substr(from, page.find('<', from) - from), nullptr,
                                          /*allow_exceptions=*/false);
  ASSERT_FALSE(data.is_discarded());
  EXPECT_EQ(data.at("setup").at("command"), hostile);
}

}  // namespace
}  // namespace hexad::sweep
