// Histories of a global table that the simulator rarely reaches.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "compute/dynamodb/api/regions/membership.h"
#include "compute/dynamodb/tables/jobs.h"
#include "compute/dynamodb/values/json_writer.h"
#include "tests/unit/memory_tables.h"

namespace hexad::dynamodb {
namespace {

class TestRegion {
 public:
  explicit TestRegion(const char* name) : name_(name) {
    Call("CreateTable", R"({"TableName": "abc", "BillingMode": "PAY_PER_REQUEST",
      "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}],
      "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "N"}]})");
  }

  std::string Call(const char* operation, const std::string& body) {
    return tables_.Call(operation, body).value();
  }
  bool IsEmpty() { return Call("Scan", R"({"TableName": "abc"})").starts_with(R"({"Items":[])"); }

  void SetPeers(const std::vector<std::string>& peers, const std::string& seed = "") {
    JsonWriter out;
    if (!seed.empty()) out.Text("Seed", seed);
    out.Text("TableName", "abc").Text("Region", name_).Array("Before");
    for (const PeerRegion& peer : table().pairing.peers) out.Text({}, peer.region);
    out.End().Array("After");
    for (const std::string& peer : peers) out.Text({}, peer);
    Call("HexadSetPeers", out.Finish());
  }

  void PullAllOf(TestRegion& source) {
    for (int batch = 0; batch < 3; ++batch) {
      const Table own = table();
      const std::string cursor = CursorOf(own, *own.pairing.FindPeer(source.name_));
      Call("HexadApplyChanges", source.Call("HexadReadChanges", cursor));
    }
  }

  // False if it had nothing to do.
  bool RunJob(Job::Kind kind) {
    bool had_work = false;
    const auto step = [&](Store& store) {
      had_work = RunJobStep(store, {kind, "abc"}, 10).value();
      return "";
    };
    return tables_.Run(step).ok() && had_work;
  }

 private:
  Table table() {
    Store store(tables_, 0, 0);
    return *store.FindAnyTable("abc").value();
  }

  const std::string name_;
  MemoryTables tables_;
};

// Only the seed has TTL. It expires a write whose version it has forgotten.
void ExpireAForgottenWrite(TestRegion& origin, TestRegion& seed) {
  origin.SetPeers({"seed"});
  seed.SetPeers({"origin"}, "origin");
  seed.PullAllOf(origin);
  origin.Call("PutItem", R"({"TableName": "abc", "Item": {"k": {"N": "1"}, "t": {"N": "1.7E9"}}})");
  seed.PullAllOf(origin);
  origin.PullAllOf(seed);
  seed.PullAllOf(origin);
  ASSERT_TRUE(seed.RunJob(Job::Kind::kTrimChanges));  // the origin still has it in its feed
  ASSERT_FALSE(seed.IsEmpty());
  seed.Call("UpdateTimeToLive", R"({"TableName": "abc",
    "TimeToLiveSpecification": {"Enabled": true, "AttributeName": "t"}})");
  ASSERT_TRUE(seed.RunJob(Job::Kind::kFillIndex));
  ASSERT_TRUE(seed.RunJob(Job::Kind::kExpireItems));
}

void Join(TestRegion& joiner, TestRegion& origin, TestRegion& seed) {
  origin.SetPeers({"joiner", "seed"});
  seed.SetPeers({"joiner", "origin"});
  joiner.SetPeers({"origin", "seed"}, "seed");
  joiner.PullAllOf(seed);
}

TEST(DynamodbRegions, AWriteThatExpiredInTheSeedStaysOutOfANewRegion) {
  TestRegion origin("origin");
  TestRegion seed("seed");
  TestRegion joiner("joiner");
  ASSERT_NO_FATAL_FAILURE(ExpireAForgottenWrite(origin, seed));
  Join(joiner, origin, seed);
  joiner.PullAllOf(origin);
  EXPECT_TRUE(joiner.IsEmpty());
}

TEST(DynamodbRegions, ANewRegionPassesOnTheExpiriesOfItsLostSeed) {
  TestRegion origin("origin");
  TestRegion seed("seed");
  TestRegion joiner("joiner");
  ASSERT_NO_FATAL_FAILURE(ExpireAForgottenWrite(origin, seed));
  Join(joiner, origin, seed);
  origin.SetPeers({"joiner"});
  joiner.SetPeers({"origin"});
  ASSERT_FALSE(origin.IsEmpty());
  origin.PullAllOf(joiner);
  EXPECT_TRUE(origin.IsEmpty());
}

}  // namespace
}  // namespace hexad::dynamodb
