// Names come in pages: whoever lists them gets all, also those that only some nodes have.
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "compute/io/grpc_node_calls.h"
#include "compute/io/register_client.h"
#include "control/name_list.h"
#include "proto/channel.h"
#include "proto/node.grpc.pb.h"

namespace hexad {
namespace {

constexpr int kNames = 12'000;  // more than two pages of either client
constexpr int kNodes = 3;

std::string Key(int i) {
  const std::string digits = std::to_string(i);
  return "name/v" + std::string(5 - digits.size(), '0') + digits;
}

// A node with the names that `has` picks.
class NamingNode final : public v1::NodeService::Service {
 public:
  explicit NamingNode(bool (*has)(int)) {
    v1::NameValue value;
    value.set_timeline(1);
    for (int i = 0; i < kNames; ++i) {
      if (!has(i)) continue;
      v1::RegisterState& state = registers_[Key(i)];
      state.mutable_promised()->set_number(1);
      state.mutable_accepted()->set_number(1);
      state.set_value(value.SerializeAsString());
    }
  }
  grpc::Status ReadRegisters(grpc::ServerContext*, const v1::ReadRegistersRequest* ask,
                             v1::ReadRegistersAnswer* answer) override {
    for (auto at = registers_.upper_bound(ask->after()); at != registers_.end(); ++at) {
      if (answer->entries_size() == static_cast<int>(ask->most())) {
        answer->set_more(true);
        break;
      }
      auto* entry = answer->add_entries();
      entry->set_key(at->first);
      *entry->mutable_state() = at->second;
    }
    return grpc::Status::OK;
  }

 private:
  std::map<std::string, v1::RegisterState> registers_;
};

class RegisterPagesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (size_t i = 0; i < kNodes; ++i) {
      grpc::ServerBuilder builder;
      int port = 0;
      builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
      builder.RegisterService(services_[i].get());
      servers_.push_back(builder.BuildAndStart());
      ASSERT_NE(servers_.back(), nullptr);
      addresses_.push_back("127.0.0.1:" + std::to_string(port));
    }
  }
  void TearDown() override {
    for (const auto& server : servers_) server->Shutdown();
  }

  // Each name is on two of three nodes, whose pages so end at different names.
  std::vector<std::unique_ptr<NamingNode>> services_ = [] {
    std::vector<std::unique_ptr<NamingNode>> services;
    services.push_back(std::make_unique<NamingNode>([](int i) { return i % 3 != 0; }));
    services.push_back(std::make_unique<NamingNode>([](int i) { return i % 3 != 1; }));
    services.push_back(std::make_unique<NamingNode>([](int i) { return i % 3 != 2; }));
    return services;
  }();
  std::vector<std::unique_ptr<grpc::Server>> servers_;
  std::vector<std::string> addresses_;
};

TEST_F(RegisterPagesTest, TheCommandLineReadsAllNames) {
  std::vector<std::unique_ptr<v1::NodeService::Stub>> stubs;
  std::vector<v1::NodeService::Stub*> nodes;
  for (const std::string& address : addresses_) {
    stubs.push_back(v1::NodeService::NewStub(proto::Connect(address)));
    nodes.push_back(stubs.back().get());
  }
  const auto names = control::ReadNames(nodes, 1, std::chrono::seconds(10));
  EXPECT_EQ(names.answered, std::vector(kNodes, true));
  ASSERT_EQ(names.values.size(), static_cast<size_t>(kNames));
  EXPECT_EQ("name/" + names.values.back().first, Key(kNames - 1));
}

TEST_F(RegisterPagesTest, TheComputeReadsAllNames) {
  topology::Topology topology;
  std::vector<quorum::RosterNode> roster;
  for (const std::string& address : addresses_) {
    const std::string name = "n" + std::to_string(roster.size() + 1);
    topology.nodes.push_back({NodeId(name), AzId(name), address});
    roster.push_back({NodeId(name), AzId(name), Incarnation(1)});
  }
  auto nodes =
      std::make_shared<compute::ClusterNodes>(topology, compute::TimerThread::Start().value());
  nodes->roster = roster;
  compute::RegisterClient client(std::make_shared<compute::GrpcNodeCalls>(nodes));
  const auto names = client.ReadAll("name/", Duration::Seconds(10));
  ASSERT_TRUE(names.ok()) << names.status();
  EXPECT_EQ(names->size(), static_cast<size_t>(kNames));
}

}  // namespace
}  // namespace hexad
