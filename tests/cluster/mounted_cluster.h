// A cluster with a folder in which the test mounts volumes.
#pragma once

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "launcher/mounts.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {

class MountedCluster : public testing::Test {
 protected:
  void SetUp() override { ASSERT_FALSE(HasFatalFailure()); }
  void TearDown() override {
    for (const launcher::Mount& mount : launcher::MountsOf(cluster->launcher().dir())) {
      EXPECT_EQ(Run({"umount", mount.name}).exit_code, 0) << mount.name;
    }
  }

  Outcome Run(std::vector<std::string> words) { return cluster->Run(std::move(words)); }
  Outcome Create(const std::string& volume) {
    return Run({"volume", "create", volume, "--page-size", "8192"});
  }
  std::string Folder(const std::string& name) {
    std::string folder = absl::StrCat(cluster->folder().root(), "/", name);
    std::filesystem::create_directories(folder);
    return folder;
  }
  // Where it is mounted; the volume is made if it does not exist.
  std::string Mount(const std::string& volume) {
    if (Run({"volume", "show", volume}).exit_code != 0) {
      EXPECT_EQ(Create(volume).exit_code, 0);
    }
    std::string folder = absl::StrCat(cluster->folder().root(), "/at-", volume);
    std::error_code dead;
    std::filesystem::create_directories(folder, dead);
    const Outcome mounted = Run({"mount", volume, folder});
    EXPECT_EQ(mounted.exit_code, 0) << mounted.Said();
    return folder;
  }
  std::optional<launcher::Mount> Find(const std::string& volume) {
    return launcher::FindMount(cluster->launcher().dir(), volume);
  }
  static std::string Text(const std::string& path) {
    std::ifstream in(path);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  const std::unique_ptr<ScratchCluster> cluster = std::make_unique<ScratchCluster>();
};

}  // namespace hexad::cluster_test
