// Clones and backups get whole pages, so a page must keep nothing of a deleted or truncated file.
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <algorithm>
#include <string>

#include "tests/unit/compute/files/memory_pages.h"

namespace hexad::compute::files {
namespace {

TEST(FileErasure, NoPageKeepsDeletedBytesOrNames) {
  MemoryPages volume;
  MountedPages mount(volume, {});
  ASSERT_EQ(mount.Open().error, 0);
  const auto run = [&](auto operation) {
    const auto answer = mount.Do(operation);
    EXPECT_EQ(answer.error, 0);
    return answer.value;
  };
  const auto is_stored = [&](const std::string& text) {
    mount.Commit();
    return std::ranges::any_of(volume.pages, [&](const auto& page) {
      return page.second.find(text) != std::string::npos;
    });
  };
  const FileTime now(1);
  NewFile made;
  made.mode = S_IFREG | 0600;
  const auto make = [&](const std::string& name, const std::string& bytes) {
    const Ino ino = run([&](FileSystem& f) { return f.Make(kRoot, name, made, now); }).ino;
    run([&](FileSystem& f) { return f.Write(ino, 0, bytes, now); });
    return ino;
  };
  for (int i = 0; i < 300; ++i) {  // enough to split nodes
    make("kept" + std::to_string(i), "kept");
    make("secret" + std::to_string(i), std::string(5000, 's'));
  }
  const Ino cut = make("cut", "kept" + std::string(9000, 't'));
  ASSERT_TRUE(is_stored("secret") && is_stored("ssssssss") && is_stored("tttttttt"));

  Alteration shorter;
  shorter.size = 4;
  run([&](FileSystem& f) { return f.Alter(cut, shorter, now); });
  EXPECT_FALSE(is_stored("tttttttt"));
  for (int i = 0; i < 300; ++i) {
    const std::string name = "secret" + std::to_string(i);
    const Ino ino = run([&](FileSystem& f) { return f.Find(kRoot, name); }).ino;
    run([&](FileSystem& f) { return f.Remove(kRoot, name, /*is_folder=*/false, now); });
    run([&](FileSystem& f) { return f.Forget(ino); });
  }
  EXPECT_FALSE(is_stored("ssssssss"));
  EXPECT_FALSE(is_stored("secret"));
}

}  // namespace
}  // namespace hexad::compute::files
