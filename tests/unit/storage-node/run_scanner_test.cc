// cluster/servers/parallel_query_test.py compares the results for real pages with PostgreSQL's own.
#include "storage-node/scan/run_scanner.h"

#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "quorum/base/prng.h"
#include "tests/unit/storage-node/heap_pages.h"

namespace hexad::storage_node::scan {
namespace {

using unit::BytesOfValue;
using unit::ExampleScanProgram;
using unit::ExampleTuple;
using unit::HeapPageOf;
using unit::HeapTuple;
using unit::ScanProgramText;

std::string ScanPages(const ScanProgramText& text, const std::vector<std::string>& pages) {
  const Program program = Program::Parse(text.Bytes()).value();
  RunScanner scanner(program);
  for (const std::string& page : pages) scanner.Add(page);
  return scanner.Result();
}

int VerdictOfRow(const ScanProgramText& text, const std::string& tuple) {
  return ScanPages(text, {HeapPageOf({tuple}, true)}).front();
}

std::string SentRow(uint16_t item, int32_t number) {
  return BytesOfValue(item) + BytesOfValue(uint16_t{4}) + BytesOfValue(number);
}

TEST(RunScanner, SendsTheWantedColumnsOfMatchingRows) {
  const std::string page = HeapPageOf(
      {ExampleTuple(1, "one"), ExampleTuple(3, "three"), "", ExampleTuple(10, "ten")}, true);
  EXPECT_EQ(ScanPages(ExampleScanProgram(), {std::string(kScanPageBytes, '\0'), page}),
            (std::string{kScanNoMatch, kScanComplete} + BytesOfValue(uint16_t{2}) + SentRow(2, 3) +
             SentRow(4, 10)));
}

TEST(RunScanner, SendsNoRowFromAPageThatIsNotAllVisible) {
  EXPECT_EQ(ScanPages(ExampleScanProgram(), {HeapPageOf({ExampleTuple(1, "one")}, false),
                                             HeapPageOf({ExampleTuple(10, "ten")}, false)}),
            (std::string{kScanNoMatch, kScanReadHere}));
}

TEST(RunScanner, TotalsOmitAPageThatTheServerMustRead) {
  ScanProgramText text = ExampleScanProgram();
  text.totals = true;
  const std::string toasted =
      HeapTuple(2, 0b11, BytesOfValue(1) + "\x01\x12" + std::string(16, 'x'));
  const std::string large = ExampleTuple(INT32_MAX, "");
  const ScanTotals totals{int64_t{INT32_MAX} * 2 - 7, 3, -7, INT32_MAX, 0};
  EXPECT_EQ(ScanPages(text, {HeapPageOf({large, ExampleTuple(-7, "ee"),
                                         HeapTuple(2, 0b10,
                                                   "\x07"
                                                   "ee")},
                                        true),
                             HeapPageOf({large, toasted}, true), HeapPageOf({large}, true)}),
            (std::string{kScanComplete, kScanReadHere, kScanComplete} + BytesOfValue(uint64_t{4}) +
             BytesOfValue(totals)));
}

TEST(RunScanner, AnAbsentColumnIsNullUnlessItHasADefault) {
  ScanProgramText text = ExampleScanProgram();
  const std::string old_row = HeapTuple(1, 0b1, BytesOfValue(1));
  EXPECT_EQ(VerdictOfRow(text, old_row), kScanNoMatch);
  text.columns[1].flags |= kScanHasDefault;
  EXPECT_EQ(VerdictOfRow(text, old_row), kScanReadHere);
}

TEST(RunScanner, OrdersFloatsAsPostgresDoes) {
  const double infinity = std::numeric_limits<double>::infinity();
  const std::vector<std::pair<double, int>> ranks = {{-infinity, 0}, {-1.5, 1},   {-0.0, 2},
                                                     {0.0, 2},       {5e-324, 3}, {infinity, 4},
                                                     {NAN, 5},       {-NAN, 5}};
  for (const auto& [value, value_rank] : ranks) {
    for (const auto& [operand, operand_rank] : ranks) {
      const ScanProgramText less{{{8, 8, kScanTested}},
                                 {{0, kScanFloat, kScanLess, kScanAccept, kScanReject, 0, 8}},
                                 BytesOfValue(operand)};
      EXPECT_EQ(VerdictOfRow(less, HeapTuple(1, 0b1, BytesOfValue(value))) == kScanComplete,
                value_rank < operand_rank)
          << value << " < " << operand;
    }
  }
}

TEST(RunScanner, LeavesThePagesWhoseRowsDoNotFit) {
  const ScanProgramText everything{{{8000, 1, kScanWanted}}};
  const std::string page = HeapPageOf({HeapTuple(1, 0b1, std::string(8000, 'x'))}, true);
  const std::string result = ScanPages(everything, std::vector(40, page));
  EXPECT_EQ(result.substr(0, 40), std::string(32, kScanComplete) + std::string(8, kScanReadHere));
  EXPECT_EQ(result.size(), 40 + 32 * 8006);
}

TEST(RunScanner, RefusesAProgramThatCouldLoopOrReadOutsideARow) {
  const std::vector<std::function<void(ScanProgramText&)>> mistakes = {
      [](ScanProgramText& text) { text.tests[0].if_true = kScanFirstTest; },
      [](ScanProgramText& text) { text.tests[0].if_false = kScanFirstTest + 1; },
      [](ScanProgramText& text) { text.tests[0].column = 2; },
      [](ScanProgramText& text) { text.tests[0].operand_bytes = 3; },
      [](ScanProgramText& text) { text.tests[0].comparison = kScanFloat; },
      [](ScanProgramText& text) { text.columns[0].alignment = 0; },
      [](ScanProgramText& text) { text.columns[1].length = -2; },
      [](ScanProgramText& text) { text.operands.resize(kScanMaxProgramBytes); }};
  for (const auto& mistake : mistakes) {
    ScanProgramText text = ExampleScanProgram();
    mistake(text);
    EXPECT_EQ(Program::Parse(text.Bytes()).status().code(), absl::StatusCode::kInvalidArgument);
  }
}

TEST(RunScanner, DamagedPagesGetAVerdictAndABoundedResult) {
  Prng random(96);
  for (int i = 0; i < 5000; ++i) {
    std::string page = HeapPageOf({ExampleTuple(11, "eleven"), ExampleTuple(3, "three")}, true);
    page[random.Next() % 32] = static_cast<char>(random.Next());
    page[page.size() - 1 - random.Next() % 80] = static_cast<char>(random.Next());
    const std::string result = ScanPages(ExampleScanProgram(), {page});
    ASSERT_LE(result.front(), kScanReadHere);
    ASSERT_EQ(result.size() > 1, result.front() == kScanComplete);
    ASSERT_LE(result.size(), kScanMaxRowBytes);
  }
}

}  // namespace
}  // namespace hexad::storage_node::scan
