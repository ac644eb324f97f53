// Large folders and files: what a mount reads and keeps does not grow with them.
#include <gtest/gtest.h>
#include <malloc.h>
#include <sys/stat.h>

#include <set>
#include <string>

#include "tests/unit/compute/files/memory_pages.h"
#include "tests/unit/compute/files/page_census.h"

namespace hexad::compute::files {
namespace {

constexpr FileTime kNow{1'000'000'000'000'000'000};
constexpr uint64_t kGigabyte = uint64_t{1} << 30;
constexpr size_t kCacheBytes = 1 << 20;

class FileSystemSize : public testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(mount.Open().error, 0); }

  static Answer<Attributes> Make(MountedPages& in, const std::string& name) {
    NewFile made;
    made.mode = S_IFREG | 0600;
    return in.Do([&](FileSystem& f) { return f.Make(kRoot, name, made, kNow); });
  }
  static FileSystemOptions Options() {
    FileSystemOptions options;
    options.cache_bytes = kCacheBytes;
    return options;
  }

  MemoryPages volume{8192};
  MountedPages mount{volume, Options()};
};

TEST_F(FileSystemSize, AScanReadsAheadInItsOwnFileAndSmallReadsDoNot) {
  constexpr uint64_t kMiB = 1 << 20;
  constexpr uint64_t kFileBytes = 13 * kMiB;
  constexpr uint64_t kHole = 10 * kMiB;
  const Ino scanned = Make(mount, "scanned").value.ino;
  const Ino other = Make(mount, "other").value.ino;
  for (uint64_t at = 0; at < kFileBytes; at += kMiB) {
    if (at == kHole) continue;
    for (const Ino file : {scanned, other}) {
      const std::string bytes(kMiB, file == scanned ? static_cast<char>('a' + at / kMiB) : '?');
      ASSERT_TRUE(mount.Do([&](FileSystem& f) { return f.Write(file, at, bytes, kNow); }).ok());
    }
    mount.Commit();
  }
  std::map<char, uint64_t> bytes_ahead;  // by content
  FileSystemOptions options = Options();
  options.start_direct_read = [&](const DirectRequest& request) -> FinishRead {
    for (const PageNo page : request.ahead) bytes_ahead[volume.Read(page)[0]] += volume.page_size;
    return [](std::span<char>, const RetryRead&) { return true; };
  };
  MountedPages again(volume, options);
  ASSERT_TRUE(again.Open().ok());
  const auto scan = [&](size_t step) {
    for (uint64_t at = 0; at < kFileBytes; at += step) {
      FileSystem::ReadRequest request{scanned, at, step};
      request.path = ReadPath::kDirectOrFetch;
      ASSERT_TRUE(again.Do([&](FileSystem& f) { return f.StartRead(request); }).ok());
    }
  };
  scan(16 << 10);
  EXPECT_TRUE(bytes_ahead.empty());
  scan(96 << 10);
  const std::map<char, uint64_t> from_8_mib = {{'i', kMiB}, {'j', kMiB}, {'l', kMiB}, {'m', kMiB}};
  EXPECT_EQ(bytes_ahead, from_8_mib);
}

TEST_F(FileSystemSize, AFolderOfAHundredThousandFiles) {
  constexpr int kFiles = 100000;
  for (int i = 0; i < kFiles; ++i) {
    ASSERT_EQ(Make(mount, "file-" + std::to_string(i)).error, 0);
    if (i % 1000 == 0) mount.Commit();
  }
  mount.Commit();

  const size_t before = mallinfo2().uordblks;
  MountedPages again(volume, Options());
  volume.reads = 0;
  ASSERT_EQ(again.Open().error, 0);
  const auto find = [](FileSystem& f) { return f.Find(kRoot, "file-77777"); };
  EXPECT_EQ(again.Do(find).error, 0);
  EXPECT_LE(volume.reads, 10u);

  std::set<uint64_t> seen;
  for (uint64_t after = 0;;) {
    const auto some = again.Do([&](FileSystem& f) { return f.List(kRoot, after, 500); });
    ASSERT_EQ(some.error, 0);
    if (some.value.empty()) break;
    for (const Entry& entry : some.value) {
      seen.insert(entry.ino.value());
      const auto describe = [&](FileSystem& f) { return f.Describe(entry.ino); };
      ASSERT_EQ(again.Do(describe).value.links, 1u);
    }
    after = some.value.back().place;
  }
  EXPECT_EQ(seen.size(), size_t{kFiles});
  seen.clear();
  EXPECT_LT(mallinfo2().uordblks - before, 2 * kCacheBytes);

  for (int i = 0; i < kFiles; ++i) {
    const auto name = "file-" + std::to_string(i);
    const Ino ino = mount.Do([&](FileSystem& f) { return f.Find(kRoot, name); }).value.ino;
    const auto remove = [&](FileSystem& f) { return f.Remove(kRoot, name, false, kNow); };
    ASSERT_EQ(mount.Do(remove).error, 0);
    ASSERT_EQ(mount.Do([&](FileSystem& f) { return f.Forget(ino); }).error, 0);
    if (i % 1000 == 0) mount.Commit();
  }
  mount.Commit();
  const PageCensus census(volume);
  EXPECT_EQ(census.entries, 1u) << "the root folder";
}

TEST_F(FileSystemSize, AFileOfAHundredGigabytes) {
  const Ino file = Make(mount, "table").value.ino;
  const std::string block(8192, 'b');
  // Every other block, so that it has many extents; and one far behind them.
  constexpr uint64_t kBlocks = 20000;
  for (uint64_t i = 0; i < kBlocks; ++i) {
    const auto write = [&](FileSystem& f) { return f.Write(file, i * 16384, block, kNow); };
    ASSERT_EQ(mount.Do(write).error, 0);
    if (i % 100 == 0) mount.Commit();
  }
  const uint64_t last = 100 * kGigabyte - 8192;
  const auto write = [&](FileSystem& f) { return f.Write(file, last, block, kNow); };
  ASSERT_EQ(mount.Do(write).error, 0);
  mount.Commit();

  MountedPages again(volume, Options());
  ASSERT_EQ(again.Open().error, 0);
  volume.reads = 0;
  const auto read = [&](FileSystem& f) { return f.Read(file, last - 1, 100000); };
  EXPECT_EQ(again.Do(read).value, std::string(1, '\0') + block);
  EXPECT_LE(volume.reads, 5u);
  const auto data = [&](FileSystem& f) { return f.NextData(file, kGigabyte); };
  EXPECT_EQ(again.Do(data).value, last);

  // To be emptied takes no time, whatever the file had; its pages follow bit by bit.
  volume.log_bytes = volume.records = 0;
  Alteration empty;
  empty.size = 0;
  EXPECT_EQ(again.Do([&](FileSystem& f) { return f.Alter(file, empty, kNow); }).error, 0);
  again.Commit();
  EXPECT_LE(volume.records, 20000u);
  int parts = 0;
  for (bool has_more = true; has_more; ++parts) {
    has_more = again.Do([](FileSystem& f) { return f.Tidy(); }).value;
    volume.records = 0;
    again.Commit();
    EXPECT_LE(volume.records, 20000u);
  }
  EXPECT_GT(parts, 1);
  EXPECT_EQ(PageCensus(volume).extents, 0u);
}

TEST_F(FileSystemSize, ManyExtentsAreRemovedInSteps) {
  constexpr uint64_t kStride = 16384;
  const Ino file = Make(mount, "image").value.ino;
  for (uint64_t i = 0; i < 100; ++i) {
    const auto write = [&](FileSystem& f) { return f.Write(file, i * kStride, "ab", kNow); };
    ASSERT_EQ(mount.Do(write).error, 0);
  }
  mount.Commit();
  MountedPages cold(volume, {.max_extents_per_step = 10});
  ASSERT_EQ(cold.Open().error, 0);
  const auto expect_steps = [&](int steps, const auto& operation) {
    for (int step = 1; step <= steps; ++step) {
      EXPECT_EQ(cold.Do(operation).error, step < steps ? kHasMoreSteps : 0) << step;
      EXPECT_TRUE(cold.Commit());
    }
  };
  Alteration shorter;
  shorter.size = (50 * kStride) + 1;
  expect_steps(5, [&](FileSystem& f) { return f.Alter(file, shorter, kNow); });
  expect_steps(5, [&](FileSystem& f) { return f.Punch(file, 1, 49 * kStride, kNow); });

  std::string expected(*shorter.size, '\0');
  expected.front() = expected.back() = 'a';
  expected[(49 * kStride) + 1] = 'b';
  EXPECT_TRUE(cold.Do([&](FileSystem& f) { return f.Read(file, 0, kGigabyte); }).value == expected);
  EXPECT_EQ(PageCensus(volume).extents, 3u);
}

}  // namespace
}  // namespace hexad::compute::files
