#include <filesystem>
#include <thread>

#include "replication/store/directory_store.h"
#include "tests/objectstore/store_testing.h"

namespace hexad::backup {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::StartsWith;
using Names = std::vector<std::string>;

class DirectoryStoreTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(DirectoryStore::CreateRoot(root_)); }

  Sandbox box_;
  std::string root_ = box_.Path("root");
  DirectoryStore store_{root_};
};

TEST_F(DirectoryStoreTest, SyncsTheFileBeforeItsRenameAndAllDirectoriesAfter) {
  Names synced;
  const FsyncHook hook([&](const std::string& path) {
    synced.push_back((fs::exists(root_ + "/a/b/c") ? "present " : "absent ") + path);
    return 0;
  });
  ASSERT_OK(store_.Put({{"a/b/c", "x"}}));
  EXPECT_THAT(synced,
              ElementsAre(StartsWith("absent " + root_ + "/hexad~"), "present " + root_ + "/a/b",
                          "present " + root_ + "/a", "present " + root_));
  synced.clear();
  ASSERT_OK(store_.Delete(Names{"a/b/c"}));
  EXPECT_THAT(synced, ElementsAre("absent " + root_));
  synced.clear();
  ASSERT_OK(DirectoryStore::CreateRoot(root_ + "/x/y"));
  EXPECT_THAT(synced, ElementsAre("absent " + root_, "absent " + root_ + "/x"));
}

TEST_F(DirectoryStoreTest, AFullDiskLeavesNothingBehind) {
  const FsyncHook hook([](const std::string&) { return ENOSPC; });
  EXPECT_ERROR(store_.Put({{"a/b", "x"}}), kResourceExhausted, "free some space");
  EXPECT_TRUE(fs::is_empty(root_));
}

TEST_F(DirectoryStoreTest, AFailedSyncOfADirectoryFailsTheCall) {
  const FsyncHook hook([&](const std::string& path) { return path == root_ ? EIO : 0; });
  EXPECT_ERROR(store_.Put({{"a/b", "x"}}), kUnavailable, "fsync");
  EXPECT_ERROR(store_.Delete(Names{"a/b"}), kUnavailable, "fsync");
}

TEST_F(DirectoryStoreTest, HidesOtherFilesAndRemovesOnlyItsOwnStaleOnes) {
  const std::string fresh = box_.Write("root/hexad~1", "");
  const std::string stale = box_.Write("root/hexad~2", "");
  const std::string foreign = box_.Write("root/Notes~", "");
  box_.Write("root/lost+found/x", "");
  for (const std::string& path : {stale, foreign}) {
    fs::last_write_time(path, fs::last_write_time(path) - std::chrono::hours(2));
  }
  ASSERT_OK(store_.Put({{"a", ""}}));
  EXPECT_EQ(ListAll(store_), Names{"a"});
  EXPECT_EQ(store_.ListRoot().value(), Names{"a"});
  EXPECT_EQ(store_.ListDirectories("").value(), Names());
  EXPECT_TRUE(fs::exists(fresh) && fs::exists(foreign));
  EXPECT_FALSE(fs::exists(stale));
}

TEST_F(DirectoryStoreTest, AMissingOrEmptiedRootIsNotTakenForAnEmptyArchive) {
  ASSERT_OK(store_.Put({{"key-1", ""}, {"a/b", ""}}));
  DirectoryStore marked(root_, "key-");
  const auto expect_unavailable = [&] {
    EXPECT_ERROR(marked.Put({{"a/c", ""}}), kUnavailable, "mounted");
    EXPECT_ERROR(GetOne(marked, "a/b"), kUnavailable, "mounted");
    EXPECT_ERROR(marked.List("a/", [](std::string_view) {}), kUnavailable, "mounted");
    EXPECT_ERROR(marked.ListDirectories("a/"), kUnavailable, "mounted");
    EXPECT_ERROR(marked.Delete(Names{"a/b"}), kUnavailable, "mounted");
  };
  fs::rename(root_, box_.Path("away"));
  expect_unavailable();
  ASSERT_TRUE(fs::create_directory(root_));  // a bare mount point
  expect_unavailable();
  fs::rename(box_.Path("away"), root_);  // throws unless that is still empty
  EXPECT_OK(marked.Put({{"a/c", ""}}));
}

TEST_F(DirectoryStoreTest, AnOversizedFileIsDamage) {
  fs::resize_file(box_.Write("root/large", ""), uintmax_t{1} << 32);
  EXPECT_ERROR(GetOne(store_, "large"), kDataLoss, "object large");
}

TEST_F(DirectoryStoreTest, PutsSurviveAnotherProcessRemovingEmptyDirectories) {
  const auto churn = [&](const std::string& name) {
    DirectoryStore own(root_);
    for (int i = 0; i < 40; ++i) {
      ASSERT_OK(own.Put({{name, "x"}}));
      ASSERT_THAT(ListAll(own), testing::Contains(name));
      ASSERT_OK(own.Delete(Names{name}));
    }
  };
  const std::jthread other(churn, "a/b/1");
  churn("a/b/2");
}

TEST_F(DirectoryStoreTest, AStopRequestEndsAPutBetweenFiles) {
  std::stop_source stop;
  DirectoryStore stoppable(root_, "", stop.get_token());
  const FsyncHook hook([&](const std::string&) {
    stop.request_stop();
    return 0;
  });
  EXPECT_ERROR(stoppable.Put({{"a", ""}, {"b", ""}}), kCancelled, "interrupted");
  EXPECT_EQ(ListAll(store_), Names{"a"});
}

}  // namespace
}  // namespace hexad::backup
