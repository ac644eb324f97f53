// jsonb_set, and what is asked of a JSON value as a whole.
#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/json_arguments.h"
#include "compute/sql/values/long_work.h"
#include "compute/sql/values/pg_array.h"

namespace hexad::compute::sql {
namespace {

using Values = sqlite3_value**;

// What a path's last key becomes.
struct Change {
  std::optional<std::string_view> value;  // nothing: it is left out
  bool creates;                           // also where there is none yet
};

// The place of a path's key among the members, and -1 or their number beyond them; nothing: an
// array has no such place.
std::optional<int64_t> PlaceOf(const JsonValue& json, const std::string& key) {
  const auto size = static_cast<int64_t>(json.members.size());
  int64_t place = 0;
  if (json.IsArray()) {
    if (!absl::SimpleAtoi(key, &place)) return std::nullopt;
    return std::clamp<int64_t>(json.PlaceOf(place), -1, size);
  }
  while (place < size && json.members[static_cast<size_t>(place)].key != key) ++place;
  return place;
}

// False: the error is given.
bool Set(sqlite3_context* context, std::string& text, std::span<const PgArrayElement> path,
         const Change& change, LongWork& work) {
  if (!work.Reads(text.size())) {
    sqlite3_result_error_toobig(context);
    return false;
  }
  const auto json = ReadJson(text, JsonKeys::kOnce);
  if (!json.has_value() || (!json->IsArray() && !json->IsObject())) return true;
  const std::string& key = *path.front();
  const auto place = PlaceOf(*json, key);
  if (!place.has_value()) {
    GiveError(context,
              absl::StrCat("invalid input syntax: path element \"", key, "\" is not an integer"));
    return false;
  }
  const bool there = *place >= 0 && *place < static_cast<int64_t>(json->members.size());
  std::string value(change.value.value_or(""));
  const bool left_out = path.size() == 1 && !change.value.has_value();
  if (there && path.size() > 1) {
    value = json->ValueOf(json->members[static_cast<size_t>(*place)]);
    if (!Set(context, value, path.subspan(1), change, work)) return false;
  }
  if (!there && (path.size() > 1 || !change.creates)) return true;
  const std::string made = json->IsArray() ? value : absl::StrCat(QuotedJson(key), ": ", value);
  std::string changed(1, json->text.front());
  const auto add = [&](std::string_view member) {
    if (changed.size() > 1) changed += ", ";
    changed += member;
  };
  if (*place < 0) add(made);
  for (size_t i = 0; i < json->members.size(); ++i) {
    const JsonMember& member = json->members[i];
    const bool is = there && i == static_cast<size_t>(*place);
    if (is && left_out) continue;
    add(is ? made : std::string_view(json->text).substr(member.begin, member.end - member.begin));
  }
  if (!there && *place >= 0) add(made);
  text = changed + json->text.back();
  return true;
}

// jsonb_set(data, '{a,0}', '5'); a fourth argument that is false: only what is there.
void JsonbSet(sqlite3_context* context, int count, Values values) {
  if (std::any_of(values, values + count, IsNull)) return;
  const auto json = ValueOf(context, values[0], JsonKeys::kOnce);
  const auto value = json.has_value() ? ValueOf(context, values[2], JsonKeys::kOnce) : std::nullopt;
  if (!value.has_value()) return;
  if (!json->IsArray() && !json->IsObject()) {
    return GiveError(context, "cannot set path in scalar");
  }
  const std::vector<PgArrayElement> path = ElementsOf(TextOf(values[1]));
  if (std::ranges::count(path, PgArrayElement()) > 0) {
    return GiveError(context, "cannot set path: one of its elements is null");
  }
  std::string text = json->text;
  const bool creates = count < 4 || sqlite3_value_int64(values[3]) != 0;
  LongWork work;
  if (path.empty() || Set(context, text, path, {value->text, creates}, work)) {
    GiveMade(context, text, JsonKeys::kOnce);
  }
}

// data #- '{a,0}'
void Without(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0]) || IsNull(values[1])) return;
  const auto json = ValueOf(context, values[0], JsonKeys::kOnce);
  if (!json.has_value()) return;
  if (!json->IsArray() && !json->IsObject()) {
    return GiveError(context, "cannot delete from scalar");
  }
  const std::vector<PgArrayElement> path = ElementsOf(TextOf(values[1]));
  if (std::ranges::count(path, PgArrayElement()) > 0) {
    return GiveError(context, "cannot delete from a path with a null");
  }
  std::string text = json->text;
  const Change change{std::nullopt, /*creates=*/false};
  LongWork work;
  if (path.empty() || Set(context, text, path, change, work)) GiveJson(context, text);
}

void ArrayLength(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const auto json = ValueOf(context, values[0], JsonKeys::kAsWritten);
  if (!json.has_value()) return;
  if (!json->IsArray()) return GiveError(context, "cannot get array length of a non-array");
  sqlite3_result_int64(context, static_cast<int64_t>(json->members.size()));
}

void TypeOfJson(sqlite3_context* context, int, Values values) {
  if (IsNull(values[0])) return;
  const auto json = ValueOf(context, values[0], JsonKeys::kAsWritten);
  if (!json.has_value()) return;
  switch (json->text.front()) {
    case '{':
      return GiveText(context, "object");
    case '[':
      return GiveText(context, "array");
    case '"':
      return GiveText(context, "string");
    case 't':
    case 'f':
      return GiveText(context, "boolean");
    case 'n':
      return GiveText(context, "null");
    default:
      return GiveText(context, "number");
  }
}

constexpr std::array kFunctions = {
    SqlFunction{"jsonb_set", 3, JsonbSet},
    SqlFunction{"jsonb_set", 4, JsonbSet},
    SqlFunction{"pg_json_without_deep", 2, Without},
    SqlFunction{"json_array_length", 1, ArrayLength},
    SqlFunction{"jsonb_array_length", 1, ArrayLength},
    SqlFunction{"jsonb_typeof", 1, TypeOfJson},
    SqlFunction{"json_typeof", 1, TypeOfJson},
};

}  // namespace

void AddJsonChanges(sqlite3* db) { AddAll(db, kFunctions, nullptr); }

}  // namespace hexad::compute::sql
