// The file system's tree against a sorted map: entries of all sizes come and go, until the tree has
// grown some levels high, and has shrunk to one page again.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <string>

#include "files/core/tree.h"
#include "files/core/tree_node.h"
#include "quorum/base/prng.h"

namespace hexad::compute::files {
namespace {

constexpr uint32_t kPageSize = 4096;

class Trees {
 public:
  Trees() {
    store.Want(PageNo(0));
    store.Give(store.TakeWanted().front(), std::string(kPageSize, '\0'));
    superblock.end = superblock.used_pages = 1;
    Do([](Tree& tree) { tree.Make(); });
  }

  template <class Change>
  void Do(Change change) {
    Transaction transaction(store, superblock, 1 << 20);
    Tree tree(transaction);
    change(tree);
    RC_ASSERT(transaction.error() == 0);
    transaction.Commit();
    superblock = transaction.superblock;
  }
  void Put(const std::string& key, const std::string& value) {
    Do([&](Tree& tree) { tree.Put(key, value); });
    twin[key] = value;
  }
  void Erase(const std::string& key) {
    Do([&](Tree& tree) { tree.Erase(key); });
    twin.erase(key);
  }
  // Both ways through all of it.
  void Compare() {
    Do([&](Tree& tree) {
      std::string key;
      for (const auto& [expected, value] : twin) {
        const auto item = tree.FindFrom(key);
        RC_ASSERT(item.has_value());
        RC_ASSERT(item->key == expected);
        RC_ASSERT(item->value == value);
        key = expected + '\0';
      }
      RC_ASSERT(!tree.FindFrom(key).has_value());
      for (auto entry = twin.rbegin(); entry != twin.rend(); ++entry) {
        const auto item = tree.FindUpTo(key);
        RC_ASSERT(item.has_value());
        RC_ASSERT(item->key == entry->first);
        key = entry->first.substr(0, entry->first.size() - 1);  // just before it, or farther
        if (std::next(entry) != twin.rend()) key = std::max(key, std::next(entry)->first);
      }
    });
  }
  unsigned Levels() {
    unsigned levels = 0;
    Do([&](Tree& tree) {
      levels =
          NodeView(*tree.transaction().ReadNode(tree.transaction().superblock.root)).level() + 1;
    });
    return levels;
  }

  PageStore store{kPageSize, 1 << 30};
  Superblock superblock;
  std::map<std::string, std::string> twin;
};

std::string AnyKey(Prng& random, uint64_t keys) {
  std::string key = std::to_string(random.Below(keys));
  return key + std::string(random.Below(kMostKeyBytes - key.size()), 'k');
}

RC_GTEST_PROP(FileTree, IsASortedMap, (uint64_t seed)) {
  Prng random(seed);
  Trees trees;
  const uint64_t keys = 1 + random.Below(3000);
  const size_t most = random.OneIn(3) ? kMostValueBytes : 30;
  for (const uint64_t puts : {9, 5, 1, 9, 3}) {  // of ten changes
    for (int i = 0; i < 1500; ++i) {
      const std::string key = AnyKey(random, keys);
      if (random.Below(10) < puts) {
        trees.Put(key, std::string(random.Below(most + 1), static_cast<char>('a' + i % 26)));
      } else {
        const auto victim = trees.twin.lower_bound(key);
        if (victim != trees.twin.end()) trees.Erase(std::string(victim->first));
      }
    }
    trees.Compare();
  }
}

// Long ones, so that few of them have a page above them.
std::string KeyOf(int number) { return std::string(20, 'k') + std::to_string(1'000'000 + number); }

TEST(FileTree, FillsItsPagesWithEntriesThatComeInOrder) {
  Trees trees;
  constexpr int kEntries = 10000;
  const std::string value(200, 'v');
  for (int i = 0; i < kEntries; ++i) trees.Put(KeyOf(i), value);
  EXPECT_EQ(trees.Levels(), 3u);
  const size_t in_page = NodeCapacity(kPageSize) / EntryBytes(KeyOf(0).size(), value.size());
  EXPECT_LE(trees.superblock.end, kEntries / in_page * 21 / 20);
  trees.Compare();
}

TEST(FileTree, ShrinksToOnePageAndUsesThePagesAgain) {
  Trees trees;
  constexpr int kEntries = 5000;
  uint32_t end = 0;
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < kEntries; ++i) {
      trees.Put(KeyOf(i * 7919 % kEntries), std::string(200, 'v'));
    }
    EXPECT_EQ(trees.Levels(), 3u);
    if (round == 0) end = trees.superblock.end;
    for (int i = 0; i < kEntries; ++i) trees.Erase(KeyOf(i * 6007 % kEntries));
    EXPECT_EQ(trees.Levels(), 1u);
    EXPECT_TRUE(trees.twin.empty());
  }
  EXPECT_EQ(trees.superblock.end, end);
}

}  // namespace
}  // namespace hexad::compute::files
