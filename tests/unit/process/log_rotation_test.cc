// The log file of a process of a local cluster stays bounded.
#include "process/log_rotation.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>

#include "spdlog/spdlog.h"

namespace hexad::process {
namespace {

namespace fs = std::filesystem;

TEST(LogRotation, ALargeLogIsCutWhileTheProcessLogs) {
  const std::string log = testing::TempDir() + "rotated-" + std::to_string(getpid()) + ".log";
  std::ofstream(log) << "first\n";
  const auto before = spdlog::default_logger();
  spdlog::set_default_logger(std::make_shared<spdlog::logger>("rotated"));
  RotateWhileLogging(log);
  spdlog::error("small");
  EXPECT_EQ(fs::file_size(log), 6U);
  fs::resize_file(log, (32 << 20) + 1);
  for (int i = 0; i < 1024; ++i) spdlog::error("large");
  spdlog::set_default_logger(before);
  EXPECT_EQ(fs::file_size(log), 0U);
  EXPECT_EQ(fs::file_size(log + ".1"), 8U << 20);
  fs::remove(log);
  fs::remove(log + ".1");
}

}  // namespace
}  // namespace hexad::process
