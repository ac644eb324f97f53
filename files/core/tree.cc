#include "files/core/tree.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "files/core/tree_node.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::compute::files {
namespace {

constexpr uint32_t kFreeMagic = 0x45455246;  // "FREE", then the next one
constexpr uint32_t kNodesInRun = 32;
constexpr char kWrongKeys[] = "has keys that belong elsewhere";
constexpr size_t kReadAhead = 16;  // pages, of who walks through many keys

std::string ChildValue(PageNo page) {
  std::string value;
  AppendLe<uint32_t>(value, page.value());
  return value;
}

}  // namespace

const std::string* Tree::Next(const Steps& steps) {
  if (steps.empty()) return transaction_.ReadNode(transaction_.superblock.root);
  const std::string* parent = transaction_.ReadNode(steps.back().page);
  if (parent == nullptr) return nullptr;
  const NodeView above(*parent);
  const PageNo page(above.child(steps.back().at));
  const std::string* bytes = transaction_.ReadNode(page);
  if (bytes == nullptr) return nullptr;
  const NodeView node(*bytes);
  if (node.level() + 1 == above.level() && node.count() > 0) return bytes;
  transaction_.FailDamaged(page, "stands in a wrong place of the tree");
  return nullptr;
}

Tree::Steps Tree::StepsTo(std::string_view key) {
  Steps steps;
  steps.reserve(4);
  PageNo page = transaction_.superblock.root;
  for (;;) {
    const std::string* bytes = Next(steps);
    if (bytes == nullptr) return {};
    const NodeView node(*bytes);
    if (node.level() == 0) {
      steps.push_back({page, node.LowerBound(key)});
      return steps;
    }
    steps.push_back({page, node.ChildFor(key)});
    page = PageNo(node.child(steps.back().at));
  }
}

bool Tree::MoveOn(Steps& steps, bool forwards) {
  steps.pop_back();
  for (; !steps.empty(); steps.pop_back()) {
    const std::string* bytes = transaction_.ReadNode(steps.back().page);
    if (bytes == nullptr) return false;
    size_t& at = steps.back().at;
    if (forwards ? at + 1 >= NodeView(*bytes).count() : at == 0) continue;
    at += forwards ? 1 : -1;
    break;
  }
  while (!steps.empty()) {
    const NodeView above(*transaction_.ReadNode(steps.back().page));
    const std::string* bytes = Next(steps);
    if (bytes == nullptr) {
      const size_t last = std::min(above.count(), steps.back().at + kReadAhead);
      for (size_t i = steps.back().at + 1; forwards && i < last; ++i)
        transaction_.WantSoon(above.child(i));
      return false;
    }
    const NodeView node(*bytes);
    steps.push_back({PageNo(above.child(steps.back().at)), forwards ? 0 : node.count() - 1});
    if (node.level() == 0) return true;
  }
  return false;
}

std::optional<std::string_view> Tree::Find(std::string_view key) {
  const Steps steps = StepsTo(key);
  if (steps.empty()) return std::nullopt;
  const NodeView node(*transaction_.ReadNode(steps.back().page));
  const size_t at = steps.back().at;
  if (at == node.count() || node.key(at) != key) return std::nullopt;
  return node.value(at);
}

std::optional<Tree::Item> Tree::ItemAt(const Steps& steps) {
  const NodeView low(*transaction_.ReadNode(steps.back().page));
  const Item item{low.key(steps.back().at), low.value(steps.back().at)};
  for (size_t i = 0; i + 1 < steps.size(); ++i) {
    const NodeView node(*transaction_.ReadNode(steps[i].page));
    if (node.ChildFor(item.key) == steps[i].at) continue;
    transaction_.FailDamaged(steps.back().page, kWrongKeys);
    return std::nullopt;
  }
  return item;
}

std::optional<Tree::Item> Tree::FindFrom(std::string_view key) {
  Steps steps = StepsTo(key);
  if (steps.empty()) return std::nullopt;
  const bool is_behind =
      steps.back().at == NodeView(*transaction_.ReadNode(steps.back().page)).count();
  if (is_behind && !MoveOn(steps, true)) return std::nullopt;
  const auto item = ItemAt(steps);
  if (item.has_value() && item->key < key) transaction_.FailDamaged(steps.back().page, kWrongKeys);
  return transaction_.ok() ? item : std::nullopt;
}

std::optional<Tree::Item> Tree::FindUpTo(std::string_view key) {
  Steps steps = StepsTo(key);
  if (steps.empty()) return std::nullopt;
  const NodeView node(*transaction_.ReadNode(steps.back().page));
  size_t& at = steps.back().at;
  if (at == node.count() || node.key(at) != key) {
    if (at > 0) {
      --at;
    } else if (!MoveOn(steps, false)) {
      return std::nullopt;
    }
  }
  const auto item = ItemAt(steps);
  if (item.has_value() && item->key > key) transaction_.FailDamaged(steps.back().page, kWrongKeys);
  return transaction_.ok() ? item : std::nullopt;
}

void Tree::Put(std::string_view key, std::string_view value) {
  INVARIANT(key.size() <= kMostKeyBytes && value.size() <= kMostValueBytes);
  Steps steps = StepsTo(key);
  if (steps.empty()) return;
  const auto [low, at] = steps.back();
  const NodeView node(*transaction_.ReadNode(low));
  if (at < node.count() && node.key(at) == key) {
    const std::string_view old = node.value(at);
    if (old == value) return;
    const bool is_as_long = old.size() == value.size();
    std::string* page = transaction_.ChangeNode(low);
    if (is_as_long) return SetValue(*page, at, value);
    EraseEntries(*page, at, 1);
  }
  Insert(steps, key, value);
}

void Tree::Insert(Steps& steps, std::string_view key, std::string_view value) {
  const auto [low, at] = steps.back();
  std::string* page = transaction_.ChangeNode(low);
  if (page == nullptr) return;
  const NodeView node(*page);
  const bool fits =
      (at == 0 || node.key(at - 1) < key) && (at == node.count() || key < node.key(at));
  if (!fits) return transaction_.FailDamaged(low, kWrongKeys);
  if (!InsertEntry(*page, at, key, value)) Split(steps, key, value);
}

void Tree::Split(Steps& steps, std::string_view key, std::string_view value) {
  const PageNo right_page = NewNode(steps);
  const auto [left_page, at] = steps.back();
  std::string* right = transaction_.Renew(right_page, true);
  std::string* left = transaction_.ChangeNode(left_page);
  if (right == nullptr || left == nullptr) return;
  const NodeView node(*left);
  const size_t count = node.count();
  const unsigned level = node.level();
  MakeNode(*right, level);
  std::string first_key(key);
  if (at == count) {  // entries that come in their order fill their pages
    INVARIANT(InsertEntry(*right, 0, level > 0 ? "" : key, value));
  } else {
    size_t from = 0;
    for (size_t bytes = 0; from + 1 < count && bytes < node.used_bytes() / 2; ++from) {
      bytes += EntryBytes(node.key(from).size(), node.value(from).size());
    }
    first_key = node.key(from);
    for (size_t i = from; i < count; ++i) {
      const std::string_view moved = level > 0 && i == from ? "" : node.key(i);
      INVARIANT(InsertEntry(*right, i - from, moved, node.value(i)));
    }
    EraseEntries(*left, from, count - from);
    const bool goes_left = at <= from;
    INVARIANT(InsertEntry(goes_left ? *left : *right, goes_left ? at : at - from, key, value));
  }
  steps.pop_back();
  if (steps.empty()) return AddRoot(left_page, first_key, right_page);
  ++steps.back().at;
  Insert(steps, first_key, ChildValue(right_page));
}

void Tree::AddRoot(PageNo left, std::string_view key, PageNo right) {
  const PageNo root = NewNode({{left}, {right}});
  const std::string* below = transaction_.ReadNode(left);
  std::string* page = transaction_.Renew(root, true);
  if (page == nullptr || below == nullptr) return;
  const unsigned level = NodeView(*below).level() + 1;
  if (level == kMostLevels)
    return transaction_.FailDamaged(left, "has too many levels of the tree below it");
  MakeNode(*page, level);
  INVARIANT(InsertEntry(*page, 0, "", ChildValue(left)));
  INVARIANT(InsertEntry(*page, 1, key, ChildValue(right)));
  transaction_.superblock.root = root;
}

void Tree::Erase(std::string_view key) {
  Steps steps = StepsTo(key);
  if (steps.empty()) return;
  const auto [low, at] = steps.back();
  const NodeView node(*transaction_.ReadNode(low));
  if (at == node.count() || node.key(at) != key) {
    return transaction_.FailDamaged(low, "lacks an entry that others refer to");
  }
  EraseEntries(*transaction_.ChangeNode(low), at, 1);
  Shrink(steps);
}

void Tree::Shrink(Steps& steps) {
  while (steps.size() > 1) {
    const PageNo low = steps.back().page;
    const std::string* page = transaction_.ReadNode(low);
    if (page == nullptr) return;
    const NodeView node(*page);
    if (node.count() == 0) {
      FreeNode(low);
      EraseChild(steps[steps.size() - 2]);
    } else if (node.used_bytes() >= NodeCapacity(page->size()) / 4 || !JoinNeighbour(steps)) {
      return;
    }
    steps.pop_back();
  }
  LowerRoot();
}

// False: there is none with enough room, or the transaction has failed.
bool Tree::JoinNeighbour(const Steps& steps) {
  const Step parent = steps[steps.size() - 2];
  const std::string* above = transaction_.ReadNode(parent.page);
  if (above == nullptr || NodeView(*above).count() < 2) return false;
  const size_t left_at = parent.at == 0 ? 0 : parent.at - 1;
  const NodeView node_above(*above);
  const PageNo left_page(node_above.child(left_at));
  const PageNo right_page(node_above.child(left_at + 1));
  const std::string between(node_above.key(left_at + 1));
  const std::string* left_bytes = Next({{parent.page, left_at}});
  const std::string* right_bytes = Next({{parent.page, left_at + 1}});
  if (left_bytes == nullptr || right_bytes == nullptr) return false;
  const NodeView left(*left_bytes);
  const NodeView right(*right_bytes);
  const size_t capacity = NodeCapacity(transaction_.page_size());
  if (left.used_bytes() + right.used_bytes() > capacity / 4 * 3) return false;
  const std::string_view first = right.level() > 0 ? between : right.key(0);
  if (left_page == right_page || left.key(left.count() - 1) >= first) {
    transaction_.FailDamaged(right_page, kWrongKeys);
    return false;
  }
  std::string* joined = transaction_.ChangeNode(left_page);
  const size_t count = NodeView(*joined).count();
  for (size_t i = 0; i < right.count(); ++i) {
    INVARIANT(InsertEntry(*joined, count + i, i == 0 ? first : right.key(i), right.value(i)));
  }
  FreeNode(right_page);
  EraseChild({parent.page, left_at + 1});
  return true;
}

void Tree::EraseChild(const Step& parent) {
  std::string* page = transaction_.ChangeNode(parent.page);
  if (page == nullptr) return;
  EraseEntries(*page, parent.at, 1);
  const NodeView node(*page);
  if (parent.at > 0 || node.count() == 0) return;
  const PageNo first(node.child(0));  // whose key is empty from now on
  EraseEntries(*page, 0, 1);
  INVARIANT(InsertEntry(*page, 0, "", ChildValue(first)));
}

void Tree::LowerRoot() {
  for (;;) {
    const PageNo root = transaction_.superblock.root;
    const std::string* bytes = transaction_.ReadNode(root);
    if (bytes == nullptr) return;
    const NodeView node(*bytes);
    if (node.level() == 0 || node.count() > 1) return;
    if (node.count() == 0) return MakeNode(*transaction_.ChangeNode(root), 0);
    const PageNo child(node.child(0));
    if (Next({{root}}) == nullptr) return;
    FreeNode(root);
    transaction_.superblock.root = child;
  }
}

void Tree::Make() {
  const PageNo root = NewNode({});
  std::string* page = transaction_.Renew(root, true);
  if (page == nullptr) return;
  MakeNode(*page, 0);
  transaction_.superblock.root = root;
}

PageNo Tree::NewNode(const Steps& in_use) {
  Superblock& superblock = transaction_.superblock;
  PageNo page = superblock.free_nodes;
  if (page != PageNo(0)) {
    const std::string* bytes = transaction_.Read(page);
    if (bytes == nullptr) return PageNo(0);
    if (LoadLe<uint32_t>(bytes->data()) != kFreeMagic) {
      transaction_.FailDamaged(page, "is in use, and stands in the list of the tree's free pages");
      return PageNo(0);
    }
    superblock.free_nodes = PageNo(LoadLe<uint32_t>(bytes->data() + sizeof(kFreeMagic)));
  } else {
    if (superblock.next_node == superblock.nodes_end) {
      if (superblock.end > UINT32_MAX - kNodesInRun) transaction_.Fail(ENOSPC);
      if (!transaction_.Use(kNodesInRun)) return PageNo(0);
      superblock.next_node = superblock.end;
      superblock.end += kNodesInRun;
      superblock.nodes_end = superblock.end;
    }
    page = PageNo(superblock.next_node++);
  }
  const bool is_taken = std::ranges::any_of(in_use, [&](const Step& s) { return s.page == page; });
  if (!is_taken) return page;
  transaction_.FailDamaged(page, "is in use, and counts as free");
  return PageNo(0);
}

void Tree::FreeNode(PageNo page) {
  std::string* bytes = transaction_.Renew(page);
  if (bytes == nullptr) return;
  StoreLe(bytes->data(), kFreeMagic);
  StoreLe(bytes->data() + sizeof(kFreeMagic), transaction_.superblock.free_nodes.value());
  transaction_.superblock.free_nodes = page;
}

}  // namespace hexad::compute::files
