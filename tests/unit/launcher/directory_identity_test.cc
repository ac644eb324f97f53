// Distinguishes a copied directory from one that has only moved.
#include "launcher/machine/directory_identity.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace hexad::launcher {
namespace {

class CopiedDirectory : public testing::Test {
 protected:
  enum Line { kDevice = 1, kMachine = 2 };

  void SetUp() override {
    std::string pattern = testing::TempDir() + "/hexad-identity-XXXXXX";
    root_ = mkdtemp(pattern.data());
    std::filesystem::create_directories(root_ / "original/part");
    std::filesystem::create_directories(root_ / "copy/part");
    stored_ = Place("original");
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  std::string Place(const std::string& name) const {
    return PlaceOfDirectory(root_ / name, "part").value();
  }
  bool IsCopy(const std::string& name) const {
    return IsCopiedDirectory(stored_, Place(name), "part");
  }
  void StoreAnother(Line line) {
    std::vector<std::string> lines = absl::StrSplit(stored_, '\n');
    lines[line] = "another";
    stored_ = absl::StrJoin(lines, "\n");
  }

  std::filesystem::path root_;
  std::string stored_;
};

TEST_F(CopiedDirectory, ARebootOrARenameMakesNoCopy) {
  StoreAnother(kDevice);
  StoreAnother(kMachine);
  EXPECT_FALSE(IsCopy("original"));
  std::filesystem::rename(root_ / "original", root_ / "new\nname");
  EXPECT_FALSE(IsCopy("new\nname"));
  std::filesystem::create_directory_symlink("new\nname", root_ / "original");
  EXPECT_FALSE(IsCopy("new\nname"));
  std::filesystem::rename(root_ / "original/part", root_ / "copy/part");
  EXPECT_FALSE(IsCopy("copy"));
}

TEST_F(CopiedDirectory, ARestoreOnTheSameFileSystemIsACopy) {
  EXPECT_TRUE(IsCopy("copy"));
  std::filesystem::remove_all(root_ / "original");
  EXPECT_TRUE(IsCopy("copy"));
}

TEST_F(CopiedDirectory, AMoveToAnotherFileSystemLeavesNoOriginal) {
  StoreAnother(kDevice);
  EXPECT_TRUE(IsCopy("copy"));
  std::filesystem::rename(root_ / "original", root_ / "renamed");
  EXPECT_TRUE(IsCopy("copy"));
  std::filesystem::remove_all(root_ / "renamed");
  EXPECT_FALSE(IsCopy("copy"));
  StoreAnother(kMachine);
  EXPECT_TRUE(IsCopy("copy"));
}

TEST_F(CopiedDirectory, ASnapshotBesideItsOriginalIsACopy) {
  const std::string copy = Place("copy");
  const std::string snapshot = stored_.substr(0, stored_.find('\n')) + copy.substr(copy.find('\n'));
  EXPECT_TRUE(IsCopiedDirectory(stored_, snapshot, "part"));
}

TEST_F(CopiedDirectory, ADamagedRecordMeansACopy) {
  stored_.clear();
  EXPECT_TRUE(IsCopy("original"));
}

}  // namespace
}  // namespace hexad::launcher
