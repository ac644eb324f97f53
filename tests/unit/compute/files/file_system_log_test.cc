// What operations that databases repeat all day add to the log, and what they read.
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <string>

#include "tests/unit/compute/files/memory_pages.h"
#include "tests/unit/compute/files/page_census.h"

namespace hexad::compute::files {
namespace {

constexpr int64_t kMilli = 1'000'000;
constexpr size_t kBlock = 8192;

class FileSystemLog : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(mount.Open().error, 0);
    file = Make("log");
  }
  Ino Make(const std::string& name) {
    NewFile made;
    made.mode = S_IFREG | 0600;
    return mount.Do([&](FileSystem& f) { return f.Make(kRoot, name, made, now); }).value.ino;
  }
  void Write(Ino to, uint64_t offset, const std::string& bytes) {
    const auto done = mount.Do([&](FileSystem& f) { return f.Write(to, offset, bytes, now); });
    ASSERT_EQ(done.error, 0);
  }
  void Tick(int64_t millis) { now = FileTime(now.value() + millis * kMilli); }
  void Count() {
    mount.Commit();
    volume.log_bytes = volume.records = volume.reads = 0;
  }

  MemoryPages volume{kBlock};
  MountedPages mount{volume, {}};
  FileTime now{1'000'000'000'000'000'000};
  Ino file;
};

TEST_F(FileSystemLog, AnMtrSaysByHowManyPagesTheFilesGrew) {
  Count();
  volume.growth_pages = 0;
  Write(file, 0, std::string(10 * kBlock, 'a'));
  Count();
  EXPECT_EQ(volume.growth_pages, 10);
  Write(file, 0, std::string(10 * kBlock, 'b'));
  Count();
  EXPECT_EQ(volume.growth_pages, 10) << "an overwrite adds none";
}

// 200 times in a second a database adds a record of 100 bytes to its log's last block, and syncs.
TEST_F(FileSystemLog, ABlockThatIsWrittenAgainCostsWhatChangedInIt) {
  for (uint64_t at = 0; at < 100; ++at) Write(file, at * kBlock, std::string(kBlock, 'o'));
  std::string block(kBlock, 'o');
  Tick(5000);
  Write(file, 7 * kBlock, block);
  Count();
  for (size_t i = 0; i < 80; ++i) {
    Tick(5);
    block.replace(i * 100, 100, 100, static_cast<char>('A' + i % 20));
    Write(file, 7 * kBlock, block);
    ASSERT_TRUE(mount.Commit());
  }
  EXPECT_EQ(volume.records, 80u) << "no metadata";
  EXPECT_EQ(volume.log_bytes, 80u * 100);
  EXPECT_EQ(volume.reads, 0u);
  EXPECT_EQ(mount.Do([&](FileSystem& f) { return f.Describe(file); }).value.modified, now);

  for (int i = 0; i < 200; ++i) {
    Tick(50);
    Write(file, 7 * kBlock, std::string(1, static_cast<char>(i)));
    ASSERT_TRUE(mount.Commit());
  }
  EXPECT_LE(volume.records, 80u + 200 + 10) << "the time of change, once a second";
}

TEST_F(FileSystemLog, AnAppendedBlockTakesAFewBytesOfMetadata) {
  for (uint64_t at = 0; at < 100; ++at) Write(file, at * kBlock, std::string(kBlock, 'o'));
  Count();
  for (uint64_t at = 100; at < 200; ++at) {
    Tick(5);
    Write(file, at * kBlock, std::string(kBlock, 'n'));
    ASSERT_TRUE(mount.Commit());
  }
  EXPECT_LE(volume.records, 100u * 3) << "the block, the page of the tree, the superblock";
  EXPECT_LE(volume.log_bytes, 100 * (kBlock + 64));
  EXPECT_EQ(volume.reads, 0u);
}

TEST_F(FileSystemLog, ABlockOfZerosIsOneRecord) {
  Count();
  for (uint64_t at = 0; at < 128; ++at) Write(file, at * kBlock, std::string(kBlock, '\0'));
  ASSERT_TRUE(mount.Commit());
  EXPECT_LE(volume.log_bytes, 300u);
}

// A recycled log file: every page is written anew, and nobody needs to know what it held.
TEST_F(FileSystemLog, WholeBlocksAreWrittenWithoutReadingThem) {
  for (uint64_t at = 0; at < 64; ++at) Write(file, at * kBlock, std::string(kBlock, 'o'));
  mount.Commit();
  MountedPages again(volume, {});
  ASSERT_EQ(again.Open().error, 0);
  Count();
  const std::string blocks(64 * kBlock, 'n');
  EXPECT_EQ(again.Do([&](FileSystem& f) { return f.Write(file, 0, blocks, now); }).error, 0);
  EXPECT_EQ(volume.reads, 0u);
  ASSERT_TRUE(again.Commit());
  EXPECT_EQ(again.Do([&](FileSystem& f) { return f.Read(file, 0, 1 << 20); }).value, blocks);
}

TEST_F(FileSystemLog, FilesThatGrowSideBySideStayInOnePiece) {
  const Ino other = Make("other");
  for (uint64_t at = 0; at < 4000; ++at) {
    Write(file, at * kBlock, std::string(kBlock, '\0'));
    Write(other, at * kBlock, std::string(kBlock, '\0'));
  }
  mount.Commit();
  const PageCensus census(volume);
  EXPECT_LE(census.extents, 60u);
}

}  // namespace
}  // namespace hexad::compute::files
