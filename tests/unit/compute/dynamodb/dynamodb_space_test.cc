// A tree gives back the pages of its deleted entries.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "compute/dynamodb/tables/keys.h"
#include "compute/dynamodb/tree/tree.h"
#include "compute/dynamodb/values/error.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

class TreeSpace : public testing::TestWithParam<size_t> {
 protected:
  static constexpr size_t kEntries = 5'000;

  void SetUp() override {
    for (size_t i = 0; i < kEntries; ++i) ASSERT_TRUE(tree_.Put(KeyAt(i), value_).ok());
  }
  // The order of i is random in the tree.
  static std::string KeyAt(size_t i) { return KeyHash(Concat(i)); }
  size_t UsedPages() {
    pager_.Keep();
    pages_.Commit(pager_.TakeChanges());
    const auto is_node = [](const auto& page) { return Node(page.second).IsValid(); };
    return static_cast<size_t>(std::ranges::count_if(pages_.pages, is_node)) - Store::kDropped;
  }

  const std::string value_ = std::string(GetParam(), 'x');
  MemoryTables pages_;
  Pager pager_{pages_};
  Tree tree_{pager_, Tree::Create(pager_).value()};
};

TEST_P(TreeSpace, ATenthOfTheEntriesNeedsAtMostThreeTimesItsBytes) {
  for (size_t i = kEntries / 10; i < kEntries; ++i) ASSERT_TRUE(tree_.Erase(KeyAt(i)).value());
  EXPECT_LE(UsedPages() * kTablePageBytes, 3 * kEntries / 10 * (KeyAt(0) + value_).size());
  for (size_t i = 0; i < kEntries; ++i)
    ASSERT_EQ(tree_.Get(KeyAt(i)).value().has_value(), i < kEntries / 10);
  for (size_t i = 1; i < kEntries / 10; ++i) ASSERT_TRUE(tree_.Erase(KeyAt(i)).value());
  EXPECT_EQ(UsedPages(), 1U) << "the root";
}

TEST_P(TreeSpace, ValuesThatShrinkFreePagesToo) {
  for (size_t i = 0; i < kEntries; ++i) ASSERT_TRUE(tree_.Put(KeyAt(i), "").ok());
  EXPECT_LE(UsedPages() * kTablePageBytes, 3 * kEntries * (Cell{KeyAt(0), ""}.bytes()));
}

INSTANTIATE_TEST_SUITE_P(ValueBytes, TreeSpace, testing::Values(100, 500, 2'000));

}  // namespace
}  // namespace hexad::dynamodb
