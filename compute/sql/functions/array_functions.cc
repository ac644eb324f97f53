// Arrays as clients write them in text: '{1,2,"a b",NULL}'.
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/values/function_values.h"
#include "compute/sql/values/pg_array.h"

namespace hexad::compute::sql {
namespace {

PgArrayElement ElementOf(sqlite3_value* value) {
  if (IsNull(value)) return std::nullopt;
  return std::string(TextOf(value));
}

void MakeArray(sqlite3_context* context, int count, sqlite3_value** values) {
  std::string text;
  for (int i = 0; i < count; ++i) {
    if (IsTooLong(context, text.size() + TextOf(values[i]).size())) return;
    AppendElement(text, ElementOf(values[i]));
  }
  GiveText(context, text.empty() ? "{}" : text + '}');
}

// SQLite's memory for one run of the aggregate; zeroes before the first row. As text the elements
// take the least room.
struct Gathered {
  std::string* text;
};
void Gather(sqlite3_context* context, int, sqlite3_value** values) {
  auto* gathered = static_cast<Gathered*>(sqlite3_aggregate_context(context, sizeof(Gathered)));
  if (gathered == nullptr) return sqlite3_result_error_nomem(context);
  if (gathered->text == nullptr) gathered->text = new std::string;
  if (IsTooLong(context, gathered->text->size() + TextOf(values[0]).size())) return;
  AppendElement(*gathered->text, ElementOf(values[0]));
}
void GiveGathered(sqlite3_context* context) {
  auto* gathered = static_cast<Gathered*>(sqlite3_aggregate_context(context, 0));
  if (gathered == nullptr || gathered->text == nullptr) return sqlite3_result_null(context);
  const std::unique_ptr<std::string> text(std::exchange(gathered->text, nullptr));
  *text += '}';
  GiveText(context, *text);
}

void ToString(sqlite3_context* context, int count, sqlite3_value** values) {
  if (IsNull(values[0]) || IsNull(values[1])) return;
  const std::string_view by = TextOf(values[1]);
  std::string text;
  bool first = true;
  PgArrayReader elements(TextOf(values[0]));
  while (const auto element = elements.Next()) {
    const bool named = element->has_value() || (count > 2 && !IsNull(values[2]));
    if (!named) continue;
    const std::string_view next = element->has_value() ? **element : TextOf(values[2]);
    if (IsTooLong(context, text.size() + by.size() + next.size())) return;
    if (!first) text += by;
    text += next;
    first = false;
  }
  GiveText(context, text);
}

// array[n], from 1.
void Element(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0]) || IsNull(values[1])) return;
  PgArrayReader elements(TextOf(values[0]));
  const int64_t n = sqlite3_value_int64(values[1]);
  auto element = n < 1 ? std::nullopt : elements.Next();
  for (int64_t i = 1; i < n && element.has_value(); ++i) element = elements.Next();
  if (element.has_value() && element->has_value()) GiveText(context, **element);
}

void Length(sqlite3_context* context, int count, sqlite3_value** values) {
  const bool other_dimension = count > 1 && sqlite3_value_int64(values[1]) != 1;
  if (IsNull(values[0]) || other_dimension) return;
  PgArrayReader elements(TextOf(values[0]));
  int64_t length = 0;
  while (elements.Next().has_value()) ++length;
  if (length > 0 || count == 1) sqlite3_result_int64(context, length);
}

void Add(sqlite3_context* context, sqlite3_value* array, sqlite3_value* element, bool first) {
  std::vector<PgArrayElement> elements = ElementsOf(TextOf(array));
  elements.insert(first ? elements.begin() : elements.end(), ElementOf(element));
  GiveText(context, TextOfArray(elements));
}
void Append(sqlite3_context* context, int, sqlite3_value** values) {
  Add(context, values[0], values[1], /*first=*/false);
}
void Prepend(sqlite3_context* context, int, sqlite3_value** values) {
  Add(context, values[1], values[0], /*first=*/true);
}

void Remove(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  std::vector<PgArrayElement> elements = ElementsOf(TextOf(values[0]));
  std::erase(elements, ElementOf(values[1]));
  GiveText(context, TextOfArray(elements));
}

void Replace(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  std::vector<PgArrayElement> elements = ElementsOf(TextOf(values[0]));
  std::ranges::replace(elements, ElementOf(values[1]), ElementOf(values[2]));
  GiveText(context, TextOfArray(elements));
}

// The first one's; null if there is none.
void PositionOf(sqlite3_context* context, int, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  const PgArrayElement wanted = ElementOf(values[1]);
  PgArrayReader elements(TextOf(values[0]));
  int64_t at = 1;
  for (auto next = elements.Next(); next.has_value(); next = elements.Next(), ++at) {
    if (*next == wanted) return sqlite3_result_int64(context, at);
  }
}

// By null: each character; by nothing: the text as it is. What is equal to the third is null.
void OfString(sqlite3_context* context, int count, sqlite3_value** values) {
  if (IsNull(values[0])) return;
  std::string_view rest = TextOf(values[0]);
  const std::string_view by = TextOf(values[1]);
  const PgArrayElement null = count > 2 ? ElementOf(values[2]) : std::nullopt;
  std::string text;
  while (!rest.empty()) {
    size_t end = by.empty() ? rest.size() : std::min(rest.find(by), rest.size());
    if (IsNull(values[1])) end = 1;
    while (IsNull(values[1]) && end < rest.size() && (rest[end] & 0xc0) == 0x80) ++end;
    const PgArrayElement element(std::string(rest.substr(0, end)));
    AppendElement(text, element == null ? std::nullopt : element);
    const bool last = end == rest.size();
    rest.remove_prefix(std::min(end + by.size(), rest.size()));
    if (rest.empty() && !last && !IsNull(values[1])) AppendElement(text, "");
  }
  GiveText(context, text.empty() ? "{}" : text + '}');
}

void KnownArray(sqlite3_context* context, int, sqlite3_value** values) {
  IsNull(values[0]) ? GiveText(context, "{NULL}") : sqlite3_result_value(context, values[0]);
}

int CompareNumbers(const std::string& a, const std::string& b) {
  int64_t whole_a = 0;
  int64_t whole_b = 0;
  if (absl::SimpleAtoi(a, &whole_a) && absl::SimpleAtoi(b, &whole_b)) {
    return whole_a < whole_b ? -1 : (whole_a > whole_b ? 1 : 0);
  }
  double x = 0;
  double y = 0;
  if (!absl::SimpleAtod(a, &x) || !absl::SimpleAtod(b, &y)) return a.compare(b);
  return x < y ? -1 : (x > y ? 1 : 0);
}

// Element by element; a null is greater than anything, and the shorter one is less.
template <bool kNumbers>
int CompareArrays(void*, int a_size, const void* a_bytes, int b_size, const void* b_bytes) {
  PgArrayReader a({static_cast<const char*>(a_bytes), static_cast<size_t>(a_size)});
  PgArrayReader b({static_cast<const char*>(b_bytes), static_cast<size_t>(b_size)});
  for (;;) {
    const auto first = a.Next();
    const auto second = b.Next();
    if (!first.has_value() || !second.has_value()) return first.has_value() - second.has_value();
    if (*first == *second) continue;
    if (!first->has_value() || !second->has_value()) return first->has_value() ? -1 : 1;
    const int order = kNumbers ? CompareNumbers(**first, **second) : (*first)->compare(**second);
    if (order != 0) return order;
  }
}

constexpr std::array kFunctions = {
    SqlFunction{"pg_known_array", 1, KnownArray}, SqlFunction{"pg_array", -1, MakeArray},
    SqlFunction{"pg_element", 2, Element},        SqlFunction{"array_to_string", 2, ToString},
    SqlFunction{"array_to_string", 3, ToString},  SqlFunction{"array_upper", 2, Length},
    SqlFunction{"array_length", 2, Length},       SqlFunction{"cardinality", 1, Length},
    SqlFunction{"array_append", 2, Append},       SqlFunction{"array_prepend", 2, Prepend},
    SqlFunction{"array_remove", 2, Remove},       SqlFunction{"array_replace", 3, Replace},
    SqlFunction{"array_position", 2, PositionOf}, SqlFunction{"string_to_array", 2, OfString},
    SqlFunction{"string_to_array", 3, OfString},
};

}  // namespace

void AddArrays(sqlite3* db) {
  AddAll(db, kFunctions, nullptr);
  const auto collate = [db](const char* name, auto compare) {
    const int added = sqlite3_create_collation_v2(db, name, SQLITE_UTF8, nullptr, compare, nullptr);
    INVARIANT(added == SQLITE_OK);
  };
  collate("pg_array_of_numbers", CompareArrays<true>);
  collate("pg_array_of_texts", CompareArrays<false>);
  const int added = sqlite3_create_function_v2(db, "array_agg", 1, kFunctionFlags, nullptr, nullptr,
                                               Gather, GiveGathered, nullptr);
  INVARIANT(added == SQLITE_OK);
}

}  // namespace hexad::compute::sql
