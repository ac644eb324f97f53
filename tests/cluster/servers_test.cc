// The verbs around database servers: what is remembered, inherited, refused and stopped. Redis stands for
// all engines, since it starts fastest. engines_test.cc is about their data.
#include <gmock/gmock.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "launcher/machine/ports.h"
#include "servers/engines/engine.h"
#include "tests/cluster/mounted_cluster.h"

namespace hexad::cluster_test {
namespace {

using testing::HasSubstr;

bool IsLong() { return std::getenv("HEXAD_LONG") != nullptr; }

class Servers : public MountedCluster {
 protected:
  void SetUp() override {
    MountedCluster::SetUp();
    if (!servers::Redis().IsInstalled()) GTEST_SKIP() << servers::Redis().install;
  }

  // Its port; 0: it does not serve.
  int Serve(const std::string& volume, const std::vector<std::string>& more = {}) {
    std::vector<std::string> words = {"redis", volume, "--json"};
    words.insert(words.end(), more.begin(), more.end());
    const Outcome served = Run(words);
    EXPECT_EQ(served.exit_code, 0) << served.Said();
    if (served.exit_code != 0) return 0;
    return launcher::ParseAddress(served.Json().at("address").get<std::string>())->port;
  }
  static std::string Ask(int port, const std::string& words) {
    return RunProgram({"/bin/sh", "-c", absl::StrCat("redis-cli -p ", port, " ", words)}).out;
  }
  void Expect(const std::vector<std::string>& words) {
    const Outcome outcome = Run(words);
    EXPECT_EQ(outcome.exit_code, 0) << outcome.Said();
  }
};

TEST_F(Servers, RememberTheirPortAndOptionsThroughStopAndDown) {
  const int first = Serve("kept");
  Expect({"redis", "kept", "--stop"});
  EXPECT_TRUE(launcher::PortIsFree(first));
  const int port = launcher::ServerPort(cluster->launcher().record().port_block,
                                        launcher::kServerPortsInBlock - 1);
  ASSERT_EQ(Serve("kept", {"--port", absl::StrCat(port), "--", "--maxclients", "77"}), port);
  EXPECT_EQ(Ask(port, "set a 1"), "OK\n");
  EXPECT_THAT(Run({"status"}).out, HasSubstr(absl::StrCat("redis at 127.0.0.1:", port)));
  Serve("retired");
  Expect({"redis", "retired", "--stop"});
  Expect({"down"});
  EXPECT_TRUE(launcher::PortIsFree(port));
  Expect({"up"});
  EXPECT_EQ(Ask(port, "get a"), "1\n");
  EXPECT_EQ(Ask(port, "config get maxclients"), "maxclients\n77\n");
  EXPECT_FALSE(Find("retired").has_value());
  Expect({"redis", "kept", "--stop"});
}

TEST_F(Servers, ACloneAsksForItsParentsPassword) {
  const int parent = Serve("secret", {"--", "--requirepass", "word"});
  Expect({"clone", "secret", "copy"});
  Expect({"clone", "copy", "copy2"});
  const int port = Serve("copy2");
  EXPECT_NE(port, parent);
  EXPECT_THAT(Ask(port, "ping"), HasSubstr("NOAUTH"));
  EXPECT_EQ(Ask(port, "-a word ping"), "PONG\n");
  EXPECT_THAT(Ask(Serve("copy", {"--", "--maxclients", "77"}), "ping"), HasSubstr("NOAUTH"));
  EXPECT_EQ(Ask(Serve("copy", {"--reset", "requirepass"}), "ping"), "PONG\n");
}

TEST_F(Servers, ACloneDoesNotInheritTheArchive) {
  const servers::Engine postgres = servers::Postgres();
  EXPECT_THAT(postgres.OptionsOfClone({"--archive-mode=on", "-c", "jit=off"}),
              testing::ElementsAre("-c", "jit=off"));
  EXPECT_THAT(postgres.OptionsOfClone({}), testing::IsEmpty());
}

TEST_F(Servers, APlainMountIsNoServer) {
  Serve("plain");
  Expect({"redis", "plain", "--stop"});
  const auto lsn = Run({"volume", "show", "plain", "--json"}).Json().at("vdl").get<uint64_t>();
  const std::string at = Mount("plain");
  const std::vector<std::vector<std::string>> refused = {
      {"redis", "plain"}, {"backtrack", "plain", "--to", absl::StrCat(lsn)}, {"restart", "plain"}};
  for (const auto& words : refused) {
    const Outcome outcome = Run(words);
    EXPECT_NE(outcome.exit_code, 0) << outcome.Said();
    EXPECT_THAT(outcome.err, HasSubstr("hexad umount plain")) << words[0];
  }
  Expect({"redis", "plain", "--stop"});
  EXPECT_TRUE(std::filesystem::exists(at + "/redis/data"));
}

TEST_F(Servers, ADroppedVolumeTakesItsServerAlong) {
  Serve("gone", {"--", "--requirepass", "word"});
  EXPECT_EQ(Run({"volume", "drop", "gone"}).exit_code, 3);
  Expect({"volume", "drop", "gone", "--force"});
  EXPECT_FALSE(Find("gone").has_value());
  EXPECT_EQ(Ask(Serve("gone"), "ping"), "PONG\n");
  Expect({"volume", "drop", "gone", "--force"});
}

TEST_F(Servers, RefuseOnlyTheDataOfOtherEngines) {
  Expect({"run", "mixed", "--", "mkdir", "-p", "photos/data"});
  EXPECT_NE(Serve("mixed"), 0);
  Expect({"run", "other", "--", "mkdir", "-p", "postgres/data"});
  EXPECT_THAT(Run({"redis", "other"}).err, HasSubstr("hexad postgres other"));
}

TEST_F(Servers, RefuseDataOfAnotherMajorVersion) {
  const std::vector<std::vector<std::string>> cases = {
      {"postgres", "data/PG_VERSION", "9", "data of PostgreSQL 9"},
      {"mariadb", "version", "5.5", "data of MariaDB 5.5"},
      {"redis", "version", "99", "data of Redis 99"}};
  for (const auto& one : cases) {
    if (!servers::FindEngine(one[0])->IsInstalled()) continue;
    const std::string volume = "old-" + one[0];
    const std::string file = absl::StrCat(one[0], "/", one[1]);
    Expect({"run", volume, "--", "sh", "-c",
            absl::StrCat("mkdir -p ", one[0], "/data; echo ", one[2], " > ", file)});
    const Outcome refused = Run({one[0], volume});
    EXPECT_NE(refused.exit_code, 0);
    EXPECT_THAT(refused.err, HasSubstr(one[3]));
    EXPECT_EQ(Run({"run", volume, "--", "cat", file}).out, one[2] + "\n");
  }
}

TEST_F(Servers, OneComesBackWithItsDataAfterALostQuorum) {
  Expect({"up", "--standbys", "1"});
  ASSERT_TRUE(cluster->launcher().Lock().ok());  // learns of the standby
  const int port = Serve("lasts");
  EXPECT_EQ(Ask(port, "set a 1"), "OK\n");
  for (const char* node : {"n1", "n3", "n5"}) Expect({"kill", node, "--force"});
  Expect({"recover", "--yes"});
  EXPECT_EQ(Ask(port, "get a"), "1\n");
  EXPECT_EQ(Ask(port, "set b 2"), "OK\n");
  EXPECT_EQ(cluster->launcher().StateOf("standby-1"), launcher::ProcessState::kUp);
  Expect({"redis", "lasts", "--stop"});
}

TEST_F(Servers, OneThatDoesNotStopIsKilled) {
  if (!IsLong()) GTEST_SKIP() << "HEXAD_LONG=1: it is given 30 s";
  const int port = Serve("deaf");
  EXPECT_EQ(Ask(port, "set a 1"), "OK\n");
  // A script that never ends keeps Redis from acting on SIGTERM.
  Ask(port, "config set busy-reply-threshold 0");
  RunProgram({"/usr/bin/redis-cli", "-p", absl::StrCat(port), "eval", "while true do end", "0"}, 1);
  const Outcome stopped = cluster->Run({"redis", "deaf", "--stop"}, 120);
  EXPECT_EQ(stopped.exit_code, 0) << stopped.Said();
  EXPECT_THAT(stopped.Said(), HasSubstr("did not stop in time"));
  EXPECT_EQ(Ask(Serve("deaf"), "get a"), "1\n");
}

TEST_F(Servers, DownEndsEverythingWithoutAWriteQuorum) {
  if (!IsLong()) GTEST_SKIP() << "HEXAD_LONG=1: the server is given 30 s";
  const int port = Serve("stuck");
  EXPECT_EQ(Ask(port, "set a 1"), "OK\n");
  for (const char* node : {"n1", "n3", "n5"}) Expect({"kill", node, "--force"});
  RunProgram({"/usr/bin/redis-cli", "-p", absl::StrCat(port), "set", "b", "2"}, 1);
  const Outcome down = cluster->Run({"down"}, 200);
  EXPECT_EQ(down.exit_code, 0) << down.Said();
  EXPECT_THAT(cluster->launcher().InState(launcher::ProcessState::kUp), testing::IsEmpty());
  Expect({"up"});
  EXPECT_EQ(Ask(port, "get a"), "1\n");
}

}  // namespace
}  // namespace hexad::cluster_test
