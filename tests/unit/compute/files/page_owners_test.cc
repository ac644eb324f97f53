#include "files/core/page_owners.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "files/core/file_system.h"
#include "tests/unit/compute/files/memory_pages.h"

namespace hexad::compute::files {
namespace {

class PageOwnersTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(mount_.Open().error, 0);
    const Ino directory = Make(Make(kRoot, "a", S_IFDIR), "b", S_IFDIR);
    for (int i = 0; i < 500; ++i) {  // several pages of the tree
      const Ino file = Make(directory, "f" + std::to_string(i), S_IFREG);
      const std::string bytes = std::string(4096, 'x') + "mark " + std::to_string(i);
      const auto write = [&](FileSystem& f) { return f.Write(file, 8192, bytes, FileTime(1)); };
      ASSERT_EQ(mount_.Do(write).error, 0);
    }
    mount_.Commit();
  }

  Ino Make(Ino directory, const std::string& name, uint32_t type) {
    NewFile file;
    file.mode = type | 0700;
    return mount_.Do([&](FileSystem& f) { return f.Make(directory, name, file, FileTime(1)); })
        .value.ino;
  }
  PageNo PageWith(const std::string& text) {
    const auto starts = [&](const auto& entry) { return entry.second.starts_with(text); };
    return std::ranges::find_if(volume_.pages, starts)->first;
  }
  std::optional<PageOwners> Find(const std::set<PageNo>& lost) {
    return FindPageOwners(lost, [&](PageNo page) {
      return lost.contains(page) ? std::nullopt : std::optional(volume_.Read(page));
    });
  }

  MemoryPages volume_;
  MountedPages mount_{volume_, {}};
};

TEST_F(PageOwnersTest, NamesTheFileAndOffset) {
  const PageNo page = PageWith("mark 499");
  const PageOwners owners = Find({page, PageNo(1 << 20)}).value();
  ASSERT_EQ(owners.files.size(), 1U);
  EXPECT_EQ(owners.files.at(page).path, "/a/b/f499");
  EXPECT_EQ(owners.files.at(page).offset, 12288U);
  EXPECT_FALSE(owners.unreadable_node.has_value());
}

TEST_F(PageOwnersTest, NamesALostPageOfTheTree) {
  Superblock superblock;
  ASSERT_EQ(ReadSuperblock(volume_.Read(PageNo(0)), superblock), "");
  EXPECT_EQ(Find({superblock.root}).value().unreadable_node, superblock.root);
  EXPECT_FALSE(Find({PageNo(0)}).has_value());
}

TEST_F(PageOwnersTest, EndsOnATreeWithAnyOnePageZeroed) {
  const PageNo marked = PageWith("mark 499");
  int found = 0;
  for (auto& [number, bytes] : volume_.pages) {
    if (number == PageNo(0) || bytes.starts_with("xxxx") || bytes.starts_with("mark")) continue;
    const std::string saved = std::exchange(bytes, std::string(4096, '\0'));
    found += static_cast<int>(Find({marked}).value().files.size());
    bytes = saved;
  }
  EXPECT_LT(found, 5);
}

}  // namespace
}  // namespace hexad::compute::files
