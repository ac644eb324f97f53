// Connections between processes: no proxy, one set of limits, and callers of another protocol.
#include "proto/channel.h"

#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <chrono>
#include <memory>
#include <string>

#include "proto/frame_codec.h"
#include "proto/node.grpc.pb.h"
#include "proto/peer_version.h"

namespace hexad::proto {
namespace {

// Answers with a prefix as long as it was asked to.
class Echo final : public v1::NodeService::Service {
 public:
  grpc::Status ReadRegisters(grpc::ServerContext*, const v1::ReadRegistersRequest* ask,
                             v1::ReadRegistersAnswer* answer) override {
    answer->add_entries()->set_key(std::string(ask->most(), 'x'));
    return grpc::Status::OK;
  }
};

class ChannelTest : public ::testing::Test {
 protected:
  void SetUp() override {
    int port = 0;
    grpc::ServerBuilder builder;
    SetServerLimits(builder);
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    builder.RegisterService(&service_);
    server_ = builder.BuildAndStart();
    ASSERT_NE(server_, nullptr);
    address_ = "127.0.0.1:" + std::to_string(port);
  }
  void TearDown() override { server_->Shutdown(); }

  static grpc::Status AskFor(uint32_t bytes, const std::shared_ptr<grpc::Channel>& channel) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
    v1::ReadRegistersRequest ask;
    ask.set_most(bytes);
    v1::ReadRegistersAnswer answer;
    return v1::NodeService::NewStub(channel)->ReadRegisters(&context, ask, &answer);
  }

  Echo service_;
  std::unique_ptr<grpc::Server> server_;
  std::string address_;
};

TEST_F(ChannelTest, NeverGoesThroughAProxy) {
  setenv("http_proxy", "http://127.0.0.1:9", 1);
  const grpc::Status direct = AskFor(1, Connect(address_));
  unsetenv("http_proxy");
  EXPECT_TRUE(direct.ok()) << direct.error_message();
}

TEST_F(ChannelTest, BothEndsTakeAMessageOfTheLargestSize) {
  constexpr uint32_t kRoomForTags = 64;
  const auto channel = Connect(address_);
  EXPECT_TRUE(AskFor(kMaxMessageBytes - kRoomForTags, channel).ok());
  EXPECT_EQ(AskFor(kMaxMessageBytes, channel).error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
}

absl::Status CheckAgent(const std::string& agent, uint32_t level) {
  return CheckPeer(ParseUserAgent(agent), level);
}

TEST(PeerVersionTest, ACallerMustSpeakTheClustersLevel) {
  const auto speaks = [](const std::string& words, uint32_t level) {
    return CheckAgent("hexad/7.0.1 " + words, level).ok();
  };
  for (uint32_t level = 1; level <= 4; ++level) {
    EXPECT_EQ(speaks("protocol/5 levels/2-3", level), level == 2 || level == 3) << level;
    EXPECT_FALSE(speaks("protocol/5", level)) << "a release from before levels";
  }
  for (const char* range : {"", "1", "1-", "-1", "0-1", "2-1", "1-2-3", "1-99999999999", "a-b"}) {
    EXPECT_FALSE(speaks(std::string("levels/") + range, 1)) << range;
  }
  const absl::Status refused = CheckAgent("hexad/7.0.1 levels/1-2", 3);
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
  const std::string message(refused.message());
  EXPECT_NE(message.find("at level 3, the caller is Hexad 7.0.1 (levels 1 and 2)"),
            std::string::npos)
      << message;
}

TEST(PeerVersionTest, ThisReleaseAndOtherToolsAreAdmitted) {
  constexpr char kLibrary[] = " grpc-c++/1.51.1 grpc-c/29.0.0 (linux; chttp2)";
  EXPECT_TRUE(CheckAgent(UserAgent() + kLibrary, 3).ok());
  EXPECT_FALSE(CheckAgent(UserAgent() + kLibrary, 2).ok());
  EXPECT_TRUE(CheckAgent("grpcurl/1.8", 3).ok());
  EXPECT_TRUE(CheckAgent("", 3).ok());
}

}  // namespace
}  // namespace hexad::proto
