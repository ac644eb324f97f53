// The parts of branches, pools and engines that need no cluster.
#include "launcher/servers/branches.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "launcher/plan_cluster.h"
#include "servers/core/branch_expiry.h"
#include "servers/engines/password_hash.h"
#include "servers/hosts/host_ports.h"
#include "servers/pool/server_capacity.h"

namespace hexad::launcher {
namespace {

TEST(BranchNames, AreStableValidAndDistinct) {
  EXPECT_EQ(BranchVolumeName("shop", "Feature/Cart"), "shop-feature-cart-e6828575fb");
  std::set<std::string> names;
  for (const std::string& parent :
       {std::string("main"), std::string(63, 'p'), std::string(62, 'p')}) {
    for (const std::string& git :
         std::vector<std::string>{"main", "a/b", "a-b", "A/B", "'\"\n", "\xff",
                                  std::string(300, 'x'), std::string(301, 'x')}) {
      const std::string name = BranchVolumeName(parent, git);
      EXPECT_TRUE(CheckVolumeName(name + "-16").ok()) << name;
      EXPECT_TRUE(names.insert(name).second) << name;
    }
  }
}

TEST(BranchPorts, ReturnToTheirNameAndGoToOthersLast) {
  servers::ClonePorts ports{.range = {8000, 8003}};
  const auto assign = [&ports](const char* volume) {
    control::ServerSpec spec{.engine = "redis", .clone_id = 1};
    EXPECT_TRUE(servers::AssignHostPorts(volume, spec, {}, ports).ok());
    ports.retired.Add(volume, spec);
    return spec.port;
  };
  const std::vector<int> given = {assign("a"), assign("b"), assign("a"),
                                  assign("c"), assign("d"), assign("e")};
  EXPECT_THAT(given, testing::ElementsAre(8000, 8001, 8000, 8002, 8003, 8001));
  for (int port = 1; port < 1'000; ++port) ports.retired.Add(absl::StrCat(port), {.port = port});
  EXPECT_EQ(ports.retired.entries.size(), servers::RetiredPorts::kMaxVolumes);
}

TEST(BranchExpiries, WaitForTheWholePeriodAndForClientsAfterAnOutage) {
  using Expiry = servers::BranchExpiry;
  const compute::VolumePolicy policy{.expire_ms = 3'600'000};
  const auto drops = [&policy](Expiry& expiry, int64_t seconds) {
    return expiry.Judge(policy, {}, seconds * 1'000, Instant() + Duration::Seconds(seconds)) ==
           Expiry::Verdict::kDrop;
  };
  Expiry steady, restarted;
  for (const int64_t seconds : {0, 3'599, 3'600})
    EXPECT_EQ(drops(steady, seconds), seconds == 3'600);
  for (const int64_t seconds : {9'000, 9'599, 9'600})
    EXPECT_EQ(drops(restarted, seconds), seconds == 9'600);
}

TEST(PoolCapacity, AsksOnlyWhenThePoolGrowsOrIsRefused) {
  servers::ServerCapacity capacity;
  process::Millis now{};
  int questions = 0;
  const auto step = [&](servers::ServerCapacity::Use use) {
    return capacity.Step(use, now += process::Millis(1'000), [&]() -> absl::StatusOr<int> {
      ++questions;
      return 40 - use.connections;
    });
  };
  for (const int connections : {0, 20, 20, 10}) EXPECT_TRUE(step({connections}).ok());
  EXPECT_EQ(questions, 1);
  EXPECT_TRUE(step({10, /*is_refused=*/true}).ok());
  EXPECT_FALSE(capacity.is_scarce());
  EXPECT_TRUE(absl::IsResourceExhausted(step({40, /*is_refused=*/true})));
  EXPECT_TRUE(capacity.is_scarce());
}

TEST(EnginePrograms, TheLatestFourAreKept) {
  std::vector<std::string> directories;
  for (const char* one : {"/a", "/b", "/c", "/a", "/d", "/e"})
    servers::PreferPrograms(one, directories);
  EXPECT_THAT(directories, testing::ElementsAre("/e", "/d", "/a", "/c"));
  servers::PreferPrograms(servers::kDefaultPrograms, directories);
  EXPECT_TRUE(directories.empty());
}

TEST(MysqlPasswords, AgreeWithCrypt) {
  EXPECT_EQ(servers::Sha256Crypt("x", "pepper"), "cJYOJVpQVGhRhcMGrGHhEyhTPqv3DoBmO3RYYu3D.I9");
  EXPECT_EQ(servers::Sha256Crypt(std::string(70, 'y'), "0123456789abcdef"),
            "vkV1q1zpQQOOgXIdl9MXyJIW4sJU7sA2c.St3OR1hQA");
}

}  // namespace
}  // namespace hexad::launcher
