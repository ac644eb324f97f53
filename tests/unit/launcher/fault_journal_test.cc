// The journal of faults: what was appended is read, from any position, whatever became of the file.
#include "launcher/fault_journal.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include "absl/strings/str_cat.h"

namespace hexad::launcher {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class FaultJournal : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::remove(file_); }
  void TearDown() override { std::filesystem::remove(file_); }

  static FaultEntry Kill(uint64_t id) {
    return {.id = id,
            .begun_ms = 1'700'000'000'000 + static_cast<int64_t>(id),
            .what = "kill",
            .target = "az:b",
            .processes = {"n3", "n4"},
            .argv = {"kill", "az:b"}};
  }
  static std::vector<uint64_t> Ids(const FaultsRead& read) {
    std::vector<uint64_t> ids;
    ids.reserve(read.entries.size());
    for (const FaultEntry& entry : read.entries) ids.push_back(entry.id);
    return ids;
  }
  void Write(const std::string& text) const { std::ofstream(file_, std::ios::app) << text; }

  const std::string file_ = absl::StrCat(
      testing::TempDir(), "/", testing::UnitTest::GetInstance()->current_test_info()->name());
};

TEST_F(FaultJournal, WhatWasAppendedIsRead) {
  FaultEntry slow{.id = 7,
                  .begun_ms = 5,
                  .until_ms = 9,
                  .what = "slow",
                  .target = "n1",
                  .processes = {"n1"},
                  .disk_us = 50'000,
                  .net_us = 20'000,
                  .argv = {"slow", "n1", "\"<b>\n"},
                  .ended_by = {"heal"}};
  ASSERT_TRUE(AppendFault(file_, Kill(1)).ok());
  const uint64_t position = ReadFaults(file_).next;
  ASSERT_TRUE(AppendFault(file_, slow).ok());
  EXPECT_THAT(ReadFaults(file_).entries, ElementsAre(Kill(1), slow));
  const FaultsRead rest = ReadFaults(file_, position);
  EXPECT_THAT(rest.entries, ElementsAre(slow));
  EXPECT_THAT(ReadFaults(file_, rest.next).entries, IsEmpty());
  EXPECT_EQ(rest.damaged, 0u);
}

TEST_F(FaultJournal, ThereIsNothingWithoutAFile) {
  EXPECT_THAT(ReadFaults(file_, 17).entries, IsEmpty());
  EXPECT_EQ(ReadFaults(file_, 17).next, 0u);
  EXPECT_FALSE(AppendFault(file_ + "/no/such/folder", Kill(1)).ok());
}

TEST_F(FaultJournal, DamagedLinesAreSkippedAndCounted) {
  ASSERT_TRUE(AppendFault(file_, Kill(1)).ok());
  Write("{\"id\":2}\n\x01\xff\n[]\n{\"id\":3,\"what\":\"ki");  // the last was cut off
  EXPECT_THAT(Ids(ReadFaults(file_)), ElementsAre(1));
  EXPECT_EQ(ReadFaults(file_).damaged, 3u);
  ASSERT_TRUE(AppendFault(file_, Kill(4)).ok());
  EXPECT_THAT(Ids(ReadFaults(file_)), ElementsAre(1, 4));
  EXPECT_EQ(ReadFaults(file_).damaged, 4u);
}

TEST_F(FaultJournal, ALineThatIsBeingWrittenIsReadLater) {
  ASSERT_TRUE(AppendFault(file_, Kill(1)).ok());
  const std::string line = [&] {
    std::ifstream in(file_);
    std::string first;
    std::getline(in, first);
    return first;
  }();
  Write(line.substr(0, 20));
  const FaultsRead half = ReadFaults(file_);
  EXPECT_THAT(Ids(half), ElementsAre(1));
  Write(line.substr(20) + "\n");
  EXPECT_THAT(Ids(ReadFaults(file_, half.next)), ElementsAre(1));
}

TEST_F(FaultJournal, OldLinesGoAndPositionsStayValid) {
  constexpr size_t kMaxBytes = 2'000;
  uint64_t position = 0;
  std::vector<uint64_t> followed;
  for (uint64_t id = 1; id <= 100; ++id) {
    ASSERT_TRUE(AppendFault(file_, Kill(id), kMaxBytes).ok());
    EXPECT_LE(std::filesystem::file_size(file_), kMaxBytes);
    if (id % 3 != 0) continue;
    const FaultsRead read = ReadFaults(file_, position);
    EXPECT_EQ(read.damaged, 0u);
    for (const uint64_t one : Ids(read)) followed.push_back(one);
    position = read.next;
  }
  ASSERT_EQ(followed.size(), 99u);  // each once, though most are gone
  for (uint64_t id = 1; id <= 99; ++id) EXPECT_EQ(followed[id - 1], id);
  const std::vector<uint64_t> kept = Ids(ReadFaults(file_, 1));
  EXPECT_LT(kept.size(), 20u);
  EXPECT_EQ(kept.back(), 100u);
  // A journal that was begun anew is read from its start.
  std::filesystem::remove(file_);
  ASSERT_TRUE(AppendFault(file_, Kill(1)).ok());
  EXPECT_THAT(Ids(ReadFaults(file_, position)), ElementsAre(1));
}

TEST_F(FaultJournal, ALineLargerThanTheJournalIsKeptUntilTheNext) {
  FaultEntry large = Kill(1);
  large.argv.push_back(std::string(5'000, 'x'));
  for (const uint64_t id : {1, 2, 3}) {
    large.id = id;
    ASSERT_TRUE(AppendFault(file_, large, 1'000).ok());
    EXPECT_THAT(Ids(ReadFaults(file_)), ElementsAre(id));
  }
}

// Positions count every byte, also those of lines that are gone.
TEST_F(FaultJournal, ManyWritersLoseNoLine) {
  constexpr uint64_t kEach = 50;
  std::vector<std::thread> writers;
  writers.reserve(4);
  for (uint64_t writer = 0; writer < 4; ++writer) {
    writers.emplace_back([&, writer] {
      for (uint64_t i = 0; i < kEach; ++i) {
        EXPECT_TRUE(AppendFault(file_, Kill(100 + writer * kEach + i), 4'000).ok());
      }
    });
  }
  for (std::thread& writer : writers) writer.join();
  const FaultsRead read = ReadFaults(file_);
  EXPECT_EQ(read.damaged, 0u);
  std::filesystem::remove(file_);
  ASSERT_TRUE(AppendFault(file_, Kill(100)).ok());
  EXPECT_EQ(read.next, 4 * kEach * ReadFaults(file_).next);
}

TEST(NewestOfEach, TellsHowAFaultEnded) {
  const FaultEntry begun{.id = 1, .begun_ms = 1, .what = "kill"};
  FaultEntry ended = begun;
  ended.until_ms = 5;
  const FaultEntry other{.id = 2, .begun_ms = 2, .what = "pause"};
  EXPECT_THAT(NewestOfEach({begun, other, ended}), ElementsAre(ended, other));
}

}  // namespace
}  // namespace hexad::launcher
