#include "files/core/extents.h"

#include <algorithm>
#include <string>

#include "quorum/base/bytes.h"

namespace hexad::compute::files {

Extents::Extents(Tree& tree, Ino file, uint32_t body)
    : tree_(tree), prefix_(Key(file, KeyKind::kExtent).Add(body)) {}

std::optional<Extent> Extents::Read(const std::optional<Tree::Item>& item) {
  if (!item.has_value()) return std::nullopt;
  const auto at = NumberBehind<uint64_t>(prefix_, item->key);
  if (!at.has_value()) return std::nullopt;
  ByteReader reader(item->value);
  const Extent extent{*at, reader.Int<uint32_t>(), reader.Int<uint32_t>()};
  const uint32_t end = tree_.transaction().superblock.end;
  const bool fits = reader.AtEnd() && extent.first > 0 && extent.count > 0 && extent.first < end &&
                    extent.count <= end - extent.first &&
                    extent.at <= INT64_MAX / tree_.transaction().page_size();
  if (fits) return extent;
  tree_.transaction().FailDamaged(PageNo(extent.first), "begins an extent that cannot be");
  return std::nullopt;
}

void Extents::Put(const Extent& extent) {
  std::string value;
  AppendLe(value, extent.first);
  AppendLe(value, extent.count);
  tree_.Put(Key(prefix_).Add(extent.at).view(), value);
}

void Extents::Erase(const Extent& extent) { tree_.Erase(Key(prefix_).Add(extent.at).view()); }

std::optional<Extent> Extents::FindFrom(uint64_t page) {
  const Key key = Key(prefix_).Add(page);
  const auto before = Read(tree_.FindUpTo(key.view()));
  if (before.has_value() && before->end() > page) return before;
  return Read(tree_.FindFrom(key.view()));
}

uint32_t Extents::PageBehind(uint64_t page) {
  if (page == 0) return 0;
  const auto before = Read(tree_.FindUpTo(Key(prefix_).Add(page - 1).view()));
  return before.has_value() && before->end() == page ? before->first + before->count : 0;
}

void Extents::Add(Extent extent) {
  const auto next = Read(tree_.FindFrom(Key(prefix_).Add(extent.at).view()));
  if (next.has_value() && next->at == extent.end() && next->first == extent.first + extent.count) {
    Erase(*next);
    extent.count += next->count;
  }
  const auto before = Read(tree_.FindUpTo(Key(prefix_).Add(extent.at).view()));
  if (before.has_value() && before->end() == extent.at &&
      before->first + before->count == extent.first) {
    extent = {before->at, before->first, before->count + extent.count};
  }
  Put(extent);
}

std::optional<Extent> Extents::Cut(uint64_t first, uint64_t end, uint32_t most) {
  const auto found = FindFrom(first);
  if (!found.has_value() || found->at >= end) return std::nullopt;
  const uint64_t from = std::max(found->at, first);
  const uint64_t until = std::min({found->end(), end, from + most});
  const auto before = static_cast<uint32_t>(from - found->at);
  const auto cut = static_cast<uint32_t>(until - from);
  if (before > 0) {
    Put({found->at, found->first, before});
  } else {
    Erase(*found);
  }
  if (until < found->end()) Put({until, found->first + before + cut, found->count - before - cut});
  if (!tree_.transaction().ok()) return std::nullopt;
  return Extent{from, found->first + before, cut};
}

}  // namespace hexad::compute::files
