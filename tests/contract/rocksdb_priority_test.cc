// Commits can wait for a compaction, so a busy machine must not starve its thread.
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>

#include "tests/contract/tested_store.h"

namespace hexad::storage_node {
namespace {

// From ioprio_get(2). Some releases of <linux/ioprio.h> are not valid C++.
constexpr int kIoPriorityOfThread = 1;
constexpr int kIoClassShift = 13;

TEST(RocksDbPriority, CompactionsKeepTheirIoClassAndAShareOfTheCpu) {
  const TemporaryDirectory directory;
  const auto store = RocksDbSegmentStore::Open(directory.path(), SmallStore());
  ASSERT_EQ(store.status(), absl::OkStatus());
  const StoreBatch batch{{PutMeta{"key", "value"}}};
  ASSERT_EQ((*store)->Write({&batch}, Durability::kSynced), absl::OkStatus());
  ASSERT_EQ((*store)->Compact(), absl::OkStatus());

  const auto io_class = [](id_t thread) {
    return syscall(SYS_ioprio_get, kIoPriorityOfThread, thread) >> kIoClassShift;
  };
  int compaction_threads = 0;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    std::string name;
    std::ifstream(task.path() / "comm") >> name;
    if (!name.starts_with("rocksdb:low")) continue;
    ++compaction_threads;
    const auto thread = static_cast<id_t>(std::stoi(task.path().filename()));
    EXPECT_EQ(io_class(thread), io_class(0));
    EXPECT_GE(getpriority(PRIO_PROCESS, thread), 5);
    EXPECT_LE(getpriority(PRIO_PROCESS, thread), std::max(5, getpriority(PRIO_PROCESS, 0)));
  }
  EXPECT_EQ(compaction_threads, 1);
}

}  // namespace
}  // namespace hexad::storage_node
