// Descriptors, atomic writes, sockets, spawning, log lines and the status macros.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "process/log_line.h"
#include "process/read_file.h"
#include "process/sockets.h"
#include "process/spawn.h"
#include "process/status_macros.h"
#include "process/unique_fd.h"
#include "process/write_file.h"

namespace hexad::process {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr SocketOptions kBlocking{.timeout = std::chrono::seconds(30)};

bool IsOpenDescriptor(int fd) { return fcntl(fd, F_GETFD) >= 0; }
int OpenNull() { return open("/dev/null", O_RDONLY); }

class SystemTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(mkdtemp(directory_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  std::string Path(const std::string& name) const { return directory_ + "/" + name; }
  std::string Text(const std::string& name) const { return ReadFile(Path(name)).value_or("none"); }
  std::vector<std::string> Names() const {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(directory_)) {
      names.push_back(entry.path().filename());
    }
    return names;
  }
  // The output of a shell script that must succeed.
  std::string Shell(const std::string& script, ChildOptions options = {}) const {
    std::filesystem::remove(Path("out"));
    options.argv = {"sh", "-c", script};
    options.output = Path("out");
    const Spawned child = Spawn(std::move(options));
    EXPECT_TRUE(child.error == 0 && WaitForExit(child.pid)) << script;
    return Text("out");
  }

  std::string directory_ = testing::TempDir() + "/system-XXXXXX";
};

TEST_F(SystemTest, ADescriptorIsClosedByItsLastOwner) {
  const int first = OpenNull();
  const int second = OpenNull();
  {
    UniqueFd owner(first);
    {
      UniqueFd other(second);
      owner = std::move(other);
    }
    EXPECT_FALSE(IsOpenDescriptor(first));
    EXPECT_EQ(UniqueFd(owner.Release()).get(), second);
    EXPECT_FALSE(owner.is_open());
  }
  EXPECT_FALSE(IsOpenDescriptor(second));
}

TEST_F(SystemTest, ClosingPreservesErrno) {
  UniqueFd stale(OpenNull());
  close(stale.get());
  errno = ENOSPC;
  stale.Reset();
  EXPECT_EQ(errno, ENOSPC);
}

TEST_F(SystemTest, AnAtomicWriteReplacesTextAndMode) {
  ASSERT_TRUE(WriteFileAtomically(Path("f"), "the old text").ok());
  ASSERT_TRUE(WriteFileAtomically(Path("f"), "new", 0600).ok());
  EXPECT_EQ(Text("f"), "new");
  EXPECT_EQ(std::filesystem::status(Path("f")).permissions(), std::filesystem::perms(0600));
  EXPECT_THAT(Names(), ElementsAre("f"));
  EXPECT_THAT(WriteFileAtomically(Path("no/f"), "").ToString(),
              HasSubstr("NOT_FOUND: cannot write " + Path("no/f")));
}

TEST_F(SystemTest, AFailedPreparationLeavesTheOldFile) {
  ASSERT_TRUE(WriteFileAtomically(Path("f"), "old").ok());
  const auto refuse = [](const std::string& draft) { return absl::AbortedError(*ReadFile(draft)); };
  EXPECT_EQ(WriteFileAtomically(Path("f"), "new", {.sync = false, .prepare = refuse}),
            absl::AbortedError("new"));
  EXPECT_EQ(Text("f"), "old");
  EXPECT_THAT(Names(), ElementsAre("f"));
}

TEST_F(SystemTest, AShortWriteIsAnError) {
  ASSERT_TRUE(WriteFileAtomically(Path("f"), "old").ok());
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  const rlimit four_bytes{4, before.rlim_max};
  const auto handler = signal(SIGXFSZ, SIG_IGN);
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &four_bytes), 0);
  errno = 0;
  const absl::Status written = WriteFileAtomically(Path("f"), "more than four");
  setrlimit(RLIMIT_FSIZE, &before);
  signal(SIGXFSZ, handler);
  EXPECT_THAT(written.ToString(), HasSubstr("File too large"));
  EXPECT_EQ(Text("f"), "old");
  EXPECT_THAT(Names(), ElementsAre("f"));
}

TEST_F(SystemTest, TcpConnectsOnceThePortListens) {
  const SocketAddress any_port = LoopbackAddress(0);
  const UniqueFd listener = NewSocket(any_port);
  ASSERT_EQ(bind(listener.get(), any_port.raw(), any_port.size), 0);
  const auto addresses = ResolveTcp("127.0.0.1", std::to_string(LocalPort(listener.get())));
  ASSERT_TRUE(addresses.ok());
  const bool connected = ConnectTcp(addresses->front(), kBlocking).is_open();
  EXPECT_EQ(errno, ECONNREFUSED);
  EXPECT_FALSE(connected);

  ASSERT_EQ(listen(listener.get(), 4), 0);
  const UniqueFd non_blocking = ConnectTcp(addresses->front());
  EXPECT_EQ(fcntl(non_blocking.get(), F_GETFD), FD_CLOEXEC);
  EXPECT_NE(fcntl(non_blocking.get(), F_GETFL) & O_NONBLOCK, 0);
  const UniqueFd blocking = ConnectTcp(addresses->front(), {std::chrono::milliseconds(31'500)});
  EXPECT_EQ(fcntl(blocking.get(), F_GETFL) & O_NONBLOCK, 0);
  for (const int direction : {SO_SNDTIMEO, SO_RCVTIMEO}) {
    timeval limit{};
    socklen_t size = sizeof limit;
    ASSERT_EQ(getsockopt(blocking.get(), SOL_SOCKET, direction, &limit, &size), 0);
    EXPECT_EQ(limit.tv_sec * 1000 + limit.tv_usec / 1000, 31'500);
  }
}

TEST_F(SystemTest, AUnixSocketMayHaveALongPathAndReplacesAStaleOne) {
  const std::string deep = Path(std::string(200, 'd'));
  std::filesystem::create_directory(deep);
  ASSERT_TRUE(BindUnix(deep + "/s").is_open());
  const UniqueFd listener = BindUnix(deep + "/s", kBlocking);
  ASSERT_EQ(listen(listener.get(), 4), 0);
  ASSERT_EQ(write(ConnectUnix(deep + "/s").get(), "x", 1), 1);
  char byte = 0;
  EXPECT_EQ(read(UniqueFd(accept(listener.get(), nullptr, nullptr)).get(), &byte, 1), 1);

  const UniqueFd file(open((deep + "/s").c_str(), O_PATH));
  EXPECT_TRUE(ConnectUnix(absl::StrCat("/proc/self/fd/", file.get())).is_open());
}

TEST_F(SystemTest, AFailedUnixConnectionSetsErrno) {
  const auto error_of = [](const std::string& path) {
    return ConnectUnix(path).is_open() ? 0 : errno;
  };
  ASSERT_TRUE(BindUnix(Path("stale")).is_open());
  EXPECT_EQ(error_of(Path("stale")), ECONNREFUSED);
  EXPECT_EQ(error_of(Path("no/s")), ENOENT);
  EXPECT_EQ(error_of(Path(std::string(100, 's'))), ENAMETOOLONG);
}

TEST_F(SystemTest, AChildGetsItsStreamsDirectoryAndEnvironment) {
  ASSERT_TRUE(WriteFileAtomically(Path("in"), "input\n").ok());
  EXPECT_EQ(Shell("cat - in; echo $HEXAD_WORD >&2", {.argv = {},
                                                     .environment = {"HEXAD_WORD=word"},
                                                     .directory = directory_,
                                                     .input = Path("in"),
                                                     .errors_to_output = true}),
            "input\ninput\nword\n");
}

TEST_F(SystemTest, AChildsVariableReplacesTheInheritedOne) {
  ASSERT_EQ(setenv("HEXAD_INHERITED", "old", 1), 0);
  EXPECT_EQ(Shell("echo $HEXAD_INHERITED"), "old\n");
  EXPECT_EQ(Shell("echo $HEXAD_INHERITED", {.argv = {}, .environment = {"HEXAD_INHERITED=new"}}),
            "new\n");
}

TEST_F(SystemTest, AChildGetsOnlyTheListedDescriptorsInTheirOrder) {
  ASSERT_TRUE(WriteFileAtomically(Path("a"), "a").ok());
  ASSERT_TRUE(WriteFileAtomically(Path("b"), "b").ok());
  const UniqueFd a(open(Path("a").c_str(), O_RDONLY | O_CLOEXEC));
  const UniqueFd b(open(Path("b").c_str(), O_RDONLY | O_CLOEXEC));
  const UniqueFd inheritable(fcntl(a.get(), F_DUPFD, 100));
  const std::string has_it = absl::StrCat("[ -e /proc/$$/fd/", inheritable.get(), " ]");
  EXPECT_EQ(Shell(has_it), "");
  EXPECT_EQ(Shell("cat <&3; cat <&4; ! " + has_it,
                  {.argv = {}, .descriptors = std::vector{b.get(), a.get()}}),
            "ba");
}

TEST_F(SystemTest, AChildLeadsAGroupOrASessionOnRequest) {
  const std::string leads = "set -- $(cat /proc/$$/stat); echo $(($5 == $$)) $(($6 == $$))";
  EXPECT_EQ(Shell(leads), "0 0\n");
  EXPECT_EQ(Shell(leads, {.argv = {}, .detach = Detach::kGroup}), "1 0\n");
  EXPECT_EQ(Shell(leads, {.argv = {}, .detach = Detach::kSession}), "1 1\n");
}

TEST_F(SystemTest, AChildInheritsIgnoredSignalsUnlessTheyAreReset) {
  const auto survives = [](bool reset) {
    const Spawned child = Spawn({.argv = {"sh", "-c", "kill -USR1 $$"}, .reset_signals = reset});
    return child.error == 0 && WaitForExit(child.pid);
  };
  const auto handler = signal(SIGUSR1, SIG_IGN);
  EXPECT_TRUE(survives(false));
  EXPECT_FALSE(survives(true));
  signal(SIGUSR1, handler);
}

TEST_F(SystemTest, SpawnReportsAMissingProgramAndAFailedOne) {
  EXPECT_EQ(Spawn({.argv = {Path("missing")}}).error, ENOENT);
  const Spawned child = Spawn({.argv = {"any name", "-c", "exit 3"}, .program = "/bin/sh"});
  ASSERT_EQ(child.error, 0);
  EXPECT_FALSE(WaitForExit(child.pid));
}

TEST_F(SystemTest, ALogLineBeginsWithTheTimeInUtc) {
  EXPECT_EQ(LogLine("endpoint", "started", absl::FromUnixMillis(86'400'250)),
            "1970-01-02T00:00:00.250Z endpoint: started");
}

TEST_F(SystemTest, TheMacrosReturnTheFirstError) {
  using Boxed = absl::StatusOr<std::unique_ptr<int>>;
  const auto unbox = [](const absl::Status& first, Boxed second) -> absl::StatusOr<int> {
    RETURN_IF_ERROR(first);
    ASSIGN_OR_RETURN(const std::unique_ptr<int> box, std::move(second));
    return *box;
  };
  const absl::Status a = absl::AbortedError("a");
  const absl::Status b = absl::AbortedError("b");
  EXPECT_EQ(unbox(a, b).status(), a);
  EXPECT_EQ(unbox(absl::OkStatus(), b).status(), b);
  EXPECT_EQ(unbox(absl::OkStatus(), std::make_unique<int>(7)).value_or(0), 7);
}

}  // namespace
}  // namespace hexad::process
