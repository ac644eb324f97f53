// Who writes to the disk: the loop thread itself, as long as that does not make it deaf.
#include "storage-node/host/node_driver.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <thread>

#include "storage-node/store/memory_segment_store.h"
#include "tests/unit/eventually.h"
#include "tests/unit/node_under_test.h"

namespace hexad::storage_node {
namespace {

// Takes its time, if it is told to, and says whose.
class SlowStore : public MemorySegmentStore {
 public:
  absl::Status Write(const std::vector<const StoreBatch*>& batches,
                     Durability durability) override {
    const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(takes_ms);
    while (std::chrono::steady_clock::now() < until) std::this_thread::yield();
    if (!batches.empty()) wrote = std::this_thread::get_id();
    if (refuses) return absl::UnavailableError("read-only");
    return MemorySegmentStore::Write(batches, durability);
  }
  std::atomic<int> takes_ms = 0;
  std::atomic<bool> refuses = false;
  std::thread::id wrote;  // read after what was answered because of it
};

// The loop thread is the test's.
class NodeDriverTest : public ::testing::Test, public NodeDriver::Outside {
 protected:
  NodeDriverTest() {
    NodeOptions options;
    options.node = NodeId("n1");
    options.az = AzId("a");
    options.incarnation = Incarnation(1);
    core_ = std::make_unique<NodeCore>(options);
    EXPECT_TRUE(core_->LogsToLoad().ok());
    driver_ = std::make_unique<NodeDriver>(*core_, store_, metrics_, *this);
  }
  ~NodeDriverTest() override { driver_->Stop(); }

  // One small durable change, which takes the disk so long; who wrote it.
  std::thread::id WriteThatTakes(int ms) {
    store_.takes_ms = ms;
    const std::vector<NodeInput> ask = {
        RegisterAsked{CallId(++calls_), kCluster, "r", quorum::Ballot{calls_, 1}, std::nullopt}};
    if (calls_ == 1) {
      const std::vector<NodeInput> form = {
          FormAsked{CallId(99), kCluster, {{NodeId("n1"), AzId("a"), Incarnation(1)}}}};
      driver_->StepDrained(form);
    } else {
      driver_->StepDrained(ask);
    }
    driver_->PersistDrained(/*reads_about=*/false);
    absl::MutexLock lock(&mutex_);
    const int want = static_cast<int>(calls_);
    const auto answered = [this, want]()
                              ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return answers_ >= want; };
    mutex_.Await(absl::Condition(&answered));
    return store_.wrote;
  }

  void QueueReply(Reply) override {}
  void SendReplies() override {}
  void CarryOut(std::vector<NodeEffect> effects) override {
    absl::MutexLock lock(&mutex_);
    answers_ += static_cast<int>(effects.size());
  }
  void ReadNext() override {}
  void ReadOn() override { ++resumed_; }
  void DiskRefuses(const absl::Status&) override {}
  [[noreturn]] void FailStop(const absl::Status& status) override {
    ADD_FAILURE() << status;
    std::abort();
  }

  static constexpr ClusterId kCluster{7};
  SlowStore store_;
  const std::unique_ptr<metrics::MetricsServer> server_ = *metrics::MetricsServer::Start("");
  NodeMetrics metrics_{*server_};
  std::unique_ptr<NodeCore> core_;
  std::unique_ptr<NodeDriver> driver_;
  uint64_t calls_ = 0;
  std::atomic<int> resumed_ = 0;
  absl::Mutex mutex_;
  int answers_ ABSL_GUARDED_BY(mutex_) = 0;
};

// The writer thread takes what it finds when it starts, and everything for a while after the
// machine has stalled in a write. Both pass.
TEST_F(NodeDriverTest, ASmallGroupIsWrittenWithoutAnotherThread) {
  int in_a_row = 0;
  EXPECT_TRUE(unit::Eventually([&] {
    in_a_row = WriteThatTakes(0) == std::this_thread::get_id() ? in_a_row + 1 : 0;
    return in_a_row == 100;
  }));
}

TEST_F(NodeDriverTest, BulkDataIsReadFrameByFrameOnlyWhileAnotherStreamCommits) {
  NodeUnderTest node;
  ASSERT_TRUE(node.Start().ok());
  node.Open();
  NodeDriver driver(*node.core, node.store, metrics_, *this);
  Lsn last;
  const auto may_read_on = [&](uint64_t stream, int records) {
    const quorum::Boxcar boxcar = node.Box(Epoch(1), last.Next(), records, last);
    last = boxcar.header.last_lsn;
    const std::vector<NodeInput> frame = {RequestReceived{ConnId(stream), node.Append(boxcar)}};
    return driver.StepDrained(frame);
  };
  constexpr int kBulk = 2000;
  EXPECT_TRUE(may_read_on(1, kBulk));
  EXPECT_TRUE(may_read_on(1, 1));
  EXPECT_TRUE(may_read_on(1, kBulk)) << "its own commits do not count";
  // Commits count for a second, which a stalled machine may miss.
  bool is_held = false;
  for (int attempt = 0; attempt < 5 && !is_held; ++attempt) {
    EXPECT_TRUE(may_read_on(2, 1));
    is_held = !may_read_on(1, kBulk);
  }
  ASSERT_TRUE(is_held);
  driver.PersistDrained(/*reads_about=*/false);
  EXPECT_TRUE(unit::Eventually([&] { return resumed_ == 1; }));
}

TEST_F(NodeDriverTest, ADiskThatWasSlowIsLeftToTheWriterThread) {
  WriteThatTakes(0);
  WriteThatTakes(static_cast<int>(NodeDriver::kSlowWrite.millis()) + 10);
  for (int i = 0; i < 5; ++i) EXPECT_NE(WriteThatTakes(0), std::this_thread::get_id()) << i;
}

TEST_F(NodeDriverTest, ADiskThatRefusedIsAskedAgainWhileNobodyWrites) {
  WriteThatTakes(0);
  EXPECT_TRUE(driver_->takes_log());
  store_.refuses = true;
  WriteThatTakes(0);
  EXPECT_FALSE(driver_->takes_log());
  store_.SetFull(true);
  store_.refuses = false;
  WriteThatTakes(0);
  EXPECT_FALSE(driver_->takes_log()) << "a promise finds room where a boxcar does not";
  store_.SetFull(false);
  EXPECT_TRUE(unit::Eventually([&] { return driver_->takes_log(); }));
}

}  // namespace
}  // namespace hexad::storage_node
