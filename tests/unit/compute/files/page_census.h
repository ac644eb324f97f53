// Counts who uses which page of a file system's volume: each page is used once, and none is lost.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>

#include "files/core/inodes.h"
#include "files/core/key.h"
#include "files/core/superblock.h"
#include "files/core/tree_node.h"
#include "quorum/base/bytes.h"
#include "tests/unit/compute/files/memory_pages.h"

namespace hexad::compute::files {

class PageCensus {
 public:
  explicit PageCensus(MemoryPages& volume) : volume_(volume) {
    EXPECT_EQ(ReadSuperblock(volume.Read(PageNo(0)), superblock_), "");
    Use(0, 1, "the superblock");
    CountNode(superblock_.root, "", nullptr);
    for (PageNo page = superblock_.free_nodes; page != PageNo(0);) {
      Use(page.value(), 1, "a free page of the tree");
      page = PageNo(LoadLe<uint32_t>(volume.Read(page).data() + 4));
    }
    Use(superblock_.next_node, superblock_.nodes_end - superblock_.next_node, "the tree's run");
    EXPECT_EQ(superblock_.used_pages, users_.size());
    for (const auto& [end, count] : free_) Use(end - count, count, "nobody");
    EXPECT_EQ(users_.size(), superblock_.end) << "some pages are lost";
    for (const auto& body : bodies_) {
      EXPECT_TRUE(owned_.contains(body)) << "extents of nobody: " << body.first;
    }
  }

  size_t nodes = 0;
  size_t entries = 0;
  size_t extents = 0;

 private:
  void Use(uint32_t first, uint32_t count, const std::string& user) {
    for (uint32_t page = first; page < first + count; ++page) {
      const auto [known, is_new] = users_.try_emplace(page, user);
      EXPECT_TRUE(is_new) << "page " << page << " is used by " << known->second << " and " << user;
    }
  }
  void CountNode(PageNo page, const std::string& from, const std::string* end) {
    ++nodes;
    Use(page.value(), 1, "the tree");
    const std::string bytes = volume_.Read(page);
    ASSERT_TRUE(IsSoundNode(bytes)) << "page " << page;
    const NodeView node(bytes);
    for (size_t i = 0; i < node.count(); ++i) {
      const std::string key(node.key(i));
      if (node.level() == 0) {
        EXPECT_GE(key, from);
        EXPECT_TRUE(end == nullptr || key < *end);
        CountEntry(key, node.value(i));
        continue;
      }
      const bool is_last = i + 1 == node.count();
      const std::string next(is_last ? "" : node.key(i + 1));
      CountNode(PageNo(node.child(i)), i == 0 ? from : key, is_last ? end : &next);
    }
  }
  void CountEntry(std::string_view key, std::string_view value) {
    ++entries;
    const auto number = [&](size_t at, size_t size) {
      uint64_t sum = 0;
      for (const char c : key.substr(at, size)) sum = sum << 8 | static_cast<uint8_t>(c);
      return sum;
    };
    const uint64_t ino = number(0, 8);
    switch (static_cast<KeyKind>(key[8])) {
      case KeyKind::kInode:
        owned_.insert({ino, LoadLe<uint32_t>(value.data() + 52)});
        break;
      case KeyKind::kExtent:
        ++extents;
        bodies_.insert({ino, number(9, 4)});
        Use(LoadLe<uint32_t>(value.data()), LoadLe<uint32_t>(value.data() + 4),
            "file " + std::to_string(ino));
        break;
      case KeyKind::kFreePages:
        free_[static_cast<uint32_t>(number(9, 4))] = LoadLe<uint32_t>(value.data());
        break;
      case KeyKind::kGivenUp:
        owned_.insert({number(9, 8), number(17, 4)});
        break;
      default:
        break;
    }
  }

  MemoryPages& volume_;
  Superblock superblock_;
  std::map<uint32_t, std::string> users_;
  std::map<uint32_t, uint32_t> free_;               // end, count
  std::set<std::pair<uint64_t, uint64_t>> bodies_;  // that have extents: inode, body
  std::set<std::pair<uint64_t, uint64_t>> owned_;
};

}  // namespace hexad::compute::files
