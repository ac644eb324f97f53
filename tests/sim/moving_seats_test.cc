// Scenarios in which seats move under load. The checker "I6 names" watches the registers.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/sim/runner.h"
#include "tests/sim/scenario.h"

namespace hexad::sim {
namespace {

// n3, n6 and n9 are spares.
SimOptions WithSpares(uint64_t seed) {
  SimOptions options = DrawHealOptions(seed);
  options.safety = Duration::Seconds(28);  // peers take several seconds to report a silent node
  options.nodes = 9;
  options.repair.added_nodes = true;
  options.repair.aimed = false;
  options.repair.lost_at_once = 2;
  options.repair.watch.repair_after = Duration::Millis(300);
  options.repair.name_every = Duration::Millis(100);
  return options;
}

// Every run passes all checkers, and each of the `seats` moves in at least one.
void ExpectSeatsMove(std::set<std::string> seats, const std::string& faults) {
  for (int seed = 1; seed <= 2; ++seed) {
    const auto file = process::ParseLineFile(absl::StrCat("seed ", seed, "\n", faults), "scenario");
    const auto scenario = ParseScenario(file.value(), WithSpares);
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    const RunResult result =
        RunHere(scenario->options, scenario->plan, [&](const std::string& line) {
          std::erase_if(seats, [&](const std::string& seat) {
            return absl::StrContains(line, absl::StrCat("in seat ", seat, ": OK"));
          });
        });
    EXPECT_FALSE(result.failed()) << "seed " << seed << ": " << result.message;
  }
  EXPECT_EQ(seats, std::set<std::string>());
}

TEST(MovingSeats, ThreeFoundersDie) {
  ExpectSeatsMove({"n1", "n4", "n7"}, R"(
      at 1s lose-node n1
      at 2s lose-node n4
      at 16s lose-node n7)");
}

TEST(MovingSeats, AFounderReturnsAndTakesAnotherSeat) {
  ExpectSeatsMove({"n1", "n2"}, R"(
      at 1s kill-node n1 for 12s
      at 1s kill-node n8 for 12s
      at 15s kill-node n2 for 12s)");
}

TEST(MovingSeats, TwoRepairersMoveThreeSeatsWhileOneIsPaused) {
  ExpectSeatsMove({"n1", "n4", "n7"}, R"(
      at 500ms two-deciders all for 9s
      at 1s replace-node n7 for 8s
      at 1s kill-decider all for 4s draw 117
      at 2s replace-node n4 for 7s
      at 2s replace-node n1 for 7s)");
}

}  // namespace
}  // namespace hexad::sim
