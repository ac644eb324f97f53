#include "compute/dynamodb/api/range_operations.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "compute/dynamodb/api/clauses.h"
#include "compute/dynamodb/api/key_condition.h"
#include "compute/dynamodb/api/names.h"
#include "compute/dynamodb/api/usage.h"
#include "compute/dynamodb/values/error.h"
#include "compute/dynamodb/values/value_json.h"
#include "process/status_macros.h"

namespace hexad::dynamodb {
namespace {

constexpr size_t kMaxResultBytes = size_t{1} << 20;  // before the filter
// After many deletions, a megabyte of items may be spread over any number of leaves.
constexpr size_t kMaxLoadedBytes = size_t{32} << 20;

struct RangeRead {
  Usage usage;
  std::string table = {};
  std::string index = {};
  std::string select = {};
  Clauses clauses = {};
  std::optional<KeyCondition> key = {};  // a Query's
  KeyRange range = {};                   // a Scan's, or a Query's direction
  std::optional<Item> start = {};
  int64_t limit = 0;
  bool is_consistent = false;
};

absl::StatusOr<RangeRead> ParseRangeRead(const Request& request, ClauseSet set) {
  RangeRead read{Usage(request.json, Usage::Scope::kSingle),
                 TableNameIn(request["TableName"].text()), request["IndexName"].string(),
                 request["Select"].string()};
  read.limit = request["Limit"].integer(INT64_MAX);
  read.is_consistent = request["ConsistentRead"].boolean();
  request.needs.writer = read.is_consistent;
  if (const Json start = request["ExclusiveStartKey"]) {
    ASSIGN_OR_RETURN(read.start, ParseItem(start));
  }
  ASSIGN_OR_RETURN(read.clauses, ParseClauses(request.json, set));
  if (const bool is_specific = read.select == "SPECIFIC_ATTRIBUTES";
      !read.select.empty() && is_specific == read.clauses.projection.empty()) {
    return Invalid("Select ", read.select, is_specific ? " needs" : " excludes",
                   " a ProjectionExpression");
  }
  if (read.select == "ALL_PROJECTED_ATTRIBUTES" && read.index.empty())
    return Invalid("Select ", read.select, " needs an IndexName");
  return read;
}

class RangeReader {
 public:
  RangeReader(const RangeRead& read, Store& store, const Table& table)
      : read_(read),
        store_(store),
        table_(table),
        index_(read.index.empty() ? nullptr : table.FindIndex(read.index)),
        schema_(index_ != nullptr ? index_->key : table.key),
        usage_(read.usage) {}

  absl::StatusOr<std::string> Run() {
    RETURN_IF_ERROR(CheckIndex());
    ASSIGN_OR_RETURN(KeyRange range, Range());
    RETURN_IF_ERROR(CheckAttributes());
    if (returns_items()) out_.Array("Items");
    Tree tree = store_.tree(index_ != nullptr ? index_->root : table_.root);
    RETURN_IF_ERROR(
        tree.Scan(std::move(range), [this](std::string_view /*key*/,
                                           std::string_view stored) { return Visit(stored); })
            .status());
    if (returns_items()) out_.End();
    out_.Number("Count", matched_).Number("ScannedCount", scanned_);
    if (Exists(last_key_)) WriteItem(out_, "LastEvaluatedKey", last_key_);
    usage_.AddRead(store_, table_, read_.index, bytes_, read_.is_consistent);
    return usage_.Finish(out_);
  }

 private:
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
    for (const std::string& name : names) {
      if (!read_.key.has_value() || FindAttribute(schema_, name) == nullptr) continue;
      return Invalid("A Query's filter cannot use the key ", Quote(name),
                     "; move that to the key condition");
    }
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

  absl::StatusOr<KeyRange> Range() const {
    ASSIGN_OR_RETURN(KeyRange range,
                     read_.key.has_value() ? read_.key->RangeIn(schema_) : read_.range);
    range.backward = read_.range.backward;
    if (!read_.start.has_value()) return range;
    const auto in_table = table_.LocateItem(*read_.start);
    auto key = TreeKey(schema_, *read_.start).value_or(std::nullopt);
    if (!in_table.ok() || !key.has_value() || PositionOf(*read_.start) != *read_.start) {
      return Invalid(
          "The starting key does not match the schema; pass LastEvaluatedKey as ExclusiveStartKey");
    }
    if (index_ != nullptr) *key += KeyHash(*in_table);
    if (!range.Contains(*key))
      return Invalid("ExclusiveStartKey is outside the ",
                     read_.key.has_value() ? "key condition" : "segment");
    range.ResumeAfter(*key);
    return range;
  }

  absl::StatusOr<Item> Fetch(const Item& entry) {
    ASSIGN_OR_RETURN(const std::string key, table_.LocateItem(entry));
    ASSIGN_OR_RETURN(Item item, ReadItem(store_, table_, key));
    fetched_bytes_ += ItemSize(item);
    usage_.AddRead(store_, table_, "", ItemSize(item), read_.is_consistent);
    return item;
  }

  absl::StatusOr<bool> Visit(std::string_view stored) {
    ASSIGN_OR_RETURN(Item entry, DecodeItem(stored));
    ASSIGN_OR_RETURN(Item fetched, fetches_ ? Fetch(entry) : Item());
    bytes_ += ItemSize(entry);
    const bool more = std::cmp_less(++scanned_, read_.limit) &&
                      bytes_ + fetched_bytes_ < kMaxResultBytes &&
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
  bool fetches_ = false;

  Usage usage_;
  JsonWriter out_;
  size_t scanned_ = 0;
  size_t matched_ = 0;
  size_t bytes_ = 0;
  size_t fetched_bytes_ = 0;
  Item last_key_;
};

absl::StatusOr<std::string> RunRangeRead(const RangeRead& read, Store& store) {
  ASSIGN_OR_RETURN(const Table* table, store.FindTable(read.table));
  return RangeReader(read, store, *table).Run();
}

}  // namespace

absl::StatusOr<Plan> PlanQuery(const Request& request) {
  ASSIGN_OR_RETURN(RangeRead read, ParseRangeRead(request, ClauseSet::kQuery));
  ASSIGN_OR_RETURN(read.key, KeyCondition::Of(read.clauses.key_condition));
  read.range.backward = !request["ScanIndexForward"].boolean(true);
  return std::bind_front(RunRangeRead, std::move(read));
}

absl::StatusOr<Plan> PlanScan(const Request& request) {
  if (!request["Segment"] != !request["TotalSegments"])
    return Invalid("Give both Segment and TotalSegments, or neither");
  const auto segment = static_cast<uint64_t>(request["Segment"].integer());
  const auto total = static_cast<uint64_t>(request["TotalSegments"].integer(1));
  if (segment >= total)
    return Invalid("Segment counts from 0, and ", segment, " is not below TotalSegments ", total);
  ASSIGN_OR_RETURN(RangeRead read, ParseRangeRead(request, ClauseSet::kScan));
  read.range.from = OrderedInteger(UINT64_MAX / total * segment);
  if (segment + 1 < total) read.range.to = OrderedInteger(UINT64_MAX / total * (segment + 1));
  if (!request["Limit"]) read.range.read_ahead = KeyRange::kMaxReadAhead;
  return std::bind_front(RunRangeRead, std::move(read));
}

}  // namespace hexad::dynamodb
