// A test program that is killed in the middle of a test leaves nothing behind: no process, no
// folder.
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "process/wait.h"
#include "tests/cluster/scratch_cluster.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;

constexpr char kDieNow[] = "HEXAD_TEST_DIES";

// Processes with this word on their command line.
int CountStartedWith(const std::string& word) {
  int count = 0;
  for (const auto& entry : fs::directory_iterator("/proc")) {
    const pid_t pid = std::atoi(entry.path().filename().c_str());
    if (pid <= 0) continue;
    const std::vector<std::string> arguments = launcher::ArgumentsOf(pid);
    count += std::ranges::find(arguments, word) != arguments.end() ? 1 : 0;
  }
  return count;
}

TEST(Abandoned, DiesInTheMiddle) {
  if (std::getenv(kDieNow) == nullptr) GTEST_SKIP() << "only for the test below, which starts it";
  launcher::ClusterRequest with_faults;
  with_faults.faults = true;
  ScratchCluster cluster(with_faults);
  std::cout << "ROOT " << cluster.folder().root() << std::endl;
  kill(getpid(), SIGKILL);
}

TEST(Abandoned, ATestThatIsKilledLeavesNothingBehind) {
  setenv(kDieNow, "1", 1);
  const Outcome outcome = RunProgram({BinDir() + "/../tests/bin/cluster_abandoned_test",
                                      "--gtest_filter=Abandoned.DiesInTheMiddle"});
  unsetenv(kDieNow);
  ASSERT_EQ(outcome.exit_code, -1) << outcome.Said();
  const size_t at = outcome.out.find("ROOT ");
  ASSERT_NE(at, std::string::npos) << outcome.Said();
  const std::string root = outcome.out.substr(at + 5, outcome.out.find('\n', at) - at - 5);
  const auto left = [&] {
    return CountStartedWith(root + "/cluster/data/n1") +
           CountStartedWith(root + "/cluster/faults/links");
  };
  const absl::Status gone = process::WaitUntil(
      {"the cluster to be gone", process::Millis(30'000), ""},
      [&]() -> absl::StatusOr<bool> { return left() == 0 && !fs::exists(root); });
  EXPECT_TRUE(gone.ok()) << gone << ": " << left() << " processes, " << root;
}

}  // namespace
}  // namespace hexad::cluster_test
