// One page of a tree: a header, the offsets of its cells in key order, and the cells.
//
// Cells stay where they are, so that a change costs little log. The gaps between them are zeroed,
// because clones and backups get whole pages. No page, however damaged, makes these functions read or
// write outside it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "compute/dynamodb/tree/pager.h"

namespace hexad::dynamodb {

inline constexpr size_t kNodeCountsAt = 4;  // two u64, which only a root uses
inline constexpr size_t kTreeNodeHeaderBytes = 20;
inline constexpr size_t kNodeCapacity = kTablePageBytes - kTreeNodeHeaderBytes;
// So that both halves of any split fit.
inline constexpr size_t kMaxCellBytes = kNodeCapacity / 3;
// A node with more is split, and two with more together are not merged.
inline constexpr size_t kMostAfterRewrite = kNodeCapacity * 3 / 4;

enum class NodeKind : uint8_t { kLeaf = 1, kInner = 2 };

struct Cell {
  std::string_view key;
  std::string_view value;  // in an inner node, the child's page
  bool is_large = false;   // `value` is a length and a list of pages

  // With its two lengths and its offset.
  size_t bytes() const { return key.size() + value.size() + 6; }
};

class Node {
 public:
  explicit Node(const std::string& page) : page_(&page) {}

  bool IsValid() const;
  NodeKind kind() const { return static_cast<NodeKind>(page_->front()); }
  bool is_leaf() const { return kind() == NodeKind::kLeaf; }
  size_t size() const;
  Cell At(size_t index) const;
  PageId ChildAt(size_t index) const;
  // In a leaf, the first cell that is not below `key`. Otherwise the child that would hold it; the
  // first child's key does not count.
  size_t Find(std::string_view key) const;
  std::vector<Cell> Cells() const;

 private:
  const std::string* page_;
};

struct TreeStep {
  PageId page;
  Node node;
  size_t index;

  bool IsAt(std::string_view key) const { return index < node.size() && node.At(index).key == key; }
};
using TreeSteps = std::vector<TreeStep>;  // from the root

// The root has depth 0.
absl::StatusOr<Node> ReadNode(Pager& pager, PageId page, size_t depth);
size_t BytesOf(std::span<const Cell> cells);

// REQUIRES: they fit, and are not views of `page`. Keeps the counts.
void WriteNode(std::string& page, NodeKind kind, std::span<const Cell> cells);
// False if no gap is large enough.
bool InsertCell(std::string& page, size_t index, const Cell& cell);
// False if it is larger than the present one.
bool ReplaceCell(std::string& page, size_t index, const Cell& cell);
void EraseCell(std::string& page, size_t index);
void TruncateNode(std::string& page, size_t size);

}  // namespace hexad::dynamodb
