// Questions for pages on their way to a storage node: many in one call, and each answered once.
#include "compute/io/page_calls.h"

#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <atomic>
#include <climits>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "proto/read_codec.h"
#include "proto/run_codec.h"
#include "proto/segment.grpc.pb.h"

namespace hexad::compute {
namespace {

constexpr int kReads = 100;
constexpr uint64_t kStrayRead = 1000;

// A page's LSN is the sum of its number and its read point.
class CountingNode : public v1::SegmentService::Service {
 public:
  grpc::Status ReadPage(grpc::ServerContext*, const v1::ReadPageRequest* ask,
                        v1::ReadPageAnswer* answer) override {
    const std::lock_guard passing(gate);
    ++calls;
    answer->mutable_page()->set_page_lsn(ask->page() + ask->read_point());
    answer->mutable_page()->set_page(std::string(4096, 'x'));
    return grpc::Status::OK;
  }
  grpc::Status ReadMany(grpc::ServerContext* context, const v1::ReadManyRequest* ask,
                        v1::ReadManyAnswer* answer) override {
    for (const auto& read : ask->reads()) ReadPage(context, &read, answer->add_answers());
    calls -= ask->reads_size() - 1;
    return grpc::Status::OK;
  }
  grpc::Status ReadRun(grpc::ServerContext*, const v1::ReadRunRequest* ask,
                       v1::ReadRunAnswer* answer) override {
    ++runs;
    for (const uint32_t page : ask->pages()) {
      answer->add_page_lsns(page + ask->read().read_point());
      answer->add_forms(v1::PageRead::ZEROS);
      answer->add_sizes(0);
    }
    return grpc::Status::OK;
  }
  std::atomic<int> calls = 0;
  std::mutex gate;
  std::atomic<int> runs = 0;
};

class PageCallsTest : public ::testing::Test {
 protected:
  enum class Pace : uint8_t { kAtOnce, kAsRuns, kBackward, kOneByOneWhileTheNodeIsBusy };

  // Pages of that node, and one of a node that is in no topology.
  void AskFor(int reads, CountingNode& service, Pace pace = Pace::kAtOnce) {
    int port = 0;
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    builder.RegisterService(&service);
    const auto server = builder.BuildAndStart();
    ASSERT_NE(server, nullptr);
    const ClusterNodes nodes({"", {{NodeId("n1"), AzId("a"), "127.0.0.1:" + std::to_string(port)}}},
                             TimerThread::Start().value());
    all_answered_ = nodes.port->NewEvent();
    std::vector<PageReads::Ask> asks;
    for (int i = 0; i < reads; ++i) {
      quorum::ReadPage question;
      question.read_point = Lsn(i < second_read_point_from_ ? 0 : 1);
      question.page = PageNo(static_cast<uint32_t>(i - question.read_point.value()));
      asks.push_back({static_cast<uint64_t>(i), 0, NodeId("n1"), question, pace == Pace::kAsRuns});
    }
    asks.push_back({kStrayRead, 5, NodeId("nobody"), asks.back().question});
    if (pace == Pace::kBackward) std::ranges::reverse(asks);
    answered_.clear();
    expected_ = asks.size();
    if (calls_ == nullptr) {
      calls_ = std::make_shared<PageCalls>(page_size_, [this](const auto& answers) {
        const std::lock_guard lock(mutex_);
        for (const PageAnswer& answer : answers) Take(answer);
        if (answered_.size() == expected_) all_answered_->Set();
      });
    }
    if (pace != Pace::kOneByOneWhileTheNodeIsBusy) {
      calls_->Ask(nodes, std::move(asks));
    } else {
      const std::lock_guard held(service.gate);
      for (const PageReads::Ask& ask : asks) calls_->Ask(nodes, {ask});
    }
    EXPECT_TRUE(all_answered_->WaitUntil(nodes.port->Now() + Duration::Seconds(20)));
    server->Shutdown();
  }
  void Take(const PageAnswer& answer) {
    EXPECT_EQ(++answered_[answer.read], 1) << "answered twice";
    const auto& told = answer.answered.answer;
    if (answer.read == kStrayRead) {
      EXPECT_TRUE(absl::IsNotFound(told.status())) << told.status();
      EXPECT_EQ(answer.answered.member, 5);
      return;
    }
    ASSERT_TRUE(told.ok()) << told.status();
    EXPECT_EQ(std::get<quorum::PageRead>(*told).page_lsn, Lsn(answer.read)) << "another's page";
  }

  uint32_t page_size_ = 4096;
  int second_read_point_from_ = INT_MAX;
  std::shared_ptr<PageCalls> calls_;
  std::shared_ptr<Event> all_answered_;
  size_t expected_ = 0;
  std::mutex mutex_;
  std::map<uint64_t, int> answered_;
};

TEST_F(PageCallsTest, PagesOfOneNodeTravelTogether) {
  CountingNode node;
  AskFor(kReads, node);
  EXPECT_EQ(node.calls, 0);
  EXPECT_EQ(node.runs, 2) << "at most " << proto::kMaxPagesAtOnce << " in a call";
}

TEST_F(PageCallsTest, ARunTakesFewerCalls) {
  CountingNode node;
  AskFor(proto::kMaxRunPages + 1, node, Pace::kAsRuns);
  EXPECT_EQ(node.runs, 2);
  EXPECT_EQ(node.calls, 0);
}

TEST_F(PageCallsTest, OnlyASequentialReadIsSplitIntoSmallCalls) {
  CountingNode node;
  AskFor(proto::kMaxRunPages, node, Pace::kBackward);
  EXPECT_EQ(node.runs, 1);
  AskFor(proto::kMaxRunPages, node);
  EXPECT_EQ(node.runs, 1 + 4);
}

TEST_F(PageCallsTest, ARunOfTheLargestPagesFitsIntoAMessage) {
  page_size_ = quorum::kMaxPageSize;
  CountingNode node;
  AskFor(proto::kMaxRunPages, node, Pace::kAsRuns);
  EXPECT_EQ(node.runs, 4);
}

TEST_F(PageCallsTest, ReadsAtTwoReadPointsShareNoRun) {
  second_read_point_from_ = 20;
  CountingNode node;
  AskFor(40, node, Pace::kAsRuns);
  EXPECT_EQ(node.runs, 2);
  AskFor(40, node);
  EXPECT_EQ(node.runs, 2);
  EXPECT_EQ(node.calls, 1);
}

TEST_F(PageCallsTest, ReadsWaitForOneOfTwoCallsAndThenLeaveTogether) {
  CountingNode node;
  AskFor(20, node, Pace::kOneByOneWhileTheNodeIsBusy);
  EXPECT_EQ(node.calls, PageCalls::kCallsInFlight + 1);
}

TEST_F(PageCallsTest, AFullCallDoesNotWait) {
  CountingNode node;
  AskFor(kReads, node, Pace::kOneByOneWhileTheNodeIsBusy);
  EXPECT_EQ(node.calls, PageCalls::kCallsInFlight + 2);
}

}  // namespace
}  // namespace hexad::compute
