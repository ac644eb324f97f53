#include <algorithm>

#include "compute/dynamodb/tables/items.h"
#include "compute/dynamodb/tables/record.h"
#include "compute/dynamodb/tree/large_value.h"
#include "compute/dynamodb/values/error.h"
#include "process/status_macros.h"
#include "tests/sim/dynamodb/runs.h"

namespace hexad::dynamodb {
namespace {

using Entries = std::map<std::string, std::string>;

absl::Status Violation(const auto&... parts) { return absl::InternalError(Concat(parts...)); }

uint32_t WordOf(const std::string& page, size_t index) {
  return LoadLe<uint32_t>(page.data() + 4 * index);
}

absl::Status CountUses(Pager& pager, PageId page, std::map<PageId, int>& uses) {
  if (++uses[page] > 1) return Violation("page ", page, " is used twice");
  ASSIGN_OR_RETURN(const std::string* bytes, pager.Read(page));
  const Node node(*bytes);
  for (size_t i = 0; i < node.size(); ++i) {
    if (!node.is_leaf()) RETURN_IF_ERROR(CountUses(pager, node.ChildAt(i), uses));
    for (const PageId part : PagesOf(node.At(i))) ++uses[part];
  }
  return absl::OkStatus();
}

absl::StatusOr<Entries> ReadAndCount(Tree tree) {
  ASSIGN_OR_RETURN(Entries entries, ReadWholeTree(tree));
  ASSIGN_OR_RETURN(Tree::Counts left, tree.ReadCounts());
  for (const auto& [key, value] : entries) {
    ASSIGN_OR_RETURN(const Item item, DecodeItem(value));
    left = {left.items - (Exists(item) ? 1 : 0), left.bytes - ItemSize(item)};
  }
  if (left.items != 0 || left.bytes != 0) return Violation("a tree's counts are wrong");
  return entries;
}

absl::Status AuditIndex(Store& store, const Table& table, const Index& index,
                        const Entries& items) {
  Entries expected;
  for (const auto& [key, value] : items) {
    ASSIGN_OR_RETURN(const Item item, DecodeItem(value));
    if (const auto entry = EntryOf(table, index, key, item).value_or(std::nullopt))
      expected[entry->key] = EncodeItem(entry->projection);
  }
  ASSIGN_OR_RETURN(const Entries found, ReadAndCount(store.tree(index.root)));
  if (index.is_filling ? std::ranges::includes(expected, found) : found == expected)
    return absl::OkStatus();
  return Violation("index '", index.name, "' differs from its table");
}

}  // namespace

absl::StatusOr<Entries> ReadWholeTree(Tree tree) {
  Entries entries;
  RETURN_IF_ERROR(
      tree.Scan({}, [&](std::string_view key,
                        std::string_view value) { return entries.emplace(key, value).second; })
          .status());
  return entries;
}

absl::Status AuditPages(Pager& pager, std::vector<PageId> roots) {
  std::map<PageId, int> uses;
  for (PageId root = Store::kTables; root <= Store::kDropped; ++root) roots.push_back(root);
  for (const PageId root : roots) RETURN_IF_ERROR(CountUses(pager, root, uses));
  ASSIGN_OR_RETURN(const std::string* header, pager.Read(0));
  for (PageId id = WordOf(*header, 4); id != 0 && ++uses[id] == 1;) {
    ASSIGN_OR_RETURN(const std::string* trunk, pager.Read(id));
    for (size_t i = 0; i < WordOf(*trunk, 2); ++i) {
      ++uses[WordOf(*trunk, 3 + i)];
      ASSIGN_OR_RETURN(const std::string* unused, pager.Read(WordOf(*trunk, 3 + i)));
      if (*unused != std::string(kTablePageBytes, '\0')) return Violation("a free page has data");
    }
    id = WordOf(*trunk, 1);
  }
  for (PageId page = 1; page < WordOf(*header, 3); ++page) {
    if (uses[page] != 1) return Violation("page ", page, " has ", uses[page], " uses");
  }
  return absl::OkStatus();
}

absl::Status AuditTables(Store& store) {
  std::vector<PageId> roots;
  ASSIGN_OR_RETURN(const Entries tables, ReadWholeTree(store.tree(Store::kTables)));
  for (const auto& [name, stored] : tables) {
    ASSIGN_OR_RETURN(const Table table, DecodeTable(stored));
    ASSIGN_OR_RETURN(const Entries items, ReadAndCount(store.tree(roots.emplace_back(table.root))));
    if (table.pairing.exists())
      roots.insert(roots.end(), {table.pairing.feed, table.pairing.versions});
    for (const Index& index : table.indexes) {
      RETURN_IF_ERROR(AuditIndex(store, table, index, items));
      roots.push_back(index.root);
    }
  }
  ASSIGN_OR_RETURN(const Entries streams, ReadWholeTree(store.tree(Store::kStreams)));
  for (const auto& [key, stored] : streams) {
    ASSIGN_OR_RETURN(const Stream stream, DecodeRecord<Stream>(stored));
    roots.push_back(stream.root);
  }
  ASSIGN_OR_RETURN(const Entries dropped, ReadWholeTree(store.tree(Store::kDropped)));
  for (const auto& [key, none] : dropped) roots.push_back(static_cast<PageId>(LeadingInteger(key)));
  return AuditPages(store.pager(), roots);
}

}  // namespace hexad::dynamodb
