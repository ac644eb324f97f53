#include "compute/dynamodb/tree/merge.h"

#include <algorithm>

#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

// Appends the next child's cells to this one. False if there is none, or too little room.
absl::StatusOr<bool> MergeChildren(Pager& pager, PageId root, const TreeStep& parent,
                                   size_t left_index) {
  if (left_index + 1 >= parent.node.size()) return false;
  const PageId left_page = parent.node.ChildAt(left_index);
  const PageId right_page = parent.node.ChildAt(left_index + 1);
  ASSIGN_OR_RETURN(const Node left, ReadNode(pager, left_page, 1));
  ASSIGN_OR_RETURN(const Node right, ReadNode(pager, right_page, 1));
  const auto is_above = [&](PageId page) { return page == parent.page || page == root; };
  if (left.kind() != right.kind() || left_page == right_page || is_above(left_page) ||
      is_above(right_page)) {
    return DamagedPage(parent.page);
  }
  std::vector<Cell> moved = right.Cells();
  if (!right.is_leaf()) moved.front().key = parent.node.At(left_index + 1).key;
  if (BytesOf(left.Cells()) + BytesOf(moved) > kMostAfterRewrite) return false;

  std::string& page = pager.Edit(left_page);
  const std::string copy = page;
  const auto append = [&](const Cell& cell) { return InsertCell(page, left.size(), cell); };
  if (!std::ranges::all_of(moved, append)) {
    std::vector<Cell> cells = Node(copy).Cells();
    cells.insert(cells.end(), moved.begin(), moved.end());
    WriteNode(page, right.kind(), cells);
  }
  RETURN_IF_ERROR(pager.Free(right_page));
  EraseCell(pager.Edit(parent.page), left_index + 1);
  return true;
}

// Moves the cells of its only child into the root.
absl::Status ShrinkRoot(Pager& pager, const TreeStep& root) {
  while (!root.node.is_leaf() && root.node.size() == 1) {
    const PageId page = root.node.ChildAt(0);
    ASSIGN_OR_RETURN(const Node child, ReadNode(pager, page, 1));
    const std::vector<Cell> cells = child.Cells();
    if (page == root.page || BytesOf(cells) > kNodeCapacity) return DamagedPage(page);
    WriteNode(pager.Edit(root.page), child.kind(), cells);
    RETURN_IF_ERROR(pager.Free(page));
  }
  return absl::OkStatus();
}

}  // namespace

// Of two nodes that can merge, one has at most half of their limit.
absl::Status MergeThinNodes(Pager& pager, TreeSteps& steps) {
  const PageId root = steps.front().page;
  for (; steps.size() > 1; steps.pop_back()) {
    if (BytesOf(steps.back().node.Cells()) > kMostAfterRewrite / 2) return absl::OkStatus();
    const TreeStep& parent = steps[steps.size() - 2];
    ASSIGN_OR_RETURN(bool has_merged, MergeChildren(pager, root, parent, parent.index));
    if (!has_merged && parent.index > 0) {
      ASSIGN_OR_RETURN(has_merged, MergeChildren(pager, root, parent, parent.index - 1));
    }
    if (!has_merged && parent.node.size() > 1) return absl::OkStatus();
  }
  return ShrinkRoot(pager, steps.front());
}

}  // namespace hexad::dynamodb
