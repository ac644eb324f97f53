// WalFile against a dumb twin: a string of all that was appended, and how much of it was accepted and
// synced. The disk under it fails, loses power and keeps any subset of the blocks that were not
// synced.
#include "storage-node/store/wal/wal_file.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>

#include "quorum/base/prng.h"

namespace hexad::storage_node {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

struct Disk {
  std::string seen;    // what a reader finds while the power is on
  std::string synced;  // what a power cut leaves at least
  bool fails = false;
  size_t most = 1 << 30;  // bytes that it has space for
  int flushes = 0;
  int growths = 0;

  // Each block is the synced or the present one.
  std::string AfterPowerCut(Prng& prng) const {
    std::string left = prng.OneIn(2) ? seen : synced;  // also the file's size is one or the other
    for (size_t at = 0; at < left.size(); at += kBlockBytes) {
      const std::string& from = prng.OneIn(2) ? seen : synced;
      std::string block = at < from.size() ? from.substr(at, kBlockBytes) : std::string();
      block.resize(std::min(kBlockBytes, left.size() - at));
      left.replace(at, block.size(), block);
    }
    return left;
  }
};

class DiskFile : public rocksdb::FSWritableFile {
 public:
  explicit DiskFile(Disk& disk) : disk_(disk) {}
  IOStatus Append(const Slice&, const IOOptions&, IODebugContext*) override {
    return IOStatus::NotSupported("only direct writes");
  }
  IOStatus PositionedAppend(const Slice& data, uint64_t at, const IOOptions&,
                            IODebugContext*) override {
    EXPECT_EQ(at % kBlockBytes, 0u);
    EXPECT_EQ(data.size() % kBlockBytes, 0u);
    EXPECT_EQ(reinterpret_cast<uintptr_t>(data.data()) % kBlockBytes, 0u);
    if (at + data.size() > disk_.most) return IOStatus::NoSpace("the disk is full");
    const size_t bytes = disk_.fails ? data.size() / kBlockBytes / 2 * kBlockBytes : data.size();
    if (disk_.seen.size() < at + bytes) {
      disk_.seen.resize(at + bytes);
      ++disk_.growths;
    }
    disk_.seen.replace(at, bytes, data.data(), bytes);
    if (disk_.fails) return IOStatus::IOError("the disk fails");
    return IOStatus::OK();
  }
  IOStatus Truncate(uint64_t size, const IOOptions&, IODebugContext*) override {
    if (disk_.fails) return IOStatus::IOError("the disk fails");
    disk_.seen.resize(size);
    return IOStatus::OK();
  }
  IOStatus Flush(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Sync(const IOOptions&, IODebugContext*) override {
    disk_.synced = disk_.seen;
    ++disk_.flushes;
    return IOStatus::OK();
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return disk_.seen.size(); }

 private:
  Disk& disk_;
};

class WalFileTest : public testing::Test {
 protected:
  void Open(uint64_t zeros) {
    disk_ = Disk{std::string(zeros, '\0'), std::string(zeros, '\0')};
    appended_.clear();
    accepted_ = synced_ = in_small_writes_ = 0;
    file_ = std::make_unique<WalFile>(std::make_unique<DiskFile>(disk_), zeros,
                                      [this](uint64_t bytes) { in_small_writes_ += bytes; });
  }
  IOStatus Append(size_t bytes) {
    std::string data(bytes, '\0');
    for (char& byte : data) byte = static_cast<char>('a' + prng_.Below(26));
    appended_ += data;
    return file_->Append(data, IOOptions(), nullptr);
  }
  IOStatus Sync() {
    IOStatus status = file_->Sync(IOOptions(), nullptr);
    if (status.ok()) synced_ = appended_.size();
    return status;
  }
  void Accept() {
    file_->Accept();
    accepted_ = appended_.size();
  }

  // At least `least` bytes of what was appended, and then zeros or what was appended.
  void ExpectLog(const std::string& bytes, size_t least) const {
    ASSERT_EQ(bytes.compare(0, least, appended_, 0, least), 0);
    for (size_t at = least; at < bytes.size(); ++at) {
      const bool is_log = at < appended_.size() && bytes[at] == appended_[at];
      if (!is_log && bytes[at] != '\0') FAIL() << "byte " << at << ", synced " << least;
    }
  }

  Prng prng_{17};
  Disk disk_;
  std::string appended_;
  size_t accepted_ = 0;
  size_t synced_ = 0;
  uint64_t in_small_writes_ = 0;
  std::unique_ptr<WalFile> file_;
};

TEST_F(WalFileTest, ASyncedAppendIsOneFlushAndNoGrowthWhileThereAreZeros) {
  Open(1 << 20);
  for (int i = 0; i < 500; ++i) {
    ASSERT_TRUE(Append(1000).ok());
    ASSERT_TRUE(Sync().ok());
  }
  EXPECT_EQ(disk_.flushes, 500);
  EXPECT_EQ(disk_.growths, 0);
  ASSERT_TRUE(Sync().ok());
  EXPECT_EQ(disk_.flushes, 500) << "nothing was appended since";
  for (int i = 0; i < 1000; ++i) {
    ASSERT_TRUE(Append(1000).ok());
    ASSERT_TRUE(Sync().ok());
  }
  EXPECT_EQ(disk_.growths, 2) << "by 256 KiB each, beyond the zeros";
  EXPECT_EQ(in_small_writes_, appended_.size());
}

TEST_F(WalFileTest, LargeWritesAreNotDoubledByZeros) {
  Open(0);
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(Append(100 * kBlockBytes).ok());
    ASSERT_TRUE(Sync().ok());
  }
  EXPECT_EQ(disk_.seen.size(), appended_.size());
  EXPECT_EQ(in_small_writes_, 0u);
}

TEST_F(WalFileTest, UnsyncedAppendsTravelWithTheNextSync) {
  Open(1 << 20);
  ASSERT_TRUE(Append(10'000).ok());
  Accept();
  EXPECT_EQ(disk_.seen.find_first_not_of('\0'), std::string::npos);
  ASSERT_TRUE(Append(100).ok());
  ASSERT_TRUE(Sync().ok());
  EXPECT_EQ(disk_.synced.substr(0, appended_.size()), appended_);
  EXPECT_EQ(disk_.flushes, 1);
}

TEST_F(WalFileTest, WhatWasSyncedAndThenRefusedIsCutOffToo) {
  Open(kBlockBytes);
  ASSERT_TRUE(Append(3000).ok());
  Accept();
  ASSERT_TRUE(Append(30'000).ok());
  ASSERT_TRUE(Sync().ok());
  EXPECT_TRUE(file_->KeepAccepted().ok());
  EXPECT_EQ(disk_.synced, appended_.substr(0, 3000));
}

TEST_F(WalFileTest, AnAppendWithoutRoomIsTriedAtOnce) {
  Open(0);
  disk_.fails = true;
  EXPECT_FALSE(Append(100).ok());
}

TEST_F(WalFileTest, ItGrowsByWhatItNeedsWhereThereIsSpaceForNoMore) {
  Open(0);
  disk_.most = 2 * kBlockBytes;
  ASSERT_TRUE(Append(kBlockBytes).ok());
  ASSERT_TRUE(Append(kBlockBytes).ok());
  ASSERT_TRUE(Sync().ok());
  Accept();
  EXPECT_TRUE(Append(1).IsNoSpace());
  EXPECT_TRUE(file_->KeepAccepted().ok());
  EXPECT_EQ(disk_.synced, appended_.substr(0, 2 * kBlockBytes));
}

// RocksDB's own threads sync it once more.
TEST_F(WalFileTest, ACompleteLogCanBeSyncedAfterAnotherOnesWriteFailed) {
  Open(1 << 20);
  ASSERT_TRUE(Append(3000).ok());
  Accept();
  EXPECT_TRUE(file_->KeepAccepted().ok());
  EXPECT_TRUE(Sync().ok());
  EXPECT_EQ(disk_.synced.substr(0, 3000), appended_);
}

TEST_F(WalFileTest, WhatWasRefusedIsCutOffAndWhatWasAcceptedStays) {
  Open(kBlockBytes);
  ASSERT_TRUE(Append(3000).ok());
  Accept();
  ASSERT_TRUE(Append(300).ok());
  disk_.fails = true;
  EXPECT_FALSE(Sync().ok());
  EXPECT_FALSE(file_->KeepAccepted().ok()) << "the disk still fails";
  disk_.fails = false;
  EXPECT_FALSE(Append(1).ok()) << "a log that failed takes nothing more";
  EXPECT_TRUE(file_->KeepAccepted().ok());
  EXPECT_EQ(disk_.synced, appended_.substr(0, 3000));
}

// Whatever happens, the synced bytes are there, and behind them is nothing but log or zeros.
TEST_F(WalFileTest, RandomRunsEqualTheTwin) {
  for (int run = 0; run < 500; ++run) {
    Open(prng_.Below(40) * kBlockBytes);
    const uint64_t steps = 1 + prng_.Below(60);
    IOStatus status;
    for (uint64_t step = 0; step < steps && status.ok(); ++step) {
      disk_.fails = prng_.OneIn(100);
      const size_t most = prng_.OneIn(20) ? 400'000 : 6000;
      status = Append(1 + prng_.Below(most));
      if (!status.ok()) break;
      if (prng_.OneIn(2)) status = Sync();
      if (!status.ok() || prng_.OneIn(100)) break;  // refused
      Accept();
      if (!prng_.OneIn(4)) continue;
      ExpectLog(disk_.seen, synced_);  // what kill -9 leaves
      ExpectLog(disk_.AfterPowerCut(prng_), synced_);
      if (HasFatalFailure()) return;
    }
    disk_.fails = false;
    if (prng_.OneIn(2)) {
      ASSERT_TRUE(file_->KeepAccepted().ok());
    }
    ASSERT_TRUE(file_->Close(IOOptions(), nullptr).ok());
    ASSERT_EQ(disk_.seen, appended_.substr(0, accepted_)) << "run " << run;
  }
}

}  // namespace
}  // namespace hexad::storage_node
