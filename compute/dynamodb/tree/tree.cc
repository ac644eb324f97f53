#include "compute/dynamodb/tree/tree.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "compute/dynamodb/tree/large_value.h"
#include "compute/dynamodb/tree/merge.h"
#include "process/status_macros.h"
#include "quorum/base/bytes.h"
#include "quorum/base/check.h"

namespace hexad::dynamodb {
namespace {

std::string ChildValue(PageId page) {
  std::string value;
  AppendLe(value, page);
  return value;
}

// How many cells stay in the left half: at least one, and not all.
size_t MiddleOf(std::span<const Cell> cells) {
  const size_t half = BytesOf(cells) / 2;
  size_t count = 1;
  for (size_t bytes = cells[0].bytes(); count + 1 < cells.size() && bytes < half; ++count)
    bytes += cells[count].bytes();
  return count;
}

std::string_view ShortestSeparator(std::string_view left, std::string_view right) {
  const auto common = std::ranges::mismatch(left, right).in2 - right.begin();
  return right.substr(0, static_cast<size_t>(common) + 1);
}

// In an inner node. REQUIRES: `key` is no longer than the present one, and not a view of `page`.
void ReplaceSeparator(std::string& page, size_t index, std::string_view key) {
  const std::string child(Node(page).At(index).value);
  INVARIANT(ReplaceCell(page, index, {key, child}));
}

}  // namespace

KeyRange KeyRange::WithPrefix(std::string_view prefix) {
  std::string end(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
  if (!end.empty()) end.back() = static_cast<char>(end.back() + 1);
  return {std::string(prefix), std::move(end)};
}

void KeyRange::ResumeAfter(const std::string& key) {
  INVARIANT(!key.empty() && Contains(key));
  if (backward) {
    to = key;
  } else {
    from = key + '\0';
  }
}

absl::StatusOr<PageId> Tree::Create(Pager& pager) {
  ASSIGN_OR_RETURN(const PageId root, pager.Allocate());
  WriteNode(pager.Edit(root), NodeKind::kLeaf, {});
  return root;
}

absl::StatusOr<TreeSteps> Tree::Descend(std::string_view key) {
  Steps steps;
  steps.reserve(4);
  for (PageId page = root_;;) {
    ASSIGN_OR_RETURN(const Node node, ReadNode(pager_, page, steps.size()));
    steps.push_back({page, node, node.Find(key)});
    if (node.is_leaf()) return steps;
    page = node.ChildAt(steps.back().index);
  }
}

absl::StatusOr<std::optional<std::string>> Tree::Get(std::string_view key) {
  ASSIGN_OR_RETURN(const Steps steps, Descend(key));
  const Step& leaf = steps.back();
  if (!leaf.IsAt(key)) return std::nullopt;
  ASSIGN_OR_RETURN(std::string value, ReadCellValue(pager_, leaf.node.At(leaf.index)));
  return value;
}

absl::Status Tree::Prefetch(std::span<const std::string> keys) {
  using Level = std::map<PageId, std::vector<std::string_view>>;
  Level level = {{root_, {keys.begin(), keys.end()}}};
  for (size_t depth = 0; !level.empty(); ++depth) {
    std::vector<PageId> pages;
    for (const auto& [page, below] : level) pages.push_back(page);
    RETURN_IF_ERROR(pager_.Load(pages));
    for (const auto& [page, below] : std::exchange(level, {})) {
      ASSIGN_OR_RETURN(const Node node, ReadNode(pager_, page, depth));
      if (node.is_leaf()) break;
      for (const std::string_view key : below) level[node.ChildAt(node.Find(key))].push_back(key);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Tree::Scan(KeyRange range, Visitor visit) {
  ASSIGN_OR_RETURN(const Node root, ReadNode(pager_, root_, 0));
  return ScanNode(root, 0, range, visit);
}

absl::StatusOr<bool> Tree::ScanNode(Node node, size_t depth, KeyRange& range, Visitor visit) {
  const size_t first = node.Find(range.from);
  const size_t end =
      range.to.empty() ? node.size() : node.Find(range.to) + (node.is_leaf() ? 0 : 1);
  const size_t count = end - std::min(first, end);
  const auto nth = [&](size_t n) { return range.backward ? end - 1 - n : first + n; };
  // A short read first learns whether the children are leaves.
  bool reads_ahead = depth > 0 && range.read_ahead == KeyRange::kMaxReadAhead;
  bool more = true;
  for (size_t n = 0; n < count && more; ++n) {
    if (node.is_leaf()) {
      const Cell cell = node.At(nth(n));
      ASSIGN_OR_RETURN(const std::string value,
                       ReadCellValue(pager_, range.keys_only ? Cell() : cell));
      ASSIGN_OR_RETURN(more, visit(cell.key, value));
      continue;
    }
    if (reads_ahead && !pager_.Has(node.ChildAt(nth(n)))) {
      std::vector<PageId> ahead(std::min(range.read_ahead, count - n));
      for (size_t i = 0; i < ahead.size(); ++i) ahead[i] = node.ChildAt(nth(n + i));
      RETURN_IF_ERROR(pager_.Load(ahead));
      range.read_ahead = std::min(2 * range.read_ahead, KeyRange::kMaxReadAhead);
    }
    ASSIGN_OR_RETURN(const Node child, ReadNode(pager_, node.ChildAt(nth(n)), depth + 1));
    reads_ahead = child.is_leaf();
    ASSIGN_OR_RETURN(more, ScanNode(child, depth + 1, range, visit));
  }
  return more;
}

absl::StatusOr<std::vector<Tree::Entry>> Tree::List(KeyRange range, size_t limit) {
  INVARIANT(limit > 0);
  std::vector<Entry> entries;
  size_t bytes = 0;
  const auto collect = [&](std::string_view key, std::string_view value) -> absl::StatusOr<bool> {
    bytes += value.size();
    entries.push_back({std::string(key), std::string(value)});
    return entries.size() < limit && (bytes <= size_t{1} << 20 || entries.size() == 1);
  };
  RETURN_IF_ERROR(Scan(std::move(range), collect).status());
  return entries;
}

absl::StatusOr<bool> Tree::Put(std::string_view key, std::string_view value) {
  ASSIGN_OR_RETURN(Steps steps, Descend(key));
  const Step leaf = steps.back();
  const bool existed = leaf.IsAt(key);
  const std::vector<PageId> old_pages = PagesOf(existed ? leaf.node.At(leaf.index) : Cell());
  Cell cell{key, value};
  std::string reference;
  if (cell.bytes() > kMaxCellBytes) {
    ASSIGN_OR_RETURN(reference, WriteLargeValue(pager_, value, old_pages));
    cell = {key, reference, true};
  } else {
    RETURN_IF_ERROR(FreePages(pager_, old_pages));
  }
  if (cell.bytes() > kMaxCellBytes) return absl::InternalError("an entry is too large for a tree");
  if (existed) {
    const bool shrinks = cell.bytes() < leaf.node.At(leaf.index).bytes();
    if (ReplaceCell(pager_.Edit(leaf.page), leaf.index, cell)) {
      if (shrinks) RETURN_IF_ERROR(MergeThinNodes(pager_, steps));
      return true;
    }
    EraseCell(pager_.Edit(leaf.page), leaf.index);
  }
  RETURN_IF_ERROR(Insert(steps, cell));
  return existed;
}

// At the last step. A node with many gaps is compacted instead of split.
absl::Status Tree::Insert(Steps& steps, const Cell& cell) {
  const Step at = steps.back();
  std::string& page = pager_.Edit(at.page);
  if (InsertCell(page, at.index, cell)) return absl::OkStatus();
  const std::string copy = page;
  std::vector<Cell> cells = Node(copy).Cells();
  if (at.index > cells.size() || cells.empty()) return DamagedPage(at.page);
  cells.insert(cells.begin() + static_cast<ptrdiff_t>(at.index), cell);
  if (BytesOf(cells) <= kMostAfterRewrite) {
    WriteNode(page, at.node.kind(), cells);
    return absl::OkStatus();
  }
  if (steps.size() == 1) RETURN_IF_ERROR(GrowRoot(steps));
  return Split(steps, Node(copy).kind(), cells);
}

// Moves the root's cells into its only child.
absl::Status Tree::GrowRoot(Steps& steps) {
  ASSIGN_OR_RETURN(const PageId child, pager_.Allocate());
  std::string& moved = pager_.Edit(child);
  moved = pager_.Edit(root_);
  const std::string value = ChildValue(child);
  WriteNode(pager_.Edit(root_), NodeKind::kInner, std::array{Cell{"", value}});
  steps.push_back({child, Node(moved), std::exchange(steps.front().index, 0)});
  return absl::OkStatus();
}

// `cells` includes the new one. At the tree's right edge only that moves, so appends fill their pages.
absl::Status Tree::Split(Steps& steps, NodeKind kind, std::span<const Cell> cells) {
  INVARIANT(steps.size() > 1 && cells.size() > 1);
  const Step at = steps.back();
  steps.pop_back();
  const auto is_last = [](const Step& step) { return step.index + 1 == step.node.size(); };
  const bool appends = at.index + 1 == cells.size() && std::ranges::all_of(steps, is_last);
  const auto left = cells.first(appends ? at.index : MiddleOf(cells));
  const auto right = cells.subspan(left.size());
  if (std::max(BytesOf(left), BytesOf(right)) > kNodeCapacity) return DamagedPage(at.page);
  ASSIGN_OR_RETURN(const PageId sibling, pager_.Allocate());
  WriteNode(pager_.Edit(sibling), kind, right);
  if (kind == NodeKind::kInner) ReplaceSeparator(pager_.Edit(sibling), 0, "");

  std::string& page = pager_.Edit(at.page);
  const bool stays = at.index < left.size();
  TruncateNode(page, left.size() - (stays ? 1 : 0));
  if (stays && !InsertCell(page, at.index, cells[at.index])) WriteNode(page, kind, left);

  std::string_view separator = right.front().key;
  if (kind == NodeKind::kLeaf) separator = ShortestSeparator(left.back().key, separator);
  ++steps.back().index;
  return Insert(steps, {separator, ChildValue(sibling)});
}

absl::StatusOr<bool> Tree::Erase(std::string_view key) {
  ASSIGN_OR_RETURN(Steps steps, Descend(key));
  if (!steps.back().IsAt(key)) return false;
  RETURN_IF_ERROR(EraseAt(steps));
  RETURN_IF_ERROR(MergeThinNodes(pager_, steps));
  return true;
}

absl::Status Tree::EraseAt(Steps& steps) {
  RETURN_IF_ERROR(FreePages(pager_, PagesOf(steps.back().node.At(steps.back().index))));
  for (; steps.size() > 1 && steps.back().node.size() == 1; steps.pop_back())
    RETURN_IF_ERROR(pager_.Free(steps.back().page));
  std::string& page = pager_.Edit(steps.back().page);
  EraseCell(page, steps.back().index);
  if (Node(page).size() == 0) {
    WriteNode(page, NodeKind::kLeaf, {});
  } else if (steps.back().index == 0) {
    RaiseSeparator(steps);
  }
  return absl::OkStatus();
}

// The last step's node has lost its first cell, so the separator before it may be part of an erased
// key. The new one ends where the new first key differs from the old one, so it fits in its place.
void Tree::RaiseSeparator(const Steps& steps) {
  const Step& changed = steps.back();
  const std::string first(changed.node.At(0).key);
  if (!changed.node.is_leaf()) ReplaceSeparator(pager_.Edit(changed.page), 0, "");
  const auto above =
      std::find_if(steps.rbegin(), steps.rend(), [](const Step& step) { return step.index > 0; });
  if (above == steps.rend()) return;
  const std::string_view old = above->node.At(above->index).key;
  if (first.starts_with(old)) return;
  ReplaceSeparator(pager_.Edit(above->page), above->index, ShortestSeparator(old, first));
}

absl::StatusOr<bool> Tree::DropSome() {
  ASSIGN_OR_RETURN(Steps steps, Descend(""));
  Step& leaf = steps.back();
  if (leaf.node.size() == 0) {
    RETURN_IF_ERROR(pager_.Free(root_));
    return true;
  }
  leaf.index = leaf.node.size() - 1;
  while (leaf.index > 0 && !leaf.node.At(leaf.index).is_large) --leaf.index;
  TruncateNode(pager_.Edit(leaf.page), leaf.index + 1);
  RETURN_IF_ERROR(EraseAt(steps));
  return false;
}

absl::StatusOr<Tree::Counts> Tree::ReadCounts() {
  ASSIGN_OR_RETURN(const std::string* root, pager_.Read(root_));
  const char* counts = root->data() + kNodeCountsAt;
  return Counts{LoadLe<uint64_t>(counts), LoadLe<uint64_t>(counts + sizeof(uint64_t))};
}

absl::Status Tree::ChangeCounts(Counts removed, Counts added) {
  if (removed.items == added.items && removed.bytes == added.bytes) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Counts before, ReadCounts());
  char* counts = pager_.Edit(root_).data() + kNodeCountsAt;
  StoreLe(counts, before.items + added.items - removed.items);
  StoreLe(counts + sizeof(uint64_t), before.bytes + added.bytes - removed.bytes);
  return absl::OkStatus();
}

}  // namespace hexad::dynamodb
