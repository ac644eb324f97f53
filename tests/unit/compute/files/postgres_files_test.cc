#include "files/mount/postgres_files.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/compute/files/memory_pages.h"
#include "tests/unit/compute/files/mounted_fixture.h"

namespace hexad::compute::files {
namespace {

class WalPagesTest : public MountedFilesTest {
 protected:
  static constexpr size_t kWalPage = 8192;
  static constexpr size_t kPages = 41;
  static constexpr char kSegment[] = "00000001000000000000000A";

  // As PostgreSQL does: each page is first written half full.
  std::string Append(const std::string& name) {
    EXPECT_EQ(Make(name), 0);
    std::string all;
    for (size_t page = 0; page < kPages; ++page) {
      std::string bytes(kWalPage / 2, static_cast<char>('a' + page));
      WriteAt(name, all.size(), bytes + std::string(kWalPage / 2, '\0'));
      bytes.resize(kWalPage, '-');
      WriteAt(name, all.size(), bytes);
      all += bytes;
    }
    return all;
  }
  void WriteAt(const std::string& name, uint64_t offset, const std::string& bytes) {
    const auto write = [=](MountState& state) {
      const WritePart part{
          .file = state.files.Find(kRoot, name).value.ino, .offset = offset, .size = bytes.size()};
      const Answer<Done> written = state.files.Write(part.file, offset, bytes, kNow);
      DiscardFinishedWal(state.files, name, part);
      return written;
    };
    EXPECT_EQ(Do(write), 0);
  }
  size_t DiscardedBytes() {
    EXPECT_EQ(Do([](MountState& /*state*/) { return Answer<Done>(); }), 0);
    return volume_->discarded * volume_->page_size();
  }
};

TEST_F(WalPagesTest, AllButTheLastPageLeaveTheCachesOnceTheyAreDurable) {
  const std::string written = Append(kSegment);
  EXPECT_EQ(DiscardedBytes(), 0U);
  Sync(1);
  EXPECT_EQ(DiscardedBytes(), (kPages - 1) * kWalPage);
  EXPECT_EQ(Read(kSegment), written);
}

TEST_F(WalPagesTest, APageThatChangesAgainStays) {
  std::string written = Append(kSegment);
  EXPECT_EQ(Write(kSegment, std::string(kWalPage, 'x')), 0);
  Sync(1);
  EXPECT_EQ(DiscardedBytes(), (kPages - 2) * kWalPage);
  EXPECT_EQ(Read(kSegment), written.replace(0, kWalPage, kWalPage, 'x'));
}

TEST_F(WalPagesTest, ALargerPageStaysUntilAllOfItIsFinished) {
  MemoryPages volume{.page_size = 2 * kWalPage};
  MountedPages mounted(volume, {});
  ASSERT_TRUE(mounted.Open().ok());
  FileSystem& files = mounted.files;
  const Ino file =
      files.Make(kRoot, kSegment, {.mode = S_IFREG | 0644, .target = {}}, kNow).value.ino;
  size_t discarded = 0;
  for (size_t page = 0; page < 4 * kPages; ++page) {
    const WritePart part{.file = file, .offset = page * kWalPage, .size = kWalPage};
    for (const char filler : {'a', 'b'}) {
      ASSERT_EQ(files.Write(file, part.offset, std::string(kWalPage, filler), kNow).error, 0);
      DiscardFinishedWal(files, kSegment, part);
      ASSERT_TRUE(mounted.Commit());
      discarded += files.Trim().discarded.size();
    }
  }
  EXPECT_EQ(discarded, 64U) << "two batches";
}

TEST_F(WalPagesTest, OtherFilesStayCached) {
  Append("16384");
  Append("pg_internal.init.1234567");
  Sync(1);
  EXPECT_EQ(DiscardedBytes(), 0U);
}

}  // namespace
}  // namespace hexad::compute::files
