// What mounts suffer: kills, a lost write quorum, another writer.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <future>
#include <sstream>
#include <thread>

#include "process/wait.h"
#include "tests/cluster/mounted_cluster.h"
#include "tests/cluster/numbered_writes.h"

namespace hexad::cluster_test {
namespace {

using testing::HasSubstr;
using namespace std::chrono_literals;

using MountFaults = MountedCluster;

int Kills() {
  const char* asked = std::getenv("HEXAD_MOUNT_KILLS");
  return asked == nullptr ? 12 : std::atoi(asked);
}

template <class Condition>
bool Comes(Condition condition) {
  return process::WaitUntil({"a condition", process::Millis(60'000), ""},
                            [&]() -> absl::StatusOr<bool> { return condition(); })
      .ok();
}

bool Ends(const launcher::ProcessIdentity& process) {
  return Comes([&] { return launcher::StateOf(process) == launcher::ProcessState::kDown; });
}

// The syncs of each thread take windows while the others are in the midst of their writes.
TEST_F(MountFaults, AKilledMountLeavesAPrefixOfWhatWasWritten) {
  using Style = NumberedWrites::Style;
  std::mt19937_64 random(7);
  const std::string at = Mount("numbered");
  for (int round = 0; round < Kills(); ++round) {
    const launcher::ProcessIdentity mount = Find("numbered")->process;
    std::deque<NumberedWrites> all;
    for (const Style style : {Style::kBlocks, Style::kAppends, Style::kPages, Style::kPages}) {
      all.emplace_back(absl::StrCat(at, "/", all.size()), style, random());
    }
    std::vector<std::jthread> threads;
    threads.reserve(all.size());
    for (NumberedWrites& writes : all) threads.emplace_back([&writes] { writes.Run(); });
    EXPECT_TRUE(Comes([&] { return std::ranges::all_of(all, &NumberedWrites::synced); }));
    std::this_thread::sleep_for(std::chrono::microseconds(random() % 50'000));
    EXPECT_TRUE(launcher::Signal(mount, SIGKILL).ok());
    threads.clear();
    ASSERT_TRUE(Ends(mount));
    ASSERT_EQ(Run({"mount", "numbered", at}).exit_code, 0);
    for (size_t i = 0; i < all.size(); ++i) {
      ASSERT_TRUE(all[i].Explain().has_value())
          << "round " << round << ", thread " << i << ": " << all[i].done() << " operations, "
          << all[i].synced() << " of them synced";
    }
  }
}

TEST_F(MountFaults, AFailedForceLeavesTheMountThatRuns) {
  const std::string at = Mount("stays");
  std::ofstream(at + "/a") << "here";
  const pid_t pid = Find("stays")->process.pid;
  EXPECT_NE(Run({"mount", "stays", "/usr", "--force"}).exit_code, 0);
  EXPECT_NE(Run({"mount", "stays", at, "--force"}).exit_code, 0);
  EXPECT_NE(Run({"run", "stays", "--force", "--as", "no-such-user", "--", "true"}).exit_code, 0);
  ASSERT_TRUE(Find("stays").has_value());
  EXPECT_EQ(Find("stays")->process.pid, pid);
  EXPECT_EQ(Text(at + "/a"), "here");
}

TEST_F(MountFaults, UmountTellsOfAMountThatWasFenced) {
  const std::string at = Mount("unaware");
  std::ofstream(at + "/a") << "never synced";
  const launcher::ProcessIdentity mount = Find("unaware")->process;
  // It learns of the other writer no sooner than umount wakes it.
  ASSERT_TRUE(launcher::Signal(mount, SIGSTOP).ok());
  const bool was_stored =
      Run({"run", "unaware", "--force", "--", "test", "-s", "a"}).exit_code == 0;
  const Outcome ended = Run({"umount", "unaware"});
  if (was_stored) GTEST_SKIP() << "the window left by itself before the mount was paused";
  EXPECT_EQ(ended.exit_code, 1) << ended.Said();
  EXPECT_THAT(ended.err, HasSubstr("can no longer write its volume: FENCED"));
}

TEST_F(MountFaults, RunEndsAlthoughItsCommandWaitsForAQuorum) {
  const std::string root = cluster->folder().root();
  auto run = std::async(std::launch::async, [&] {
    return Run({"run", "stuck", "--", "sh", "-c",
                absl::StrCat("echo $$ > ", root, "/stuck; until [ -e ", root,
                             "/go ]; do sleep 0.05; done; echo x > a; exec sync a")});
  });
  ASSERT_TRUE(Comes([&] { return !Text(root + "/stuck").empty(); }));
  const std::string command = absl::StrCat("/proc/", std::atoi(Text(root + "/stuck").c_str()));
  for (const char* node : {"n1", "n3", "n5"})
    EXPECT_EQ(Run({"pause", node, "--force"}).exit_code, 0);
  cluster->folder().Write("go", "");
  EXPECT_TRUE(
      Comes([&] { return Text(command + "/syscall").starts_with(absl::StrCat(SYS_fsync, " ")); }));
  const launcher::ProcessIdentity mount = Find("stuck")->process;
  do {
    launcher::Signal(mount, SIGTERM).IgnoreError();
  } while (run.wait_for(300ms) == std::future_status::timeout);
  for (const char* node : {"n1", "n3", "n5"}) EXPECT_EQ(Run({"resume", node}).exit_code, 0);
  const Outcome ended = run.get();
  EXPECT_EQ(ended.exit_code, 1) << ended.Said();
  EXPECT_THAT(ended.err, HasSubstr("what nobody synced may be lost"));
}

TEST_F(MountFaults, NobodyGetsAnErrorWhileThereIsNoWriteQuorum) {
  const std::string at = Mount("quorum");
  const int file = open((at + "/a").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  ASSERT_EQ(write(file, "one", 3), 3);
  ASSERT_EQ(fsync(file), 0);
  for (const char* node : {"n1", "n3", "n5"}) {
    ASSERT_EQ(Run({"pause", node, "--force"}).exit_code, 0);
  }
  ASSERT_EQ(pwrite(file, "two", 3, 0), 3);
  auto synced = std::async(std::launch::async, [file] { return fsync(file); });
  EXPECT_EQ(synced.wait_for(2s), std::future_status::timeout);
  EXPECT_EQ(Text(at + "/a"), "two");
  for (const char* node : {"n1", "n3", "n5"}) ASSERT_EQ(Run({"resume", node}).exit_code, 0);
  EXPECT_EQ(synced.get(), 0);
  close(file);
}

TEST_F(MountFaults, AFencedMountEndsWithItsCommand) {
  const std::string started = cluster->folder().root() + "/started";
  auto first = std::async(std::launch::async, [&] {
    return Run({"run", "fenced", "--", "sh", "-c", "echo $$ > " + started + "; exec sleep 120"});
  });
  ASSERT_TRUE(Comes([&] { return !Text(started).empty(); }));
  const pid_t command = std::atoi(Text(started).c_str());
  const Outcome second = Run({"run", "fenced", "--", "true"});
  EXPECT_EQ(second.exit_code, 3) << second.Said();
  EXPECT_THAT(second.err, HasSubstr("mounted already"));
  const Outcome third = Run({"run", "fenced", "--force", "--", "sh", "-c", "echo x > a; sync a"});
  EXPECT_EQ(third.exit_code, 0) << third.Said();
  const Outcome ended = first.get();
  EXPECT_EQ(ended.exit_code, 75) << ended.Said();
  EXPECT_THAT(ended.err, HasSubstr("can no longer write its volume: FENCED"));
  EXPECT_FALSE(launcher::Inspect(command).has_value()) << "its command was killed";
}

TEST_F(MountFaults, DownKeepsWhatNobodySynced) {
  const std::string at = Mount("kept");
  std::ofstream(at + "/a") << "not synced";
  EXPECT_EQ(Run({"down"}).exit_code, 0);
  EXPECT_EQ(Run({"up"}).exit_code, 0);
  Mount("kept");
  EXPECT_EQ(Text(at + "/a"), "not synced");
}

// A command with a descendant two levels down, in a session of its own.
class MountWithDescendant : public MountedCluster {
 protected:
  void SetUp() override {
    MountedCluster::SetUp();
    const std::string volume = "family";
    const std::string pids = absl::StrCat(cluster->folder().root(), "/", volume);
    const std::string script = R"(setsid sh -c 'sleep 300 & echo $1 $! > "$0"; wait' "$0" \
                                    "$PPID $$" > /dev/null 2>&1 & wait)";
    run_ = std::async(std::launch::async,
                      [=, this] { return Run({"run", volume, "--", "sh", "-c", script, pids}); });
    ASSERT_TRUE(Comes([&] { return Text(pids).ends_with("\n"); }));
    pid_t descendant = 0;
    std::istringstream(Text(pids)) >> keeper_ >> command_ >> descendant;
    ASSERT_TRUE(keeper_ > 0 && command_ > 0 && descendant > 0) << Text(pids);
    // A process's identity includes its program.
    ASSERT_TRUE(Comes([&] {
      if (const auto running = launcher::Inspect(descendant)) descendant_ = running->identity;
      return descendant_.exe.ends_with("/sleep");
    }));
    mount_ = Find(volume)->process;
  }
  void TearDown() override {
    launcher::Signal(descendant_, SIGKILL).IgnoreError();  // it is left only if the test failed
    MountedCluster::TearDown();
  }

  std::future<Outcome> run_;
  launcher::ProcessIdentity mount_;
  launcher::ProcessIdentity descendant_;
  pid_t keeper_ = 0;
  pid_t command_ = 0;
};

TEST_F(MountWithDescendant, AKilledMountLeavesNoProcess) {
  ASSERT_EQ(kill(mount_.pid, SIGKILL), 0);
  EXPECT_TRUE(Ends(descendant_));
  EXPECT_TRUE(Comes([&] { return !launcher::Inspect(keeper_) && !launcher::Inspect(command_); }));
  EXPECT_NE(run_.get().exit_code, 0);
}

// The mount is paused, so it cannot act on the command's end before it is killed.
TEST_F(MountWithDescendant, AMountThatIsKilledAfterItsCommandLeavesNoProcess) {
  ASSERT_EQ(kill(mount_.pid, SIGSTOP), 0);
  EXPECT_EQ(kill(command_, SIGKILL), 0);
  EXPECT_TRUE(Comes([&] { return !launcher::Inspect(command_); }));
  ASSERT_EQ(kill(mount_.pid, SIGKILL), 0);
  EXPECT_TRUE(Ends(descendant_));
  EXPECT_NE(run_.get().exit_code, 0);
}

TEST_F(MountWithDescendant, AKilledKeeperLeavesNoProcess) {
  ASSERT_EQ(kill(keeper_, SIGKILL), 0);
  EXPECT_EQ(run_.get().exit_code, 128 + SIGKILL);
  EXPECT_TRUE(Ends(descendant_));
}

// The launcher stops a server in this way.
TEST_F(MountWithDescendant, TheKeeperPassesASignalOn) {
  ASSERT_EQ(kill(keeper_, SIGTERM), 0);
  EXPECT_EQ(run_.get().exit_code, 128 + SIGTERM);
  EXPECT_TRUE(Ends(descendant_));
}

}  // namespace
}  // namespace hexad::cluster_test
