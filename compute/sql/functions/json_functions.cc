// Calls that make JSON of values: to_json, json_build_object, json_agg. json_making.cc says of what
// types the values are.
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "compute/sql/functions/added_functions.h"
#include "compute/sql/functions/json_arguments.h"
#include "compute/sql/values/binary_values.h"
#include "compute/sql/values/pg_array.h"
#include "compute/sql/values/pg_types.h"
#include "compute/sql/values/types.h"

namespace hexad::compute::sql {
namespace {

using Values = sqlite3_value**;

// `text`: as clients are told it.
std::string JsonOfText(const std::string& text, uint32_t type) {
  if (type == kJson || type == kJsonb) return text;
  if (type == kBool) return ReadBool(text).value_or(false) ? "true" : "false";
  if (type == kTimestamp) return QuotedJson(absl::StrReplaceAll(text, {{" ", "T"}}));
  if (type == kTimestamptz) {
    return QuotedJson(absl::StrReplaceAll(text, {{" ", "T"}, {"+00", "+00:00"}}));
  }
  const PgType* const known = FindPgType(type);
  const bool finite = !text.empty() && text.back() >= '0' && text.back() <= '9';  // no NaN
  return known != nullptr && known->category == 'N' && finite ? text : QuotedJson(text);
}

std::string JsonOfArray(std::string_view array, uint32_t element) {
  std::string json = "[";
  PgArrayReader elements(array);
  while (const auto next = elements.Next()) {
    if (json.size() > 1) json += ",";
    json += next->has_value() ? JsonOfText(**next, element) : "null";
  }
  return json + "]";
}

std::string TypedJson(sqlite3_value* value, uint32_t type) {
  if (IsNull(value)) return "null";
  if (IsArray(type)) return JsonOfArray(TextOf(value), ElementOf(type));
  std::string scratch;
  return JsonOfText(std::string(TextForm(value, type, scratch)), type);
}
}  // namespace

std::string JsonOf(sqlite3_value* value) {
  return TypedJson(value, sqlite3_value_subtype(value) == kIsJson ? kJson : TypeOfValue(value));
}

namespace {

// The value, type: see json_making.cc.
void Typed(sqlite3_context* context, int, Values values) {
  const auto type = static_cast<uint32_t>(sqlite3_value_int64(values[1]));
  if (!IsNull(values[0])) GiveJson(context, TypedJson(values[0], type));
}

template <JsonKeys kKeys>
void ToJson(sqlite3_context* context, int, Values values) {
  if (!IsNull(values[0])) GiveMade(context, JsonOf(values[0]), kKeys);
}

template <JsonKeys kKeys>
void BuildArray(sqlite3_context* context, int count, Values values) {
  std::string json = "[";
  for (int i = 0; i < count; ++i) {
    if (i > 0) json += ", ";
    json += JsonOf(values[i]);
    if (IsTooLong(context, json.size())) return;
  }
  GiveMade(context, json + "]", kKeys);
}

// "key": value. False: the error is given.
bool AddMember(sqlite3_context* context, std::string& json, Values pair, std::string_view colon) {
  if (IsNull(pair[0])) {
    GiveError(context, "null value not allowed for object key");
    return false;
  }
  json += QuotedJson(std::string(TextOf(pair[0])));
  json += colon;
  json += JsonOf(pair[1]);
  return !IsTooLong(context, json.size());
}

template <JsonKeys kKeys, bool kRow>
void BuildObject(sqlite3_context* context, int count, Values values) {
  if (count % 2 != 0) return GiveError(context, "argument list must have even number of elements");
  std::string json = "{";
  for (int i = 0; i < count; i += 2) {
    if (i > 0) json += kRow ? "," : ", ";
    if (!AddMember(context, json, values + i, kRow ? ":" : " : ")) return;
  }
  GiveMade(context, json + "}", kKeys);
}

// SQLite's memory for one run of the aggregate; zeroes before the first row.
struct Gathered {
  std::string* json;
};
std::string* GatheredIn(sqlite3_context* context) {
  auto* gathered = static_cast<Gathered*>(sqlite3_aggregate_context(context, sizeof(Gathered)));
  if (gathered == nullptr) {
    sqlite3_result_error_nomem(context);
    return nullptr;
  }
  if (gathered->json == nullptr) gathered->json = new std::string;
  return gathered->json;
}
void AddElement(sqlite3_context* context, int, Values values) {
  std::string* const json = GatheredIn(context);
  if (json == nullptr || IsTooLong(context, json->size())) return;
  *json += json->empty() ? "[" : ", ";
  *json += JsonOf(values[0]);
}
void AddPair(sqlite3_context* context, int, Values values) {
  std::string* const json = GatheredIn(context);
  if (json == nullptr || IsTooLong(context, json->size())) return;
  *json += json->empty() ? "{ " : ", ";
  AddMember(context, *json, values, " : ");
}
template <JsonKeys kKeys>
void GiveGathered(sqlite3_context* context) {
  auto* gathered = static_cast<Gathered*>(sqlite3_aggregate_context(context, 0));
  if (gathered == nullptr || gathered->json == nullptr) return sqlite3_result_null(context);
  const std::unique_ptr<std::string> json(std::exchange(gathered->json, nullptr));
  *json += json->starts_with('[') ? "]" : " }";
  GiveMade(context, *json, kKeys);
}

constexpr JsonKeys kJsons = JsonKeys::kAsWritten;
constexpr JsonKeys kJsonbs = JsonKeys::kOnce;
constexpr std::array kFunctions = {
    SqlFunction{"pg_json_of", 2, Typed},
    SqlFunction{"pg_json_row", -1, BuildObject<kJsons, true>},
    SqlFunction{"to_json", 1, ToJson<kJsons>},
    SqlFunction{"array_to_json", 1, ToJson<kJsons>},
    SqlFunction{"row_to_json", 1, ToJson<kJsons>},
    SqlFunction{"to_jsonb", 1, ToJson<kJsonbs>},
    SqlFunction{"json_build_array", -1, BuildArray<kJsons>},
    SqlFunction{"jsonb_build_array", -1, BuildArray<kJsonbs>},
    SqlFunction{"json_build_object", -1, BuildObject<kJsons, false>},
    SqlFunction{"jsonb_build_object", -1, BuildObject<kJsonbs, false>},
};

}  // namespace

void AddJsonMaking(sqlite3* db) {
  AddAll(db, kFunctions, nullptr);
  const auto add = [db](const char* name, int arguments, auto step, auto final) {
    const int added = sqlite3_create_function_v2(db, name, arguments, kFunctionFlags, nullptr,
                                                 nullptr, step, final, nullptr);
    INVARIANT(added == SQLITE_OK);
  };
  add("json_agg", 1, AddElement, GiveGathered<kJsons>);
  add("jsonb_agg", 1, AddElement, GiveGathered<kJsonbs>);
  add("json_object_agg", 2, AddPair, GiveGathered<kJsons>);
  add("jsonb_object_agg", 2, AddPair, GiveGathered<kJsonbs>);
}

}  // namespace hexad::compute::sql
