// Volumes as file systems, as people use them: through the kernel, and with its own file system to
// compare with.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <set>
#include <thread>

#include "launcher/machine/ports.h"
#include "process/wait.h"
#include "tests/cluster/mounted_cluster.h"
#include "tests/cluster/twin_folders.h"
#include "tests/unit/http_get.h"

namespace hexad::cluster_test {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

using MountTest = MountedCluster;

TEST_F(MountTest, DoesWhatExt4DoesAlsoAfterRemounts) {
  TwinFolders twins(Mount("twin") + "/t", Folder("ext4"), 20);
  for (int round = 0; round < 3; ++round) {
    ASSERT_EQ(twins.Run(1'500), "") << "round " << round;
    ASSERT_EQ(twins.Compare(), "") << "round " << round;
    ASSERT_EQ(Run({"umount", "twin"}).exit_code, 0);
    Mount("twin");
    ASSERT_EQ(twins.Compare(), "") << "after remount " << round;
  }
}

TEST_F(MountTest, ServesGitAndCopies) {
  const std::string at = Mount("tools");
  const std::string source = Folder("source");
  const auto shell = [](const std::string& script) {
    const Outcome ran = RunProgram({"/bin/sh", "-ec", script});
    EXPECT_EQ(ran.exit_code, 0) << script << "\n" << ran.Said();
  };
  shell("cd " + source +
        " && git init -q . && cp -r /usr/include/c++ . && ln -s c++ link && git add . &&"
        " git -c user.name=a -c user.email=a@b commit -qm all");
  shell("git clone -q --no-local " + source + " " + at + "/clone && cd " + at +
        "/clone && git status --porcelain | wc -l | grep -qx 0 && git fsck --full 2>&1");
  shell("cp -a " + source + " " + at + "/copy && diff -r --no-dereference " + source + " " + at +
        "/copy && cd " + at + "/copy && git status --porcelain | wc -l | grep -qx 0");
}

TEST_F(MountTest, KeepsEveryNameThatLinuxAllows) {
  const std::string at = Mount("names");
  const std::set<std::string> names = {std::string(255, 'n'),  "\xe4\xf6\xfc in Latin-1",
                                       "\xff\xfe\x01",         "\n",
                                       "ein Umlaut: \xc3\xa4", "-rf *"};
  for (const std::string& name : names) std::ofstream(absl::StrCat(at, "/", name)) << name;
  EXPECT_FALSE(std::ofstream(at + "/" + std::string(256, 'n')));
  EXPECT_EQ(errno, ENAMETOOLONG);
  ASSERT_EQ(Run({"umount", at}).exit_code, 0);
  Mount("names");
  std::set<std::string> found;
  for (const auto& entry : fs::directory_iterator(at)) {
    found.insert(entry.path().filename());
    EXPECT_EQ(Text(entry.path()), entry.path().filename());
  }
  EXPECT_EQ(found, names);
}

TEST_F(MountTest, HoldsManyFilesInOneFolder) {
  const int count = std::getenv("HEXAD_LONG") == nullptr ? 10'000 : 100'000;
  const std::string at = Mount("many");
  const int folder = open(at.c_str(), O_PATH | O_CLOEXEC);
  for (int i = 0; i < count; ++i) {
    ASSERT_EQ(mknodat(folder, absl::StrCat("file-", i).c_str(), S_IFREG | 0600, 0), 0) << i;
  }
  close(folder);
  ASSERT_EQ(Run({"umount", "many"}).exit_code, 0);
  Mount("many");
  std::set<std::string> names;
  for (const auto& entry : fs::directory_iterator(at)) names.insert(entry.path().filename());
  EXPECT_EQ(names.size(), size_t(count));
  EXPECT_TRUE(fs::exists(at + "/file-9999"));
}

TEST_F(MountTest, HoldsAMillionFiles) {
  if (std::getenv("HEXAD_LONG") == nullptr) GTEST_SKIP() << "HEXAD_LONG=1";
  constexpr int kEach = 1'000;
  const std::string at = Mount("million");
  for (int i = 0; i < kEach; ++i) {
    const std::string folder = absl::StrCat(at, "/", i, "/");
    ASSERT_TRUE(fs::create_directory(folder));
    for (int j = 0; j < kEach; ++j) {
      ASSERT_EQ(mknod(absl::StrCat(folder, j).c_str(), S_IFREG | 0600, 0), 0) << folder << j;
    }
  }
  ASSERT_EQ(Run({"umount", "million"}).exit_code, 0);
  Mount("million");
  EXPECT_EQ(std::distance(fs::recursive_directory_iterator(at), {}), kEach * (kEach + 1));
}

TEST_F(MountTest, ServesSqlite) {
  const auto sqlite = [&](const std::string& sql) {
    const Outcome ran = Run({"run", "lite", "--", "sqlite3", "a.db", sql});
    EXPECT_EQ(ran.exit_code, 0) << ran.Said();
    return ran.out;
  };
  sqlite(
      "create table t (n integer primary key, note);"
      "insert into t select value, randomblob(300) from generate_series(1, 2000);"
      "pragma journal_mode = wal; delete from t where n % 2 = 0; vacuum;");
  EXPECT_EQ(sqlite("select count(*) from t; pragma integrity_check;"), "1000\nok\n");
}

TEST_F(MountTest, PacksItsLog) {
  const std::string at = Mount("packed");
  const std::string metrics = Run({"status", "--json"}).Json().at("nodes").at(0).at("metrics");
  const auto log_bytes = [port = launcher::ParseAddress(metrics)->port] {
    const std::string name = "\nhexad_node_boxcar_bytes_sum ";
    const std::string said = unit::HttpGet(port, "/metrics");
    return std::stod(said.substr(said.find(name)).substr(name.size()));
  };
  const auto log_of = [&](const std::string& options) {
    const double before = log_bytes();
    const Outcome ran =
        RunProgram({"/bin/sh", "-c",
                    absl::StrCat("yes | dd iflag=fullblock oflag=dsync of=", at, "/a ", options)});
    EXPECT_EQ(ran.exit_code, 0) << ran.Said();
    return log_bytes() - before;
  };
  EXPECT_LT(log_of("bs=1M count=4"), 200'000);
  cluster->AwaitWhole();
  EXPECT_LT(log_of("bs=1 seek=1 count=500 conv=notrunc"), 500 * 120)
      << "plain headers take 144 bytes";
}

TEST_F(MountTest, GivesBackAFileOfSeveralSteps) {
  const std::string at = Mount("large");
  const auto used = [&] {
    const fs::space_info space = fs::space(at);
    return space.capacity - space.free;
  };
  const auto before = used();
  ASSERT_EQ(
      RunProgram({"/bin/dd", "if=/dev/zero", "of=" + at + "/a", "bs=1M", "count=400"}).exit_code,
      0);
  ASSERT_GT(used(), before + (399 << 20));
  fs::remove(at + "/a");
  // Sooner than the housekeeping, which tidies every ten seconds.
  const absl::Status freed = process::WaitUntil({"its pages", process::Millis(5'000), ""},
                                                [&] { return used() < before + (1 << 20); });
  EXPECT_TRUE(freed.ok()) << freed;
}

TEST_F(MountTest, AFullVolumeRefusesWritesAndLosesNothing) {
  ASSERT_EQ(Create("full").exit_code, 0);
  const Outcome ran = RunProgram(
      {BinDir() + "/hexad-mount", "--topology", cluster->launcher().dir().topology_file(),
       "--volume", "full", "--dir", Folder("full"), "--private", "--most-pages", "500", "--", "sh",
       "-ec", "echo kept > a; ! head -c 9000000 /dev/zero | tr '\\0' x > b; rm b; echo again > c"});
  EXPECT_EQ(ran.exit_code, 0) << ran.Said();
  EXPECT_THAT(ran.err, HasSubstr("No space left on device"));
  EXPECT_EQ(Run({"run", "full", "--force", "--", "cat", "a", "c"}).out, "kept\nagain\n");
}

TEST_F(MountTest, ShowsTheFilesOfSecondsAgo) {
  using Clock = std::chrono::steady_clock;
  const auto store = [&](const std::string& text) {
    EXPECT_EQ(Run({"run", "ago", "--", "sh", "-c", "echo " + text + " > a"}).exit_code, 0);
  };
  // An attempt counts only if the command ended in time, so that it must have chosen the gap.
  const auto attempt = [&] {
    store("before");
    const auto between = Clock::now();
    std::this_thread::sleep_for(std::chrono::seconds(1));
    store("after");
    // Whole seconds after `between`, so that the command has a second to read its clock.
    const auto ago = std::chrono::ceil<std::chrono::seconds>(Clock::now() - between);
    std::this_thread::sleep_until(between + ago);
    const Outcome seen = Run({"run", absl::StrCat("ago@-", ago.count(), "s"), "--", "cat", "a"});
    EXPECT_EQ(seen.exit_code, 0) << seen.Said();
    if (Clock::now() >= between + ago + std::chrono::seconds(1)) return false;
    EXPECT_EQ(seen.out, "before\n");
    return true;
  };
  EXPECT_EQ(process::WaitUntil({"a command in time", process::Millis(120'000), ""}, attempt),
            absl::OkStatus());
}

TEST_F(MountTest, ForceFencesNobodyForAVolumeWithADatabase) {
  ASSERT_EQ(Run({"sql", "-c", "create table t (n int)"}).exit_code, 0);
  // Its boxcar tells the nodes that the first commit is durable.
  ASSERT_EQ(Run({"sql", "-c", "insert into t values (0)"}).exit_code, 0);
  const Outcome forced = Run({"mount", "main", Folder("sql"), "--force"});
  EXPECT_NE(forced.exit_code, 0);
  EXPECT_THAT(forced.err, HasSubstr("holds an SQLite database"));
  const Outcome after = Run({"sql", "-c", "insert into t values (1)"});
  EXPECT_EQ(after.exit_code, 0) << after.Said();
}

TEST_F(MountTest, SaysThatThereIsNoFuse) {
  // A /dev of its own, in a mount namespace of its own.
  const Outcome ran = RunProgram({"/usr/bin/unshare", "--mount", "sh", "-ec",
                                  R"(mount -t tmpfs none "$0"; touch "$0/null" "$0/urandom"
          mount --bind /dev/null "$0/null"; mount --bind /dev/urandom "$0/urandom"
          mount --rbind "$0" /dev; exec "$@")",
                                  Folder("dev"), BinDir() + "/hexad", "--dir",
                                  cluster->folder().cluster(), "run", "nofuse", "--", "true"});
  EXPECT_EQ(ran.exit_code, 1) << ran.Said();
  EXPECT_THAT(ran.err, HasSubstr("there is no /dev/fuse"));
}

// The machine decides whether a user may mount. If not, the user is told what is missing.
// The nodes admit the user daemon as the owner of the cluster's directory.
TEST_F(MountTest, RunsWithoutRootOrSaysWhatIsMissing) {
  const auto as_daemon = [](std::vector<std::string> words) {
    words.insert(words.begin(), {"/usr/bin/setpriv", "--reuid=1", "--regid=1", "--clear-groups"});
    return RunProgram(words);
  };
  if (as_daemon({BinDir() + "/hexad", "--version"}).exit_code != 0) {
    GTEST_SKIP() << "the user daemon cannot run the programs where they are";
  }
  const std::string folder = cluster->folder().cluster();
  fs::permissions(cluster->folder().root(), fs::perms(0755));
  fs::create_directories(folder + "/mounts");
  for (const char* part : {"", "/cluster.json", "/lock", "/pids", "/mounts", "/users/refusals"}) {
    ASSERT_EQ(chown((folder + part).c_str(), 1, 1), 0) << part;
  }
  const Outcome ran = as_daemon({BinDir() + "/hexad", "--dir", folder, "run", "user", "--", "sh",
                                 "-c", "echo mine > a; cat a"});
  if (ran.exit_code == 0) {
    EXPECT_EQ(ran.out, "mine\n");
  } else {
    EXPECT_THAT(ran.err, testing::AnyOf(HasSubstr("may not open /dev/fuse"),
                                        HasSubstr("user namespaces"), HasSubstr("fusermount3")));
  }
}

TEST_F(MountTest, ShowsThePastToReadOnly) {
  const std::string at = Mount("past");
  std::ofstream(at + "/a") << "before";
  ASSERT_EQ(Run({"umount", "past"}).exit_code, 0);
  const auto then = Run({"volume", "show", "past", "--json"}).Json().at("vdl").get<uint64_t>();
  Mount("past");
  std::ofstream(at + "/a") << "after";
  std::ofstream(at + "/b") << "new";
  const std::string past = Folder("then");
  const Outcome mounted = Run({"mount", absl::StrCat("past@", then), past});
  ASSERT_EQ(mounted.exit_code, 0) << mounted.Said();
  EXPECT_EQ(Text(past + "/a"), "before");
  EXPECT_FALSE(fs::exists(past + "/b"));
  EXPECT_FALSE(std::ofstream(past + "/c"));
  EXPECT_EQ(errno, EROFS);
  EXPECT_EQ(Text(at + "/a"), "after");
}

TEST_F(MountTest, RunsACommandThatAloneSeesTheFiles) {
  const Outcome first = Run({"run", "job", "--", "sh", "-c", "echo kept > file; pwd; exit 7"});
  EXPECT_EQ(first.exit_code, 7) << first.Said();
  const std::string folder = cluster->folder().cluster() + "/mounts/job";
  EXPECT_THAT(first.out, HasSubstr(folder));
  EXPECT_TRUE(fs::is_empty(folder));
  const Outcome second = Run({"run", "job", "--", "cat", "file"});
  EXPECT_EQ(second.exit_code, 0) << second.Said();
  EXPECT_EQ(second.out, "kept\n");
  EXPECT_EQ(Run({"run", "job", "--", "no-such-program"}).exit_code, 127);
  EXPECT_EQ(Run({"volume", "show", "job", "--json"}).Json().at("page_size"), 8192);
}

TEST_F(MountTest, SaysWhatIsWrong) {
  Mount("taken");
  const auto refused = [&](const std::vector<std::string>& words, const std::string& why) {
    const Outcome outcome = Run(words);
    EXPECT_NE(outcome.exit_code, 0) << outcome.Said();
    EXPECT_THAT(outcome.err, HasSubstr(why));
  };
  refused({"mount", "taken", Folder("second")}, "mounted already");
  refused({"mount", "main", Folder("second")}, "has a writer, the compute");
  refused({"mount", "nobody", Folder("second")}, "hexad volume create nobody --page-size 8192");
  ASSERT_EQ(Create("n1").exit_code, 0);
  refused({"mount", "n1", Folder("second")}, "another process of this cluster has that name");
  ASSERT_EQ(Create("empty").exit_code, 0);
  refused({"mount", "empty", "/usr"}, "is not empty");
  refused({"mount", "empty", cluster->folder().root() + "/missing"}, "there is no folder");
  refused({"mount", "empty@now", Folder("second")}, "empty");
  refused({"umount", "empty"}, "nothing is mounted");
  EXPECT_EQ(Run({"volume", "retain", "taken", "--retention", "3h"}).exit_code, 0);
  ASSERT_EQ(Run({"umount", "taken"}).exit_code, 0);
  const Outcome retained = Run({"volume", "retain", "taken", "--retention", "2h", "--json"});
  EXPECT_EQ(retained.Json().at("retention_window_ms"), 7'200'000);
}

}  // namespace
}  // namespace hexad::cluster_test
