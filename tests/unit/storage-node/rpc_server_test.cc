// The node's gRPC server: its drains, and its way out.
#include "storage-node/io/rpc_server.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <future>
#include <thread>

#include "proto/channel.h"
#include "proto/node.grpc.pb.h"
#include "proto/segment.grpc.pb.h"
#include "tests/unit/eventually.h"

namespace hexad::storage_node {
namespace {

// Answers no call by itself.
class Silent : public RpcServer::Handler {
 public:
  bool OnFrame(ConnId, std::vector<quorum::SegmentRequest>, size_t) override {
    ++frames;
    return true;
  }
  void OnStreamClosed(ConnId) override {}
  void OnCall(UnaryCall& call) override { waiting = &call; }
  proto::Receiver Identity() const override { return {NodeId("n1")}; }

  UnaryCall* waiting = nullptr;
  int frames = 0;
};

grpc::StatusCode Ask(int port) {
  const auto stub = v1::NodeService::NewStub(proto::Connect("127.0.0.1:" + std::to_string(port)));
  grpc::ClientContext context;
  context.set_wait_for_ready(true);
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(60));
  v1::NodeDescription description;
  return stub->Describe(&context, {}, &description).error_code();
}

int64_t SleepsOfThisThread() {
  rusage usage{};
  getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nvcsw;
}

TEST(RpcServer, ADrainWithoutAWaitDoesNotSleep) {
  constexpr int kDrains = 200;
  Silent handler;
  auto server = RpcServer::Listen({}, handler);
  ASSERT_TRUE(server.ok()) << server.status();
  // A page fault, or a lock that one of gRPC's threads holds, is a sleep too.
  EXPECT_TRUE(unit::Eventually([&] {
    const int64_t before = SleepsOfThisThread();
    for (int drain = 0; drain < kDrains; ++drain) (*server)->Drain(Duration(), 1);
    return SleepsOfThisThread() == before;
  }));

  const std::jthread stopping([&] {
    (*server)->Shutdown();
    (*server)->Quit();
  });
  while ((*server)->Drain(Duration::Millis(10), 1)) continue;
}

TEST(RpcServer, ANewLevelEndsTheStreamOfAnOldCaller) {
  Silent handler;
  auto server = RpcServer::Listen({}, handler);
  ASSERT_TRUE(server.ok()) << server.status();
  auto ended = std::async(std::launch::async, [port = (*server)->port()] {
    const auto stub =
        v1::SegmentService::NewStub(proto::Connect("127.0.0.1:" + std::to_string(port)));
    grpc::ClientContext context;
    context.set_wait_for_ready(true);
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(60));
    const auto stream = stub->Log(&context);
    stream->Write(v1::WriterFrame());
    return stream->Finish().error_code();
  });
  while (ended.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
    (*server)->Drain(Duration::Millis(10), 1);
    if (handler.frames > 0) (*server)->SetLevel(proto::ThisRelease().max_level + 1);
  }
  EXPECT_EQ(handler.frames, 1);
  EXPECT_EQ(ended.get(), grpc::StatusCode::FAILED_PRECONDITION);

  const std::jthread stopping([&] {
    (*server)->Shutdown();
    (*server)->Quit();
  });
  while ((*server)->Drain(Duration::Millis(10), 1)) continue;
}

TEST(RpcServer, DrainsUntilTheLastCallIsAnswered) {
  Silent handler;
  auto server = RpcServer::Listen({}, handler);
  ASSERT_TRUE(server.ok()) << server.status();
  auto asked = std::async(std::launch::async, Ask, (*server)->port());
  while (handler.waiting == nullptr) (*server)->Drain(Duration::Millis(10), 1);

  auto stopped = std::async(std::launch::async, [&] {
    (*server)->Shutdown();
    (*server)->Quit();
  });
  while (stopped.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
    ASSERT_TRUE((*server)->Drain(Duration::Millis(10), 1));
  }
  for (int turn = 0; turn < 10; ++turn) {
    ASSERT_TRUE((*server)->Drain(Duration::Millis(10), 1)) << "it still owes an answer";
  }
  EXPECT_NE(asked.get(), grpc::StatusCode::OK);

  handler.waiting->Fail(absl::UnavailableError("stopping"));
  while ((*server)->Drain(Duration::Millis(10), 1)) continue;
}

}  // namespace
}  // namespace hexad::storage_node
