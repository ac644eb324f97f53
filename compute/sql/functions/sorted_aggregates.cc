// array_agg(x ORDER BY y) and string_agg(x, ', ' ORDER BY y DESC), which SQLite has from 3.44 on.
// The dialect writes them as
//   pg_sorted_array(x, 'a', y)    pg_sorted_text(x, ', ', 'd', y)    pg_sorted_json(x, 'a', y)
// with a letter for each key: a, ascending, nulls last; d, descending, nulls first; A and D, nulls
// where they are not without being asked. Before them a u: DISTINCT, of equal keys one is left; with
// it alone the value is the key.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/json_arguments.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/pg_array.h"

namespace hexad::compute::sql {
namespace {

// A value to sort by, taken out of SQLite: reading one there may change what it says of itself.
struct Key {
  enum Kind { kNull, kNumber, kText, kBlob };
  explicit Key(sqlite3_value* value) {
    switch (sqlite3_value_type(value)) {
      case SQLITE_NULL:
        return;
      case SQLITE_INTEGER:
      case SQLITE_FLOAT:
        kind = kNumber;
        whole = sqlite3_value_int64(value);
        is_whole = sqlite3_value_type(value) == SQLITE_INTEGER;
        number = sqlite3_value_double(value);
        return;
      default:
        kind = sqlite3_value_type(value) == SQLITE_TEXT ? kText : kBlob;
        const void* const from = sqlite3_value_blob(value);
        bytes.assign(static_cast<const char*>(from),
                     static_cast<size_t>(sqlite3_value_bytes(value)));
    }
  }
  Kind kind = kNull;
  bool is_whole = false;
  int64_t whole = 0;
  double number = 0;
  std::string bytes;
};

struct Row {
  PgArrayElement value;
  std::string separator;
  std::vector<Key> keys;

  size_t bytes() const {
    size_t sum = sizeof(Row) + (value.has_value() ? value->size() : 0) + separator.size();
    for (const Key& key : keys) sum += sizeof(Key) + key.bytes.size();
    return sum;
  }
};
struct Rows {
  std::string how;
  std::vector<Row> rows;
  size_t bytes = 0;  // of all of them
};
// They are sorted in memory.
constexpr size_t kMostSorted = 256 << 20;
// SQLite's memory for one run; zeroes before the first row.
struct Run {
  Rows* rows;
};

// As SQLite orders what is not null: numbers, texts, blobs.
int Compare(const Key& a, const Key& b) {
  if (a.kind != b.kind) return a.kind < b.kind ? -1 : 1;
  if (a.kind != Key::kNumber) return a.bytes.compare(b.bytes);
  if (a.is_whole && b.is_whole) return a.whole < b.whole ? -1 : a.whole > b.whole ? 1 : 0;
  return a.number < b.number ? -1 : a.number > b.number ? 1 : 0;
}

bool IsBefore(const std::string& how, const Row& a, const Row& b) {
  for (size_t i = 0; i < std::min(how.size(), a.keys.size()); ++i) {
    const bool a_null = a.keys[i].kind == Key::kNull;
    const bool b_null = b.keys[i].kind == Key::kNull;
    const bool nulls_first = how[i] == 'd' || how[i] == 'A';
    if (a_null != b_null) return a_null == nulls_first;
    const int order = Compare(a.keys[i], b.keys[i]);
    if (order != 0) return (order < 0) == (how[i] == 'a' || how[i] == 'A');
  }
  return false;
}

// And with DISTINCT leaves one of equal keys.
void Sort(Rows& of) {
  const bool once = of.how.starts_with('u');
  const std::string how = of.how == "u" ? "a" : of.how.substr(once ? 1 : 0);
  const auto before = [&](const Row& a, const Row& b) { return IsBefore(how, a, b); };
  std::ranges::stable_sort(of.rows, before);
  if (!once) return;
  const auto equal = [&](const Row& a, const Row& b) { return !before(a, b); };
  of.rows.erase(std::unique(of.rows.begin(), of.rows.end(), equal), of.rows.end());
  of.bytes = 0;
  for (const Row& row : of.rows) of.bytes += row.bytes();
}

// The first key stands at `kKeys`, and what says how they sort before it.
template <int kKeys, bool kJson = false>
void Add(sqlite3_context* context, int count, sqlite3_value** values) {
  if (count < kKeys) return GiveError(context, "a sorted aggregate without a key");
  auto* run = static_cast<Run*>(sqlite3_aggregate_context(context, sizeof(Run)));
  if (run == nullptr) return sqlite3_result_error_nomem(context);
  if (run->rows == nullptr) run->rows = new Rows{std::string(TextOf(values[kKeys - 1])), {}};
  Row& row = run->rows->rows.emplace_back();
  if (kJson) {
    row.value = JsonOf(values[0]);
  } else if (!IsNull(values[0])) {
    row.value = std::string(TextOf(values[0]));
  }
  if (kKeys == 3) row.separator = std::string(TextOf(values[1]));
  for (int i = kKeys; i < count; ++i) row.keys.emplace_back(values[i]);
  if (count == kKeys) row.keys.emplace_back(values[0]);
  run->rows->bytes += row.bytes();
  if (run->rows->bytes <= kMostSorted) return;
  Sort(*run->rows);  // most may be there again and again
  if (run->rows->bytes > kMostSorted / 2) sqlite3_result_error_toobig(context);
}

std::unique_ptr<Rows> Sorted(sqlite3_context* context) {
  auto* run = static_cast<Run*>(sqlite3_aggregate_context(context, 0));
  if (run == nullptr || run->rows == nullptr) return nullptr;
  std::unique_ptr<Rows> rows(std::exchange(run->rows, nullptr));
  Sort(*rows);
  return rows;
}

void GiveArray(sqlite3_context* context) {
  const auto sorted = Sorted(context);
  if (sorted == nullptr) return sqlite3_result_null(context);
  std::string text;
  for (const Row& row : sorted->rows) AppendElement(text, row.value);
  GiveText(context, text + '}');
}

template <JsonKeys kKeys>
void GiveJsonArray(sqlite3_context* context) {
  const auto sorted = Sorted(context);
  if (sorted == nullptr) return sqlite3_result_null(context);
  std::string json;
  for (const Row& row : sorted->rows) absl::StrAppend(&json, json.empty() ? "[" : ", ", *row.value);
  GiveMade(context, json + "]", kKeys);
}

void GiveJoined(sqlite3_context* context) {
  const auto sorted = Sorted(context);
  std::optional<std::string> text;
  for (size_t i = 0; sorted != nullptr && i < sorted->rows.size(); ++i) {
    const Row& row = sorted->rows[i];
    if (!row.value.has_value()) continue;
    if (text.has_value()) {
      *text += row.separator;
      *text += *row.value;
    } else {
      text = row.value;
    }
  }
  if (text.has_value()) GiveText(context, *text);
}

}  // namespace

void AddSortedAggregates(sqlite3* db) {
  const auto add = [db](const char* name, auto step, auto final) {
    const int added = sqlite3_create_function_v2(db, name, -1, kFunctionFlags, nullptr, nullptr,
                                                 step, final, nullptr);
    INVARIANT(added == SQLITE_OK);
  };
  add("pg_sorted_array", Add<2>, GiveArray);
  add("pg_sorted_text", Add<3>, GiveJoined);
  add("pg_sorted_json", Add<2, true>, GiveJsonArray<JsonKeys::kAsWritten>);
  add("pg_sorted_jsonb", Add<2, true>, GiveJsonArray<JsonKeys::kOnce>);
}

}  // namespace hexad::compute::sql
