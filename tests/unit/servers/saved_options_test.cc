// What a reset keeps of a branch's options, and the URL of a server.
#include "servers/engines/saved_options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "servers/engines/server_url.h"

namespace hexad::launcher {
namespace {

using testing::ElementsAre;

TEST(SavedOptionsTest, AReferenceIsNoValueOfTheOptionBeforeIt) {
  const auto options =
      servers::ParseSavedOptions(servers::Redis(), {"--hz", "20", "@secret:ab:user app", "--save"});
  ASSERT_EQ(options.size(), 3);
  EXPECT_THAT(options[0].words, ElementsAre("--hz", "20"));
  EXPECT_EQ(options[1].name, "user app");
  EXPECT_EQ(options[2].name, "save");
}

TEST(SavedOptionsTest, AResetKeepsTheBranchsValuesAndAddsWhatItLacks) {
  EXPECT_THAT(servers::OptionsAfterReset(
                  servers::Postgres(),
                  {{"--work-mem=1MB", "--archive_mode=on", "@secret:ab:archive_command"}},
                  {"-c", "work_mem=2MB", "--jit=off"}),
              ElementsAre("--jit=off", "--work-mem=1MB"));
}

TEST(SavedOptionsTest, AResetNeverAdmitsMoreClients) {
  const std::vector<std::string> parent = {"--bind", "*",  "--requirepass", "p", "--user",
                                           "guest",  "on", "nopass"};
  EXPECT_THAT(servers::OptionsAfterReset(servers::Redis(), {{"@secret:ab:requirepass"}}, parent),
              ElementsAre("@secret:ab:requirepass"));
  EXPECT_THAT(
      servers::OptionsAfterReset(servers::Redis(), {.words = {}, .has_login_rules = true}, parent),
      ElementsAre());
  EXPECT_THAT(servers::OptionsAfterReset(servers::Mariadb(), {}, {"--skip-grant-tables"}),
              ElementsAre());
}

TEST(SavedOptionsTest, AnOpenBranchGetsItsParentsPassword) {
  EXPECT_THAT(servers::OptionsAfterReset(servers::Redis(), {}, {"--requirepass", "p"}),
              ElementsAre("--requirepass", "p"));
}

TEST(ServerUrlTest, NamesHostsAndFilesAsTheEngineAllows) {
  const servers::RemoteServer local{{"127.0.0.1"}, 7, ""};
  EXPECT_EQ(servers::ServerUrl(servers::Postgres(), local),
            "postgresql://postgres@127.0.0.1:7/postgres");
  EXPECT_EQ(servers::ServerUrl(*servers::FindEngine("postgres"), local, "a/b"),
            "postgresql://a%2fb@127.0.0.1:7/postgres");
  EXPECT_EQ(servers::ServerUrl(servers::Mysql(), local), "mysql://root@127.0.0.1:7/");
  const servers::RemoteServer remote{{"::1", "h2"}, 7, "a &b"};
  EXPECT_EQ(servers::ServerUrl(servers::Redis(), remote), "rediss://[::1]:7");
  EXPECT_EQ(servers::ServerUrl(servers::Postgres(), remote),
            "postgresql://postgres@[::1]:7,h2:7/postgres?connect_timeout=2&sslmode=verify-full"
            "&sslrootcert=a%20%26b/ca.crt&passfile=a%20%26b/pgpass");
}

}  // namespace
}  // namespace hexad::launcher
