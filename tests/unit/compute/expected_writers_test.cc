#include "compute/pages/expected_writers.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/unit/idle_volume.h"

namespace hexad::compute {
namespace {

struct CountsStands : unit::IdleVolume {
  void LineStands() override { ++stands; }
  int stands = 0;
};

class ExpectedWritersTest : public testing::Test {
 protected:
  void ExpectSoMany(size_t count) {
    while (tickets_.size() < count) tickets_.push_back(writers_->Expect());
    tickets_.resize(count);
  }

  const std::shared_ptr<CountsStands> volume_ = std::make_shared<CountsStands>();
  const std::shared_ptr<ExpectedWriters> writers_ = std::make_shared<ExpectedWriters>(volume_);
  std::vector<ExpectedWriters::Ticket> tickets_;
};

TEST_F(ExpectedWritersTest, ALongLineIsToldOfUntilItIsNearlyOver) {
  for (const auto& [expected, told] : {std::pair(15, 0), {16, 16}, {4, 4}, {3, 0}, {15, 0}}) {
    ExpectSoMany(expected);
    EXPECT_EQ(writers_->Behind(0), told) << expected;
  }
  ExpectSoMany(0);
  EXPECT_EQ(volume_->stands, 0);
}

TEST_F(ExpectedWritersTest, TheLineStandsIfThoseWhoWereCountedOnLeave) {
  ExpectSoMany(30);
  EXPECT_EQ(writers_->Behind(0), 30);
  ExpectSoMany(1);
  EXPECT_EQ(volume_->stands, 0);
  ExpectSoMany(0);
  EXPECT_EQ(volume_->stands, 1);
}

TEST_F(ExpectedWritersTest, ALineForTheWritersPlaceIsLeftAlone) {
  ExpectSoMany(30);
  EXPECT_EQ(writers_->Behind(2), 2);
  ExpectSoMany(0);
  EXPECT_EQ(volume_->stands, 0);
}

}  // namespace
}  // namespace hexad::compute
