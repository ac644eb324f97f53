// A storage node's process, over real gRPC: what it serves, what it keeps over a restart, and what
// it does when its disk fails.
#include "storage-node/host/node_host.h"

#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <mutex>

#include "process/unique_fd.h"
#include "proto/receiver.h"
#include "proto/run_codec.h"
#include "spdlog/sinks/stdout_sinks.h"
#include "spdlog/spdlog.h"
#include "storage-node/io/listener_watch.h"
#include "storage-node/store/memory_segment_store.h"
#include "tests/unit/eventually.h"
#include "tests/unit/http_get.h"
#include "tests/unit/node_client.h"

namespace hexad::storage_node {
namespace {

using as_writer::kCluster;
using as_writer::kEpoch;
using as_writer::kPageSize;
using as_writer::LogMaker;
using as_writer::NodeClient;
using ::testing::HasSubstr;
using unit::Eventually;
using unit::HttpGet;

std::unique_ptr<NodeHost> StartOrDie(const NodeHostOptions& options) {
  auto node = NodeHost::Start(options);
  EXPECT_TRUE(node.ok()) << node.status();
  return node.ok() ? *std::move(node) : nullptr;
}

std::vector<quorum::RosterNode> RosterOf(const NodeHost& node) {
  return {{NodeId("n1"), AzId("a"), node.incarnation()}};
}

// Until `done` says so of the first segment.
bool AwaitSegment(NodeClient& client,
                  const std::function<bool(const v1::SegmentDescription&)>& done) {
  return Eventually([&] { return done(client.Describe().segments(0)); });
}

class NodeHostTest : public ::testing::Test {
 protected:
  void SetUp() override {
    folder_ = ::testing::TempDir() + "/hexad_node_host_" + std::to_string(getpid());
    std::filesystem::remove_all(folder_);
    options_.node = NodeId("n1");
    options_.az = AzId("a");
    options_.data_dir = folder_;
    options_.store.memory_bytes = 16 << 20;
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  std::string folder_;
  NodeHostOptions options_;
};

TEST_F(NodeHostTest, AFreshNodeDescribesItselfAndCountsForNothing) {
  const auto node = StartOrDie(options_);
  NodeClient client(node->port());
  const auto description = client.Describe();
  EXPECT_EQ(description.node(), "n1");
  EXPECT_EQ(description.az(), "a");
  EXPECT_EQ(description.incarnation(), node->incarnation().value());
  EXPECT_NE(description.incarnation(), 0u);
  EXPECT_EQ(description.cluster(), 0u);
  EXPECT_NE(description.version(), "");
  EXPECT_GT(description.resident_bytes(), 0u);

  client.Ask<quorum::Promised>(quorum::Seal{NodeClient::To()});
  EXPECT_EQ(client.last_refusal().reason, quorum::RefusalReason::kAmnesiac);
  grpc::ClientContext context;
  v1::PrepareRegisterRequest prepare;
  prepare.set_cluster(kCluster.value());
  prepare.set_key("name/main");
  v1::RegisterAnswer answer;
  EXPECT_EQ(client.node().PrepareRegister(&context, prepare, &answer).error_code(),
            grpc::StatusCode::FAILED_PRECONDITION);
}

TEST_F(NodeHostTest, WhatWasAcknowledgedIsThereAfterARestart) {
  LogMaker log;
  Incarnation incarnation;
  {
    const auto node = StartOrDie(options_);
    incarnation = node->incarnation();
    NodeClient client(node->port());
    ASSERT_TRUE(client.Form(RosterOf(*node)).ok());
    ASSERT_TRUE(client.OpenVolume(RosterOf(*node)));
    client.Send({log.Image(PageNo(3), 'a'), log.Nop(), log.Image(PageNo(3), 'b')});
    ASSERT_TRUE(client.AwaitAck(Lsn(3)));
  }
  const auto node = StartOrDie(options_);
  EXPECT_EQ(node->incarnation(), incarnation);
  NodeClient client(node->port());
  EXPECT_EQ(client.Describe().cluster(), kCluster.value());
  const auto polled = client.Ask<quorum::Polled>(quorum::Poll{NodeClient::To()});
  EXPECT_EQ(polled.scl, Lsn(3));
  EXPECT_EQ(polled.vdl_heard, Lsn(2));
  EXPECT_EQ(polled.from.epoch, kEpoch);

  for (const auto& [read_point, fill] : {std::pair(Lsn(2), 'a'), std::pair(Lsn(3), 'b')}) {
    const auto answer = client.Read(PageNo(3), read_point, read_point);
    const auto* page = std::get_if<quorum::PageRead>(&answer);
    ASSERT_NE(page, nullptr) << read_point;
    EXPECT_EQ(page->page.view(), std::string(kPageSize, fill));
  }
  const auto missing = client.Read(PageNo(3), Lsn(4), Lsn(4));
  ASSERT_NE(std::get_if<quorum::Refused>(&missing), nullptr);
  EXPECT_EQ(std::get<quorum::Refused>(missing).reason, quorum::RefusalReason::kOutOfRange);
  EXPECT_FALSE(std::get<quorum::Refused>(missing).has_expired) << "it only lags";
}

TEST_F(NodeHostTest, AFolderOfAnotherNodeIsRefused) {
  StartOrDie(options_).reset();
  options_.node = NodeId("n2");
  const auto node = NodeHost::Start(options_);
  EXPECT_EQ(node.status().code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(node.status().message()),
              HasSubstr("foreign data folder: it belongs to node n1"));
}

TEST_F(NodeHostTest, AnAddressInUseIsRefused) {
  const auto node = StartOrDie(options_);
  options_.data_dir += "-2";
  options_.listen = "127.0.0.1:" + std::to_string(node->port());
  EXPECT_EQ(NodeHost::Start(options_).status().code(), absl::StatusCode::kUnavailable);
  std::filesystem::remove_all(options_.data_dir);
}

TEST_F(NodeHostTest, OneClusterOnlyAndItsRegisters) {
  const auto node = StartOrDie(options_);
  NodeClient client(node->port());
  ASSERT_TRUE(client.Form(RosterOf(*node)).ok());
  EXPECT_TRUE(client.Form(RosterOf(*node)).ok()) << "again is no error";
  EXPECT_EQ(client.Form(RosterOf(*node), ClusterId(3)).error_code(),
            grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(client.Form({}).error_code(), grpc::StatusCode::INVALID_ARGUMENT);

  grpc::ClientContext accept_context;
  v1::AcceptRegisterRequest accept;
  accept.set_cluster(kCluster.value());
  accept.set_key("name/main");
  accept.mutable_ballot()->set_number(4);
  accept.set_value("here");
  v1::RegisterAnswer answer;
  ASSERT_TRUE(client.node().AcceptRegister(&accept_context, accept, &answer).ok());
  EXPECT_TRUE(answer.granted());
  EXPECT_EQ(answer.state().value(), "here");

  grpc::ClientContext read_context;
  v1::ReadRegistersRequest read;
  read.set_cluster(kCluster.value());
  read.set_prefix("name/");
  v1::ReadRegistersAnswer registers;
  ASSERT_TRUE(client.node().ReadRegisters(&read_context, read, &registers).ok());
  ASSERT_EQ(registers.entries_size(), 1);
  EXPECT_EQ(registers.entries(0).key(), "name/main");
}

TEST_F(NodeHostTest, RegistersComeInPages) {
  const auto node = StartOrDie(options_);
  NodeClient client(node->port());
  ASSERT_TRUE(client.Form(RosterOf(*node)).ok());
  for (const char* key : {"name", "name/a", "name/ab", "name/b", "names"}) {
    grpc::ClientContext context;
    v1::AcceptRegisterRequest accept;
    accept.set_cluster(kCluster.value());
    accept.set_key(key);
    accept.mutable_ballot()->set_number(1);
    accept.set_value("here");
    v1::RegisterAnswer answer;
    ASSERT_TRUE(client.node().AcceptRegister(&context, accept, &answer).ok());
  }
  const auto page = [&](const std::string& after) {
    grpc::ClientContext context;
    v1::ReadRegistersRequest read;
    read.set_cluster(kCluster.value());
    read.set_prefix("name/");
    read.set_after(after);
    read.set_most(2);
    v1::ReadRegistersAnswer answer;
    EXPECT_TRUE(client.node().ReadRegisters(&context, read, &answer).ok());
    std::string keys;
    for (const auto& entry : answer.entries()) keys += entry.key() + " ";
    return keys + (answer.more() ? "..." : "");
  };
  EXPECT_EQ(page(""), "name/a name/ab ...");
  EXPECT_EQ(page("name/ab"), "name/b ");
  EXPECT_EQ(page("name/b"), "");
}

TEST_F(NodeHostTest, ACallerOfAnotherLevelIsRefused) {
  const auto node = StartOrDie(options_);
  grpc::ChannelArguments arguments;
  arguments.SetUserAgentPrefix("hexad/99.1.0 levels/99-99");
  const auto stub = v1::NodeService::NewStub(grpc::CreateCustomChannel(
      "127.0.0.1:" + std::to_string(node->port()), grpc::InsecureChannelCredentials(), arguments));
  grpc::ClientContext context;
  v1::NodeDescription answer;
  const grpc::Status status = stub->Describe(&context, v1::DescribeRequest(), &answer);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("the caller is Hexad 99.1.0 (level 99)"));
}

TEST_F(NodeHostTest, RaisesItsLevelOnlyForItsClusterAndWithinItsRelease) {
  const auto node = StartOrDie(options_);
  NodeClient client(node->port());
  const auto raise = [&client](ClusterId cluster, uint32_t level) {
    grpc::ClientContext context;
    v1::RaiseLevelRequest request;
    request.set_cluster(cluster.value());
    request.set_level(level);
    v1::OrderTaken taken;
    return client.node().RaiseLevel(&context, request, &taken).error_code();
  };
  const uint32_t highest = client.Describe().max_level();
  EXPECT_EQ(raise(ClusterId(), highest), grpc::StatusCode::FAILED_PRECONDITION);
  ASSERT_TRUE(client.Form(RosterOf(*node)).ok());
  EXPECT_EQ(raise(ClusterId(5), highest), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(raise(kCluster, highest + 1), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(raise(kCluster, 0), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(raise(kCluster, highest), grpc::StatusCode::OK);

  grpc::ClientContext context;
  v1::StampExchange stamps;
  stamps.set_cluster(kCluster.value());
  stamps.mutable_sender()->set_node("n2");
  stamps.mutable_sender()->set_incarnation(2);
  stamps.set_level(UINT32_MAX);
  v1::StampExchange response;
  EXPECT_TRUE(client.segment().ExchangeStamps(&context, stamps, &response).ok());
  EXPECT_EQ(client.Describe().level(), highest);
}

TEST_F(NodeHostTest, OnlyDescribeReachesAnotherNodeOrCluster) {
  const auto node = StartOrDie(options_);
  ASSERT_TRUE(NodeClient(node->port()).Form(RosterOf(*node)).ok());
  const auto read_registers = [&](const char* id, ClusterId cluster) {
    const auto stub = v1::NodeService::NewStub(proto::ConnectToNode(
        "127.0.0.1:" + std::to_string(node->port()), NodeId(id), [cluster] { return cluster; }));
    grpc::ClientContext describing;
    v1::NodeDescription description;
    EXPECT_TRUE(stub->Describe(&describing, {}, &description).ok());
    EXPECT_EQ(description.node(), "n1");
    grpc::ClientContext reading;
    v1::ReadRegistersRequest request;
    request.set_cluster(kCluster.value());
    v1::ReadRegistersAnswer answer;
    return stub->ReadRegisters(&reading, request, &answer);
  };
  EXPECT_TRUE(read_registers("n1", kCluster).ok());
  EXPECT_TRUE(read_registers("n1", ClusterId()).ok());
  EXPECT_THAT(read_registers("n4", kCluster).error_message(),
              HasSubstr("n4's address leads to n1"));
  EXPECT_THAT(read_registers("n1", ClusterId(5)).error_message(), HasSubstr("another cluster"));
  EXPECT_EQ(read_registers("n1\n", kCluster).error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST_F(NodeHostTest, ALogStreamForAnotherDiskIsRefused) {
  const auto node = StartOrDie(options_);
  NodeClient client(node->port());
  const auto stream_to = [&](const std::string& receiver) {
    grpc::ClientContext context;
    context.AddMetadata(proto::kReceiverKey, receiver);
    const auto stream = client.segment().Log(&context);
    v1::WriterFrame frame;
    proto::ToWire(quorum::SegmentRequest(quorum::Seal{NodeClient::To()}), frame.add_requests());
    stream->Write(frame);
    v1::NodeFrame response;
    if (stream->Read(&response)) stream->WritesDone();
    return stream->Finish().error_code();
  };
  proto::Receiver receiver{NodeId("n1"), kCluster, node->incarnation()};
  EXPECT_EQ(stream_to(proto::EncodeReceiver(receiver)), grpc::StatusCode::OK);
  receiver.disk = Incarnation(receiver.disk.value() ^ 1);
  EXPECT_EQ(stream_to(proto::EncodeReceiver(receiver)), grpc::StatusCode::UNAVAILABLE);
  for (const char* malformed : {"", "n1", "0/0/", "x/0/n1", "0/-1/n1"}) {
    EXPECT_EQ(stream_to(malformed), grpc::StatusCode::INVALID_ARGUMENT) << malformed;
  }
}

TEST_F(NodeHostTest, AStreamThatSaysNonsenseEndsAndOthersGoOn) {
  const auto node = StartOrDie(options_);
  NodeClient bad(node->port());
  bad.Send({quorum::Append{
      NodeClient::To(), {}, {}, BytesRef::Own(std::string(quorum::kMaxBoxcarBytes + 1, 'x'))}});
  EXPECT_FALSE(bad.Next().has_value());
  EXPECT_EQ(bad.StreamStatus().error_code(), grpc::StatusCode::INVALID_ARGUMENT);

  NodeClient good(node->port());
  ASSERT_TRUE(good.Form(RosterOf(*node)).ok());
  EXPECT_TRUE(good.OpenVolume(RosterOf(*node)));
  grpc::ClientContext context;
  grpc::GenericStub stub(proto::Connect("127.0.0.1:" + std::to_string(node->port())));
  grpc::CompletionQueue queue;
  grpc::Slice empty("", 0);
  auto call = stub.PrepareUnaryCall(&context, "/hexad.v1.SegmentService/Nothing",
                                    grpc::ByteBuffer(&empty, 1), &queue);
  call->StartCall();
  grpc::ByteBuffer answer;
  grpc::Status status;
  call->Finish(&answer, &status, nullptr);
  void* tag = nullptr;
  bool ok = false;
  queue.Next(&tag, &ok);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::UNIMPLEMENTED);
  queue.Shutdown();
}

TEST_F(NodeHostTest, GossipFillsWhatTheWriterNeverSent) {
  options_.data_dir = folder_ + "/1";
  options_.cluster = {{NodeId("n1"), AzId("a"), ""}, {NodeId("n2"), AzId("b"), ""}};
  NodeHostOptions second = options_;
  second.node = NodeId("n2");
  second.az = AzId("b");
  second.data_dir = folder_ + "/2";
  const auto n1 = StartOrDie(options_);
  second.cluster[0].address = "127.0.0.1:" + std::to_string(n1->port());
  const auto n2 = StartOrDie(second);
  const std::vector<quorum::RosterNode> roster = {{NodeId("n1"), AzId("a"), n1->incarnation()},
                                                  {NodeId("n2"), AzId("b"), n2->incarnation()}};
  NodeClient to_n1(n1->port());
  NodeClient to_n2(n2->port());
  for (NodeClient* client : {&to_n1, &to_n2}) {
    ASSERT_TRUE(client->Form(roster).ok());
    ASSERT_TRUE(client->OpenVolume(roster));
  }
  LogMaker log;
  to_n1.Send({log.Image(PageNo(1), 'g'), log.Image(PageNo(2), 'h')});
  ASSERT_TRUE(to_n1.AwaitAck(Lsn(2)));
  EXPECT_TRUE(AwaitSegment(to_n2, [](const auto& segment) { return segment.scl() == 2; }));
}

TEST_F(NodeHostTest, TheCoalescerMovesTheLogAndPagesStayTheSame) {
  options_.coalesce_at_bytes = 64 << 10;
  options_.metrics_address = "127.0.0.1:0";
  const auto node = StartOrDie(options_);
  NodeClient client(node->port());
  ASSERT_TRUE(client.Form(RosterOf(*node)).ok());
  ASSERT_TRUE(client.OpenVolume(RosterOf(*node)));
  LogMaker log;
  for (int i = 0; i < 40; ++i) {
    client.Send({log.Image(PageNo(static_cast<uint32_t>(i % 8)), static_cast<char>('a' + i % 26))});
  }
  client.Send({log.Tell()});
  ASSERT_TRUE(client.AwaitAck(Lsn(40)));
  client.Send({log.Image(PageNo(9), 'z')});
  ASSERT_TRUE(client.AwaitAck(Lsn(41)));
  EXPECT_TRUE(AwaitSegment(client, [](const auto& s) { return s.coalesced_lsn() >= 16; }));
  for (uint32_t page = 0; page < 8; ++page) {
    const auto answer = client.Read(PageNo(page), Lsn(41), Lsn(41));
    const auto* read = std::get_if<quorum::PageRead>(&answer);
    ASSERT_NE(read, nullptr) << page;
    EXPECT_EQ(read->page.view()[0], static_cast<char>('a' + (32 + page) % 26));
  }
  const std::string metrics = HttpGet(node->metrics_port(), "/metrics");
  EXPECT_THAT(metrics, HasSubstr("hexad_node_scl{pg=\"7\",timeline=\"4d\"} 41"));
  EXPECT_THAT(metrics, HasSubstr("hexad_node_synced_write_seconds_count"));
}

TEST_F(NodeHostTest, ManyPagesAreReadInOneCallEachForItself) {
  const auto node = StartOrDie(options_);
  NodeClient client(node->port());
  ASSERT_TRUE(client.Form(RosterOf(*node)).ok());
  ASSERT_TRUE(client.OpenVolume(RosterOf(*node)));
  LogMaker log;
  client.Send({log.Image(PageNo(0), 'a')});
  ASSERT_TRUE(client.AwaitAck(Lsn(1)));
  v1::ReadManyRequest request;
  for (const Lsn complete_to : {Lsn(1), Lsn(9), Lsn(1)}) {
    proto::ToWire(quorum::ReadPage{NodeClient::To(), PageNo(0), Lsn(9), complete_to},
                  request.add_reads());
  }
  v1::ReadManyAnswer answer;
  ASSERT_TRUE(client.ReadMany(request, answer).ok());
  ASSERT_EQ(answer.answers_size(), 3);
  EXPECT_TRUE(answer.answers(0).has_page());
  EXPECT_TRUE(answer.answers(1).has_refused()) << "the segment is not whole up to there";
  EXPECT_TRUE(answer.answers(2).has_page());
  while (request.reads_size() <= proto::kMaxPagesAtOnce) request.add_reads();
  EXPECT_EQ(client.ReadMany(request, answer).error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

TEST_F(NodeHostTest, ARunIsAnsweredInTheOrderOfItsRequest) {
  const auto node = StartOrDie(options_);
  NodeClient client(node->port());
  ASSERT_TRUE(client.Form(RosterOf(*node)).ok());
  ASSERT_TRUE(client.OpenVolume(RosterOf(*node)));
  LogMaker log;
  client.Send({log.Image(PageNo(0), 'a'), log.Image(PageNo(1), 'b')});
  ASSERT_TRUE(client.AwaitAck(Lsn(2)));
  v1::ReadRunRequest request;
  proto::ToWire(quorum::ReadPage{NodeClient::To(), {}, Lsn(2), Lsn(2)}, request.mutable_read());
  for (const uint32_t page : {1U, UINT32_MAX, 0U}) request.add_pages(page);
  v1::ReadRunAnswer wire;
  ASSERT_TRUE(client.ReadRun(request, wire).ok());
  const auto answers = proto::FromWire(v1::ReadRunAnswer(wire)).value();
  ASSERT_EQ(answers.size(), 3u);
  EXPECT_EQ(std::get<quorum::PageRead>(answers[0]).page.view().front(), 'b');
  EXPECT_TRUE(std::holds_alternative<quorum::Refused>(answers[1])) << "a page of another PG";
  EXPECT_EQ(std::get<quorum::PageRead>(answers[2]).page.view().front(), 'a');
  while (request.pages_size() <= proto::kMaxRunPages) request.add_pages(0);
  EXPECT_EQ(client.ReadRun(request, wire).error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

// ---- the disk fails -----------------------------------------------------------------------------

struct MemoryNode {
  MemorySegmentStore* store = nullptr;
  std::unique_ptr<NodeHost> node;
};

MemoryNode StartInMemory(const NodeHostOptions& options) {
  auto store = std::make_unique<MemorySegmentStore>();
  MemoryNode memory;
  memory.store = store.get();
  auto node = NodeHost::StartOn(options, std::move(store));
  EXPECT_TRUE(node.ok()) << node.status();
  if (node.ok()) memory.node = *std::move(node);
  return memory;
}

TEST_F(NodeHostTest, AFullDiskRefusesTheLogButStillPromises) {
  const MemoryNode memory = StartInMemory(options_);
  NodeClient client(memory.node->port());
  ASSERT_TRUE(client.Form(RosterOf(*memory.node)).ok());
  ASSERT_TRUE(client.OpenVolume(RosterOf(*memory.node)));
  LogMaker log;
  memory.store->SetFull(true);
  // In one frame, so that both share one write: the boxcar must not take the promise with it.
  const EpochId higher{2, 9};
  client.Send({log.Nop(), quorum::Seal{NodeClient::To(higher)}});
  client.Take<quorum::Ack>();
  EXPECT_EQ(client.last_refusal().reason, quorum::RefusalReason::kDiskFull);
  EXPECT_EQ(client.Take<quorum::Promised>().from.epoch, higher);
  EXPECT_TRUE(client.Describe().segments(0).promised_number() == 2);
}

// A write takes as long as somebody holds `stall`.
class SlowStore : public MemorySegmentStore {
 public:
  absl::Status Write(const std::vector<const StoreBatch*>& batches,
                     Durability durability) override {
    ++writes;
    const std::lock_guard lock(stall);
    batches_written += batches.size();
    return MemorySegmentStore::Write(batches, durability);
  }
  std::atomic<int> writes{0};
  std::atomic<size_t> batches_written{0};
  std::mutex stall;
};

// Counts a new node's writes for 100 frames, of which 99 arrive while it writes the first.
void CountWritesOfABacklog(const NodeHostOptions& options, int& writes) {
  constexpr size_t kFrames = 100;
  auto store = std::make_unique<SlowStore>();
  SlowStore& disk = *store;
  const auto node = NodeHost::StartOn(options, std::move(store));
  ASSERT_TRUE(node.ok()) << node.status();
  NodeClient client((*node)->port());
  ASSERT_TRUE(client.Form(RosterOf(**node)).ok());
  ASSERT_TRUE(client.OpenVolume(RosterOf(**node)));
  disk.writes = 0;
  disk.batches_written = 0;
  LogMaker log;
  {
    const std::lock_guard stalled(disk.stall);
    client.Send({log.Nop()});
    ASSERT_TRUE(Eventually([&] { return disk.writes > 0; }));
    for (size_t frame = 1; frame < kFrames; ++frame) client.Send({log.Nop()});
  }
  // A thread that waits in gRPC polls all sockets of its process. It would take the frames out of
  // the node's socket and pass them on one by one, so the acks are read last.
  ASSERT_TRUE(Eventually([&] { return disk.batches_written >= kFrames; }));
  writes = disk.writes;
  ASSERT_TRUE(client.AwaitAck(Lsn(kFrames)));
}

// The first frame, the one that shows that frames wait, and all others. A timer of gRPC's, or a stall
// of the machine, may split the last write; then it is tried again.
TEST_F(NodeHostTest, ASlowDiskSyncsOnceForAllFramesThatWait) {
  constexpr int kMostWrites = 3;
  int writes = 0;
  for (int attempt = 0; attempt < 10; ++attempt) {
    ASSERT_NO_FATAL_FAILURE(CountWritesOfABacklog(options_, writes));
    if (writes <= kMostWrites) break;
  }
  EXPECT_LE(writes, kMostWrites);
}

// The process ends with the code of a fail-stop, and no ack has left it.
TEST_F(NodeHostTest, AFailedWriteStopsTheNodeBeforeItAcknowledges) {
  ::testing::GTEST_FLAG(death_test_style) = "threadsafe";
  EXPECT_EXIT(
      {
        spdlog::set_default_logger(spdlog::stderr_logger_mt("death"));
        const MemoryNode memory = StartInMemory(options_);
        NodeClient client(memory.node->port());
        if (!client.Form(RosterOf(*memory.node)).ok()) _exit(1);
        if (!client.OpenVolume(RosterOf(*memory.node))) _exit(2);
        LogMaker log;
        memory.store->FailNextWrite(/*stored=*/true);
        client.Send({log.Nop()});
        client.Next();
        _exit(3);  // an answer came
      },
      ::testing::ExitedWithCode(70), "a write failed, so this node stops");
}

TEST_F(NodeHostTest, StoppingAnswersOpenCallsAndEndsStreams) {
  MemoryNode memory = StartInMemory(options_);
  NodeClient client(memory.node->port());
  ASSERT_TRUE(client.Form(RosterOf(*memory.node)).ok());
  ASSERT_TRUE(client.OpenVolume(RosterOf(*memory.node)));
  memory.node->Stop();
  EXPECT_FALSE(client.Next().has_value());
  EXPECT_EQ(client.StreamStatus().error_code(), grpc::StatusCode::UNAVAILABLE);
}

// ---- the listener ------------------------------------------------------------------------------

// Was `deaf` called, by the time of twice as many looks as it takes?
bool IsFoundDeaf(int port, const std::function<bool()>& alive,
                 std::chrono::milliseconds timeout = std::chrono::milliseconds(100)) {
  std::mutex mutex;
  std::condition_variable changed;
  bool deaf = false;
  int asked = 0;  // `alive` is asked once or twice a look
  ListenerWatchOptions options;
  options.port = port;
  options.every = std::chrono::milliseconds(10);
  options.patience = timeout;
  ListenerWatch watch(
      options,
      [&] {
        const std::lock_guard lock(mutex);
        ++asked;
        changed.notify_all();
        return alive();
      },
      [&] {
        const std::lock_guard lock(mutex);
        deaf = true;
        changed.notify_all();
      });
  {
    std::unique_lock lock(mutex);
    const bool looked = changed.wait_for(lock, std::chrono::seconds(20),
                                         [&] { return deaf || asked >= 2 * 2 * options.failures; });
    EXPECT_TRUE(looked);
  }
  watch.Stop();
  return deaf;
}

TEST_F(NodeHostTest, AListenerThatAcceptsNobodyIsNoticed) {
  // The kernel completes connections to it, but nobody accepts them.
  const int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t length = sizeof address;
  ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), length), 0);
  ASSERT_EQ(listen(listener, 16), 0);
  ASSERT_EQ(getsockname(listener, reinterpret_cast<sockaddr*>(&address), &length), 0);
  const int port = ntohs(address.sin_port);
  // `alive` is asked between two probes, so this accepts each one too late.
  const auto accept_late = [listener] {
    while (process::UniqueFd(accept(listener, nullptr, nullptr)).is_open()) {
    }
    return true;
  };
  EXPECT_FALSE(IsFoundDeaf(port, accept_late)) << "a busy server is no reason";
  EXPECT_TRUE(IsFoundDeaf(port, [] { return true; }));
  EXPECT_FALSE(IsFoundDeaf(port, [] { return false; })) << "a hung disk is no reason";
  close(listener);
  const MemoryNode memory = StartInMemory(options_);
  EXPECT_FALSE(IsFoundDeaf(memory.node->port(), [] { return true; }, std::chrono::seconds(20)));
}

}  // namespace
}  // namespace hexad::storage_node
