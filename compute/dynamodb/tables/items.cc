#include "compute/dynamodb/tables/items.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "compute/dynamodb/tables/stream_log.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/number.h"
#include "compute/dynamodb/values/phrases.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

Tree::Counts CountsOf(const Item& item) { return {Exists(item) ? 1U : 0U, ItemSize(item)}; }

// In whole seconds, rounded up.
std::optional<IndexEntry> ExpiryEntry(const Value* time, std::string_view table_key) {
  if (time == nullptr || time->type != Type::kNumber) return std::nullopt;
  const std::string text = FormatNumber(time->bytes);
  const size_t point = text.find('.');
  uint64_t seconds = 0;
  if (!absl::SimpleAtoi(text.substr(0, point), &seconds)) return std::nullopt;
  return IndexEntry{
      Concat(OrderedInteger(seconds + (point == std::string::npos ? 0 : 1)), table_key), {}};
}

StreamRecord::Event EventOf(const ItemChange& change) {
  using Event = StreamRecord::Event;
  if (Exists(change.after)) return Exists(change.before) ? Event::kModify : Event::kInsert;
  return change.is_expiry ? Event::kExpire : Event::kRemove;
}

}  // namespace

absl::StatusOr<std::optional<IndexEntry>> EntryOf(const Table& table, const Index& index,
                                                  std::string_view table_key, const Item& item) {
  if (index.kind == Index::Kind::kExpiry)
    return ExpiryEntry(item.Find(index.key.front().name), table_key);
  const auto located = TreeKey(index.key, item);
  if (!located.ok())
    return Invalid("Index ", index.name, ": ", std::string(located.status().message()));
  const std::optional<std::string>& key = *located;
  if (!key.has_value()) return std::nullopt;
  IndexEntry entry{*key + KeyHash(table_key), {}};
  for (const Value& attribute : item.elements) {
    if (table.Projects(index, attribute.name)) entry.projection.elements.push_back(attribute);
  }
  return entry;
}

absl::StatusOr<Item> ReadItem(Store& store, const Table& table, std::string_view key) {
  ASSIGN_OR_RETURN(const std::optional<std::string> stored, store.tree(table.root).Get(key));
  return stored.has_value() ? DecodeItem(*stored) : Item();
}

absl::Status CheckIndexKeys(const Table& table, const ItemChange& change) {
  for (const Index& index : table.indexes) {
    const Item key = KeyOf(index.key, change.after);
    if (key != KeyOf(index.key, change.before))
      RETURN_IF_ERROR(EntryOf(table, index, change.key, key).status());
  }
  return absl::OkStatus();
}

absl::Status CheckSizeWithLocalIndexes(const Table& table, const ItemChange& change) {
  if (table.CountIndexes(Index::Kind::kLocal) == 0) return absl::OkStatus();
  const auto size_of = [&](const Item& item) {
    size_t bytes = ItemSize(item);
    for (const Index& index : table.indexes) {
      if (index.kind != Index::Kind::kLocal) continue;
      if (const auto entry = EntryOf(table, index, change.key, item).value_or(std::nullopt))
        bytes += ItemSize(entry->projection);
    }
    return bytes;
  };
  const size_t bytes = size_of(change.after);
  if (bytes <= kMaxItemBytes || bytes <= size_of(change.before)) return absl::OkStatus();
  return Invalid(phrase::kItemTooLarge, ": with its entries in local indexes it has ", bytes,
                 " of 409600 bytes; project fewer attributes");
}

absl::Status DropTable(Store& store, Table& table) {
  if (table.stream.is_open()) RETURN_IF_ERROR(CloseStream(store, table));
  for (const Index& index : table.indexes) RETURN_IF_ERROR(store.DropTree(index.root));
  for (const PageId root : {table.root, table.pairing.feed, table.pairing.versions}) {
    if (root != 0) RETURN_IF_ERROR(store.DropTree(root));
  }
  return store.EraseTable(table.name);
}

absl::StatusOr<uint64_t> UpdateIndex(Store& store, const Table& table, const Index& index,
                                     const ItemChange& change) {
  if (store.pager().edited_bytes() > kMaxEditedBytes)
    return Invalid("With its index entries, the request changes more than 32 MiB; split it");
  const auto old = EntryOf(table, index, change.key, change.before).value_or(std::nullopt);
  const auto entry = EntryOf(table, index, change.key, change.after).value_or(std::nullopt);
  const bool stays = old.has_value() && entry.has_value() && old->key == entry->key;
  if (stays && old->projection == entry->projection) return 0;
  const Tree::Counts removed = old.has_value() ? CountsOf(old->projection) : Tree::Counts();
  Tree tree = store.tree(index.root);
  uint64_t units = 0;
  if (old.has_value() && !stays) {
    ASSIGN_OR_RETURN(const bool existed, tree.Erase(old->key));
    if (existed) RETURN_IF_ERROR(tree.ChangeCounts(removed, {}));
    units = UnitsToWrite(removed.bytes);
  }
  if (!entry.has_value()) return units;
  const Tree::Counts added = CountsOf(entry->projection);
  const Tree::Counts replaced = stays ? removed : added;
  ASSIGN_OR_RETURN(const bool existed, tree.Put(entry->key, EncodeItem(entry->projection)));
  RETURN_IF_ERROR(tree.ChangeCounts(existed ? replaced : Tree::Counts(), added));
  return units + UnitsToWrite(std::max(added.bytes, replaced.bytes));
}

absl::StatusOr<WriteUnits> ApplyChange(Store& store, const Table& table, const ItemChange& change) {
  const Tree::Counts removed = CountsOf(change.before);
  const Tree::Counts added = CountsOf(change.after);
  WriteUnits units = {{"", UnitsToWrite(std::max(removed.bytes, added.bytes))}};
  if (change.before == change.after) return units;
  Tree tree = store.tree(table.root);
  ASSIGN_OR_RETURN(const bool existed, Exists(change.after)
                                           ? tree.Put(change.key, EncodeItem(change.after))
                                           : tree.Erase(change.key));
  if (existed != Exists(change.before)) return DamagedPage(table.root);
  RETURN_IF_ERROR(tree.ChangeCounts(removed, added));
  for (const Index& index : table.indexes) {
    ASSIGN_OR_RETURN(const uint64_t used, UpdateIndex(store, table, index, change));
    if (used > 0 && index.kind != Index::Kind::kExpiry) units[index.name] = used;
  }
  if (table.stream.is_open() && !table.is_loading())
    RETURN_IF_ERROR(
        StreamLog(store, table.stream).Append(EventOf(change), change.before, change.after));
  return units;
}

}  // namespace hexad::dynamodb
