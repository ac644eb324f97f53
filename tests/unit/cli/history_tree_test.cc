// Why each epoch of a history began.
#include "cli/history_tree.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace hexad::cli {
namespace {

TEST(HistoryTree, AClonesBacktrackDoesNotMarkItsParentsEpochOfTheSameNumber) {
  v1::History history;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(R"(
      steps { timeline: 7 epoch_number: 1 first_lsn: 1 last_lsn: 9 }
      steps { timeline: 7 epoch_number: 2 first_lsn: 110 last_lsn: 120 }
      steps { timeline: 8 epoch_number: 1 first_lsn: 121 last_lsn: 125 }
      steps { timeline: 8 epoch_number: 2 first_lsn: 231 last_lsn: 240 backtracked: true }
      branches { shared: 2 end: 130 left_by: 2
                 steps { timeline: 8 epoch_number: 1 first_lsn: 121 last_lsn: 130 } })",
                                                            &history));
  const EpochNode root = TreeOf(history, 240);
  std::vector<std::string> reasons;
  ForEach(root, [&](const EpochNode& node) { reasons.emplace_back(NameOf(node.how)); });
  EXPECT_THAT(reasons, testing::ElementsAre("create", "restart", "clone", "backtrack"));
}

}  // namespace
}  // namespace hexad::cli
