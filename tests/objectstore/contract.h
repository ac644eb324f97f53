// The contract of ObjectStore. A program instantiates it with its stores.
#pragma once

#include "tests/objectstore/store_testing.h"

namespace hexad::backup {

struct StoreUnderTest {
  std::string name;
  std::function<std::unique_ptr<ObjectStore>(Sandbox&)> open_empty;

  friend void PrintTo(const StoreUnderTest& store, std::ostream* out) { *out << store.name; }
};

class StoreContract : public testing::TestWithParam<StoreUnderTest> {
 protected:
  using Names = std::vector<std::string>;

  Names Directories(const std::string& directory) {
    Names names = store_->ListDirectories(directory).value();
    std::ranges::sort(names);
    return names;
  }

  Sandbox sandbox_;
  std::unique_ptr<ObjectStore> store_ = GetParam().open_empty(sandbox_);
};

TEST_P(StoreContract, StartsEmptyAndAcceptsEmptyCalls) {
  EXPECT_OK(store_->Put({}));
  EXPECT_OK(store_->Delete({}));
  EXPECT_TRUE(store_->Get({}).empty());
  EXPECT_EQ(ListAll(*store_), Names());
  EXPECT_EQ(ListAll(*store_, "a/b/"), Names());
  EXPECT_EQ(Directories("a/"), Names());
}

TEST_P(StoreContract, ReturnsObjectsInOrderAndNamesTheMissing) {
  const std::string binary = Incompressible(70'000);
  ASSERT_OK(store_->Put({{"v/1/log/a_b.c-d", binary}, {"v/empty", ""}, {"top", "x"}}));
  ASSERT_OK(store_->Put({{"top", "x"}}));  // a retry
  const auto results = store_->Get(Names{"top", "v/absent", "v/empty", "v/1/log/a_b.c-d"});
  ASSERT_EQ(results.size(), 4U);
  EXPECT_EQ(results[0].value(), "x");
  EXPECT_ERROR(results[1], kNotFound, "v/absent");
  EXPECT_EQ(results[2].value(), "");
  EXPECT_TRUE(results[3].value() == binary);
}

TEST_P(StoreContract, ListsOnlyWhatIsBelowADirectory) {
  ASSERT_OK(store_->Put({{"a/x", ""}, {"a/b/c/y", ""}, {"a/d/y", ""}, {"ab/z", ""}, {"top", ""}}));
  EXPECT_EQ(ListAll(*store_), (Names{"a/b/c/y", "a/d/y", "a/x", "ab/z", "top"}));
  EXPECT_EQ(ListAll(*store_, "a/"), (Names{"a/b/c/y", "a/d/y", "a/x"}));
  EXPECT_EQ(ListAll(*store_, "top/"), Names());
  EXPECT_EQ(Directories(""), (Names{"a", "ab"}));
  EXPECT_EQ(Directories("a/"), (Names{"b", "d"}));
}

TEST_P(StoreContract, ListsTheNamesAfterOne) {
  ASSERT_OK(store_->Put({{"a/1", ""}, {"a/2", ""}, {"a/2-x", ""}, {"a/3", ""}, {"b/4", ""}}));
  Names names;
  ASSERT_OK(
      store_->ListAfter("a/", "a/2", [&](std::string_view name) { names.emplace_back(name); }));
  EXPECT_THAT(names, testing::UnorderedElementsAre("a/2-x", "a/3"));
}

TEST_P(StoreContract, DeletingTheLastObjectRemovesItsDirectories) {
  ASSERT_OK(store_->Put({{"a/b/c/x", ""}, {"a/y", ""}}));
  EXPECT_OK(store_->Delete(Names{"a/b/c/x", "a/never", "no/such/directory"}));
  EXPECT_ERROR(GetOne(*store_, "a/b/c/x"), kNotFound, "a/b/c/x");
  EXPECT_EQ(ListAll(*store_), Names{"a/y"});
  EXPECT_EQ(Directories("a/"), Names());
}

TEST_P(StoreContract, HandlesHundredsOfObjectsInOneCall) {
  Names names;
  std::vector<Object> objects;
  for (int i = 1000; i < 1270; ++i) {
    names.push_back("many/" + std::to_string(i));
    objects.push_back({names.back(), names.back()});
  }
  ASSERT_OK(store_->Put(objects));
  EXPECT_EQ(ListAll(*store_), names);
  for (size_t done = 0; done < names.size();) {
    const auto results = store_->Get(std::span(names).subspan(done));
    ASSERT_FALSE(results.empty());
    for (const auto& result : results) EXPECT_EQ(result.value(), names[done++]);
  }
  ASSERT_OK(store_->Delete(names));
  EXPECT_EQ(ListAll(*store_), Names());
}

TEST_P(StoreContract, GetReturnsAPrefixOfLargeObjects) {
  const Names names = {"a", "b", "c", "d"};
  const auto contents = [](const std::string& name) {
    return std::string(kGetBudgetBytes / 2 + 1, name[0]);
  };
  for (const std::string& name : names) ASSERT_OK(store_->Put({{name, contents(name)}}));
  for (size_t done = 0; done < names.size();) {
    const auto results = store_->Get(std::span(names).subspan(done));
    ASSERT_THAT(results.size(), testing::AnyOf(1U, 2U));
    for (const auto& result : results) EXPECT_TRUE(result.value() == contents(names[done++]));
  }
}

TEST_P(StoreContract, RefusesBadNamesAndOversizedObjects) {
  for (const std::string name :
       {"", "/a", "a/", "a//b", "../a", "a/./b", "A", "a b", "a?b", "a~"}) {
    EXPECT_ERROR(store_->Put({{name, ""}}), kInvalidArgument, "not an object name");
    EXPECT_ERROR(GetOne(*store_, name), kInvalidArgument, "not an object name");
    EXPECT_ERROR(store_->Delete(Names{name}), kInvalidArgument, "not an object name");
  }
  EXPECT_ERROR(store_->List("../", [](std::string_view) {}), kInvalidArgument, "directory name");
  EXPECT_ERROR(store_->ListDirectories("a"), kInvalidArgument, "directory name");
  std::vector<Object> large;
  large.push_back({"large", std::string(kMaxStoredBytes + 1, 'x')});
  EXPECT_ERROR(store_->Put(std::move(large)), kInvalidArgument, "size limit");
  EXPECT_EQ(ListAll(*store_), Names());
}

}  // namespace hexad::backup
