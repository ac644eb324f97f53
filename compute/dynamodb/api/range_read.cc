#include "compute/dynamodb/api/range_read.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "compute/dynamodb/tables/items.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxResultBytes = size_t{1} << 20;  // before the filter
// After many deletions, a megabyte of items may be spread over any number of leaves.
constexpr size_t kMaxLoadedBytes = size_t{32} << 20;
// A filter may read all its values again for each item.
constexpr size_t kMaxFilteredBytes = size_t{256} << 20;

size_t LiteralBytesOf(const Expression& expression) {
  size_t bytes = expression.literal ? ValueSize(*expression.literal) : 0;
  for (const Expression& argument : expression.arguments) bytes += LiteralBytesOf(argument);
  return bytes;
}

class RangeReader {
 public:
  RangeReader(const RangeRead& read, Store& store, const Table& table)
      : read_(read),
        store_(store),
        table_(table),
        index_(read.index.empty() ? nullptr : table.FindIndex(read.index)),
        schema_(index_ != nullptr ? index_->key : table.key),
        literal_bytes_(LiteralBytesOf(read.clauses.condition)),
        usage_(read.usage) {}

  absl::StatusOr<std::string> Run() {
    RETURN_IF_ERROR(CheckIndex());
    ASSIGN_OR_RETURN(const auto ranges, Ranges());
    RETURN_IF_ERROR(CheckAttributes());
    for (const auto& [range, key] : ranges)
      RETURN_IF_ERROR(store_.Admit(table_, read_.index, /*is_write=*/false, key));
    if (returns_items()) out_.Array("Items");
    Tree tree = store_.tree(index_ != nullptr ? index_->root : table_.root);
    const auto visit = [this](std::string_view /*key*/, std::string_view stored) {
      return Visit(stored);
    };
    for (const auto& [range, key] : ranges) {
      const size_t before = bytes_;
      ASSIGN_OR_RETURN(const bool is_complete, tree.Scan(range, visit));
      usage_.AddRead(store_, table_, {key, bytes_ - before, read_.is_consistent, read_.index});
      if (!is_complete) break;
    }
    if (returns_items()) out_.End();
    if (read_.token_prefix.empty()) out_.Number("Count", matched_).Number("ScannedCount", scanned_);
    if (Exists(last_key_)) WritePosition();
    return usage_.Finish(out_);
  }

 private:
  void WritePosition() {
    WriteItem(out_, "LastEvaluatedKey", last_key_);
    if (read_.token_prefix.empty()) return;
    JsonWriter token;
    WriteItem(token, "Key", last_key_);
    out_.Text("NextToken", absl::Base64Escape(read_.token_prefix + token.Finish()));
  }

  bool returns_items() const { return read_.select != "COUNT"; }
  Item PositionOf(const Item& item) const { return KeyOf(schema_, item, KeyOf(table_.key, item)); }

  absl::Status CheckIndex() const {
    if (read_.index.empty()) return absl::OkStatus();
    if (index_ == nullptr) return Invalid("Table ", table_.name, " has no index ", read_.index);
    if (index_->is_filling)
      return Invalid("Index ", read_.index,
                     " is backfilling; wait until its IndexStatus is ACTIVE");
    if (index_->kind != Index::Kind::kGlobal || !read_.is_consistent) return absl::OkStatus();
    return Invalid(
        "A global secondary index takes no ConsistentRead, as on AWS; here it never lags");
  }

  // Also decides whether a local index needs the table's items.
  absl::Status CheckAttributes() {
    std::vector<std::string> names;
    read_.clauses.condition.ListAttributes(names);
    if (index_ == nullptr || index_->projects_all) return absl::OkStatus();
    const bool is_global = index_->kind == Index::Kind::kGlobal;
    if (is_global) names.clear();  // its filter sees only the projection
    for (const Path& path : read_.clauses.projection) names.push_back(AttributeOf(path));
    std::erase_if(names,
                  [this](const std::string& name) { return table_.Projects(*index_, name); });
    fetches_ = !names.empty() || read_.select == "ALL_ATTRIBUTES";
    if (!fetches_ || !is_global) return absl::OkStatus();
    return Invalid("Index ", read_.index, " does not project ",
                   names.empty() ? "all attributes" : Quote(names.front()));
  }

  absl::StatusOr<std::vector<PartitionRange>> Ranges() const {
    ASSIGN_OR_RETURN(auto ranges, read_.ranges(schema_));
    if (!read_.start.has_value()) return ranges;
    const auto in_table = table_.LocateItem(*read_.start);
    auto key = TreeKey(schema_, *read_.start).value_or(std::nullopt);
    if (!in_table.ok() || !key.has_value() || PositionOf(*read_.start) != *read_.start) {
      return Invalid(
          "The starting key does not match the schema; pass LastEvaluatedKey as ExclusiveStartKey");
    }
    if (index_ != nullptr) *key += KeyHash(*in_table);
    const auto has_start = [&start = *key](const PartitionRange& one) {
      return one.range.Contains(start);
    };
    ranges.erase(ranges.begin(), std::ranges::find_if(ranges, has_start));
    if (ranges.empty()) return Invalid("ExclusiveStartKey is outside the key condition or segment");
    ranges.front().range.ResumeAfter(*key);
    return ranges;
  }

  absl::StatusOr<Item> Fetch(const Item& entry) {
    ASSIGN_OR_RETURN(const std::string key, table_.LocateItem(entry));
    ASSIGN_OR_RETURN(Item item, ReadItem(store_, table_, key));
    fetched_bytes_ += ItemSize(item);
    usage_.AddRead(store_, table_, {entry, ItemSize(item), read_.is_consistent});
    return item;
  }

  absl::StatusOr<bool> Visit(std::string_view stored) {
    ASSIGN_OR_RETURN(Item entry, DecodeItem(stored));
    ASSIGN_OR_RETURN(Item fetched, fetches_ ? Fetch(entry) : Item());
    bytes_ += ItemSize(entry);
    ++scanned_;
    const bool more = std::cmp_less(scanned_, read_.limit) &&
                      bytes_ + fetched_bytes_ < kMaxResultBytes &&
                      scanned_ * literal_bytes_ < kMaxFilteredBytes &&
                      store_.pager().loaded_bytes() < kMaxLoadedBytes && !out_.IsFull();
    if (!more) last_key_ = PositionOf(entry);
    if (!Holds(read_.clauses.condition, fetches_ ? fetched : entry)) return more;
    ++matched_;
    const bool wants_fetched =
        fetches_ && (read_.select == "ALL_ATTRIBUTES" || !read_.clauses.projection.empty());
    if (returns_items())
      WriteItem(out_, {}, read_.clauses.Projected(std::move(wants_fetched ? fetched : entry)));
    return more;
  }

  const RangeRead& read_;
  Store& store_;
  const Table& table_;
  const Index* const index_;
  const KeySchema& schema_;
  const size_t literal_bytes_;  // of the filter
  bool fetches_ = false;

  Usage usage_;
  JsonWriter out_;
  size_t scanned_ = 0;
  size_t matched_ = 0;
  size_t bytes_ = 0;
  size_t fetched_bytes_ = 0;
  Item last_key_;
};

}  // namespace

absl::StatusOr<std::string> RunRangeRead(const RangeRead& read, Store& store) {
  ASSIGN_OR_RETURN(const Table* table, store.FindTable(read.table));
  return RangeReader(read, store, *table).Run();
}

}  // namespace hexad::dynamodb
