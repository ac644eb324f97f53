// The file system's core, operation by operation, on a volume in memory.
#include "files/core/file_system.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>
#include <memory>
#include <set>
#include <string>

#include "tests/unit/compute/files/memory_pages.h"

namespace hexad::compute::files {
namespace {

using testing::HasSubstr;

constexpr FileTime kNow{1'000'000'000'000};

class FileSystemTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(mount.Open().error, 0) << mount.files.problem(); }

  Ino Make(Ino folder, const std::string& name, uint32_t mode = S_IFREG | 0644) {
    NewFile file;
    file.mode = mode;
    const auto made = mount.Do([&](FileSystem& f) { return f.Make(folder, name, file, kNow); });
    EXPECT_EQ(made.error, 0) << name;
    return made.value.ino;
  }
  int Write(Ino file, uint64_t offset, const std::string& bytes) {
    return mount.Do([&](FileSystem& f) { return f.Write(file, offset, bytes, kNow); }).error;
  }
  std::string Read(Ino file, uint64_t offset = 0, size_t size = 1 << 20) {
    return mount.Do([&](FileSystem& f) { return f.Read(file, offset, size); }).value;
  }
  Attributes Describe(Ino file) {
    return mount.Do([&](FileSystem& f) { return f.Describe(file); }).value;
  }
  int Remove(const std::string& name) {
    return mount.Do([&](FileSystem& f) { return f.Remove(kRoot, name, false, kNow); }).error;
  }
  int Resize(Ino file, uint64_t size) {
    Alteration alteration;
    alteration.size = size;
    return mount.Do([&](FileSystem& f) { return f.Alter(file, alteration, kNow); }).error;
  }

  MemoryPages volume;
  MountedPages mount{volume, {}};
};

TEST_F(FileSystemTest, KeepsAFileOverAMount) {
  const Ino folder = Make(kRoot, "data", S_IFDIR | 0700);
  const Ino file = Make(folder, "a");
  EXPECT_EQ(Write(file, 3, "hello"), 0);
  EXPECT_TRUE(mount.Commit());
  EXPECT_FALSE(mount.Commit());

  MountedPages again(volume, {});
  ASSERT_EQ(again.Open().error, 0);
  const auto found = again.Do([&](FileSystem& f) { return f.Find(folder, "a"); });
  EXPECT_EQ(found.error, 0);
  EXPECT_EQ(found.value.ino, file);
  EXPECT_EQ(found.value.size, 8u);
  const auto bytes = again.Do([&](FileSystem& f) { return f.Read(file, 0, 100); });
  EXPECT_EQ(bytes.value, std::string("\0\0\0hello", 8));
}

TEST_F(FileSystemTest, WhatWasCutOffReadsAsZerosWhenTheFileGrowsAgain) {
  const Ino file = Make(kRoot, "a");
  EXPECT_EQ(Write(file, 0, std::string(10000, 'x')), 0);
  EXPECT_EQ(Resize(file, 5000), 0);
  EXPECT_EQ(Resize(file, 9000), 0);
  EXPECT_EQ(Read(file), std::string(5000, 'x') + std::string(4000, '\0'));
  EXPECT_EQ(Describe(file).pages, 2u);
}

TEST_F(FileSystemTest, TellsNamesWithOneHashApart) {
  const std::string names[] = {"17071011", "5709379"};
  const Ino first = Make(kRoot, names[0]);
  const Ino second = Make(kRoot, names[1]);
  const auto find = [&](const std::string& name) {
    return mount.Do([&](FileSystem& f) { return f.Find(kRoot, name); });
  };
  EXPECT_EQ(find(names[0]).value.ino, first);
  EXPECT_EQ(find(names[1]).value.ino, second);
  const auto all = mount.Do([](FileSystem& f) { return f.List(kRoot, 0, 10); });
  ASSERT_EQ(all.value.size(), 2u);
  EXPECT_EQ(all.value[0].place + 1, all.value[1].place) << "or their hashes differ";
  EXPECT_EQ(Remove(names[0]), 0);
  EXPECT_EQ(find(names[0]).error, ENOENT);
  EXPECT_EQ(find(names[1]).value.ino, second);
}

// It would be empty once the file has left it.
TEST_F(FileSystemTest, AFolderDoesNotReplaceTheOneThatHoldsIt) {
  const Ino outer = Make(kRoot, "outer", S_IFDIR | 0700);
  const Ino inner = Make(outer, "inner", S_IFDIR | 0700);
  const auto rename = [&](FileSystem& f) {
    return f.Rename(outer, "inner", kRoot, "outer", Renaming::kReplace, kNow);
  };
  EXPECT_EQ(mount.Do(rename).error, ENOTEMPTY);
  EXPECT_EQ(mount.Do([&](FileSystem& f) { return f.Find(outer, "inner"); }).value.ino, inner);
}

TEST_F(FileSystemTest, AListingMeetsWhatStaysOnce) {
  std::multiset<std::string> expected;
  for (int i = 0; i < 300; ++i) {
    Make(kRoot, "stays-" + std::to_string(i));
    expected.insert("stays-" + std::to_string(i));
    Make(kRoot, "goes-" + std::to_string(i));
  }
  std::multiset<std::string> seen;
  uint64_t after = 0;
  for (int i = 0;; ++i) {
    const auto some = mount.Do([&](FileSystem& f) { return f.List(kRoot, after, 7); }).value;
    if (some.empty()) break;
    for (const Entry& entry : some) {
      EXPECT_GE(entry.place, 65536u);
      EXPECT_LE(entry.place, uint64_t{INT64_MAX});
      if (entry.name.starts_with("stays")) seen.insert(entry.name);
    }
    after = some.back().place;
    EXPECT_EQ(Remove("goes-" + std::to_string(i)), 0);
    Make(kRoot, "new-" + std::to_string(i));
  }
  EXPECT_EQ(seen, expected);
}

TEST_F(FileSystemTest, AFileWithoutANameLivesUntilItIsForgotten) {
  const Ino file = Make(kRoot, "a");
  EXPECT_EQ(Write(file, 0, "still here"), 0);
  EXPECT_EQ(Remove("a"), 0);
  while (mount.Do([](FileSystem& f) { return f.Tidy(); }).value) {
  }
  EXPECT_EQ(Read(file), "still here");
  mount.Commit();

  MountedPages again(volume, {});  // nobody has it open there
  ASSERT_EQ(again.Open().error, 0);
  while (again.Do([](FileSystem& f) { return f.Tidy(); }).value) {
  }
  EXPECT_EQ(again.Do([&](FileSystem& f) { return f.Describe(file); }).error, ENOENT);
  EXPECT_EQ(again.files.space().files, 1u);

  EXPECT_FALSE(mount.Do([&](FileSystem& f) { return f.Forget(file); }).value);
  EXPECT_EQ(mount.Do([&](FileSystem& f) { return f.Describe(file); }).error, ENOENT);
}

TEST(FileSystemFull, SaysSoAndWorksAgainOnceThereIsRoom) {
  MemoryPages volume;
  FileSystemOptions options;
  options.most_pages = 1000;
  MountedPages mount(volume, options);
  ASSERT_EQ(mount.Open().error, 0);
  const uint64_t free_pages = mount.files.space().free_pages;
  const std::string bytes(size_t{50} * 4096, 'b');
  const auto make = [&](const std::string& name) {
    return mount.Do([&](FileSystem& f) { return f.Make(kRoot, name, {}, kNow); });
  };
  const auto write = [&](Ino file) {
    return mount.Do([&](FileSystem& f) { return f.Write(file, 0, bytes, kNow); }).error;
  };
  int files = 0;
  while (write(make(std::to_string(files)).value.ino) == 0) ++files;
  EXPECT_GE(files, 14);
  EXPECT_LT(mount.files.space().free_pages, 50u);
  for (int i = 0; i <= files; ++i) {
    const std::string name = std::to_string(i);
    const Ino ino = mount.Do([&](FileSystem& f) { return f.Find(kRoot, name); }).value.ino;
    const auto remove = [&](FileSystem& f) { return f.Remove(kRoot, name, false, kNow); };
    EXPECT_EQ(mount.Do(remove).error, 0);
    EXPECT_FALSE(mount.Do([&](FileSystem& f) { return f.Forget(ino); }).value);
  }
  EXPECT_EQ(mount.files.space().free_pages, free_pages);
  EXPECT_EQ(write(make("again").value.ino), 0);
}

TEST(FileSystemVolume, SaysWhatItHoldsInstead) {
  const auto problem_with = [](const std::string& begin) {
    MemoryPages volume;
    volume.pages[PageNo(0)] = begin + std::string(4096 - begin.size(), '\0');
    MountedPages mount(volume, {});
    EXPECT_EQ(mount.Open().error, EINVAL);
    EXPECT_EQ(mount.Do([](FileSystem& f) { return f.List(kRoot, 0, 1); }).error, EIO);
    EXPECT_FALSE(mount.Commit());
    return mount.files.problem();
  };
  EXPECT_THAT(problem_with(std::string("SQLite format 3\0", 16)), HasSubstr("SQLite"));
  EXPECT_THAT(problem_with("something"), HasSubstr("something else"));
  EXPECT_THAT(problem_with(std::string("HEXADFS\0\7\0\0", 11)), HasSubstr("format 7"));
  EXPECT_THAT(problem_with(std::string("HEXADFS\0\1\0\0\0\0\x10\0\0", 16)), HasSubstr("damaged"));
}

TEST(FileSystemVolume, IsNotMadeByWhoOnlyReads) {
  MemoryPages volume;
  FileSystemOptions options;
  options.read_only = true;
  MountedPages reader(volume, options);
  EXPECT_EQ(reader.Open().error, EINVAL);
  EXPECT_THAT(reader.files.problem(), HasSubstr("empty"));

  MountedPages writer(volume, {});
  ASSERT_EQ(writer.Open().error, 0);
  writer.Commit();
  MountedPages again(volume, options);
  ASSERT_EQ(again.Open().error, 0);
  EXPECT_EQ(again.Do([](FileSystem& f) { return f.Make(kRoot, "a", {}, kNow); }).error, EROFS);
  EXPECT_EQ(again.Do([](FileSystem& f) { return f.Find(kRoot, "a"); }).error, ENOENT);
  EXPECT_FALSE(again.Do([](FileSystem& f) { return f.Tidy(); }).value);
}

// As a listing is, which tells what each of its files is like.
TEST(FileSystemCache, OperationsThatAreCalledTogetherFindTheirPagesHoweverSmallItIs) {
  MemoryPages volume;
  MountedPages writer(volume, {});
  ASSERT_EQ(writer.Open().error, 0);
  const NewFile made{.mode = S_IFREG | 0600, .target = {}};
  const auto make = [&](FileSystem& f) { return f.Make(kRoot, "a", made, kNow); };
  const Ino file = writer.Do(make).value.ino;
  const auto write = [&](FileSystem& f) { return f.Write(file, 0, "text", kNow); };
  ASSERT_EQ(writer.Do(write).error, 0);
  writer.Commit();

  FileSystemOptions options;
  options.cache_bytes = 0;
  MountedPages mount(volume, options);
  ASSERT_EQ(mount.Open().error, 0);
  const auto find_and_read = [](FileSystem& f) -> Answer<std::string> {
    const auto found = f.Find(kRoot, "a");
    if (!found.ok()) return {found.error, {}};
    return f.Read(found.value.ino, 0, 100);
  };
  EXPECT_EQ(mount.Do(find_and_read).value, "text");
  const uint64_t reads = volume.reads;
  EXPECT_EQ(mount.Do(find_and_read).value, "text");
  EXPECT_GT(volume.reads, reads) << "nothing stays";
}

// The page was read, and then changed and dropped, before the answer came.
TEST(PageStoreTest, AnAnswerThatComesLateIsNotTaken) {
  PageStore store(4096, 0);
  const auto bytes = [](char c) { return std::make_shared<const std::string>(4096, c); };
  store.Want(PageNo(7));
  const WantedPage old = store.TakeWanted().front();
  store.Put(PageNo(7), {bytes('n')}, true);
  Mtr mtr(4096);
  EXPECT_TRUE(store.TakeChanges(mtr));
  store.Trim();
  store.Give(old, *bytes('o'));
  EXPECT_EQ(*store.Find(PageNo(7))->bytes, *bytes('n')) << "nobody has ordered it yet";
  store.ChangesTaken();
  store.Trim();
  EXPECT_EQ(store.Find(PageNo(7)), nullptr);
  store.Give(old, *bytes('o'));
  EXPECT_EQ(store.Find(PageNo(7)), nullptr);
  store.Want(PageNo(7));
  store.Give(old, *bytes('o'));
  EXPECT_EQ(store.Find(PageNo(7)), nullptr);
  store.Give(store.TakeWanted().front(), *bytes('n'));
  EXPECT_EQ(*store.Find(PageNo(7))->bytes, *bytes('n'));
}

}  // namespace
}  // namespace hexad::compute::files
