// What a mount accepts while the nodes' disks fill up.
#include <gmock/gmock.h>

#include <cerrno>

#include "tests/unit/compute/files/mounted_fixture.h"

namespace hexad::compute::files {
namespace {

class MountSpaceTest : public MountedFilesTest {
 protected:
  static constexpr uint64_t kLarge = 2 << 20;
  static constexpr uint64_t kReserve = 128 << 20;

  MountSpaceTest() {
    EXPECT_EQ(Make("large"), 0);
    EXPECT_EQ(Write("large", "x", kLarge - 1), 0);
    Sync(0);
  }
  void Report(uint64_t free_bytes, uint64_t unacknowledged = 0) {
    volume_->SetFreeSpace({quorum::DiskSpace{free_bytes, kReserve}.headroom(), unacknowledged});
    files_->Tick(files_->Now());
  }
  template <class Change>
  std::optional<int> OnLarge(Change change) {
    return Do([change](MountState& state) {
      return change(state.files, state.files.Find(kRoot, "large").value.ino);
    });
  }
};

TEST_F(MountSpaceTest, LowSpaceStopsOnlyTheGrowthOfLargeFiles) {
  Report(kReserve);
  EXPECT_EQ(Write("large", "x", kLarge), ENOSPC);
  EXPECT_EQ(OnLarge([](FileSystem& f, Ino file) { return f.Reserve(file, 2 * kLarge, kNow); }),
            ENOSPC);
  EXPECT_EQ(Write("large", "x"), 0);
  EXPECT_EQ(Make("wal"), 0);
  EXPECT_EQ(Write("wal", "x", 16 << 20), 0);
  Report(2 * kReserve);
  EXPECT_EQ(Write("large", "x", kLarge), 0);
}

TEST_F(MountSpaceTest, ABranchStopsGrowingBeforeSnapshotsOrOtherVolumesGiveWay) {
  const quorum::DiskSpace disk{kReserve * 9 / 4, kReserve};
  EXPECT_FALSE(disk.is_scarce());
  Report(disk.free_bytes);
  EXPECT_EQ(Write("large", "x", kLarge), 0);
  Sync(0);
  volume_->SetFreeSpace({disk.headroom().ForBranch()});
  files_->Tick(files_->Now());
  EXPECT_EQ(Write("large", "x", kLarge + 1), ENOSPC);
}

TEST_F(MountSpaceTest, PreallocatedSpaceIsKeptUntilItIsWrittenOrCutOff) {
  constexpr uint64_t kLeft = 500'000;
  Report(kReserve + kLeft);
  EXPECT_EQ(Write("large", std::string(kLeft, '\0'), kLarge), 0);
  EXPECT_EQ(Write("large", std::string(kLeft, 'x')), 0);
  EXPECT_EQ(Write("large", "x", kLarge + kLeft), ENOSPC);
  EXPECT_EQ(Write("large", std::string(kLeft, 'x'), kLarge), 0);
  Sync(1);
  Report(kReserve + kLeft);  // they were compressed
  EXPECT_EQ(OnLarge([](FileSystem& f, Ino file) { return f.Reserve(file, 2 * kLarge, kNow); }), 0);
  EXPECT_EQ(Write("large", "x", 2 * kLarge), ENOSPC);
  Alteration truncate;
  truncate.size = kLarge;
  EXPECT_EQ(OnLarge([&](FileSystem& f, Ino file) { return f.Alter(file, truncate, kNow); }), 0);
  Sync(2);
  Report(kReserve + kLeft);
  EXPECT_EQ(Write("large", "x", kLarge), 0);
}

TEST_F(MountSpaceTest, FullDisksAcceptDeletionsAndSyncs) {
  Report(kReserve / 2);
  EXPECT_EQ(Write("large", "x"), ENOSPC);
  EXPECT_EQ(Make("new"), ENOSPC);
  Alteration truncate;
  truncate.size = 1;
  EXPECT_EQ(OnLarge([](FileSystem& f, Ino file) { return f.Punch(file, 0, kLarge, kNow); }), 0);
  EXPECT_EQ(OnLarge([&](FileSystem& f, Ino file) { return f.Alter(file, truncate, kNow); }), 0);
  EXPECT_EQ(OnLarge([](FileSystem& f, Ino) { return f.Remove(kRoot, "large", false, kNow); }), 0);
  Sync(1);
  EXPECT_EQ(answers_.back(), Answered(1, 0));
}

TEST_F(MountSpaceTest, UsingTheReserveLeavesSpaceForDeletions) {
  MountOptions options;
  options.use_reserve = true;
  Mount(options);
  Report(kReserve / 2);
  EXPECT_EQ(Write("large", "x", kLarge), 0);
  Report(quorum::LogReserve(kReserve) + (1 << 20));
  EXPECT_EQ(Write("large", "x"), ENOSPC);
}

TEST_F(MountSpaceTest, AWriteWaitsUntilTheNodesHaveReportedOnBufferedOnes) {
  constexpr uint64_t kLeft = 100'000;
  const auto size = [&] {
    uint64_t bytes = 0;
    files_->Read([](MountState& state) { return state.files.Find(kRoot, "large"); },
                 [&](const Answer<Attributes>& found) { bytes = found.value.size; });
    return bytes;
  };
  Report(kReserve + kLeft);
  EXPECT_EQ(Write("large", std::string(kLeft, 'x')), 0);
  EXPECT_EQ(Write("large", "x", kLarge), std::nullopt);
  Report(kReserve + kLeft);  // flushes
  Report(kReserve + kLeft, /*unacknowledged=*/kLeft);
  EXPECT_EQ(size(), kLarge);
  Report(kReserve + kLeft / 2);  // they were compressed
  EXPECT_EQ(size(), kLarge + 1);
}

struct PartialWrite {
  WritePart part;
  Answer<Done> operator()(MountState& state) const {
    return state.files.Write(part.file, part.offset, std::string(part.size, 'x'), FileTime(1));
  }
};

TEST_F(MountSpaceTest, AWriteMustItselfFit) {
  const Ino file(kRoot.value() + 1);
  Report(kReserve / 2 + 100'000);
  EXPECT_EQ(Do(PartialWrite{{.thread = 1, .file = file, .size = 65'536, .calls = 1}}), ENOSPC);
  EXPECT_EQ(Do(PartialWrite{{.thread = 1, .file = file, .size = 8192, .calls = 2}}), 0);
}

TEST_F(MountSpaceTest, DoesNotTearAWrite) {
  const Ino file(kRoot.value() + 1);
  EXPECT_EQ(Do(PartialWrite{{.thread = 1, .file = file, .offset = 4000, .size = 96, .calls = 1}}),
            0);
  Report(0);
  EXPECT_EQ(Do(PartialWrite{{.thread = 1, .file = file, .offset = 4096, .size = 4096, .calls = 1}}),
            0);
  EXPECT_EQ(Do(PartialWrite{{.thread = 1, .file = file, .size = 4096, .calls = 2}}), ENOSPC);
}

TEST_F(MountSpaceTest, WriteBackLeavesSpaceForDeletions) {
  const PartialWrite write_back{
      {.file = Ino(kRoot.value() + 1), .size = 4096, .kind = WritePart::Kind::kMapped}};
  Report(kReserve);
  EXPECT_EQ(Do(write_back), 0);
  Report(kReserve / 2);
  EXPECT_EQ(Do(write_back), ENOSPC);
}

}  // namespace
}  // namespace hexad::compute::files
